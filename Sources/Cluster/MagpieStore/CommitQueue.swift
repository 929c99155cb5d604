import ClusterModel
import Platform
import ShardStore
import Synchronization

/// Counts the commands between their submission and their rows, and wakes those who wait for them.
///
/// A group of one applies commands in the order of their submission, so a command's number, its
/// *ticket*, tells whether it is done. This still works when a slow disk makes the replicated store
/// give up on answering.
final class CommitQueue: CommandWaiter {
    enum Admission {
        case submitted(ticket: UInt64)
        /// Too much is under way. There is room once this ticket is applied.
        case crowded(until: UInt64)
        /// Flushes or compactions have to catch up.
        case stalled
    }

    private struct State {
        var submitted: UInt64 = 0
        var applied: UInt64 = 0
        var bytes: Int = 0
        var sleepers: [(ticket: UInt64, latch: Latch)] = []
        var failure: StoreError?
        var isClosed: Bool = false
    }

    /// No command is admitted while this many bytes are under way.
    static let bytesMax: Int = 8 << 20
    private static let commandsMax: UInt64 = 16_384

    private let state: Mutex<State> = Mutex(State())
    /// What is wrong with a table that compaction has had to set aside.
    let damage: Mutex<StoreError?> = Mutex(nil)

    /// Why nothing more will be applied.
    var failure: StoreError? { state.withLock { $0.failure } }
    var lastTicket: UInt64 { state.withLock { $0.submitted } }

    /// Runs `submit` under the lock, so that tickets have the order of the log.
    func admit(bytes: Int, by submit: () -> Bool) throws(StoreError) -> Admission {
        try state.withLock { state throws(StoreError) in
            if state.isClosed { throw .closed }
            if let failure = state.failure { throw failure }
            let count = state.submitted - state.applied
            if count >= Self.commandsMax || state.bytes >= Self.bytesMax {
                return .crowded(until: state.submitted - count / 2)
            }
            guard submit() else { return .stalled }
            state.submitted += 1
            state.bytes += bytes
            return .submitted(ticket: state.submitted)
        }
    }

    func isApplied(_ ticket: UInt64) -> Bool { state.withLock { $0.applied >= ticket } }

    /// A latch that opens when a ticket is applied, or nil if it already is.
    func latch(for ticket: UInt64) -> Latch? {
        state.withLock { state in
            if state.applied >= ticket { return nil }
            if let last = state.sleepers.last, last.ticket == ticket { return last.latch }
            let latch = Latch()
            state.sleepers.append((ticket, latch))
            return latch
        }
    }

    func noteApplied(commands: Int, bytes: Int) {
        let due = state.withLock { state -> [Latch] in
            // Commands that recovery replays have no tickets. After a failure, one may be missing.
            if state.submitted == 0 || state.failure != nil { return [] }
            state.applied += UInt64(commands)
            state.bytes -= bytes
            let applied = state.applied
            defer { state.sleepers.removeAll { $0.ticket <= applied } }
            return state.sleepers.compactMap { $0.ticket <= applied ? $0.latch : nil }
        }
        for latch in due { latch.countDown() }
    }

    func fail(_ error: ServiceError) {
        // A command with an unknown outcome is still in line, and a failure reports its own cause.
        if error.code == .noQuorum || error == .stopping { return }
        stop(StoreError(.system, "a write was refused (\(error.detail)): open the store again"))
    }

    func stop(_ error: StoreError) { state.withLock { $0.failure = $0.failure ?? error } }

    /// Admits no further commands.
    func close() { state.withLock { $0.isClosed = true } }
}
