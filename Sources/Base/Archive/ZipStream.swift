import Bytes
import FoundationEssentials

/// Writes a ZIP archive from front to back, without a file and without seeking. Each call returns
/// the bytes to send next: `begin`, any number of `add` and `end` for each entry, then `finish`.
///
/// Sizes and checksums follow the data, so that nothing is held back but the directory: about 60
/// bytes and the name for each entry. A reader of streams, such as Java's, then finds an entry's
/// end only in deflate. So entries are deflate streams of stored blocks, which compress nothing.
package struct ZipStream: Sendable {
    private struct Entry {
        let name: [UInt8]
        let seconds: UInt64
        let offset: UInt64
        var size: UInt64 = 0
        var packedSize: UInt64 = 0
        var crc = CRC32()
    }

    private var offset: UInt64
    private var current: Entry?
    private var directory = ByteWriter()
    private var count: UInt64 = 0

    package init() { offset = 0 }

    /// As if `offset` bytes had been sent: tests reach zip64 without gigabytes.
    init(offset: UInt64) { self.offset = offset }

    /// Starts an entry. `name` has `/` between folders and at most 65,535 bytes.
    package mutating func begin(name: String, atMs: UInt64) -> [UInt8] {
        precondition(current == nil, "the previous entry of the archive has not ended")
        precondition(name.utf8.count <= 0xFFFF, "a name in an archive has at most 65,535 bytes")
        let entry = Entry(name: Array(name.utf8), seconds: atMs / 1000, offset: offset)
        let extra = Self.timestamp(entry.seconds)
        var out = ByteWriter()
        out.write(fixed: ZipRecord.localHeader)
        Self.describe(entry, version: 20, extraCount: extra.count, to: &out)
        out.write(raw: entry.name + extra)
        current = entry
        return sent(out.bytes)
    }

    /// Appends to the entry.
    package mutating func add(_ bytes: [UInt8]) -> [UInt8] {
        precondition(current != nil, "no entry of the archive has begun")
        current?.crc.add(bytes)
        current?.size += UInt64(bytes.count)
        var out = ByteWriter()
        for start in stride(from: 0, to: bytes.count, by: Self.blockBytesMax) {
            Self.write(block: bytes[start...].prefix(Self.blockBytesMax), isLast: false, to: &out)
        }
        current?.packedSize += UInt64(out.count)
        return sent(out.bytes)
    }

    /// Ends the entry.
    package mutating func end() -> [UInt8] {
        guard var entry = current else { preconditionFailure("no entry of the archive has begun") }
        current = nil
        var out = ByteWriter()
        Self.write(block: [], isLast: true, to: &out)
        entry.packedSize += UInt64(out.count)
        list(entry)
        out.write(fixed: ZipRecord.dataDescriptor)
        out.write(fixed: entry.crc.value)
        // Both sizes have the same width, and the packed one is the larger.
        let isLarge = entry.packedSize > ZipRecord.overflow
        for size in [entry.packedSize, entry.size] {
            isLarge ? out.write(fixed: size) : out.write(fixed: UInt32(size))
        }
        return sent(out.bytes)
    }

    /// Ends the archive: the directory of all entries.
    package mutating func finish() -> [UInt8] {
        precondition(current == nil, "the last entry of the archive has not ended")
        let size = UInt64(directory.count)
        var out = directory
        if count >= 0xFFFF || max(size, offset) >= ZipRecord.overflow {
            out.write(fixed: ZipRecord.end64)
            out.write(fixed: UInt64(44))  // the rest of this record
            for word: UInt16 in [Self.madeBy, 45, 0, 0, 0, 0] { out.write(fixed: word) }
            for number in [count, count, size, offset] { out.write(fixed: number) }
            out.write(fixed: ZipRecord.end64Locator)
            out.write(fixed: UInt32(0))
            out.write(fixed: offset + size)
            out.write(fixed: UInt32(1))  // disks
        }
        out.write(fixed: ZipRecord.end)
        for number in [0, 0, count, count] { out.write(fixed: UInt16(clamping: number)) }
        for number in [size, offset] { out.write(fixed: UInt32(clamping: number)) }
        out.write(fixed: UInt16(0))  // no comment
        return sent(out.bytes)
    }

    /// Unix, version 4.5.
    private static let madeBy: UInt16 = 3 << 8 | 45
    private static let blockBytesMax = 0xFFFF

    /// A stored block of deflate (RFC 1951 §3.2.4).
    private static func write(block: ArraySlice<UInt8>, isLast: Bool, to out: inout ByteWriter) {
        out.write(isLast ? 1 : 0)
        out.write(fixed: UInt16(block.count))
        out.write(fixed: ~UInt16(block.count))
        out.write(raw: block)
    }

    private mutating func sent(_ bytes: [UInt8]) -> [UInt8] {
        offset += UInt64(bytes.count)
        return bytes
    }

    private mutating func list(_ entry: Entry) {
        let large = [entry.size, entry.packedSize, entry.offset].filter { $0 >= ZipRecord.overflow }
        var extra = ByteWriter()
        if !large.isEmpty {
            extra.write(fixed: ZipRecord.zip64Field)
            extra.write(fixed: UInt16(8 * large.count))
            for number in large { extra.write(fixed: number) }
        }
        extra.write(raw: Self.timestamp(entry.seconds))
        directory.write(fixed: ZipRecord.directoryEntry)
        directory.write(fixed: Self.madeBy)
        Self.describe(
            entry, version: large.isEmpty ? 20 : 45, extraCount: extra.count, to: &directory)
        directory.write(raw: repeatElement(0, count: 6))  // comment, disk, internal attributes
        directory.write(fixed: UInt32(0o100644) << 16)
        directory.write(fixed: UInt32(clamping: entry.offset))
        directory.write(raw: entry.name + extra.bytes)
        count += 1
    }

    /// The fields that the local header and the directory have in common.
    private static func describe(
        _ entry: Entry, version: UInt16, extraCount: Int, to out: inout ByteWriter
    ) {
        out.write(fixed: version)
        out.write(fixed: UInt16(0x0808))  // a data descriptor follows; the name is UTF-8
        out.write(fixed: UInt16(8))  // deflate
        out.write(fixed: dosTime(entry.seconds))
        out.write(fixed: entry.crc.value)
        for size in [entry.packedSize, entry.size] { out.write(fixed: UInt32(clamping: size)) }
        out.write(fixed: UInt16(entry.name.count))
        out.write(fixed: UInt16(extraCount))
    }

    /// The exact time: that of DOS has no time zone and steps of two seconds.
    private static func timestamp(_ seconds: UInt64) -> [UInt8] {
        var out = ByteWriter()
        out.write(fixed: ZipRecord.timestampField)
        out.write(fixed: UInt16(5))
        out.write(1)  // only the time of modification
        out.write(fixed: UInt32(clamping: seconds))
        return out.bytes
    }

    /// Date and time in UTC, moved into the years 1980 to 2099.
    private static func dosTime(_ seconds: UInt64) -> UInt32 {
        let date = Date(
            timeIntervalSince1970: Double(min(max(seconds, 315_532_800), 4_102_444_799)))
        let at = Calendar(identifier: .gregorian).dateComponents(in: .gmt, from: date)
        let fields = [
            (at.month, 4), (at.day, 5), (at.hour, 5), (at.minute, 6), (at.second.map { $0 / 2 }, 5),
        ]
        return UInt32(fields.reduce((at.year ?? 1980) - 1980) { $0 << $1.1 | ($1.0 ?? 0) })
    }
}
