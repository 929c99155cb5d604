/// Why the provider does not vouch for somebody.
enum ProviderError: Error {
    /// It rejects their code or refresh token, in these words.
    case rejected(String)
    /// It is unreachable or set up wrongly: cause and remedy for the operator. This says nothing
    /// about the person.
    case fault(String)
}
