/// Numbers of a fixed width in bits, side by side.
///
/// *Lanes* hold 128 numbers below 2^32 for decoding all at once: one vector operation unpacks four
/// neighbours (Lemire and Boytsov, "Decoding billions of integers per second through
/// vectorization", 2015). *Runs* hold any count for reading one by one.
///
/// Readers load whole words: up to ``slack`` bytes behind the numbers must be readable.
///
/// Layout: docs/formats/search-segment.md.
enum BitPacking {
    static let laneNumbers = 128
    /// Bytes behind the end that a read may touch.
    static let slack = 32
    /// Widths above this are 64, so that a number is always within one 8-byte load.
    static let narrowWidthMax = 56

    /// Bits of `value`.
    @inline(__always)
    static func width(of value: UInt32) -> Int { 32 &- value.leadingZeroBitCount }

    /// Bits of a run whose highest number is `value`.
    @inline(__always)
    static func runWidth(of value: UInt64) -> Int {
        let width = 64 &- value.leadingZeroBitCount
        return width > narrowWidthMax ? 64 : width
    }

    /// True when runs may have this width.
    static func isRunWidth(_ width: Int) -> Bool {
        (0...narrowWidthMax).contains(width) || width == 64
    }

    /// Bytes of a run.
    @inline(__always)
    static func runBytes(count: Int, width: Int) -> Int { (count &* width &+ 7) &>> 3 }

    /// Number `index` of a run.
    @inline(__always)
    static func read(_ run: UnsafeRawPointer, _ index: Int, width: Int) -> UInt64 {
        if width > narrowWidthMax {
            return UInt64(
                littleEndian: run.loadUnaligned(fromByteOffset: index &* 8, as: UInt64.self))
        }
        let bit = index &* width
        let word = UInt64(
            littleEndian: run.loadUnaligned(fromByteOffset: bit &>> 3, as: UInt64.self))
        return (word &>> UInt64(truncatingIfNeeded: bit & 7))
            & ((1 &<< UInt64(truncatingIfNeeded: width)) &- 1)
    }

    /// Appends a run.
    static func appendRun(
        _ numbers: UnsafeBufferPointer<some FixedWidthInteger & UnsignedInteger>, width: Int,
        to bytes: inout [UInt8]
    ) {
        if width == 0 { return }
        if width == 64 {
            for number in numbers {
                withUnsafeBytes(of: UInt64(number).littleEndian) { bytes.append(contentsOf: $0) }
            }
            return
        }
        let count = runBytes(count: numbers.count, width: width)
        // Each number stores a whole word, of which the next one overwrites what is not final.
        withUnsafeTemporaryAllocation(byteCount: count + 8, alignment: 8) { run in
            var (held, bits, offset) = (UInt64(0), 0, 0)
            for number in numbers {
                held |= UInt64(number) &<< bits
                bits &+= width
                run.storeBytes(of: held.littleEndian, toByteOffset: offset, as: UInt64.self)
                offset &+= bits &>> 3
                held &>>= bits & ~7
                bits &= 7
            }
            bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: run[..<count]))
        }
    }

    /// Appends 128 numbers in lanes: 16 × width bytes.
    static func appendLanes(
        _ numbers: UnsafePointer<UInt32>, width: Int, to bytes: inout [UInt8]
    ) {
        if width == 0 { return }
        bytes.append(atMost: 16 * width) { rows in
            var (held, bits) = (SIMD4<UInt32>.zero, 0)
            for row in 0..<32 {
                let four = UnsafeRawPointer(numbers + row &* 4).loadUnaligned(
                    as: SIMD4<UInt32>.self)
                held |= four &<< SIMD4(repeating: UInt32(truncatingIfNeeded: bits))
                bits &+= width
                if bits < 32 { continue }
                rows.write(held)
                bits &-= 32
                // Two shifts, because one by 32 bits would be one by none.
                let rest = UInt32(truncatingIfNeeded: width &- bits &- 1)
                held = (four &>> SIMD4(repeating: 1)) &>> SIMD4(repeating: rest)
            }
        }
    }

    /// Unpacks 128 gaps of `width` ≤ 32 bits from lanes and adds them up: each number is the one
    /// before it, `before` for the first, + its gap + 1. False when one of them is above `last`, or
    /// the last is another; `last` is below 2^30.
    static func unpackAscending(
        _ lanes: UnsafeRawPointer, width: Int, after before: UInt32, last: UInt32,
        into numbers: UnsafeMutablePointer<UInt32>
    ) -> Bool {
        // In one loop with the sums, the compiler would take the vectors apart.
        let target = UnsafeMutableRawPointer(numbers)
        for row in 0..<32 {
            target.storeBytes(
                of: gaps(lanes, row, width: width), toByteOffset: row &* 16, as: SIMD4<UInt32>.self)
        }
        // The sum has 64 bits, so if it ends at `last`, no number before is above that.
        var sum = UInt64(before &+ 1)
        for index in 0..<laneNumbers {
            sum &+= UInt64(numbers[index])
            numbers[index] = UInt32(truncatingIfNeeded: sum) &+ UInt32(truncatingIfNeeded: index)
        }
        return sum &+ UInt64(laneNumbers - 1) == UInt64(last)
    }

    /// Numbers row × 4 … row × 4 + 3 of lanes.
    @inline(__always)
    private static func gaps(
        _ lanes: UnsafeRawPointer, _ row: Int, width: Int
    ) -> SIMD4<UInt32> {
        let mask = UInt32(truncatingIfNeeded: (UInt64(1) &<< UInt64(width)) &- 1)
        let bit = row &* width
        let shift = UInt32(truncatingIfNeeded: bit & 31)
        let word = lanes + (bit &>> 5) &* 16
        let low = word.loadUnaligned(as: SIMD4<UInt32>.self)
        let high = word.loadUnaligned(fromByteOffset: 16, as: SIMD4<UInt32>.self)
        let value =
            (low &>> SIMD4(repeating: shift))
            | ((high &<< SIMD4(repeating: 1)) &<< SIMD4(repeating: 31 &- shift))
        return value & SIMD4(repeating: mask)
    }

    /// How many of 128 ascending numbers are below `target`; all of them are below 2^31.
    @inline(__always)
    static func countBelow(_ target: UInt32, _ numbers: UnsafePointer<UInt32>) -> Int {
        let start =
            (numbers[31] < target ? 32 : 0) &+ (numbers[63] < target ? 32 : 0)
            &+ (numbers[95] < target ? 32 : 0)
        let wanted = SIMD4(repeating: Int32(bitPattern: target))
        let quarter = UnsafeRawPointer(numbers + start)
        var found = SIMD4<Int32>.zero
        for row in 0..<8 {
            let four = quarter.loadUnaligned(fromByteOffset: row &* 16, as: SIMD4<Int32>.self)
            // The sign of a difference: -1 for each that is below.
            found &+= (four &- wanted) &>> SIMD4(repeating: 31)
        }
        return start &- Int(found.wrappedSum())
    }
}
