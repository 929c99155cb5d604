import ChatEngine
import ChatModel
import NodeCore
import Platform
import ShardStore

/// Writes last seen times, with one command for each shard.
///
/// All owners see a user go, and one of them writes it at once. But there may be no such node just
/// then, or it may fail. So the others look at the rows a little later, and write what is missing.
struct LastSeenWriter: Sendable {
    /// Called on the live lane, with rows that are stored or must be tried again.
    typealias Done = @Sendable ([LastSeenRow], _ isStored: Bool) -> Void

    private static let checkDelay = Duration.seconds(8)
    /// Owners note the same moment by their own clocks.
    private static let slackMs: Milliseconds = 1_000

    let shards: Shards

    func leadsShard(of user: UserID) -> Bool { shards.leads(shards.shard(of: user.slot)) }

    func write(_ rows: [LastSeenRow], done: @escaping Done) {
        // A batch is refused as a whole, and one user's damaged rows must not hold up the others.
        let isDamaged = Dictionary(grouping: rows) { shards.isDamaged($0.user.slot) }
        if let damaged = isDamaged[true] { shards.live.runCompletion { done(damaged, false) } }
        let batches = Dictionary(grouping: isDamaged[false] ?? []) {
            shards.shard(of: $0.user.slot)
        }
        for (_, batch) in batches.sorted(by: { $0.key < $1.key }) {
            shards.propose(.user(.setLastSeenBatch(batch))) { result in
                shards.live.runCompletion { done(batch, result == .success(.done)) }
            }
        }
    }

    func writeIfMissing(_ rows: [LastSeenRow], done: @escaping Done) {
        if rows.isEmpty { return }
        let finish: Answer<Set<UserID>> = { result in
            let stored = (try? result.get()) ?? []
            shards.live.runCompletion { done(rows.filter { stored.contains($0.user) }, true) }
            write(rows.filter { !stored.contains($0.user) }, done: done)
        }
        shards.later(after: Self.checkDelay) {
            shards.onUpkeepLane(.any, finish) { queries in
                let stored = try rows.filter { row in
                    let storedMs = try queries.lastSeen(row.user, asker: row.user) ?? 0
                    return storedMs + Self.slackMs >= row.atMs
                }
                return Set(stored.map(\.user))
            }
        }
    }
}
