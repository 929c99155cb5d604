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

    private struct Door {
        var submitted: UInt64 = 0
        var isClosed: Bool = false
    }

    /// No command is admitted while this many bytes are under way.
    static let bytesMax: Int = 8 << 20
    private static let commandsMax: UInt64 = 16_384

    /// The only lock that a commit takes here. The apply lane never waits for it.
    private let door: ThreadMonitor<Door> = ThreadMonitor(Door())
    private let bytes: Atomic<Int> = Atomic(0)
    /// False while recovery replays commands, which have no tickets.
    private let hasTickets: Atomic<Bool> = Atomic(false)
    private let hasFailed: Atomic<Bool> = Atomic(false)
    private let firstFailure: Mutex<StoreError?> = Mutex(nil)
    /// The tickets of the commands that are applied.
    let applied: Turnstile = Turnstile()
    /// What is wrong with a table that compaction has had to set aside.
    let damage: Mutex<StoreError?> = Mutex(nil)

    /// Why nothing more will be applied.
    var failure: StoreError? {
        hasFailed.load(ordering: .acquiring) ? firstFailure.withLock { $0 } : nil
    }

    var lastTicket: UInt64 { door.change { $0.submitted } }

    /// Runs `submit` under the lock, so that tickets have the order of the log.
    func admit(bytes size: Int, by submit: () -> Bool) throws(StoreError) -> Admission {
        try door.change { door -> Result<Admission, StoreError> in
            if door.isClosed { return .failure(.closed) }
            if let failure { return .failure(failure) }
            let count = door.submitted - applied.passed
            if count >= Self.commandsMax || bytes.load(ordering: .relaxed) >= Self.bytesMax {
                return .success(.crowded(until: door.submitted - count / 2))
            }
            if door.submitted == 0 { hasTickets.store(true, ordering: .releasing) }
            guard submit() else { return .success(.stalled) }
            door.submitted += 1
            bytes.add(size, ordering: .relaxed)
            return .success(.submitted(ticket: door.submitted))
        }.get()
    }

    func noteApplied(commands: Int, bytes size: Int) {
        // After a failure, a command may be missing.
        guard hasTickets.load(ordering: .acquiring), failure == nil else { return }
        bytes.subtract(size, ordering: .relaxed)
        applied.pass(commands)
    }

    func fail(_ error: ServiceError) {
        // A command with an unknown outcome is still in line, and a failure reports its own cause.
        if error.code == .noQuorum || error == .stopping { return }
        stop(StoreError(.system, "a write was refused (\(error.detail)): open the store again"))
    }

    func stop(_ error: StoreError) {
        firstFailure.withLock { $0 = $0 ?? error }
        hasFailed.store(true, ordering: .releasing)
    }

    /// Admits no further commands.
    func close() { door.change { $0.isClosed = true } }
}
