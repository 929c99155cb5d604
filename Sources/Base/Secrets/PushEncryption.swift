private import CCrypto

/// Encrypts a Web Push message for one browser: RFC 8291, in one `aes128gcm` record of RFC 8188.
package enum PushEncryption {
    /// Bytes of a browser's `auth` secret.
    package static let secretBytes = 16
    /// Push services need not take a body above 4,096 bytes, of which 103 are not plaintext.
    package static let plaintextBytesMax = 3_993

    /// The body of the request, under a new key and salt.
    package static func encrypt(
        _ plaintext: [UInt8], to point: [UInt8], secret: [UInt8]
    ) throws(CertificateError) -> [UInt8] {
        assert(plaintext.count <= plaintextBytesMax, "a push is one record")
        var salt = [UInt8](repeating: 0, count: 16)
        guard RAND_bytes(&salt, 16) == 1 else { throw .libcrypto("salt") }
        return try encrypt(plaintext, to: point, secret: secret, from: PrivateKey(), salt: salt)
    }

    static func encrypt(
        _ plaintext: [UInt8], to point: [UInt8], secret: [UInt8], from key: borrowing PrivateKey,
        salt: [UInt8]
    ) throws(CertificateError) -> [UInt8] {
        let ownPoint = try key.publicPoint()
        let material = HKDF.sha256(
            try P256.sharedSecret(key, point), salt: secret,
            info: Array("WebPush: info\0".utf8) + point + ownPoint, count: 32)
        func derive(_ name: String, count: Int) -> [UInt8] {
            HKDF.sha256(
                material, salt: salt, info: Array("Content-Encoding: \(name)\0".utf8), count: count)
        }
        let recordSize: [UInt8] = [0, 0, 0x10, 0]
        let lastRecordMark: [UInt8] = [2]
        let record = AESGCM.seal(
            plaintext + lastRecordMark, key: derive("aes128gcm", count: 16),
            nonce: derive("nonce", count: 12))
        return salt + recordSize + [UInt8(ownPoint.count)] + ownPoint + record
    }
}
