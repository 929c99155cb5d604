import Bytes
import RaftCore
import Replication

/// How far a search index has followed the logs of a founding shard and of its descendants.
///
/// Layout: docs/formats/search-manifest.md.
struct IndexedPosition: Equatable {
    private let founder: GroupID
    private var indexes: [GroupID: LogIndex] = [:]

    init(founder: GroupID) { self.founder = founder }

    /// Reads a ``cursor``. An index that was never committed to has an empty one.
    init?(founder: GroupID, cursor: [UInt8]) {
        self.founder = founder
        if cursor.isEmpty { return }
        let read = try? ByteReader.readAll(cursor) { reader in
            var read = IndexedPosition(founder: founder)
            read[founder] = try reader.readFixed(LogIndex.self).byteSwapped
            while reader.remaining > 0 {
                let shard = try reader.readFixed(GroupID.self)
                read[shard] = try reader.readFixed()
            }
            return read
        }
        guard let read else { return nil }
        indexes = read.indexes
    }

    /// The bytes that the store keeps.
    var cursor: [UInt8] {
        var writer = ByteWriter(capacity: 8)
        writer.write(fixed: self[founder].byteSwapped)
        for shard in indexes.keys.sorted() where shard != founder {
            writer.write(fixed: shard)
            writer.write(fixed: self[shard])
        }
        return writer.bytes
    }

    subscript(shard: GroupID) -> LogIndex {
        get { indexes[shard] ?? 0 }
        set { indexes[shard] = newValue > 0 ? newValue : nil }
    }

    var isStart: Bool { indexes.isEmpty }

    func covers(_ other: IndexedPosition) -> Bool { other.indexes.allSatisfy { self[$0] >= $1 } }
}
