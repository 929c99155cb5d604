import Bytes
import Testing

@Suite struct BytesTests {
    @Test("A scan finds what a look at each byte finds", arguments: 1...4)
    func scan(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let rare: [UInt8] = [
            0, 0x1F, 0x20, 0x21, 0x22, 0x23, 0x3A, 0x5C, 0x7F, 0x80, 0xA2, 0xC2, 0xFF,
        ]
        for _ in 0..<2_000 {
            let bytes = (0..<Int.random(in: 0...40, using: &random)).map { _ -> UInt8 in
                random.next() % 8 == 0 ? rare[Int(random.next() % 13)] : 0x61
            }
            let start = Int.random(in: 0...bytes.count, using: &random)
            let found = [
                ByteScan.first(0x3A, in: bytes.span, from: start),
                ByteScan.firstUnquotable(in: bytes.span, from: start),
                ByteScan.firstUnquotableOrControl(in: bytes.span, from: start),
            ]
            let expected = [
                bytes[start...].firstIndex(of: 0x3A),
                bytes[start...].firstIndex { $0 < 0x20 || [0x22, 0x5C].contains($0) },
                bytes[start...].firstIndex { $0 < 0x20 || [0x22, 0x5C, 0x7F, 0xC2].contains($0) },
            ]
            try #require(found == expected, "seed \(seed): \(bytes) from \(start)")
        }
    }

    @Test("A varint has the fewest bytes, and reads back", arguments: 0..<64)
    func varint(bit: Int) throws {
        for value in [UInt64(1) << bit - 1, UInt64(1) << bit] {
            var writer = ByteWriter(capacity: 0)
            writer.write(varint: value)
            #expect(writer.count == max(1, (64 - value.leadingZeroBitCount + 6) / 7))
            #expect(try ByteReader.readAll(writer.bytes) { try $0.readVarint() } == value)
        }
    }

    @Test(
        "A length that comes afterwards stands before its bytes", arguments: [0, 127, 128, 16_384])
    func prefixLength(count: Int) {
        let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0) }
        var (before, after) = (ByteWriter(), ByteWriter())
        before.write(UInt8(9))
        before.write(prefixed: bytes)
        after.write(raw: [9] + bytes)
        after.prefixLength(from: 1)
        #expect(before.bytes == after.bytes)
    }

    @Test("A room keeps only what was written into it, behind what was there")
    func room() {
        var writer = ByteWriter(capacity: 0)
        writer.write(UInt8(9))
        writer.write(atMost: 100) { room in
            room.write(7)
            room.write(varint: 300)
            room.write(fixed: UInt16(0x0102))
            room.write(high: 1, low: 2)
        }
        let words: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2]
        #expect(writer.bytes == [9, 7, 0xAC, 2, 2, 1] + words)
    }

    @Test("Every byte of a key counts for its hash", arguments: 1...40)
    func keyedHash(count: Int) {
        let keys = (0...count).map { place in (0..<count).map { UInt8($0 == place ? 1 : 0) } }
        #expect(Set(keys.map { $0.withUnsafeBytes { KeyedHash.of($0) } }).count == count + 1)
    }
}
