import Bytes
import ChatModel
import LSMTree
import Platform
import RaftCore
import Replication
import ShardStore
import Synchronization

/// The store as a node runs it, alone, whose commands are the numbers of batches. A batch is
/// acknowledged when it is durable and visible.
final class WorkerStore: @unchecked Sendable {
    private final class Machine: StateMachine {
        private let makeBatch: @Sendable (UInt64) -> WriteBatch
        /// The last batch applied, which is the time by which rows expire.
        let newest = Atomic<UInt64>(0)
        /// Gets what is applied from now on; what earlier lives left in the log nobody waits for.
        let applied = Mutex<(@Sendable (UInt64) -> Void)?>(nil)

        init(_ makeBatch: @escaping @Sendable (UInt64) -> WriteBatch) { self.makeBatch = makeBatch }

        func apply(_ entry: DecidedBatch) {
            var rows = WriteBatch()
            let numbers = entry.batch.commands.map { Workload.number(Array($0.prefix(8))) }
            for number in numbers where number > 0 {
                rows.append(makeBatch(number))
                newest.store(number, ordering: .releasing)
            }
            entry.write(rows, timeMs: newest.load(ordering: .relaxed))
            entry.answer(numbers.map { _ in .done })
            let applied = applied.withLock { $0 }
            for number in numbers where number > 0 { applied?(number) }
        }
    }

    private static let shard: ShardID = 1
    /// Batches that may be under way.
    private static let windowMax = 64

    let store: ShardStore
    private let machine: Machine
    private let reporter: Reporter
    private let underWay = Atomic<Int>(0)
    private let waiter = Mutex<Latch?>(nil)
    /// The disk was said to be full. Of the thread that submits.
    private var isToldFull = false

    /// Opens the store. A batch is made of its number by `makeBatch`; 0 is a batch of nothing.
    init(
        directory: String, options: ShardStoreOptions, reporter: Reporter,
        makeBatch: @escaping @Sendable (UInt64) -> WriteBatch
    ) throws {
        machine = Machine(makeBatch)
        self.reporter = reporter
        store = try ShardStore(
            fileSystem: LinuxFileSystem(), directory: directory, clock: LinuxClock(),
            scheduler: ThreadScheduler(), options: options, shards: [Self.placement],
            failed: { reporter.refuse("\($0)") })
        try store.start(machine)
    }

    static var placement: ShardPlacement {
        ShardPlacement(shard: shard, replica: 1, configuration: Configuration(voters: [1]))
    }

    /// Has everything that the log holds applied; answers the last batch.
    func awaitRecovery() -> UInt64 {
        while true {
            let (isDone, answered) = (Promise<Bool>(), Latch())
            submit(Workload.bytes(0)) {
                isDone.fulfil($0 == nil)
                answered.countDown()
            }
            wait(for: answered)
            if isDone.wait() { break }
        }
        machine.applied.withLock { applied in
            applied = { [self] number in
                reporter.say(.acknowledged(number))
                underWay.subtract(1, ordering: .sequentiallyConsistent)
                waiter.withLock { $0 }?.countDown()
            }
        }
        return machine.newest.load(ordering: .acquiring)
    }

    /// Hands a batch over, once the store takes more.
    func submit(_ number: UInt64) {
        wait { underWay.load(ordering: .sequentiallyConsistent) < Self.windowMax }
        reporter.say(.submitted(number))
        underWay.add(1, ordering: .sequentiallyConsistent)
        // With padding that lets the log fill its segments.
        let padding = [UInt8](repeating: 0x55, count: Int(SplitMix64.mix(number) % 300))
        submit(Workload.bytes(number) + padding) { [reporter] error in
            // While the disk is full nobody knows what becomes of it: it comes when there is room.
            if let error, error.code != .noQuorum { reporter.refuse(error.detail) }
        }
    }

    private func submit(_ command: [UInt8], done: @escaping @Sendable (ServiceError?) -> Void) {
        let answer: Answer<CommandResult> = { result in
            if case .failure(let error) = result { done(error) } else { done(nil) }
        }
        while !store.submit(command, to: Self.shard, answer: answer) {
            tellIfFull()
            _ = Latch().wait(.milliseconds(1))
        }
    }

    /// Returns when everything handed over is acknowledged.
    func drain() {
        wait { underWay.load(ordering: .sequentiallyConsistent) == 0 }
    }

    /// Asks for a checkpoint of what is acknowledged. Nothing may be under way.
    ///
    /// - Parameter done: called on a lane of the tree.
    func checkpoint(
        to directory: String, done: @escaping @Sendable (Result<Checkpoint, TreeError>) -> Void
    ) {
        while true {
            let isTaken = Promise<Bool>()
            store.runCompletion { [self] in
                let canCut = store.tree.canCut
                if canCut {
                    reporter.say(.checkpointing)
                    store.checkpoint(to: directory, done: done)
                }
                isTaken.fulfil(canCut)
            }
            if isTaken.wait() { return }
            _ = Latch().wait(.milliseconds(1))
        }
    }

    /// Ends the lanes and closes the files, as a stopped node does. Nothing may be under way.
    func close() {
        store.stop()
        store.close()
    }

    private func wait(until isTrue: () -> Bool) {
        while !isTrue() {
            let latch = Latch()
            waiter.withLock { $0 = latch }
            // Looked at again after the latch is there: what comes later opens it.
            if isTrue() { return }
            wait(for: latch)
        }
    }

    private func wait(for latch: Latch) {
        while !latch.wait(.milliseconds(20)) { tellIfFull() }
    }

    /// Says once that tree or log wait for room: only the other side can make some.
    private func tellIfFull() {
        if isToldFull { return }
        isToldFull =
            store.tree.statistics.shortage != nil || store.replicator.logSpace.shortage != nil
        if isToldFull { reporter.say(.full) }
    }
}
