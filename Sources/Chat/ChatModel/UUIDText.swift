package import Bytes

/// The 36 characters of a UUID, read and written eight digits at a time.
enum UUIDText {
    static let byteCount: Int = 36
    private static let dash: UInt8 = 0x2D

    static func parse(_ text: UnsafeRawBufferPointer) -> (high: UInt64, low: UInt64)? {
        guard text.count == byteCount,
            text[8] == dash, text[13] == dash, text[18] == dash, text[23] == dash
        else { return nil }
        func value(_ first: Int, _ second: Int) -> UInt64? {
            let upper = text.loadUnaligned(fromByteOffset: first, as: UInt32.self).bigEndian
            let lower = text.loadUnaligned(fromByteOffset: second, as: UInt32.self).bigEndian
            return Hex.value(ofDigits: UInt64(upper) << 32 | UInt64(lower)).map { UInt64($0) }
        }
        guard let a = value(0, 4), let b = value(9, 14), let c = value(19, 24),
            let d = value(28, 32)
        else { return nil }
        return (a << 32 | b, c << 32 | d)
    }

    static func store(_ high: UInt64, _ low: UInt64, in text: UnsafeMutableRawBufferPointer) {
        precondition(text.count >= byteCount, "a UUID needs room for 36 characters")
        func store(_ value: UInt64, _ first: Int, _ second: Int) {
            let digits = Hex.digits(of: UInt32(truncatingIfNeeded: value))
            let (upper, lower) = (UInt32(digits >> 32), UInt32(truncatingIfNeeded: digits))
            text.storeBytes(of: upper.bigEndian, toByteOffset: first, as: UInt32.self)
            text.storeBytes(of: lower.bigEndian, toByteOffset: second, as: UInt32.self)
        }
        store(high >> 32, 0, 4)
        store(high, 9, 14)
        store(low >> 32, 19, 24)
        store(low, 28, 32)
        (text[8], text[13], text[18], text[23]) = (dash, dash, dash, dash)
    }
}

extension ByteWriter {
    /// Appends the 36 characters of an identifier.
    package mutating func write<Kind>(uuid id: Identifier<Kind>) {
        write(count: UUIDText.byteCount) { UUIDText.store(id.high, id.low, in: $0) }
    }
}
