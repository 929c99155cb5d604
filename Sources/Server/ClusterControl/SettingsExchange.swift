import ChatEngine
import ChatModel
package import NodeCore
package import ShardStore
import Synchronization

/// Keeps this node's settings in the meta shard, and takes those of the others from there.
package final class SettingsExchange: Sendable {
    /// What follows from all of them.
    package let rules: RulesInForce
    private let shards: Shards
    private let cluster: ClusterLinks
    /// This node's settings as the rows have them. Its lock keeps two readings in order.
    private let stored: Mutex<NodeSettings?> = Mutex(nil)
    private let isRetrying: Atomic<Bool> = Atomic(false)

    package init(rules: RulesInForce, shards: Shards, cluster: ClusterLinks) {
        self.rules = rules
        self.shards = shards
        self.cluster = cluster
    }

    /// Whether every other node that stays has told its settings.
    package var isComplete: Bool {
        rules.others.count == cluster.map.staying.count { $0 != cluster.node }
    }

    /// Reads the rows. The apply lane calls it after each change of the meta shard, so the rules
    /// are as new as any read barrier.
    package func read() {
        if cluster.isAlone { return }
        stored.withLock { stored in
            guard case .success(let all) = shards.attempt({ try $0.cluster.nodeSettings() }) else {
                return
            }
            let staying = cluster.map.staying
            stored = all.first { $0.node == cluster.node }
            rules.set(others: all.filter { $0.node != cluster.node && staying.contains($0.node) })
        }
    }

    /// Tells the other nodes this one's settings, unless they know them. It calls `done` also after
    /// a failure, which ``tick()`` makes up for.
    package func tell(done: @escaping @Sendable () -> Void) {
        let own = rules.own
        guard !cluster.isAlone, cluster.isMember, shards.level.sharesSettings,
            stored.withLock({ $0 != own })
        else { return done() }
        shards.propose(.cluster(.setNodeSettings(own))) { _ in done() }
    }

    /// The node calls it each second.
    package func tick() {
        guard shards.isCaughtUp, !isRetrying.exchange(true, ordering: .acquiring) else { return }
        tell { [self] in isRetrying.store(false, ordering: .releasing) }
    }
}
