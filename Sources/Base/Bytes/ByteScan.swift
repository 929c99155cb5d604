/// Searches that look at eight bytes in one step.
package enum ByteScan {
    private static let ones: UInt64 = 0x0101_0101_0101_0101

    /// The first place from `start` on that holds `byte`.
    package static func first(_ byte: UInt8, in bytes: Span<UInt8>, from start: Int)
        -> Int?
    {
        first(in: bytes, from: start) { marks($0, equalTo: byte) }
    }

    /// The first place from `start` on that holds a quote, a backslash or a byte below 0x20. Only
    /// these cannot stand in a JSON string as they are.
    package static func firstUnquotable(in bytes: Span<UInt8>, from start: Int) -> Int? {
        first(in: bytes, from: start, unquotable)
    }

    /// The same, or 0x7F, or 0xC2, with which the control characters above it begin in UTF-8.
    package static func firstUnquotableOrControl(
        in bytes: Span<UInt8>, from start: Int
    ) -> Int? {
        first(in: bytes, from: start) {
            unquotable($0) | marks($0, equalTo: 0x7F) | marks($0, equalTo: 0xC2)
        }
    }

    @inline(__always)
    private static func first(
        in bytes: Span<UInt8>, from start: Int, _ marks: (UInt64) -> UInt64
    ) -> Int? {
        precondition(start >= 0, "a search starts inside its bytes")
        var place = start
        while bytes.count &- place >= 8 {
            let word = bytes.load(UInt64.self, at: place)
            let found = marks(word) & (ones &* 0x80)
            if found != 0 { return place &+ found.trailingZeroBitCount / 8 }
            place &+= 8
        }
        while place < bytes.count {
            if marks(UInt64(bytes[place])) & 0x80 != 0 { return place }
            place &+= 1
        }
        return nil
    }

    @inline(__always)
    private static func unquotable(_ word: UInt64) -> UInt64 {
        marks(word, below: 0x20) | marks(word, equalTo: 0x22) | marks(word, equalTo: 0x5C)
    }

    @inline(__always)
    private static func marks(_ word: UInt64, equalTo byte: UInt8) -> UInt64 {
        marks(word ^ (ones &* UInt64(byte)), below: 1)
    }

    /// Sets the top bit of the lowest byte that is below `limit`, and of no lower one. A borrow may
    /// set those of higher bytes.
    @inline(__always)
    private static func marks(_ word: UInt64, below limit: UInt64) -> UInt64 {
        (word &- ones &* limit) & ~word
    }
}
