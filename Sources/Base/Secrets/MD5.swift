private import CCrypto

/// MD5 (RFC 1321) through libcrypto, for services that demand it as a checksum. It is not secure.
package enum MD5 {
    /// The digest of `bytes`; nil where libcrypto forbids MD5, as in FIPS mode.
    package static func hash(_ bytes: [UInt8]) -> [UInt8]? {
        var digest = [UInt8](repeating: 0, count: 16)
        return EVP_Digest(bytes, bytes.count, &digest, nil, EVP_md5(), nil) == 1 ? digest : nil
    }
}
