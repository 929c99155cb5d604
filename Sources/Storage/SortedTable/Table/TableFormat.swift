internal import Bytes

/// The layout of a table: blocks without gaps, then a footer.
///
/// Rows come in bundles of 16. The first row has its whole user key; each of the others leaves out
/// what it shares with that key, not with its neighbour. So any row can be read alone, walking
/// backward costs the same as forward, and a search is two binary searches.
///
/// Entries of conversations have numbered keys and are kept as columns instead. There a search
/// finds the run of a conversation, and the number leads to the row.
///
/// The seed of a block's checksum has the file id and the offset, so a block in the wrong place is
/// invalid.
///
/// Layout: docs/formats/sorted-table.md.
package enum TableFormat {
    /// The last 8 bytes of every table: "MAGPISST".
    package static let magic: UInt64 = 0x5453_5349_5047_414D
    /// The version that this code reads and writes.
    package static let version: UInt32 = 3
    /// Bytes of the footer.
    package static let footerBytes = 68
    /// Bytes behind each payload: type and checksum.
    package static let trailerBytes = 9
    /// Rows that share a base key.
    static let bundleRows = 16
    /// Pieces over which the whole file's digest is chained.
    package static let digestPieceBytes = 256 << 10
    /// The most bytes a block's content may have.
    static let contentBytesMax = 256 << 20
    /// The most bytes that a zstd frame may expand to. Larger blocks are lz4.
    static let zstdContentBytesMax: Int = 1 << 20
    /// The most fields that a field block may have.
    static let fieldsMax: Int = 32
    /// The most bytes a value may have.
    package static let valueBytesMax = 64 << 20

    /// What a block is.
    package enum Role: UInt8, Sendable {
        case data = 1
        case index = 2
        case root = 3
        case filter = 4
        case prefixFilter = 5
        case tombstones = 6
        case properties = 7
        /// Rows as columns; stands where a data block may stand.
        case columns = 8
    }

    /// How a payload is stored.
    package enum Encoding: UInt8, Sendable {
        case raw = 1
        case lz4 = 2
        case zstd = 3
        /// zstd over a column block that is sorted by field; see ``FieldBlockFormat``.
        case fields = 4
    }

    static func type(_ role: Role, _ encoding: Encoding) -> UInt8 {
        encoding.rawValue &<< 4 | role.rawValue
    }

    /// Continues the digest of a whole file: XXH3-64 of each piece of 256 KiB (the last may be
    /// shorter), seeded with the digest so far; the first seed is the file id.
    package static func digest(_ piece: UnsafeRawBufferPointer, after seed: UInt64) -> UInt64 {
        Checksum.xxh3(piece, seed: seed)
    }
}

/// Where a block's payload stands in the file.
package struct BlockHandle: Equatable, Sendable {
    /// Bytes of a stored handle.
    static let storedBytes = 12
    /// The place of a block that is not there: no payload is empty.
    static let none = BlockHandle(offset: 0, bytes: 0)

    /// Offset of the payload.
    package var offset: UInt64
    /// Bytes of the payload, without the block's trailer.
    package var bytes: UInt32

    /// Reads a handle; the 12 bytes must lie inside memory that was checked.
    @inline(__always)
    init(at pointer: UnsafeRawPointer) {
        offset = UInt64(littleEndian: pointer.loadUnaligned(as: UInt64.self))
        bytes = UInt32(littleEndian: pointer.loadUnaligned(fromByteOffset: 8, as: UInt32.self))
    }

    init(offset: UInt64, bytes: UInt32) {
        self.offset = offset
        self.bytes = bytes
    }

    /// Bytes in the file, with the block's trailer.
    var totalBytes: UInt64 { UInt64(bytes) + UInt64(TableFormat.trailerBytes) }

    func encode(into writer: inout ByteWriter) {
        writer.write(fixed: offset)
        writer.write(fixed: bytes)
    }
}

/// The last bytes of a table.
struct TableFooter: Equatable {
    /// Where the file id stands in the footer.
    static let fileIDOffset = 44

    var properties: BlockHandle
    var root: BlockHandle
    var tombstones: BlockHandle

    func encode(fileID: UInt64, at offset: UInt64) -> [UInt8] {
        var writer = ByteWriter(capacity: TableFormat.footerBytes)
        properties.encode(into: &writer)
        root.encode(into: &writer)
        tombstones.encode(into: &writer)
        writer.write(fixed: UInt32(0))
        writer.write(fixed: TableFormat.version)
        writer.write(fixed: fileID)
        let seed = Checksum.seed(file: fileID, offset: offset)
        writer.write(fixed: Checksum.xxh3(writer.bytes, seed: seed))
        writer.write(fixed: TableFormat.magic)
        return writer.bytes
    }
}

/// Varints of row headers: lengths below 2^21, mostly below 2^7. Checked once per block.
enum RowVarint {
    /// Reads a varint that is known to be whole.
    @inline(__always)
    static func read(_ pointer: inout UnsafeRawPointer) -> Int {
        let first = Int(pointer.load(as: UInt8.self))
        pointer += 1
        if first < 0x80 { return first }
        let second = Int(pointer.load(as: UInt8.self))
        pointer += 1
        if second < 0x80 { return first & 0x7F | second &<< 7 }
        let third = Int(pointer.load(as: UInt8.self))
        pointer += 1
        return first & 0x7F | (second & 0x7F) &<< 7 | (third & 0x7F) &<< 14
    }

    /// Reads a varint of at most 3 bytes before `end`; -1 when it is not that.
    @inline(__always)
    static func readChecked(_ pointer: inout UnsafeRawPointer, end: UnsafeRawPointer) -> Int {
        var value = 0
        var shift = 0
        while pointer < end, shift < 21 {
            let byte = Int(pointer.load(as: UInt8.self))
            pointer += 1
            value |= (byte & 0x7F) &<< shift
            if byte < 0x80 { return value }
            shift &+= 7
        }
        return -1
    }
}
