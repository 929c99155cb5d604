/// HKDF with SHA-256 (RFC 5869), for results of one block.
package enum HKDF {
    /// A key of `count` bytes, at most 32, that depends on all arguments.
    package static func sha256(
        _ secret: [UInt8], salt: [UInt8] = [], info: [UInt8], count: Int = SHA256.byteCount
    ) -> [UInt8] {
        precondition(count <= SHA256.byteCount, "one block has 32 bytes")
        // The RFC puts zeros for an empty salt, and libcrypto takes a null key for "as before".
        let salt = salt.isEmpty ? [UInt8](repeating: 0, count: SHA256.byteCount) : salt
        return Array(HMAC.sha256(key: HMAC.sha256(key: salt, secret), info + [1]).prefix(count))
    }
}
