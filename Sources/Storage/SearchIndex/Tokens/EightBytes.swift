/// Eight bytes of a text in one number, the first lowest. Most words end within them, so the end of
/// a word is computed, where a loop over its bytes would have the processor guess it.
struct EightBytes {
    private static var ones: UInt64 { 0x0101_0101_0101_0101 }

    private var bytes: UInt64 = 0

    /// The bytes from `offset` on, with zeros behind the end of the text.
    @inline(__always)
    init(_ text: UnsafeRawBufferPointer, at offset: Int) {
        let last = text.count &- 8
        if offset <= last {
            bytes = UInt64(
                littleEndian: text.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
        } else if last >= 0 {
            bytes = UInt64(littleEndian: text.loadUnaligned(fromByteOffset: last, as: UInt64.self))
            bytes >>= UInt64(truncatingIfNeeded: 8 &* (offset &- last))
        } else {
            for byte in text[offset...].reversed() { bytes = bytes &<< 8 | UInt64(byte) }
        }
    }

    /// The bytes as they lie in memory, with capitals made small. Digits stay as they are.
    @inline(__always)
    var folded: UInt64 { (bytes | Self.ones &* 0x20).littleEndian }

    /// How many bytes at the start are letters or digits of ASCII.
    @inline(__always)
    var wordBytes: Int {
        let low = bytes & (Self.ones &* 0x7F)
        let marks = Self.marks(low | Self.ones &* 0x20, 0x61, 0x7A) | Self.marks(low, 0x30, 0x39)
        return ((~marks | bytes) & (Self.ones &* 0x80)).trailingZeroBitCount &>> 3
    }

    /// Sets the top bit of each byte from `first` to `last`. All bytes are below 0x80, so no sum
    /// carries into the next.
    @inline(__always)
    private static func marks(_ bytes: UInt64, _ first: UInt64, _ last: UInt64) -> UInt64 {
        (bytes &+ ones &* (0x80 &- first)) & ~(bytes &+ ones &* (0x7F &- last))
    }
}
