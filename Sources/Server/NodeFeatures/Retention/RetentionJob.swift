import ChatEngine
package import ChatModel
package import NodeCore
package import ShardStore

/// Runs one ``RetentionPass`` after the other, with pauses that grow with the time that a pass
/// takes.
package final class RetentionJob: Sendable {
    /// Passes take at most one part in so many of the time.
    private static let pauseFactor: Milliseconds = 100
    private static let pauseMsMax: Milliseconds = 600_000

    private let shards: Shards
    private let store: ShardStore
    private let pauseMsMin: Milliseconds
    private let graceMs: Milliseconds

    package init(shards: Shards, store: ShardStore, pauseMsMin: Milliseconds, graceMs: Milliseconds)
    {
        self.shards = shards
        self.store = store
        self.pauseMsMin = pauseMsMin
        self.graceMs = graceMs
    }

    /// Begins the first pass at once.
    package func start() { schedule(afterMs: 0, receipts: [:]) }

    private func schedule(afterMs: Milliseconds, receipts: RetentionPass.Receipts) {
        let pauseMs = max(pauseMsMin, min(afterMs, Self.pauseMsMax))
        shards.onTick(after: .milliseconds(pauseMs)) { [self] in
            let pass = RetentionPass(
                through: ownShards, of: shards, graceMs: graceMs, receipts: receipts
            ) { [self] spentMs, receipts in
                schedule(afterMs: spentMs * Self.pauseFactor, receipts: receipts)
            }
            pass.run()
        }
    }

    /// The shards of conversations that fall to this node. One follower searches each shard, so
    /// that its leader keeps its time for commands.
    private var ownShards: [ShardID] {
        let cluster = store.cluster
        return store.reports.get().filter { report in
            let there = report.voters.filter(cluster.map.staying.contains).filter {
                $0 == cluster.node || cluster.isConnected($0)
            }
            let followers = there.filter { $0 != report.leader }.sorted()
            let chosen =
                followers.isEmpty ? report.leader : followers[Int(report.shard) % followers.count]
            return chosen == cluster.node
        }.map(\.shard).filter(shards.map.owners(of: .conversations).contains).filter(shards.isLocal)
    }
}
