import ChatMedia
import ChatModel
import Replication
import ShardStore

/// All that the ``Controller`` is told of a cluster, as one node knows it at one moment.
struct ClusterView {
    var map: ClusterMap
    var owners: ShardMap
    var nowMs: Milliseconds
    /// The node that knows this leads the meta shard.
    var isLeader: Bool = false
    var nodes: [NodeReport] = []
    var shards: [ShardReport] = []
    var down: [ShardReport] = []
    /// The commands a second of each shard.
    var rates: [Double] = []
    var stocks: [NodeNumber: StockReport] = [:]
    /// Nil until the files are counted.
    var sizes: FileSizes?
    var work: ClusterWork
    /// The nodes that answer for each shard from their own rows.
    var sources: [ShardID: [NodeNumber]] = [:]
    var split: Split?
    /// A shard above the policy's size, and its middle. Sizes are not measured for every view.
    var largeShard: (shard: ShardID, slot: Slot)?
    /// What a new node would copy of rows.
    var rowBytes: UInt64 = 0
    var fileBytesPerSecond: UInt64 = 0

    var layout: ShardLayout { Planner.layout(of: map, shards: Int(owners.nextShard)) }

    /// The nodes that run, also beyond a broken link.
    var alive: [NodeNumber] {
        nodes.filter { $0.isConnected || $0.isReachedByOthers }.map(\.number)
    }

    /// The shard that is next to give its accounts away, so that its learners can go.
    var mixedShard: ShardID? {
        if map.hasLearners || owners.freeShards == 0 { return nil }
        let mixed = owners.mixedShards
        return mixed.first { shard in
            owners.slots(of: shard).flatMap { map.replicaSet(at: $0.lowerBound)?.move } == nil
        } ?? mixed.first
    }

    func isPresent(_ node: NodeNumber) -> Bool { report(of: node)?.isConnected == true }

    func isFilled(_ node: NodeNumber) -> Bool { report(of: node)?.media?.isFilled == true }

    /// Whether a node has caught up with a shard. With learners, every node follows every shard.
    func hasRows(_ node: NodeNumber, of shard: ShardID) -> Bool {
        map.hasLearners || sources[shard]?.contains(node) == true
    }

    private func report(of node: NodeNumber) -> NodeReport? { nodes.first { $0.number == node } }
}
