import Foundation
import Secrets

/// The key by which an authority knows its customer. It is made of a secret that all nodes of a
/// cluster share, so they are one customer, and each can answer for all. The authority finds the
/// account by this key, so there is no file to lose. A random key would have to be shared before
/// the first order.
struct AccountKey: Sendable {
    /// The public half as a JSON Web Key (RFC 7517).
    struct PublicKey: Encodable {
        let crv = "P-256"
        let kty = "EC"
        let x, y: String
    }

    /// SHA-256 of the public half (RFC 7638), in base64url.
    let thumbprint: String
    private let key: SigningKey

    init(seed: [UInt8]) { self.init(SigningKey(secret: seed, purpose: "ACME account")) }

    init(_ key: SigningKey) {
        self.key = key
        // Members by the alphabet and no blanks: JSONEncoder promises no such thing.
        let (x, y) = (Base64URL.encode(key.x), Base64URL.encode(key.y))
        let canonical = #"{"crv":"P-256","kty":"EC","x":"\#(x)","y":"\#(y)"}"#
        thumbprint = Base64URL.encode(SHA256.hash(Array(canonical.utf8)))
    }

    /// What proves to an authority that this server acts for the account (RFC 8555 §8.1). Nil for
    /// what is no token: whoever asks must not choose what is served here.
    func answer(toChallenge token: String) -> String? {
        // 128 random bits are required, which are 22 characters.
        guard (22...128).contains(token.utf8.count), token.utf8.allSatisfy(Self.isBase64URL) else {
            return nil
        }
        return token + "." + thumbprint
    }

    private static func isBase64URL(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"):
            true
        default: false
        }
    }

    private struct Header: Encodable {
        let alg = "ES256"
        var jwk: PublicKey?
        var kid: String?
        let nonce, url: String
    }

    private struct Message: Encodable {
        let protected, payload, signature: String
    }

    /// A signed request (RFC 8555 §6.2, RFC 7515 §7.2.2). Without an account's URL it carries the
    /// public key, as the request that asks for the account does.
    func sign(
        _ payload: [UInt8], for url: String, nonce: String, account: String?
    ) throws -> [UInt8] {
        let publicKey = PublicKey(x: Base64URL.encode(key.x), y: Base64URL.encode(key.y))
        let header = Header(
            jwk: account == nil ? publicKey : nil, kid: account, nonce: nonce, url: url)
        let protected = Base64URL.encode([UInt8](try JSONEncoder().encode(header)))
        let payload = Base64URL.encode(payload)
        let signature = try key.sign(Array("\(protected).\(payload)".utf8))
        let message = Message(
            protected: protected, payload: payload, signature: Base64URL.encode(signature))
        return [UInt8](try JSONEncoder().encode(message))
    }
}
