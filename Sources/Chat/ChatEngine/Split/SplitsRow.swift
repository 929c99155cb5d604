import Bytes
package import ChatModel
package import LSMTree

/// The splits of one shard. These rows are the truth about who owns a slot. The row of the meta
/// shard holds the split that was reserved last.
struct SplitsRow: StoredRow, PortableRecord {
    /// Only the last may be unfinished.
    var splits: [Split] = []
    /// While rows of the shard's tables are being moved: the rest of the next one's key.
    var cursor: [UInt8]?

    var unfinished: Split? { splits.last.flatMap { $0.isFinished ? nil : $0 } }

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("splits", &splits, as: .splits)
        coder.show(["isMovingRows": cursor != nil])
        // The cursor is the key of a row, which may contain a name or an invitation's code.
        try coder.field("cursor", &cursor, shown: \.?.asSecret)
    }

    static func read(_ view: some RowView, of shard: UInt16) throws -> SplitsRow {
        try view.row(.meta, ShardTable.splits.key(in: shard)) ?? SplitsRow()
    }
}

extension ShardMap {
    /// The map of the same cluster as some rows have it.
    package func read(in view: some RowView) throws -> ShardMap {
        var (map, shard): (ShardMap, UInt32) = (with([]), 1)
        // A child's number is above its parent's.
        while shard < map.nextShard {
            let own = try SplitsRow.read(view, of: UInt16(shard)).splits
            if !own.isEmpty { map = map.with(own, of: shard) }
            shard += 1
        }
        return map
    }

    /// The map of rows that have so many data shards now, whatever they were founded with.
    package init(of view: some RowView, presentShards count: UInt32) throws {
        let children = try (1...Self.dataShardsMax).flatMap {
            try SplitsRow.read(view, of: UInt16($0)).splits
        }
        let born = UInt32(children.count(where: \.isFinished))
        self = ShardMap(dataShards: count > born ? count - born : 1).with(children)
    }

    /// The row by which ``read(in:)`` finds the splits of a shard whose other rows are elsewhere.
    package static func stub(of shard: UInt32, with splits: [Split]) -> (
        keyspace: Keyspace, key: [UInt8], value: [UInt8]
    ) {
        (.meta, ShardTable.splits.key(in: UInt16(shard)), SplitsRow(splits: splits).encoded())
    }

    /// The ranges of keys that are a shard's, ascending.
    package func ranges(of shard: UInt32) -> [KeyRange] {
        let rows = slots(of: shard).map { [range(of: $0)] } ?? []
        return rows
            + tablePrefixes(of: shard).map(KeySchema.bounds(shard:)).map {
                KeyRange(lower: $0.lower, upper: $0.upper)
            }
    }

    /// The keys of some slots of one shard, in the keyspaces that this shard has.
    package func range(of slots: ClosedRange<Slot>) -> KeyRange {
        let (lower, upper) = KeySchema.bounds(slots: slots)
        let kind = soleKind(of: shard(of: slots.lowerBound))
        return KeyRange(lower: lower, upper: upper, in: kind.map(KeySchema.keyspaces))
    }

    /// The numbers under which a shard keeps its ``ShardTable``s: its own, and during a split the
    /// child's.
    func tablePrefixes(of shard: UInt32) -> [UInt16] {
        [UInt16(shard)]
            + splits.filter { $0.parent == shard && !$0.isFinished }.map { UInt16($0.child) }
    }
}

extension ClusterQueries {
    /// The split that is reserved or under way, with its next step.
    package func nextSplitStep() throws -> (step: Split.Step, split: Split)? {
        if let split = shards.splits.first(where: { !$0.isFinished }) {
            return (
                try SplitsRow.read(view, of: UInt16(split.parent)).cursor == nil
                    ? .finish : .moveRows, split
            )
        }
        guard let reserved = try SplitsRow.read(view, of: UInt16(ShardMap.meta)).unfinished,
            reserved.child >= shards.nextShard
        else { return nil }
        // Only the rows of a remote parent tell that it has begun, and bring `shards` up to date.
        _ = try SplitsRow.read(view, of: UInt16(reserved.parent))
        return (.begin, reserved)
    }
}
