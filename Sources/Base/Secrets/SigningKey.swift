/// A P-256 key that signs as JOSE's ES256 (RFC 7518 §3.4). It is made of a secret, so whoever
/// shares the secret has the same key without being told.
package struct SigningKey: Sendable {
    /// The coordinates of the public point, 32 bytes each.
    package let x, y: [UInt8]
    private let pair: P256.KeyPair

    /// The key that a secret gives for one purpose; for another purpose it gives another key.
    package init(secret: [UInt8], purpose: String) {
        // One in four billion candidates is no private number; the next one is taken then.
        for round in UInt8.min...UInt8.max {
            let candidate = HMAC.sha256(key: secret, Array(purpose.utf8) + [round])
            if let key = SigningKey(scalar: candidate) {
                self = key
                return
            }
        }
        preconditionFailure("libcrypto lacks P-256")
    }

    /// The key with this private number; nil when it is none.
    init?(scalar: [UInt8]) {
        guard let pair = P256.KeyPair(scalar: scalar) else { return nil }
        self.pair = pair
        x = Array(pair.point[1..<33])
        y = Array(pair.point[33...])
    }

    /// 64 bytes: r and s of an ECDSA signature over the message's SHA-256.
    package func sign(_ message: [UInt8]) throws(CertificateError) -> [UInt8] {
        try pair.sign(message)
    }
}
