package import ChatModel
package import Replication
import ShardStore

/// Decides when a leader should move to a less busy voter. It is a step function of the load.
///
/// A move costs an election, and load follows the leader. So a move must pay even if leading is
/// half of the busy node's work, and must have done so for a while.
package struct Balancer: Sendable {
    /// A leadership that would be better off elsewhere.
    package struct Move: Equatable, Sendable {
        /// The shard whose leader moves.
        package let shard: Int
        /// The new leader.
        package let node: NodeNumber
        /// When the gain will have lasted long enough.
        package let dueMs: Milliseconds
    }

    /// The moves that would pay at present, by shard.
    package private(set) var moves: [Move] = []
    private var readySinceMs: [NodeNumber: Milliseconds] = [:]
    /// Moves before this process began are unknown, so each shard starts with a cooldown.
    private var leaders: [Int: (node: NodeNumber, sinceMs: Milliseconds)] = [:]

    package init() {}

    /// Returns the move that is due, if any. `loads` has the nodes that serve, and `rates` the
    /// commands a second of each shard.
    package mutating func step(
        _ map: ClusterMap, loads: [NodeNumber: Double], rates: [Double], nowMs: Milliseconds
    ) -> Move? {
        let layout = Planner.layout(of: map, shards: rates.count)
        let policy = layout.policy
        readySinceMs = Dictionary(
            uniqueKeysWithValues: loads.keys.map { ($0, readySinceMs[$0] ?? nowMs) })
        for (shard, leader) in layout.leaders.enumerated() where leaders[shard]?.node != leader.node
        {
            leaders[shard] = (leader.node, nowMs)
            // The loads that were seen before a move say nothing about the time after it.
            moves = []
        }
        let warm = loads.filter { nowMs >= readySinceMs[$0.key, default: nowMs] + policy.warmupMs }
        let near = warm.filter { ["", map.site(of: $0.key).region].contains(policy.leaderRegion) }
        let shards = Array(zip(layout.leaders, rates))
        moves = shards.indices.compactMap { shard in
            let (leader, rate) = shards[shard]
            let target = near.filter { layout.voters(of: UInt32(shard)).contains($0.key) }
                .min { ($0.value, $0.key) < ($1.value, $1.key) }
            guard !policy.isPaused, !leader.isPinned, rate >= 1, let target,
                let load = warm[leader.node],
                let sinceMs = leaders[shard]?.sinceMs, nowMs >= sinceMs + policy.cooldownMs
            else { return nil }
            let ledRate: Double = shards.filter { $0.0.node == leader.node }.map(\.1).reduce(0, +)
            let cost: Double = load / 2 * rate / ledRate
            guard load - target.value - cost >= policy.gainRatio else { return nil }
            let dueMs = moves.first { $0.shard == shard }?.dueMs ?? nowMs + policy.sustainMs
            return Move(shard: shard, node: target.key, dueMs: dueMs)
        }
        return moves.filter { $0.dueMs <= nowMs }.max { rates[$0.shard] < rates[$1.shard] }
    }
}
