import Bytes
package import SortedTable

/// The files of a tree directory and the records of its manifest.
///
/// Everything in one record takes effect together: for example the tables of a cut and the state
/// that names what the cut covers.
///
/// Layout: docs/formats/manifest.md.
enum ManifestFormat {
    static let version: UInt8 = 1
    static let openingType: UInt8 = 1
    static let editType: UInt8 = 2
    static let ending = ".manifest"
    static let currentName = "CURRENT"
    static let newCurrentName = "CURRENT.new"
    /// Tables that one opening record lists at most, to keep records small.
    static let tablesPerRecordMax = 4096

    /// The name of the manifest with this id.
    static func name(_ id: UInt64) -> String {
        Hex.encode(word: id) + ending
    }

    /// The id in a manifest's name, or nil.
    static func id(_ name: String) -> UInt64? {
        name.hasSuffix(ending) ? Hex.decodeWord(name.dropLast(ending.count)) : nil
    }

    /// The bytes of `CURRENT`.
    static func current(_ id: UInt64) -> [UInt8] {
        let digits = Hex.encode(word: id)
        return [UInt8](
            "\(digits) \(Hex.encode(word: Checksum.xxh3([UInt8](digits.utf8))))\n".utf8)
    }

    /// The manifest id that `CURRENT` names, or nil when the bytes are not that.
    static func currentID(_ bytes: [UInt8]) -> UInt64? {
        guard bytes.count == 34, let text = String(validating: bytes, as: UTF8.self),
            let id = Hex.decodeWord(text.prefix(16)), current(id) == bytes
        else { return nil }
        return id
    }
}

/// One record of the manifest: what changes together.
package struct ManifestEdit: Equatable, Sendable {
    /// A table that a level loses.
    package struct Removal: Equatable, Sendable {
        /// Number of the keyspace.
        package var keyspace: UInt8
        /// The level it is on.
        package var level: UInt8
        /// The table.
        package var fileID: UInt64
    }

    /// A table that a level gets.
    package struct Addition: Equatable, Sendable {
        /// The level it comes to.
        package var level: UInt8
        /// The table; names its keyspace.
        package var summary: TableSummary
    }

    /// True in opening records.
    package var isOpening = false
    /// True in the last opening record.
    package var endsOpening = false
    /// Ids from here on are free.
    package var nextFileID: UInt64
    /// The last sequence that is in tables.
    package var lastSequence: SequenceNumber
    /// The owner's bytes, when they change.
    package var state: [UInt8]?
    /// Tables that go.
    package var removals: [Removal] = []
    /// Tables that come.
    package var additions: [Addition] = []

    /// A mark changes nothing. It proves that the records before it were durable.
    var isMark: Bool { !isOpening && state == nil && removals.isEmpty && additions.isEmpty }

    /// The record's payload.
    package func encode() -> [UInt8] {
        var writer = ByteWriter(capacity: 256 + (state?.count ?? 0) + additions.count * 200)
        writer.write(ManifestFormat.version)
        writer.write(UInt8((state == nil ? 0 : 1) | (endsOpening ? 2 : 0)))
        writer.write(varint: nextFileID)
        writer.write(varint: lastSequence)
        if let state { writer.write(prefixed: state) }
        writer.write(varint: UInt64(removals.count))
        for removal in removals {
            writer.write(removal.keyspace)
            writer.write(removal.level)
            writer.write(fixed: removal.fileID)
        }
        writer.write(varint: UInt64(additions.count))
        for addition in additions {
            writer.write(addition.level)
            addition.summary.encode(into: &writer)
        }
        return writer.bytes
    }

    /// Reads a record's payload; `type` is the record's. Throws ``DecodeError`` when it is not one.
    package static func decode(
        type: UInt8, _ payload: UnsafeRawBufferPointer
    ) throws -> ManifestEdit {
        var reader = ByteReader(payload)
        guard type == ManifestFormat.openingType || type == ManifestFormat.editType else {
            throw DecodeError.invalid(offset: 0, what: "manifest record type")
        }
        guard try reader.readByte() == ManifestFormat.version else {
            throw DecodeError.invalid(offset: 0, what: "manifest version")
        }
        let flags = try reader.readByte()
        let isOpening = type == ManifestFormat.openingType
        guard flags & ~3 == 0, isOpening || flags & 2 == 0 else {
            throw DecodeError.invalid(offset: 1, what: "manifest flags")
        }
        var edit = ManifestEdit(
            isOpening: isOpening, endsOpening: flags & 2 != 0,
            nextFileID: try reader.readVarint(), lastSequence: try reader.readVarint())
        guard edit.lastSequence <= InternalKey.sequenceMax else {
            throw DecodeError.invalid(offset: reader.offset, what: "sequence")
        }
        if flags & 1 != 0 { edit.state = try reader.readPrefixedBytes() }
        for _ in 0..<(try reader.readCount(max: payload.count)) {
            edit.removals.append(
                Removal(
                    keyspace: try reader.readByte(), level: try level(&reader),
                    fileID: try reader.readFixed()))
        }
        for _ in 0..<(try reader.readCount(max: payload.count)) {
            edit.additions.append(
                Addition(level: try level(&reader), summary: try TableSummary(from: &reader)))
        }
        try reader.expectEnd()
        return edit
    }

    private static func level(_ reader: inout ByteReader) throws -> UInt8 {
        let level = try reader.readByte()
        guard level < TreeOptions.levelCount else {
            throw DecodeError.invalid(offset: reader.offset - 1, what: "level")
        }
        return level
    }
}

extension ManifestEdit {
    /// The records that open a manifest which lists `tables`.
    static func openings(
        _ tables: [Addition], nextFileID: UInt64, lastSequence: SequenceNumber, state: [UInt8]?
    ) -> [ManifestEdit] {
        var rest = tables[...]
        var edits: [ManifestEdit] = []
        // Each table brings two whole keys, and a record holds at most 16 MiB.
        let keyBytes = tables.reduce(1) {
            max($0, $1.summary.smallest.count + $1.summary.largest.count)
        }
        repeat {
            let part = rest.prefix(min(ManifestFormat.tablesPerRecordMax, 1 + (8 << 20) / keyBytes))
            rest = rest.dropFirst(part.count)
            edits.append(
                ManifestEdit(
                    isOpening: true, endsOpening: rest.isEmpty, nextFileID: nextFileID,
                    lastSequence: lastSequence, state: edits.isEmpty ? state : nil,
                    additions: Array(part)))
        } while !rest.isEmpty
        return edits
    }
}
