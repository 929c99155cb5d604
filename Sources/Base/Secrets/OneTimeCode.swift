/// Time-based one-time codes (RFC 6238) as every authenticator app makes them: HMAC-SHA-1, six
/// digits, and steps of 30 seconds.
package enum OneTimeCode {
    /// The length of a secret that RFC 4226 recommends.
    package static let secretBytes: Int = 20
    private static let alphabet: [UInt8] = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".utf8)

    /// The code of a time step.
    package static func code(secret: [UInt8], step: UInt64) -> String {
        let mac = HMAC.sha1(key: secret, withUnsafeBytes(of: step.bigEndian) { Array($0) })
        let number = mac[Int(mac[19] & 15)...].prefix(4).reduce(0) { $0 << 8 | Int($1) }
        return String(String(1_000_000 + (number & 0x7FFF_FFFF) % 1_000_000).dropFirst())
    }

    /// The step whose code this is, if it is the present one or next to it.
    package static func step(of typed: String, secret: [UInt8], nowMs: UInt64) -> UInt64? {
        let now = max(nowMs / 30_000, 1)
        return (now - 1...now + 1).filter {
            HMAC.isEqual(Array(code(secret: secret, step: $0).utf8), Array(typed.utf8))
        }.first
    }

    /// A secret of ``secretBytes`` as apps take it: in Base32 (RFC 4648).
    package static func text(ofSecret secret: [UInt8]) -> String {
        String(decoding: regroup(secret, from: 8, to: 5).map { alphabet[Int($0)] }, as: UTF8.self)
    }

    /// The secret of such a text; nil for any other text.
    package static func secret(ofText text: String) -> [UInt8]? {
        guard text.utf8.count * 5 == secretBytes * 8 else { return nil }
        let digits = text.utf8.compactMap { alphabet.firstIndex(of: $0).map { UInt8($0) } }
        return digits.count == text.utf8.count ? regroup(digits, from: 5, to: 8) : nil
    }

    private static func regroup(_ values: [UInt8], from width: Int, to newWidth: Int) -> [UInt8] {
        var (groups, bits, count): ([UInt8], Int, Int) = ([], 0, 0)
        for value in values {
            (bits, count) = (bits << width | Int(value), count + width)
            while count >= newWidth {
                count -= newWidth
                groups.append(UInt8(bits >> count))
                bits &= 1 << count - 1
            }
        }
        return groups
    }
}
