import ClusterModel
import LSMTree
import Platform
import RecordLog
import Replication
import SimulatedPlatform
import TestSupport
import Testing

@testable import ShardStore

/// Apply on an event loop, which must not wait for the disk.
@Suite struct OfferedApplyTests {
    /// Runs every offered job as an event loop would.
    private struct Borrowing: Scheduler {
        let base: any Scheduler
        let isOnLoop = Recorded<Bool>()

        func lane(_ name: String) -> any Lane {
            BorrowedLane(base: base.lane(name), isOnLoop: isOnLoop)
        }
    }

    private struct BorrowedLane: Lane {
        let base: any Lane
        let isOnLoop: Recorded<Bool>

        var mayWait: Bool { isOnLoop.last != true }

        func offer(_ job: @escaping @Sendable () -> Void) {
            base.submit {
                isOnLoop.add(true)
                job()
                isOnLoop.add(false)
            }
        }

        func submit(_ job: @escaping @Sendable () -> Void) { base.submit(job) }
        func submit(after delay: Duration, _ job: @escaping @Sendable () -> Void) {
            base.submit(after: delay, job)
        }
        func stop() { base.stop() }
    }

    /// Takes two of three commands briefly.
    private final class Machine: StateMachine {
        let numbers = NumberMachine()
        let isOnLoop: Recorded<Bool>
        var counts = (onLoop: 0, onThread: 0)

        init(_ isOnLoop: Recorded<Bool>) { self.isOnLoop = isOnLoop }

        func apply(_ entry: DecidedBatch) {
            #expect(isOnLoop.last != true)
            counts.onThread += 1
            numbers.apply(entry)
        }

        func applyBriefly(_ entry: DecidedBatch) -> Bool {
            let given = entry.batch.commands.map { Commands.number(Array($0)) }
            if given.contains(where: { $0 % 3 == 0 }) { return false }
            if isOnLoop.last == true { counts.onLoop += 1 }
            numbers.apply(entry)
            return true
        }

        func didCut() {
            #expect(isOnLoop.last != true)
            numbers.didCut()
        }
    }

    @Test("An event loop applies what is brief, and leaves the rest in order", arguments: 1...20)
    func order(seed: Int) throws {
        let scheduler = SimulatedScheduler(seed: UInt64(seed))
        let borrowing = Borrowing(base: scheduler.group())
        var options = ShardStoreOptions(tree: TreeOptions(keyspaces: Commands.keyspaces))
        options.replication.log.segmentBytes = 1 << 16
        options.logBytesMax = 2_500
        let store = try ShardStore(
            fileSystem: SimulatedFileSystem(seed: 1), directory: "/data", clock: scheduler.clock,
            scheduler: borrowing, options: options, shards: StoreNode.shards,
            failed: { Issue.record("\($0)") })
        let (machine, answers) = (Machine(borrowing.isOnLoop), Recorded<ServiceError?>())
        try store.start(machine)
        for number in UInt64(1)...100 {
            let waiter = Waiter { answers.add($0) }
            #expect(store.submit(Commands.payload(number), to: ShardID(number % 2), waiter: waiter))
            if number % 7 == 0 {
                let isQueued = store.run { #expect(borrowing.isOnLoop.last != true) }
                #expect(isQueued)
            }
            if number % 5 % 2 == 0 { scheduler.runUntilIdle() }
        }
        let decided = machine.numbers.takeDecided()
        for shard in ShardID(0)...1 {
            let numbers = decided.filter { $0.shard == shard }.flatMap(\.numbers)
            #expect(numbers == (UInt64(1)...100).filter { $0 % 2 == UInt64(shard) })
        }
        #expect(answers.all.count == 100 && answers.all.allSatisfy { $0 == nil })
        #expect(machine.counts.onLoop > 10 && machine.counts.onThread > 10)
        #expect(machine.numbers.cuts > 3)
        store.stop()
        store.close()
    }
}
