package import ClusterModel
package import LSMTree

/// What a store must know of its service's rows in order to copy and split shards.
package struct ShardScheme: Sendable {
    /// The row in which a shard lists its splits. A node keeps it of a shard that it lacks.
    package typealias Stub = (keyspace: Keyspace, key: [UInt8], value: [UInt8])

    /// Nil for a store whose nodes keep all shards.
    package var stub: (@Sendable (ShardID, [Split]) -> Stub)?
    let read: @Sendable (Snapshot) throws -> ShardMap
    let ranges: @Sendable (ShardMap, ShardID) -> [KeyRange]

    /// - Parameters:
    ///   - read: finds the table of slots in the rows.
    ///   - ranges: the keys of a shard under such a table.
    package init(
        read: @escaping @Sendable (Snapshot) throws -> ShardMap,
        ranges: @escaping @Sendable (ShardMap, ShardID) -> [KeyRange]
    ) {
        self.read = read
        self.ranges = ranges
    }

    /// For a store whose shards are neither copied nor split.
    package static let fixed = ShardScheme(read: { _ in .unknown }, ranges: { _, _ in [] })
}
