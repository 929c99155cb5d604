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
}

/// Makes and checks session tokens: `{user 16, device 16, expiry u64}` under the node's key.
package struct Tokens: Sendable {
    let key: CurrentKey

    package init(key: CurrentKey) {
        self.key = key
    }

    /// A session token, signed with the current key.
    package func token(for identity: Identity) -> String {
        SealedToken.seal(
            purpose: TokenPurpose.session.rawValue, payload: Self.encode(identity), key: key.bytes)
    }

    /// Whose token this is, or nil if it is forged, expired or signed with an earlier key.
    package func identity(of token: String, nowMs: Milliseconds) -> Identity? {
        // First the number: with a key that comes meanwhile the token is refused.
        let number = key.number
        guard
            let payload = SealedToken.open(
                token, purpose: TokenPurpose.session.rawValue, key: key.bytes),
            var identity = Self.decode(payload), identity.expiresAtMs > nowMs
        else { return nil }
        identity.key = number
        return identity
    }

    static func encode(_ identity: Identity) -> [UInt8] {
        var writer = ByteWriter(capacity: 40)
        writer.write(raw: identity.user.bytes)
        writer.write(raw: identity.device.bytes)
        writer.write(fixed: identity.expiresAtMs)
        return writer.bytes
    }

    static func decode(_ payload: [UInt8]) -> Identity? {
        try? ByteReader.readAll(payload) { reader -> Identity? in
            guard let user = UserID(bytes: try reader.readRaw(16)),
                let device = DeviceID(bytes: try reader.readRaw(16))
            else { return nil }
            return Identity(user: user, device: device, expiresAtMs: try reader.readFixed())
        }
    }
}
