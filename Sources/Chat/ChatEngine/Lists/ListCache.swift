package import ChatModel
import Synchronization

/// Lets a list or a resume read the rows of only those conversations that it shows, or that have
/// changed. It never changes an answer. See docs/engine/chat.md.
///
/// Apply knows nothing of the lists that are kept here: it only writes to its shard's
/// ``RecentTurns``. A reader takes a copy of a list, brings that to the turns of its own snapshot,
/// and puts it back. So it does not matter in which order readers finish.
///
/// A page of the list reads entries only for conversations that may get into it, since none ranks
/// higher than the time in its head. A search takes the user's rights from the kept list. It reads
/// the rows of conversations that have changed, are encrypted, were left or have unreadable
/// stretches, and of all if the query names a title. The inbox counts again only where a cell has
/// risen. The caches hold no text, and an erasure takes a turn like any other change.
package final class ListCache: Sendable {
    private let recent = Mutex<[UInt32: RecentTurns]>([:])
    private let recentBytes: Int
    private let lists: Mutex<GenerationCache<UserID, KeptList>>

    /// A cache of about `bytesMax` bytes. An eighth of them holds recent turns.
    package init(shards: ShardMap, bytesMax: Int) {
        recentBytes = bytesMax / 8
        lists = Mutex(GenerationCache(budget: bytesMax / 8 * 7) { $0.bytes })
        divide(among: shards)
    }

    /// Forgets all recent turns, and gives each data shard an equal share of their memory.
    package func divide(among shards: ShardMap) {
        let bytes = recentBytes / shards.dataShards.count
        let shares = shards.dataShards.map { ($0, RecentTurns(bytes: bytes)) }
        recent.withLock { $0 = Dictionary(uniqueKeysWithValues: shares) }
    }

    func difference(_ one: Turn, _ other: Turn, in shard: UInt32) -> RecentTurns.Difference {
        recent.withLock { $0[shard] }?.difference(one, other) ?? .anything
    }

    /// Notes a batch. Call it before the rows are written: a reader whose snapshot is ahead of the
    /// cache has to read everything.
    package func note(_ applied: Applied, of shard: UInt32) {
        guard !applied.turned.isEmpty else { return }
        recent.withLock { $0[shard] }?.note(applied.turned, in: applied.turn)
    }

    func list(of user: UserID) -> KeptList? { lists.withLock { $0.get(user) } }

    func keep(_ list: KeptList, of user: UserID) { lists.withLock { $0.set(user, list) } }
}
