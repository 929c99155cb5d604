package import ChatModel
import ShardStore
import Synchronization

/// Lets a socket's sends into the log without reading whether its device is still signed in, and
/// lets encrypted ones rely on this node's copy of their readers' identities.
///
/// An account and a conversation lie in different shards, so apply cannot check. A read barrier
/// for each send would double its latency. Instead, one barrier on a shard vouches for all of its
/// accounts for ``lengthMs``, and one on the meta shard for the cluster's key. Whoever withdraws
/// access answers only when each node has applied the change or has no lease (``RollCall``).
package final class AccountLeases: Sendable {
    static let lengthMs: Milliseconds = 2_000
    /// With room for clocks that run at different speeds.
    static let wait = Duration.milliseconds(lengthMs + lengthMs / 10)

    private struct Lease {
        var endMs: Milliseconds = 0
        var renewalMs: Milliseconds = 0
    }

    private struct State {
        var leases: [ShardID: Lease] = [:]
        /// Users who may have a socket that must close, and when that was last seen. Their sends
        /// take the way through the rows.
        var closed: [UserID: Milliseconds] = [:]
        /// Snapshots that have replaced rows, and whose sign-outs are not in ``closed`` yet.
        var unreadSnapshots: Int = 0
    }

    private let state = Mutex(State())

    package init() {}

    /// Whether a shard's lease holds, and whether the caller is to renew it. Times are monotonic.
    func check(_ shard: ShardID, nowMs: Milliseconds) -> (holds: Bool, isRenewalDue: Bool) {
        state.withLock { state in
            let lease = state.leases[shard] ?? Lease()
            let isDue = nowMs >= lease.renewalMs
            if isDue { state.leases[shard, default: lease].renewalMs = nowMs + Self.lengthMs / 2 }
            return (nowMs < lease.endMs, isDue)
        }
    }

    func holds(_ shard: ShardID, nowMs: Milliseconds) -> Bool {
        state.withLock { nowMs < $0.leases[shard]?.endMs ?? 0 }
    }

    /// A read barrier that began at a time has passed.
    func renew(_ shard: ShardID, from startMs: Milliseconds) {
        state.withLock { state in
            let endMs = max(state.leases[shard]?.endMs ?? 0, startMs + Self.lengthMs)
            state.leases[shard, default: Lease()].endMs = endMs
        }
    }

    func wasClosed(_ user: UserID) -> Bool {
        state.withLock { $0.closed[user] != nil || $0.unreadSnapshots > 0 }
    }

    /// Makes all sends check the rows from when a snapshot is installed until it is read.
    package func noteSnapshot(isRead: Bool) {
        state.withLock { $0.unreadSnapshots += isRead ? -1 : 1 }
    }

    /// Makes the user's sends check the rows, because one of their sockets may have to close.
    package func noteClosed(_ user: UserID, nowMs: Milliseconds) {
        state.withLock { $0.closed[user] = nowMs }
    }

    /// Those who were noted within the last minute; the others are forgotten.
    package func recentlyClosed(nowMs: Milliseconds) -> [UserID] {
        state.withLock { state in
            state.closed = state.closed.filter { nowMs < $0.value + 60_000 }
            return state.closed.keys.sorted()
        }
    }
}
