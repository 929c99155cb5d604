import Bytes
package import ChatModel
import NodeCore
import Replication
import Synchronization

/// Lets a socket's sends into the log without reading whether its account is still open, and lets
/// encrypted ones rely on this node's copy of their readers' identities.
///
/// An account and a conversation lie in different shards, so apply cannot check. A read barrier
/// for each send would double its latency. Instead, one barrier on a shard vouches for all of its
/// accounts for ``lengthMs``, and whoever closes an account or replaces its keys in a cluster waits
/// longer than that before answering. By then each node has applied the change or has no lease.
package final class AccountLeases: Sendable {
    static let lengthMs: Milliseconds = 2_000
    /// With room for clocks that run at different speeds.
    static let wait = Duration.milliseconds(lengthMs + lengthMs / 10)

    private struct Lease {
        var endMs: Milliseconds = 0
        var renewalMs: Milliseconds = 0
    }

    private struct State {
        var leases: [GroupID: Lease] = [:]
        /// Users who may have a socket that must close, and when that was last seen. Their sends
        /// take the way through the rows.
        var closed: [UserID: Milliseconds] = [:]
    }

    private let state = Mutex(State())

    package init() {}

    /// Whether a shard's lease holds, and whether the caller is to renew it. Times are monotonic.
    func check(_ shard: GroupID, nowMs: Milliseconds) -> (holds: Bool, isRenewalDue: Bool) {
        state.withLock { state in
            let lease = state.leases[shard] ?? Lease()
            let isDue = nowMs >= lease.renewalMs
            if isDue { state.leases[shard, default: lease].renewalMs = nowMs + Self.lengthMs / 2 }
            return (nowMs < lease.endMs, isDue)
        }
    }

    /// A read barrier that began at a time has passed.
    func renew(_ shard: GroupID, from startMs: Milliseconds) {
        state.withLock { $0.leases[shard, default: Lease()].endMs = startMs + Self.lengthMs }
    }

    func wasClosed(_ user: UserID) -> Bool { state.withLock { $0.closed[user] != nil } }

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

extension Shards {
    /// Runs `job` once no node trusts accounts as they were before now.
    func afterLeases(_ job: @escaping @Sendable () -> Void) {
        #if PlantedBugs
            if PlantedBug.skipLeaseWait.isOn { return job() }
        #endif
        if isAlone { job() } else { later(after: AccountLeases.wait, job) }
    }
}
