package import ChatEngine
package import ChatModel
import ShardStore
import Synchronization

/// The rows of one read. Its sources keep their snapshots for as long as it lives.
package final class Read: Sendable {
    /// A part of a request, and what its source has said.
    package typealias Reply = (request: SourceRequest, result: Result<[UInt8], ServiceError>)

    /// What all reads of a node share.
    package final class Registry: Sendable {
        package let sources: Sources
        fileprivate let store: ShardStore
        fileprivate let live: LiveLane
        fileprivate let lastNumber = Atomic<UInt64>(0)
        fileprivate let count = Atomic(0)

        init(sources: Sources, store: ShardStore, live: LiveLane) {
            (self.sources, self.store, self.live) = (sources, store, live)
        }
    }

    package let rows: ClusterRows
    private let ownMap: ShardMap
    private let registry: Registry
    /// It is 0 until the read asks another node.
    private let number = Atomic<UInt64>(0)

    /// Takes a snapshot. With `isHere`, it has every replica of this node, even one that lags.
    init(_ registry: Registry, isHere: Bool = false, budget: RowBudget? = nil) throws {
        let now = try registry.store.owners.holdings()
        rows = ClusterRows(
            now.rows, remote: isHere ? now.vacant : now.remote, in: now.map, budget: budget)
        (self.registry, ownMap) = (registry, now.map)
    }

    deinit {
        let number = number.load(ordering: .relaxed)
        guard number > 0 else { return }
        registry.count.subtract(1, ordering: .relaxed)
        registry.live.runCompletion { [sources = registry.sources] in sources.release(number) }
    }

    /// Whether it has asked another node.
    package var isBegun: Bool { number.load(ordering: .relaxed) > 0 }

    var owners: SlotOwners { registry.store.owners }

    var map: ShardMap { rows.remote?.map ?? ownMap }

    /// Calls `done` on the live lane once all requests are answered. False if too much waits.
    func fetch(
        _ requests: [SourceRequest], for user: UserID?, nowMs: Milliseconds,
        done: @escaping @Sendable ([Reply]) -> Void
    ) -> Bool {
        if !isBegun {
            number.store(
                registry.lastNumber.add(1, ordering: .relaxed).newValue, ordering: .relaxed)
            if registry.count.add(1, ordering: .relaxed).newValue > SourceLimits.readsMax {
                return false
            }
        }
        return registry.live.run { [self] in
            var (replies, left) = ([Reply](), requests.reduce(0) { $0 + $1.shards.count })
            for request in requests {
                registry.sources.send(
                    SourceLink.Call(
                        read: number.load(ordering: .relaxed), asker: user, request: request,
                        sinceMs: nowMs
                    ) { part, result in
                        replies.append((part, result))
                        left -= part.shards.count
                        if left == 0 { done(replies) }
                    })
            }
        }
    }

    /// Adds what was fetched. Throws what a source has refused with.
    func take(_ replies: [Reply]) throws {
        for (request, result) in replies {
            try rows.remote?.take(
                result == .failure(.shardIsDown) ? nil : result.get(), to: request)
        }
    }
}
