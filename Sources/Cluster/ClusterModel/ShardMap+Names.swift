extension ShardMap {
    /// Some shards in a sentence for the operator, as "shard 3" or "shards 3, 5".
    package static func name(_ shards: [UInt32]) -> String {
        (shards.count == 1 ? "shard " : "shards ") + shards.map { "\($0)" }.joined(separator: ", ")
    }
}
