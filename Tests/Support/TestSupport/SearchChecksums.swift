import Bytes

/// Gives changed files of the search index right checksums, so that their parsers are reached.
package enum SearchChecksums {
    /// The bytes with right checksums; nil when the footer's numbers allow none.
    package static func sealedSegment(_ input: [UInt8], fileID: UInt64) -> [UInt8]? {
        var bytes = input
        let footer = bytes.count - 160
        guard footer >= 0 else { return nil }
        let body = Int(clamping: word(bytes, footer + 56))
        let pieces = body <= footer ? (body + 65_535) / 65_536 : 0
        guard body <= footer, footer - body == pieces * 8 else { return nil }
        for piece in 0..<pieces {
            let range = (piece * 65_536)..<min(body, (piece + 1) * 65_536)
            let seed = Checksum.seed(file: fileID, offset: UInt64(range.lowerBound))
            bytes.put(Checksum.xxh3(Array(bytes[range]), seed: seed), at: body + piece * 8)
        }
        let tableSeed = Checksum.seed(file: fileID, offset: UInt64(body))
        bytes.put(Checksum.xxh3(Array(bytes[body..<footer]), seed: tableSeed), at: footer + 136)
        let seed = Checksum.seed(file: fileID, offset: UInt64(footer))
        bytes.put(
            Checksum.xxh3(Array(bytes[footer..<(footer + 144)]), seed: seed), at: footer + 144)
        return bytes
    }

    private static func word(_ bytes: [UInt8], _ at: Int) -> UInt64 {
        bytes[at..<(at + 8)].reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// `body` followed by its checksum, as in a manifest or a list of the dead.
    package static func sealed(_ body: [UInt8], _ seed: UInt64) -> [UInt8] {
        var writer = ByteWriter()
        writer.write(raw: body)
        writer.write(fixed: Checksum.xxh3(body, seed: seed))
        return writer.bytes
    }
}

extension [UInt8] {
    /// Overwrites eight bytes with `value`, little-endian.
    package mutating func put(_ value: UInt64, at offset: Int) {
        for index in 0..<8 {
            self[offset + index] = UInt8(truncatingIfNeeded: value >> UInt64(8 * index))
        }
    }
}
