package import ChatModel

/// A ``Command`` about the cluster itself.
package enum ClusterCommand: Equatable, Sendable {
    /// Replaces the cluster's map by the one with the next epoch.
    case setMap(ClusterMap)
    /// Replaces the key that the cluster signs with by the next one.
    case setKey(ClusterKey)
    /// One step of a split. The first is the meta shard's, and the others are the parent's.
    case split(Split.Step, Split)
    /// Replaces what is known of one node's settings.
    case setNodeSettings(NodeSettings)

    func define(_ visitor: inout CommandVisitor) throws {
        switch self {
        case .setMap(let map):
            visitor.fields(kind: 17, map)
            try visitor.rule(in: .meta, since: map.level, .urgent) {
                try ClusterRules($0).setMap(map)
            }
        case .setKey(let key):
            visitor.fields(kind: 18, key)
            try visitor.rule(in: .meta, since: key.sessions == nil ? 2 : 5, .revocation) {
                try ClusterRules($0).setKey(key)
            }
        case .split(let step, let split):
            visitor.fields(kind: 34, step, split)
            try visitor.rule(
                in: step == .reserve ? .meta : .one(split.keptSlot), since: 3, .routine
            ) { try SplitRules($0).perform(step, of: split) }
        case .setNodeSettings(let settings):
            visitor.fields(kind: 37, settings)
            try visitor.rule(in: .meta, since: 5, .urgent) {
                try ClusterRules($0).setNodeSettings(settings)
            }
        }
    }
}
