import ChatModel
import Replication
import ShardStore

/// The part of `magpie admin plan` that is about which nodes have the rows of which shards.
struct RowSurvey {
    let view: ClusterView

    private var map: ClusterMap { view.map }
    private var owners: ShardMap { view.owners }
    private var work: ClusterWork { view.work }

    /// Empty once each node has exactly the rows that the map gives it.
    var steps: [ClusterPlan.Step] {
        if map.hasLearners { return map.staying.flatMap(changes) }
        let next = view.split == nil ? view.mixedShard : nil
        let partings = owners.mixedShards.map {
            ClusterPlan.Step(
                action: "the accounts part from shard \($0)", reason: "they stay on all nodes",
                order: $0 == next ? .partAccounts($0) : nil)
        }
        let silences = work.silent.map {
            ClusterPlan.Step(action: "shard \($0) reports its size", reason: "moves wait for that")
        }
        return partings + silences + map.staying.flatMap(changes)
    }

    /// Whether every node is to have a shard.
    func isEverywhere(_ shard: ShardID) -> Bool {
        map.hasLearners || owners.soleKind(of: shard) != .conversations
    }

    /// A step for a connected node of which it is not known yet what it has.
    func awaitedReport(of node: NodeReport) -> ClusterPlan.Step? {
        guard !map.hasLearners, node.isConnected, work.nodes[node.number] == nil else { return nil }
        return ClusterPlan.Step(
            action: "node \(node.number) reports its rows", reason: "it may lack some")
    }

    private func changes(on node: NodeNumber) -> [ClusterPlan.Step] {
        guard let own = work.nodes[node] else { return [] }
        return owners.owners(of: .conversations).compactMap { shard in
            guard map.isHolder(node, ofShard: shard, in: owners) else {
                if own.vacant.contains(shard) { return nil }
                return ClusterPlan.Step(
                    action: "node \(node) drops the rows of shard \(shard)",
                    reason: "three other nodes keep them")
            }
            if own[shard] != nil || view.down.contains(where: { $0.shard == shard }) { return nil }
            // The survivor of a shard that is down has its rows, and only waits for a leader.
            if work[shard] == nil, !own.vacant.contains(shard) { return nil }
            let bytes = work[shard]?.tableBytes ?? 0
            return ClusterPlan.Step(
                action: "node \(node) fetches the rows of shard \(shard)",
                reason: map.hasLearners ? "every node keeps all rows" : "it is to keep that shard",
                bytes: bytes, seconds: bytes / StoreLimits.snapshotBytesPerSecond)
        }
    }
}
