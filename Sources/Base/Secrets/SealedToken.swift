/// A token that says something and proves who said it: base64url of `{purpose u8, payload, MAC}`.
///
/// The MAC is the first 16 bytes of HMAC-SHA-256 over purpose and payload, so a token made for one
/// purpose is never taken for another. Nothing in it is secret from its holder.
package enum SealedToken {
    private static let macBytes = 16

    /// The text of a token. `purpose` keeps kinds of tokens apart.
    package static func seal(purpose: UInt8, payload: [UInt8], key: [UInt8]) -> String {
        let body = [purpose] + payload
        return Base64URL.encode(body + HMAC.sha256(key: key, body).prefix(macBytes))
    }

    /// The payload of a token made with `key` for `purpose`; nil for anything else.
    package static func open(_ text: String, purpose: UInt8, key: [UInt8]) -> [UInt8]? {
        guard text.utf8.count <= 1024, let bytes = Base64URL.decode(text),
            bytes.count > macBytes, bytes[0] == purpose
        else { return nil }
        let body = Array(bytes.dropLast(macBytes))
        let mac = Array(HMAC.sha256(key: key, body).prefix(macBytes))
        guard HMAC.isEqual(mac, Array(bytes.suffix(macBytes))) else { return nil }
        return Array(body.dropFirst())
    }
}
