private import CCrypto

/// SHA-256 (FIPS 180-4) through libcrypto.
package enum SHA256 {
    /// Bytes in a digest.
    package static let byteCount = 32

    /// The digest of `bytes`.
    package static func hash(_ bytes: [UInt8]) -> [UInt8] {
        var digest = SHA256Stream()
        digest.update(bytes)
        return digest.finish()
    }
}

/// SHA-256 of bytes that come in parts.
package struct SHA256Stream: ~Copyable {
    private let context: OpaquePointer

    /// An empty digest.
    package init() {
        guard let context = EVP_MD_CTX_new() else { preconditionFailure("out of memory") }
        precondition(
            EVP_DigestInit_ex(context, EVP_sha256(), nil) == 1, "libcrypto lacks SHA-256")
        self.context = context
    }

    deinit { EVP_MD_CTX_free(context) }

    /// Adds bytes.
    package mutating func update(_ bytes: [UInt8]) {
        let status = EVP_DigestUpdate(context, bytes, bytes.count)
        precondition(status == 1, "SHA-256 update failed")
    }

    /// The digest of everything added: 32 bytes. The stream must not be used afterwards.
    package mutating func finish() -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: SHA256.byteCount)
        let status = EVP_DigestFinal_ex(context, &digest, nil)
        precondition(status == 1, "SHA-256 finish failed")
        return digest
    }
}
