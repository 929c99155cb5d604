package import ChatModel
import LSMTree

/// What the meta shard keeps: the cluster's map, and the key that it signs with.
extension Applier {
    /// Takes the next map. Two operators who change the same map at once: the second is refused.
    mutating func setMap(_ map: ClusterMap) throws -> CommandResult {
        guard map.layout == nil || level >= .careful else { throw ServiceError.olderNodes }
        guard !map.hasJoins || level >= .sturdy else { throw ServiceError.olderNodes }
        let epoch = try rows.clusterMap()?.epoch ?? 1
        guard map.epoch == epoch + 1 else {
            throw ServiceError(
                .conflict, "the cluster's map has epoch \(epoch): look at it and try again")
        }
        rows.put(.meta, KeySchema.clusterMap, map)
        events.append(.map(map))
        return .done
    }

    /// Takes the next key.
    mutating func setKey(_ key: ClusterKey) throws -> CommandResult {
        guard level >= .discreet else { throw ServiceError.olderNodes }
        let number = try rows.clusterKey()?.number ?? 0
        guard key.number == number + 1 else {
            throw ServiceError(.conflict, "somebody else has just made a new key")
        }
        rows.put(.meta, KeySchema.clusterKey, key)
        events.append(.key(key))
        return .done
    }
}

extension RowView {
    /// The cluster's map; nil while it is as the nodes' configuration says.
    func clusterMap() throws -> ClusterMap? {
        try row(.meta, KeySchema.clusterMap, ClusterMap.self)
    }

    /// The key that the cluster signs with; nil while it is that with which it began.
    func clusterKey() throws -> ClusterKey? {
        try row(.meta, KeySchema.clusterKey, ClusterKey.self)
    }
}

extension ChatQueries {
    /// By which rules a shard goes.
    package func level(of shard: UInt16) throws -> ShardLevel {
        try view.row(.meta, KeySchema.stamp(shard: shard), StampRow.self)?.level ?? .first
    }

    /// The cluster's map; nil while it is as the nodes' configuration says.
    package func clusterMap() throws -> ClusterMap? { try view.clusterMap() }

    /// The key that the cluster signs with; nil while it is that with which it began.
    package func clusterKey() throws -> ClusterKey? { try view.clusterKey() }
}
