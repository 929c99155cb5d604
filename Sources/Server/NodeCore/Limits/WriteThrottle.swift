package import ChatModel
package import Platform
package import Session
package import ShardStore
import Synchronization

/// Slows users down to the pace of the log and the tables, those who write most first.
///
/// While the store is behind, a user may still write a few short messages each second. Every other
/// change waits in one line. A user has one change in that line at most (``PerUserQueue``), so
/// users take turns, and a flood delays somebody else's long message by one message for each
/// flooder.
package final class WriteThrottle: Sendable {
    /// Goes on with a change, or with a refusal gives it up.
    package typealias Sequel = @Sendable (ServiceError?) -> Void

    private struct Waiter {
        let bytes: Int
        let deadlineMs: Milliseconds
        let next: Sequel
    }

    private struct State {
        var line: ArraySlice<Waiter> = []
        var isStopped: Bool = false
    }

    /// So long a change may wait before it is refused.
    private static let waitMsMax: Milliseconds = 10_000
    /// How often the store is asked for room while somebody waits.
    private static let pause: Duration = .milliseconds(2)

    private let budget: BacklogBudget
    private let store: StoreMeters
    private let clock: any Clock
    private let timer: any Lane
    /// Bytes of short changes that pass the line: enough for the usual limit of messages.
    private let allowances: RateLimiter<UserID> = RateLimiter(
        burst: 12 << 10, windowMs: 4_000, keysMax: NodeLimits.senderBucketsMax)
    private let state: Mutex<State> = Mutex(State())
    /// Written under the lock. While it is true, the timer serves the line.
    private let hasLine: Atomic<Bool> = Atomic(false)

    package init(budget: BacklogBudget, store: StoreMeters, clock: any Clock, timer: any Lane) {
        (self.budget, self.store, self.clock, self.timer) = (budget, store, clock, timer)
    }

    /// True while any change may be proposed at once. It takes no lock.
    package var isOpen: Bool { !hasLine.load(ordering: .relaxed) && hasRoom }

    private var hasRoom: Bool {
        store.commandBytes < budget.commandBytesMax && !store.areTablesBehind
    }

    private var nowMs: Milliseconds { clock.monotonicNanoseconds() / 1_000_000 }

    /// Counts a change that cannot be proposed at once, until ``release(_:)``. False if there is no
    /// room for it. Half of the room is kept for users who have nothing else waiting, and short
    /// changes always fit, since the queues bound their number.
    package func hold(_ bytes: Int, isUsersOnly: Bool) -> Bool {
        let share = budget.changes
        let bytesMax = isUsersOnly ? share.bytesMax : share.bytesMax / 2
        guard bytes <= BacklogBudget.shortBytesMax || share.bytes + bytes <= bytesMax else {
            return false
        }
        share.add(bytes)
        return true
    }

    /// Ends a ``hold(_:isUsersOnly:)``.
    package func release(_ bytes: Int) { budget.changes.remove(bytes) }

    /// Calls `next` when it is the turn of a change that came at `sinceMs` of the monotonic clock;
    /// inline, if it need not wait.
    package func awaitTurn(
        of user: UserID, bytes: Int, sinceMs: Milliseconds, _ next: @escaping Sequel
    ) {
        if isOpen { return next(nil) }
        if bytes <= BacklogBudget.shortBytesMax, allowances.take(user, bytes, nowMs: nowMs) == nil {
            return next(nil)
        }
        let waiter = Waiter(bytes: bytes, deadlineMs: sinceMs + Self.waitMsMax, next: next)
        let isFirst = state.withLock { state -> Bool? in
            if state.isStopped { return nil }
            state.line.append(waiter)
            return !hasLine.exchange(true, ordering: .relaxed)
        }
        guard let isFirst else { return next(.stopping) }
        if isFirst { serveSoon() }
    }

    /// Refuses what waits, and what would have to from now on.
    package func stop() {
        let line = state.withLock { state in
            state.isStopped = true
            return exchange(&state.line, with: [])
        }
        for waiter in line { waiter.next(.stopping) }
    }

    private func serveSoon() {
        timer.submit(after: Self.pause) { [weak self] in self?.serve() }
    }

    /// Serves the line while the store has room, and for so few bytes that the job stays short.
    private func serve() {
        let nowMs = nowMs
        var bytesLeft = budget.commandBytesMax
        while true {
            let mayGo = bytesLeft > 0 && hasRoom
            let (waiter, isEmpty) = state.withLock { state -> (Waiter?, Bool) in
                guard let first = state.line.first else {
                    state.line = []
                    hasLine.store(false, ordering: .relaxed)
                    return (nil, true)
                }
                guard mayGo || first.deadlineMs <= nowMs else { return (nil, false) }
                // A slice keeps what it has dropped, and with it the change.
                state.line[state.line.startIndex] = Waiter(bytes: 0, deadlineMs: 0) { _ in }
                state.line.removeFirst()
                return (first, false)
            }
            guard let waiter else { return isEmpty ? () : serveSoon() }
            bytesLeft -= waiter.bytes
            waiter.next(mayGo ? nil : .overloaded)
        }
    }
}
