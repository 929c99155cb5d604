package import ChatModel
package import LSMTree

/// The rows that the rules of one shard may read. Nodes apply the logs of different shards in any
/// order, so a rule that read another shard's row would make replicas differ. Here it throws.
package struct OwnRows: RowView {
    private let rows: any RowView
    private let own: HeldRanges

    package init(_ rows: any RowView, of shard: UInt32, in map: ShardMap) {
        self.rows = rows
        own = HeldRanges(map.ranges(of: shard), of: KeySchema.all.map(\.keyspace))
    }

    /// The value of `key`, or nil.
    package func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        try key.withUnsafeBytes { try own.require(keyspace, $0) }
        return try rows.get(keyspace, key)
    }

    /// Visits the rows of a range.
    package func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) throws -> Bool
    ) throws {
        try own.require(keyspace, from: lower, to: upper)
        try rows.scan(keyspace, from: lower, to: upper, isReversed: isReversed, body)
    }
}
