private import CCrypto

/// HMAC-SHA-256 (RFC 2104).
package enum HMAC {
    /// 32 bytes that only a holder of `key` can make for `message`.
    package static func sha256(key: [UInt8], _ message: [UInt8]) -> [UInt8] {
        var mac = [UInt8](repeating: 0, count: SHA256.byteCount)
        let made = CCrypto.HMAC(
            EVP_sha256(), key, Int32(clamping: key.count), message, message.count, &mac, nil)
        precondition(made != nil, "HMAC failed")
        return mac
    }

    /// Compares without telling by its time where the difference is.
    package static func isEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        left.count == right.count && CRYPTO_memcmp(left, right, left.count) == 0
    }
}
