import Bytes
package import Replication

/// Which node should lead a shard: rendezvous hashing with a bound on the load (Thaler and
/// Ravishankar, 1998; Mirrokni et al., "Consistent hashing with bounded loads", 2018). Every shard
/// ranks the nodes by a hash of both, and is led by the best one that still has room.
package struct Placement: Equatable, Sendable {
    /// Per shard, ascending: the nodes, the one that should lead it first.
    let nodes: [[NodeNumber]]

    /// The placement of `shards` shards on `nodes`.
    init(shards: Int, on nodes: [NodeNumber]) {
        let ledMax = nodes.isEmpty ? 0 : (shards + nodes.count - 1) / nodes.count
        var led: [NodeNumber: Int] = [:]
        self.nodes = (0..<shards).map { shard in
            var ranked = Self.rank(nodes, seed: UInt64(shard) &* 0xD6E8_FEB8_6659_FD93)
            if let leader = ranked.firstIndex(where: { led[$0, default: 0] < ledMax }) {
                ranked.swapAt(0, leader)
            }
            if let leader = ranked.first { led[leader, default: 0] += 1 }
            return ranked
        }
    }

    /// Nodes in an order that everybody finds who has the same seed, and that stays when one goes.
    package static func rank(_ nodes: [NodeNumber], seed: UInt64) -> [NodeNumber] {
        let weighed = nodes.map { (weight: SplitMix64.mix(seed ^ SplitMix64.mix(UInt64($0))), $0) }
        return weighed.sorted { ($0.weight, $0.1) > ($1.weight, $1.1) }.map(\.1)
    }
}
