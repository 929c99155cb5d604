import Bytes
package import ChatModel
import Secrets
package import Session

/// What the node's own tokens are for; a token of one purpose is no token of another.
package enum TokenPurpose: UInt8 {
    case session = 1
    case ticket = 2
    case media = 3
    case botSocket = 4
    case botUpload = 5
    case botCommand = 6
    case sessionWithSecret = 7
}

/// Makes and opens session tokens under one key: `{user 16, device 16, expiry u64, secret 16}`.
///
/// The signature protects the expiry, and turns made-up tokens away without a read. The secret is
/// what a node's disk and a backup lack, since the device's row has only its hash. Tokens from
/// before level 5 have none.
package struct Tokens: Sendable {
    /// What a well-signed token says. Only the device's row can tell whether it holds.
    package struct Claim: Sendable {
        package var identity: Identity
        package let secret: [UInt8]?
    }

    /// The length of a secret.
    package static let secretBytes: Int = 16
    private let key: ClusterKey

    package init(key: ClusterKey) { self.key = key }

    /// The token of a device.
    package func token(for identity: Identity, secret: [UInt8]?) -> String {
        var writer = ByteWriter(capacity: 56)
        writer.write(raw: identity.user.bytes)
        writer.write(raw: identity.device.bytes)
        writer.write(fixed: identity.expiresAtMs)
        guard let secret else {
            return SealedToken.seal(
                purpose: TokenPurpose.session.rawValue, payload: writer.bytes, key: key.bytes)
        }
        return SignedIn.tokenPrefix
            + SealedToken.seal(
                purpose: TokenPurpose.sessionWithSecret.rawValue, payload: writer.bytes + secret,
                key: key.sessionBytes)
    }

    /// Nil if the token is forged, expired or signed with an earlier key.
    package func claim(of token: String, nowMs: Milliseconds) -> Claim? {
        let hasSecret = token.hasPrefix(SignedIn.tokenPrefix)
        let purpose: TokenPurpose = hasSecret ? .sessionWithSecret : .session
        let sealed = hasSecret ? String(token.dropFirst(SignedIn.tokenPrefix.count)) : token
        guard hasSecret || key.sessions == nil,
            let payload = SealedToken.open(sealed, purpose: purpose.rawValue, key: key.sessionBytes)
        else { return nil }
        return try? ByteReader.readAll(payload) { reader -> Claim? in
            var identity = Identity(
                user: try reader.readID(), device: try reader.readID(),
                expiresAtMs: try reader.readFixed())
            identity.key = key.generation
            let secret = hasSecret ? Array(try reader.readRaw(Self.secretBytes)) : nil
            return identity.expiresAtMs > nowMs ? Claim(identity: identity, secret: secret) : nil
        }
    }

    /// What a device's row keeps of a secret. It depends on the key, so whoever gets hold of a
    /// later key cannot sign an old secret anew.
    package func hash(of secret: [UInt8]) -> [UInt8] {
        Array(SHA256.hash(key.sessionBytes + secret).prefix(16))
    }
}
