import ChatModel
import Replication
import ShardStore
import Synchronization

// What a node that does not serve waits for, in words for the person who runs it.
extension ChatNode {
    /// What keeps the node from serving; nil when it serves. Any thread.
    package var whatIsAwaited: String? {
        if meters.isReady { return nil }
        if meters.isStopping.load(ordering: .relaxed) { return "stops" }
        if meters.isHandingOver.load(ordering: .relaxed) { return "hands its shards over" }
        if cluster.isAlone { return "applies its log" }
        let map = cluster.map
        guard let own = map.nodes.first(where: { $0.number == cluster.node }) else {
            return "is no part of the cluster: 'magpie admin add-node' lets it in"
        }
        if own.isLeaving { return "leaves the cluster" }
        let missing = map.nodes.filter {
            $0.number != own.number && !cluster.isConnected($0.number)
        }
        // With a majority there is a leader for every shard, sooner or later.
        if missing.count * 2 >= map.nodes.count { return Self.wait(for: missing) }
        return awaitedShards
    }

    /// "waits for node 3 at 10.0.0.3:9080 and node 4 at …".
    static func wait(for nodes: [ClusterMap.Node]) -> String {
        let names = nodes.map { "node \($0.number) at \($0.peerAddress)" }
        return "waits for " + names.joined(separator: " and ")
    }

    private var awaitedShards: String {
        var shards: [String: [String]] = [:]
        for report in shardReports() {
            let leader = report.leader.map { number in
                let isHere = number == cluster.node || cluster.isConnected(number)
                return "led by node \(number)" + (isHere ? "" : ", which is not connected")
            }
            shards[leader ?? "without a leader", default: []].append("\(report.shard)")
        }
        let parts = shards.sorted { $0.key < $1.key }.map {
            "\($0.value.joined(separator: ", ")) (\($0.key))"
        }
        return "waits for shards " + parts.joined(separator: "; ")
    }
}
