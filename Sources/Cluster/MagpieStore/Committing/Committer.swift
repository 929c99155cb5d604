import ClusterModel
import LSMTree
import Platform
import RaftCore
import RecordLog
import Replication
import ShardStore
import Synchronization

/// Takes commands through the log into the tree, by running the server's replicated store as a
/// Raft group of one.
///
/// That store never blocks: it refuses commands when it is busy, and waits silently when the disk
/// is full. A library must do the opposite, so the committer waits in the first case and throws in
/// the second.
package final class Committer: Sendable {
    private final class Machine: StateMachine {
        private let setup: StoreSetup
        private let queue: CommitQueue
        private var rows: WriteBatch = WriteBatch()

        init(_ setup: StoreSetup, _ queue: CommitQueue) {
            self.setup = setup
            self.queue = queue
        }

        func apply(_ entry: DecidedBatch) throws {
            rows.removeAll()
            try entry.batch.commands.visit { try setup.decode($0, &rows) }
            entry.write(rows, timeMs: setup.timeMs(rows))
            queue.noteApplied(commands: entry.batch.commands.count)
        }
    }

    private static let shard: ShardID = 1
    static let placement: ShardPlacement = ShardPlacement(
        shard: shard, replica: 1, configuration: Configuration(voters: [1]))
    /// How often a waiting thread looks for a failure or a full disk.
    private static let checkInterval: Duration = .milliseconds(20)

    let queue: CommitQueue = CommitQueue()
    /// A transaction holds this while it reserves its reads, and a write takes it to wait for that.
    let turn: Mutex<Void> = Mutex(())
    /// Here the writes of tasks wait for admission, and their conditions are read.
    let admissionLane: any Lane
    /// Here the transactions of tasks run. A slow one holds up other writes only in its second run,
    /// and only once one of them touches a key that it has reserved.
    let transactionLane: any Lane
    private let scheduler: ThreadScheduler = ThreadScheduler()
    private let store: ShardStore
    private let path: String

    var tree: Tree { store.tree }
    var logBytes: UInt64 { store.replicator.logSpace.space.bytes }
    var syncs: UInt64 { store.meters.logTurns }

    /// Opens tree and log, and returns when the log has been replayed.
    init(_ directory: StoreDirectory, _ setup: StoreSetup) throws(StoreError) {
        path = directory.path
        var options = setup.options
        options.replication.log.mayBeNew = !directory.hasLog
        options.replication.raft.entryBytesMax = 8 << 20
        // The queue's own limit must come first, because a refusal by Raft would skip a ticket.
        options.replication.raft.unappliedBytesMax = 32 * CommitQueue.bytesMax
        store = try StoreError.translating { [scheduler, queue] in
            try ShardStore(
                fileSystem: directory.files, directory: directory.path, clock: LinuxClock(),
                scheduler: scheduler, options: options, shards: [Self.placement],
                isCheckpoint: !directory.hasLog, accept: setup.accept,
                failed: { queue.stop(StoreError(stoppedBy: $0)) },
                corrupt: { error in
                    queue.damage.withLock { $0 = StoreError(error) }
                    setup.notice(StoreError(error).description)
                })
        }
        admissionLane = scheduler.lane("admission")
        transactionLane = scheduler.lane("transactions")
        tickLater()
        do {
            var events = ShardStore.Events()
            events.damage = setup.notice
            try store.start(Machine(setup, queue), events: events)
            // A read barrier gives up after some seconds, and a replay may take longer.
            while try ask({ if !store.confirm([Self.shard], done: $0) { $0(.overloaded) } })
                != ServiceError?.none
            {
                try checkLog()
            }
        } catch {
            close()
            throw StoreError(error)
        }
    }

    /// Returns when a command is durable and visible.
    package func commit(_ command: [UInt8]) throws(StoreError) {
        try commit(CommitQueue.Write(command: command))
    }

    func commit(_ write: CommitQueue.Write) throws(StoreError) {
        try StoreError.translating {
            try finish { Staged(ticket: try submit(write) ?? 0, result: .success(())) }
        }
    }

    /// Blocks until the outcome of `stage` may be told, and tells it.
    func finish<Value>(_ stage: () throws -> Staged<Value>) throws -> Value {
        var staged: Result<Staged<Value>, any Error>?
        var ticket: UInt64 = 0
        // A lone writer runs the lanes itself, which saves waking three threads.
        scheduler.help {
            staged = Result(catching: stage)
            if case .success(let staged) = staged { ticket = staged.ticket }
        } until: {
            queue.applied.passed >= ticket
        }
        guard let staged else { preconditionFailure("a helper begins the commit") }
        try wait(for: ticket)
        return try staged.get().result.get()
    }

    /// Puts a command in line, and returns its ticket. If this throws, the command has no effect.
    @discardableResult
    package func submit(_ command: [UInt8]) throws(StoreError) -> UInt64 {
        try StoreError.translating { try submit(CommitQueue.Write(command: command)) ?? 0 }
    }

    /// The same for any write. It returns nil only for that of a transaction that was overtaken.
    func submit(
        _ write: CommitQueue.Write, hasTurn: Bool = false,
        checking checkCancellation: () throws -> Void = {}
    ) throws -> UInt64? {
        while true {
            try checkCancellation()
            switch try admit(write) {
            case .submitted(let ticket): return ticket
            case .overtaken: return nil
            case .crowded(let ticket): _ = queue.applied.wait(for: ticket, Self.checkInterval)
            case .stalled: try pauseForTree()
            case .reserved:
                precondition(!hasTurn, "only the holder of the turn reserves keys")
                return try turn.withLock { _ in
                    try submit(write, hasTurn: true, checking: checkCancellation)
                }
            }
        }
    }

    /// Returns when the command with this ticket, and all before it, are durable and visible.
    package func wait(for ticket: UInt64) throws(StoreError) {
        try wait { queue.applied.wait(for: ticket, $0) }
    }

    /// Waits for all commands that have been submitted.
    package func drain() throws(StoreError) { try wait(for: queue.lastTicket) }

    /// Freezes the memtable, whose rows then become tables in the background.
    package func cut() throws(StoreError) {
        while try !ask({ answer in store.runCompletion { [store] in answer(store.cut()) } }) {
            try pauseForTree()
        }
    }

    /// Returns when all rows that are visible now are in durable tables.
    func flush() throws(StoreError) {
        while case .failure = try ask({ store.flush(answer: $0) }) { try pauseForTree() }
    }

    /// Returns when the dead rows of a range have left the disk, unless a snapshot holds them.
    func compact(_ range: KeyBounds) throws(StoreError) {
        try flush()
        tree.requestCompaction(.store, lower: range.lower, upper: range.upper)
        try tree.waitForRequests(checking: checkTree)
        try ask { answer in tree.afterRemovals { answer(()) } }
        // A damaged table outside the range can also keep the deletes from going down.
        if let table = tree.statistics.quarantined.first { throw StoreError(table.corruption) }
    }

    /// Makes a tree in `directory` with all rows that are visible now.
    func linkTables(into directory: String) throws {
        let wanted = tree.lastSequence
        try cut()
        let made = Promise<Result<Checkpoint, TreeError>>()
        tree.checkpoint(to: directory, done: made.fulfil)
        // The checkpoint overtakes a flush only if that is waiting for room.
        guard try made.wait().get().lastSequence >= wanted else {
            throw StoreError(tree.shortage ?? .room, at: path)
        }
    }

    func close() {
        queue.close()
        for lane in [admissionLane, transactionLane] { lane.stop() }
        // Whoever waits for a command that cannot be finished gets that error too.
        try? drain()
        store.stop()
        queue.stop(.closed)
        store.close()
    }

    func admit(_ write: CommitQueue.Write) throws(StoreError) -> CommitQueue.Admission {
        try checkLog()
        if store.isDirectoryGone {
            throw StoreError(
                .damaged,
                "\(path) is gone: it was moved or deleted while the store was open. Put it back, "
                    + "or copy the rows of a snapshot into a new store before you close this one")
        }
        return try queue.admit(write, to: tree) {
            store.submit(write.command, to: Self.shard, waiter: queue)
        }
    }

    /// Once a second, this scrubs the tables, and tells waiting tasks of a full disk.
    private func tickLater() {
        admissionLane.submit(after: .seconds(1)) { [weak self] in
            guard let self else { return }
            tree.scrub(nowMs: LinuxClock().wallMilliseconds())
            queue.forgetApplied()
            do throws(StoreError) { try checkLog() } catch { queue.wakeAll(with: error) }
            tickLater()
        }
    }

    /// Blocks until a lane answers the question.
    private func ask<Value: Sendable>(_ question: (@escaping @Sendable (Value) -> Void) -> Void)
        throws(StoreError) -> Value
    {
        let (answer, latch) = (Promise<Value>(), Latch())
        question {
            answer.fulfil($0)
            latch.countDown()
        }
        try wait(until: latch.wait)
        return answer.wait()
    }

    private func wait(until isDone: (_ within: Duration) -> Bool) throws(StoreError) {
        do {
            while !isDone(Self.checkInterval) { try checkLog() }
        } catch {
            // It may have happened just before the store was closed.
            if !isDone(.zero) { throw error }
        }
    }

    private func checkLog() throws(StoreError) {
        if let failure = queue.failure { throw failure }
        if let shortage = store.replicator.logSpace.shortage {
            throw StoreError(shortage, at: path)
        }
    }

    private func checkTree() throws(StoreError) {
        try checkLog()
        if let shortage = tree.shortage { throw StoreError(shortage, at: path) }
    }

    /// Gives flushes and compactions a moment to catch up, unless they cannot.
    private func pauseForTree() throws(StoreError) {
        try checkTree()
        if let damage = queue.damage.withLock({ $0 }), tree.isQuiet { throw damage }
        Blocking.pause(.milliseconds(1))
    }
}
