import Secrets

/// A certificate as it lies in the folder, with its key in the same file: neither is there without
/// the other.
struct KeptCertificate: Codable, Sendable {
    /// The authority's directory that it came from.
    let directory: String
    /// When it came, in seconds since 1970.
    let received: Int64
    /// PEM, the server's own certificate first.
    let chain: String
    /// PEM.
    let key: String
    /// See ``CertificateKeeper/Configuration/generation``; nil stands for 0.
    var generation: UInt64?

    /// What it says; nil when it can't be used.
    var facts: CertificateFacts? { try? CertificateFacts(chain: chain, key: key) }

    /// When to ask for the next one, in seconds since 1970: when a third of the lifetime is left,
    /// or up to a twentieth earlier by `jitter`, so that servers don't come together.
    func renewal(_ facts: CertificateFacts, jitter: UInt64) -> Int64 {
        let lifetime = max(0, facts.validUntil - facts.validFrom)
        let due = facts.validUntil - lifetime / 3 - Int64(jitter % UInt64(lifetime / 20 + 1))
        // To a clock that is weeks ahead every certificate looks old: half of what is left is used.
        return max(due, received / 2 + facts.validUntil / 2)
    }
}
