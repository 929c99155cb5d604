import ClusterModel
import LSMTree
import Platform
import ShardStore
import Synchronization

/// Keeps the commands between their submission and their rows, and wakes those who wait for them.
///
/// A group of one applies commands in the order of their submission, so a command's number, its
/// *ticket*, tells whether it is done. This still works when a slow disk makes the replicated store
/// give up on answering.
final class CommitQueue: CommandWaiter {
    /// A command that asks for admission.
    struct Write: Sendable {
        let command: [UInt8]
        /// Overlapping range deletes take quadratic room in a memtable, which can be frozen only
        /// between log entries. So commands with many of them never share an entry.
        var hasManyRanges: Bool = false
        /// What the command was computed from, in a transaction.
        var reads: ReadSet?
    }

    enum Admission {
        case submitted(ticket: UInt64)
        /// Too much is under way. There is room once this ticket is applied.
        case crowded(until: UInt64)
        /// Flushes or compactions have to catch up.
        case stalled
        /// The transaction that has the turn has read one of the command's keys.
        case reserved
        /// What the command was computed from has changed.
        case overtaken
    }

    private struct Door {
        var submitted: UInt64 = 0
        /// The newest commands, among them all that are not applied.
        var commands: [[UInt8]] = []
        var bytes: Int = 0
        var lastTicketWithManyRanges: UInt64 = 0
        var readSets: [ReadSet] = []
        var isClosed: Bool = false

        mutating func forgetCommands(through ticket: UInt64) {
            let count = commands.count - Int(submitted - ticket)
            guard count > 0 else { return }
            for command in commands[..<count] { bytes -= command.count }
            commands.removeFirst(count)
        }

        func state(of tree: Tree) -> PendingState {
            PendingState(rows: tree.snapshot(), commands: commands, lastTicket: submitted)
        }
    }

    /// A task that waits for a ticket.
    private struct Sleeper {
        let ticket: UInt64
        let wake: @Sendable (StoreError?) -> Void
    }

    /// No command is admitted while this many bytes are under way.
    static let bytesMax: Int = 8 << 20
    private static let commandsMax: Int = 16_384

    /// Nobody waits for the disk under this lock, and the apply lane never takes it.
    private let door: ThreadMonitor<Door> = ThreadMonitor(Door())
    private let sleepers: ThreadMonitor<[Sleeper]> = ThreadMonitor([])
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

    // MARK: Admission

    /// Runs `submit` under the lock, so that tickets have the order of the log.
    func admit(_ write: Write, to tree: Tree, by submit: () -> Bool) throws(StoreError) -> Admission
    {
        try whileOpen { door in
            if write.reads?.frozen != nil { return .overtaken }
            let passed = applied.passed
            door.forgetCommands(through: passed)
            if door.commands.count >= Self.commandsMax || door.bytes >= Self.bytesMax {
                return .crowded(until: door.submitted - UInt64(door.commands.count / 2))
            }
            if write.hasManyRanges, door.lastTicketWithManyRanges > passed {
                return .crowded(until: door.lastTicketWithManyRanges)
            }
            let overtaken = door.readSets.filter {
                $0 !== write.reads && $0.frozen == nil && $0.isTouched(by: write.command)
            }
            if overtaken.contains(where: \.isReserved) { return .reserved }
            let before = overtaken.isEmpty ? nil : door.state(of: tree)
            if door.submitted == 0 { hasTickets.store(true, ordering: .releasing) }
            guard submit() else { return .stalled }
            for reads in overtaken { reads.frozen = before }
            door.submitted += 1
            door.commands.append(write.command)
            door.bytes += write.command.count
            if write.hasManyRanges { door.lastTicketWithManyRanges = door.submitted }
            return .submitted(ticket: door.submitted)
        }
    }

    /// Frees the applied commands, which otherwise stay until the next admission.
    func forgetApplied() { door.change { $0.forgetCommands(through: applied.passed) } }

    /// Gives a job to a lane that stops only after ``close()``, so the job is sure to run.
    func submit(to lane: any Lane, _ job: @escaping @Sendable () -> Void) throws(StoreError) {
        try whileOpen { _ in lane.submit(job) }
    }

    /// Admits no further commands.
    func close() { door.change { $0.isClosed = true } }

    private func whileOpen<Value>(_ body: (inout Door) -> Value) throws(StoreError) -> Value {
        try door.change { door -> Result<Value, StoreError> in
            if door.isClosed { return .failure(.closed) }
            if let failure { return .failure(failure) }
            return .success(body(&door))
        }.get()
    }

    // MARK: Transactions

    /// Compares every admitted command with a new set of reads, until ``end(_:)``.
    func beginReads(isReserved: Bool) throws(StoreError) -> ReadSet {
        let reads = ReadSet(isReserved: isReserved)
        try whileOpen { $0.readSets.append(reads) }
        return reads
    }

    func end(_ reads: ReadSet) { door.change { $0.readSets.removeAll { $0 === reads } } }

    /// Lets `note` add a read to its set, and returns the state in which to make that read.
    func state(for reads: ReadSet, of tree: Tree, note: (ReadSet) -> Void) -> PendingState {
        door.change { door in
            if let frozen = reads.frozen { return frozen }
            note(reads)
            door.forgetCommands(through: applied.passed)
            return door.state(of: tree)
        }
    }

    // MARK: Outcomes

    /// Calls `wake` once a ticket is applied, or with the reason why waiting has ended.
    func notify(at ticket: UInt64, _ wake: @escaping @Sendable (StoreError?) -> Void) {
        let isAsleep = sleepers.change { sleepers in
            guard applied.passed < ticket, failure == nil else { return false }
            sleepers.append(Sleeper(ticket: ticket, wake: wake))
            return true
        }
        if !isAsleep { wake(applied.passed < ticket ? failure : nil) }
    }

    /// Ends the wait of all tasks. Their commands stay in line.
    func wakeAll(with error: StoreError) {
        for sleeper in sleepers.change({ exchange(&$0, with: []) }) {
            sleeper.wake(applied.passed < sleeper.ticket ? error : nil)
        }
    }

    func noteApplied(commands: Int) {
        // After a failure, a command may be missing.
        guard hasTickets.load(ordering: .acquiring), failure == nil else { return }
        applied.pass(commands)
        let passed = applied.passed
        let due = sleepers.change { sleepers -> [Sleeper] in
            if sleepers.isEmpty { return [] }
            defer { sleepers.removeAll { $0.ticket <= passed } }
            return sleepers.filter { $0.ticket <= passed }
        }
        for sleeper in due { sleeper.wake(nil) }
    }

    func fail(_ error: ServiceError) {
        // A command with an unknown outcome is still in line, and a failure reports its own cause.
        if error.code == .noQuorum || error == .stopping { return }
        stop(StoreError(.system, "a write was refused (\(error.detail)): open the store again"))
    }

    func stop(_ error: StoreError) {
        firstFailure.withLock { $0 = $0 ?? error }
        hasFailed.store(true, ordering: .releasing)
        wakeAll(with: failure ?? error)
    }
}

extension CommitQueue.Write {
    init(_ batch: Store.Batch) throws(StoreError) {
        self.init(command: try batch.encoded(), hasManyRanges: batch.rangeDeletes > 10)
    }
}
