package import Bytes

/// The 36 characters of a UUID, read and written eight digits at a time.
enum UUIDText {
    static let byteCount: Int = 36
    private static let dash: UInt8 = 0x2D

    static func parse(_ text: Span<UInt8>) -> (high: UInt64, low: UInt64)? {
        guard text.count == byteCount,
            text[8] == dash, text[13] == dash, text[18] == dash, text[23] == dash
        else { return nil }
        guard let a = value(text, 0, 4), let b = value(text, 9, 14), let c = value(text, 19, 24),
            let d = value(text, 28, 32)
        else { return nil }
        return (a << 32 | b, c << 32 | d)
    }

    static func store(_ high: UInt64, _ low: UInt64, in text: inout MutableRawSpan) {
        store(high >> 32, 0, 4, in: &text)
        store(high, 9, 14, in: &text)
        store(low >> 32, 19, 24, in: &text)
        store(low, 28, 32, in: &text)
        for place in stride(from: 8, through: 23, by: 5) {
            text.storeBytes(of: dash, toByteOffset: place, as: UInt8.self)
        }
    }

    /// The number that four digits at `first` and four at `second` spell.
    @inline(__always)
    private static func value(_ text: Span<UInt8>, _ first: Int, _ second: Int) -> UInt64? {
        let upper = text.load(UInt32.self, at: first).byteSwapped
        let lower = text.load(UInt32.self, at: second).byteSwapped
        return Hex.value(ofDigits: UInt64(upper) << 32 | UInt64(lower)).map { UInt64($0) }
    }

    @inline(__always)
    private static func store(
        _ value: UInt64, _ first: Int, _ second: Int, in text: inout MutableRawSpan
    ) {
        let digits = Hex.digits(of: UInt32(truncatingIfNeeded: value))
        let (upper, lower) = (UInt32(digits >> 32), UInt32(truncatingIfNeeded: digits))
        text.storeBytes(of: upper.bigEndian, toByteOffset: first, as: UInt32.self)
        text.storeBytes(of: lower.bigEndian, toByteOffset: second, as: UInt32.self)
    }
}

extension ByteWriter {
    /// Appends the 36 characters of an identifier.
    package mutating func write<Kind>(uuid id: Identifier<Kind>) {
        write(count: UUIDText.byteCount) { UUIDText.store(id.high, id.low, in: &$0) }
    }
}
