import Bytes
package import ChatModel
import LSMTree

/// What the meta shard keeps: the cluster's map, its key, and its nodes' settings.
struct ClusterRules: Rules {
    let applier: Applier

    /// Takes the next map. Two operators who change the same map at once: the second is refused.
    func setMap(_ map: ClusterMap) throws {
        let epoch = try ClusterRules.clusterMap(rows)?.epoch ?? 1
        guard map.epoch == epoch + 1 else {
            throw ServiceError(
                .conflict, "the cluster's map has epoch \(epoch): look at it and try again")
        }
        rows.put(.meta, KeySchema.clusterMap, map)
        applier.events.append(.map(map))
    }

    func setKey(_ key: ClusterKey) throws {
        let number = try ClusterRules.clusterKey(rows)?.number ?? 0
        guard key.number == number + 1 else {
            throw ServiceError(.conflict, "somebody else has just made a new key")
        }
        rows.put(.meta, KeySchema.clusterKey, key)
        applier.events.append(.key(key))
    }

    /// Takes a node's settings, and forgets those of nodes that have left the map.
    func setNodeSettings(_ settings: NodeSettings) throws {
        let listed = try ClusterRules.clusterMap(rows)?.nodes.map(\.number)
        let others = try ClusterRules.nodeSettings(rows).filter {
            $0.node != settings.node && listed?.contains($0.node) != false
        }
        let all = (others + [settings]).sorted { $0.node < $1.node }
        rows.put(.meta, KeySchema.nodeSettings, NodeSettingsRow(nodes: all))
    }

    /// The cluster's map; nil while it is as the nodes' configuration says.
    static func clusterMap(_ view: some RowView) throws -> ClusterMap? {
        try view.row(.meta, KeySchema.clusterMap, ClusterMap.self)
    }

    /// The key that the cluster signs with; nil while it is that with which it began.
    static func clusterKey(_ view: some RowView) throws -> ClusterKey? {
        try view.row(.meta, KeySchema.clusterKey, ClusterKey.self)
    }

    static func nodeSettings(_ view: some RowView) throws -> [NodeSettings] {
        try view.row(.meta, KeySchema.nodeSettings, NodeSettingsRow.self)?.nodes ?? []
    }
}

/// The settings of all nodes that have told them, ascending by number.
struct NodeSettingsRow: StoredRow, PortableRecord {
    var nodes: [NodeSettings]

    static var blank: Self { Self(nodes: []) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("nodes", &nodes)
    }
}

/// The map, key and settings of the cluster, and the progress of splits.
package struct ClusterQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// By which rules a shard goes.
    package func level(of shard: UInt16) throws -> ShardLevel {
        try view.row(.meta, KeySchema.stamp(shard: shard), StampRow.self)?.level ?? .first
    }

    /// The cluster's map; nil while it is as the nodes' configuration says.
    package func clusterMap() throws -> ClusterMap? { try ClusterRules.clusterMap(view) }

    /// The key that the cluster signs with; nil while it is that with which it began.
    package func clusterKey() throws -> ClusterKey? { try ClusterRules.clusterKey(view) }

    /// What nodes have told of their settings. Some of them may have left since.
    package func nodeSettings() throws -> [NodeSettings] { try ClusterRules.nodeSettings(view) }
}
