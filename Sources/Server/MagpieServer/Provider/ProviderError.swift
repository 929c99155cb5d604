/// Why the provider does not vouch for somebody.
enum ProviderError: Error {
    /// It rejects their code or refresh token, in these words.
    case rejected(String)
    /// It refuses a refresh without saying that the token or the account is the cause.
    case refused(String)
    /// It answers with an error that may be about the person or about itself: cause and remedy for
    /// the operator.
    case failed(String)
    /// It is unreachable or set up wrongly: cause and remedy for the operator. This says nothing
    /// about the person.
    case fault(String)
}
