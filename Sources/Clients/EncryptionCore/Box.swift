import Secrets

/// Bytes that only the holders of a secret can read or make: a nonce, AES-256-GCM and its tag.
///
/// The context goes into the key, so a box opens only in the place for which it was made.
enum Box {
    static let nonceBytes = 12
    /// A box is so much longer than what it holds.
    static let overheadBytes = 28

    static func seal(
        _ plain: [UInt8], secret: [UInt8], context: [UInt8], nonce: [UInt8]
    ) -> [UInt8] {
        nonce + AESGCM.seal(plain, key: HKDF.sha256(secret, info: context), nonce: nonce)
    }

    static func open(
        _ box: ArraySlice<UInt8>, secret: [UInt8], context: [UInt8]
    ) throws(FailedCheck) -> [UInt8] {
        guard box.count >= overheadBytes else { throw .malformed }
        let (key, nonce) = (HKDF.sha256(secret, info: context), Array(box.prefix(nonceBytes)))
        guard let plain = AESGCM.open(box.dropFirst(nonceBytes), key: key, nonce: nonce) else {
            throw .box
        }
        return plain
    }
}
