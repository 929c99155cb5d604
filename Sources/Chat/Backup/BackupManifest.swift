import Bytes
package import ChatModel

/// What a restored node needs beside rows and files.
package struct Origin: Equatable, Sendable {
    /// When the rows were pinned, by the node's clock.
    package var atMs: Milliseconds
    /// What clients saw.
    package var epoch: UInt64
    /// What the cluster began to sign with; a later key is in the rows.
    package var key: [UInt8]
    /// The secret of identifiers and of push; nil in clusters of the first release.
    package var names: [UInt8]?
    /// Some rows belong to a shard as a whole, so a restore keeps their number.
    package var dataShards: UInt32

    package init(
        atMs: Milliseconds, epoch: UInt64, key: [UInt8], names: [UInt8]?, dataShards: UInt32
    ) {
        self.dataShards = dataShards
        (self.atMs, self.epoch, self.key, self.names) = (atMs, epoch, key, names)
    }

    /// Whether both are of one line of history: of one cluster, and with no restore, recovery or
    /// rollback between them.
    package func isOfLine(_ other: Origin) -> Bool { key == other.key && epoch == other.epoch }

    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            atMs: try reader.readVarint(), epoch: try reader.readCounter(),
            key: Array(try reader.readRaw(32)),
            names: try reader.readFlag() ? Array(try reader.readRaw(32)) : nil,
            dataShards: UInt32(try reader.readByte()))
        guard dataShards > 0 else {
            throw .invalid(offset: reader.offset, what: "number of shards")
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: atMs)
        writer.write(varint: epoch)
        writer.write(raw: key)
        writer.write(flag: names != nil)
        writer.write(raw: names ?? [])
        writer.write(UInt8(dataShards))
    }
}

/// One backup: the objects that it consists of. It is written last, so a backup that has one is
/// complete.
package struct BackupManifest: Equatable, Sendable {
    /// Of which cluster and moment.
    package var origin: Origin
    /// All rows, by keyspace and key.
    package var parts: [PartID] = []
    /// Their bytes, compressed.
    package var rowBytes: UInt64 = 0
    /// The files that it has.
    package var files: [BlobRecord] = []
    /// Those that no node could read.
    package var lacking: [BlobRecord] = []
    /// Where the node's own tables were damaged, in key order.
    package var skipped: [RowGap] = []

    /// Of rows and files.
    package var bytes: UInt64 { files.reduce(rowBytes) { $0 &+ $1.size } }

    /// Whether the node could read all its rows and files.
    package var isWhole: Bool { lacking.isEmpty && skipped.isEmpty }

    var objects: [String] {
        parts.map(BackupFormat.name(ofPart:)) + files.flatMap(BackupFormat.pieces)
    }

    init(_ origin: Origin) { self.origin = origin }

    /// Throws ``DecodeError`` when the bytes are no manifest.
    package init(decoding bytes: [UInt8]) throws {
        self = try ByteReader.readAll(bytes) { reader in
            var manifest = BackupManifest(try Origin(from: &reader))
            manifest.parts = try reader.readIDs()
            manifest.rowBytes = try reader.readVarint()
            manifest.files = try reader.readRecords()
            manifest.lacking = try reader.readRecords()
            while reader.remaining > 0 { manifest.skipped.append(try RowGap(from: &reader)) }
            return manifest
        }
    }

    /// Its bytes.
    package func encoded() -> [UInt8] {
        var writer = ByteWriter()
        origin.write(to: &writer)
        writer.write(ids: parts)
        writer.write(varint: rowBytes)
        writer.write(records: files)
        writer.write(records: lacking)
        for gap in skipped { gap.write(to: &writer) }
        return writer.bytes
    }
}

extension ByteReader {
    mutating func readRecords() throws(DecodeError) -> [BlobRecord] {
        var records: [BlobRecord] = []
        for _ in 0..<(try readCount(max: remaining)) {
            let record = try CommandCodec.readBlob(&self)
            guard record.size <= 1 << 40 else { throw .invalid(offset: offset, what: "file size") }
            records.append(record)
        }
        return records
    }
}

extension ByteWriter {
    mutating func write(records: [BlobRecord]) {
        write(varint: UInt64(records.count))
        for record in records { CommandCodec.write(record, to: &self) }
    }
}
