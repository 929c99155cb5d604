/// Hexadecimal text of bytes, for people.
package enum Hex {
    private static let digits = [UInt8]("0123456789abcdef".utf8)
    private static let ones: UInt64 = 0x0101_0101_0101_0101

    /// Two lower-case digits a byte.
    package static func encode(_ bytes: some Sequence<UInt8>) -> String {
        var text: [UInt8] = []
        for byte in bytes {
            text.append(digits[Int(byte >> 4)])
            text.append(digits[Int(byte & 15)])
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// The bytes of an even number of hexadecimal digits, or nil.
    package static func decode(_ text: some StringProtocol) -> [UInt8]? {
        var bytes: [UInt8] = []
        var high: UInt8?
        for character in text.utf8 {
            let digit: UInt8
            switch character {
            case 0x30...0x39: digit = character - 0x30
            case 0x61...0x66: digit = character - 0x61 + 10
            case 0x41...0x46: digit = character - 0x41 + 10
            default: return nil
            }
            if let first = high {
                bytes.append(first << 4 | digit)
                high = nil
            } else {
                high = digit
            }
        }
        return high == nil ? bytes : nil
    }

    /// The eight digits of `value` as the bytes of a word, the first digit in its highest byte.
    package static func digits(of value: UInt32) -> UInt64 {
        var spread = UInt64(value)
        spread = (spread | spread << 16) & 0x0000_FFFF_0000_FFFF
        spread = (spread | spread << 8) & 0x00FF_00FF_00FF_00FF
        spread = (spread | spread << 4) & (ones &* 0x0F)
        let letters = (spread &+ ones &* 6) >> 4 & ones
        return spread &+ ones &* 0x30 &+ letters &* 0x27
    }

    /// The reverse of ``digits(of:)``, for either case; nil unless all eight bytes are digits.
    package static func value(ofDigits word: UInt64) -> UInt32? {
        // Adding 0x80 - c sets the top bit of each byte below 0x80 that is at least c.
        func isWithin(_ word: UInt64, _ first: UInt64, _ last: UInt64) -> UInt64 {
            (word &+ ones &* (0x80 - first)) & ~(word &+ ones &* (0x7F - last))
        }
        let tops = ones &* 0x80
        let letters = isWithin(word | ones &* 0x20, 0x61, 0x66) & tops
        guard (isWithin(word, 0x30, 0x39) | letters) & ~word & tops == tops else { return nil }
        var packed = (word & (ones &* 0x0F)) &+ (letters >> 7) &* 9
        packed = (packed | packed >> 4) & 0x00FF_00FF_00FF_00FF
        packed = (packed | packed >> 8) & 0x0000_FFFF_0000_FFFF
        return UInt32(truncatingIfNeeded: packed | packed >> 16)
    }

    /// The 16 digits of `word`, the most significant first.
    package static func encode(word: UInt64) -> String {
        withUnsafeBytes(of: word.bigEndian) { encode($0) }
    }

    /// The number that `text` spells; nil unless it is exactly 16 digits.
    package static func decodeWord(_ text: some StringProtocol) -> UInt64? {
        guard let bytes = decode(text), bytes.count == 8 else { return nil }
        return bytes.reduce(0) { $0 &<< 8 | UInt64($1) }
    }
}
