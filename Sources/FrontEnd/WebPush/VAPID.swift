import Bytes
import ChatModel
import Secrets
import Synchronization

/// Proves to push services that a push comes from the server that the browser subscribed for
/// (RFC 8292).
final class VAPID: Sendable {
    /// Services refuse a token that lasts above a day.
    private static let lifeMs: Milliseconds = 12 * 3_600_000
    /// Apple asks for no more than one new token an hour.
    private static let reuseMs: Milliseconds = 2 * 3_600_000
    private static let tokensMax = 1_024

    /// The uncompressed point, in Base64URL.
    let publicKey: String
    private let key: SigningKey
    private let tokens = Mutex<[[String]: (header: String, madeMs: Milliseconds)]>([:])

    init(secret: [UInt8]) {
        key = SigningKey(secret: secret, purpose: "vapid")
        publicKey = Base64URL.encode([4] + key.x + key.y)
    }

    /// The value of `Authorization` for the service at an origin.
    func header(
        for origin: String, contact: String, nowMs: Milliseconds
    ) throws(CertificateError) -> String {
        if let known = tokens.withLock({ $0[[origin, contact]] }),
            (known.madeMs..<known.madeMs + Self.reuseMs).contains(nowMs)
        {
            return known.header
        }
        let claims = """
            {"aud":\(JSONText.quoted(origin)),"exp":\((nowMs + Self.lifeMs) / 1_000),\
            "sub":\(JSONText.quoted(contact))}
            """
        let signed = [#"{"typ":"JWT","alg":"ES256"}"#, claims]
            .map { Base64URL.encode(Array($0.utf8)) }.joined(separator: ".")
        let signature = Base64URL.encode(try key.sign(Array(signed.utf8)))
        let header = "vapid t=\(signed).\(signature), k=\(publicKey)"
        tokens.withLock { tokens in
            if tokens.count >= Self.tokensMax { tokens.removeAll() }
            tokens[[origin, contact]] = (header, nowMs)
        }
        return header
    }
}
