private import CCrypto

/// HMAC (RFC 2104).
package enum HMAC {
    /// 32 bytes that only a holder of `key` can make for `message`.
    package static func sha256(key: [UInt8], _ message: [UInt8]) -> [UInt8] {
        mac(EVP_sha256(), key: key, message)
    }

    /// 20 such bytes, for protocols that demand SHA-1.
    package static func sha1(key: [UInt8], _ message: [UInt8]) -> [UInt8] {
        mac(EVP_sha1(), key: key, message)
    }

    private static func mac(_ hash: OpaquePointer?, key: [UInt8], _ message: [UInt8]) -> [UInt8] {
        var mac = [UInt8](repeating: 0, count: Int(EVP_MD_get_size(hash)))
        let made = CCrypto.HMAC(
            hash, key, Int32(clamping: key.count), message, message.count, &mac, nil)
        precondition(made != nil, "HMAC failed")
        return mac
    }

    /// Compares without telling by its time where the difference is.
    package static func isEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        left.count == right.count && CRYPTO_memcmp(left, right, left.count) == 0
    }
}
