package import Bytes
package import ChatModel

/// What a restored node needs beside rows and files.
package struct Origin: Equatable, PortableRecord {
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

    package static var blank: Self { Self(atMs: 0, epoch: 0, key: [], names: nil, dataShards: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&atMs)
        try coder.field(&epoch, as: .counter)
        try coder.field(&key, as: .raw(32))
        var (hasNames, bytes, count) = (names != nil, names ?? [], UInt8(dataShards))
        try coder.field(&hasNames)
        if hasNames { try coder.field(&bytes, as: .raw(32)) }
        try coder.field(&count)
        try coder.require(count > 0, "number of shards")
        (names, dataShards) = (hasNames ? bytes : nil, UInt32(count))
    }
}

/// One backup: the objects that it consists of. It is written last, so a backup that has one is
/// complete.
package struct BackupManifest: Equatable, PortableRecord {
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

    package static var blank: Self { Self(.blank) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&origin, &parts, &rowBytes)
        try coder.fields(&files, &lacking)
        try coder.require(files.areOfPossibleSize && lacking.areOfPossibleSize, "file size")
        try coder.field(&skipped, as: .rest())
    }
}

extension [BlobRecord] {
    var areOfPossibleSize: Bool { allSatisfy { $0.size <= 1 << 40 } }
}
