import ChatModel
import LSMTree
import Platform
import RaftCore
import ShardStore

/// A store as a node runs it, whose commands become the benchmark's rows: a group of one over the
/// shared log and the tree. What a node does beside storage (rules, sessions) is left out.
final class BenchStore: Sendable {
    /// Turns the bytes of a command into rows.
    typealias RowMaker = @Sendable (UnsafeRawBufferPointer, inout WriteBatch) -> Void

    private final class Machine: StateMachine {
        private let makeRows: RowMaker
        private var rows = WriteBatch()

        init(_ makeRows: @escaping RowMaker) { self.makeRows = makeRows }

        func apply(_ entry: DecidedBatch) {
            rows.removeAll()
            entry.batch.commands.visit { makeRows($0, &rows) }
            entry.write(rows)
            entry.answer(Array(repeating: .done, count: entry.batch.commands.count))
        }
    }

    private static let shard: ShardID = 1
    private static let windowMax = 16_384

    private let scheduler = ThreadScheduler()
    private let store: ShardStore
    private let window = WriteWindow(limit: windowMax)
    /// One answer for all that ``send(_:)`` hands over.
    private let leave: Answer<CommandResult>
    var tree: Tree { store.tree }

    /// Opens a store, or makes it, and starts it.
    init(directory: String, options: ShardStoreOptions, makeRows: @escaping RowMaker) throws {
        leave = { [window] in window.leave($0) }
        store = try ShardStore(
            fileSystem: LinuxFileSystem(), directory: directory, clock: LinuxClock(),
            scheduler: scheduler, options: options,
            shards: [
                ShardPlacement(
                    shard: Self.shard, replica: 1, configuration: Configuration(voters: [1]))
            ],
            failed: { Terminal.error("magpie: \($0)") })
        try store.start(Machine(makeRows))
    }

    /// Commits a command and waits until it is durable and visible.
    func commit(_ command: [UInt8], _ ticket: CommitTicket) throws {
        scheduler.help {
            submit(command) {
                ticket.note($0)
                ticket.post()
            }
        } until: {
            ticket.isPosted
        }
        try ticket.wait()
    }

    /// Hands a command over; one thread does so.
    func send(_ command: [UInt8]) throws {
        try window.enter()
        submit(command, answer: leave)
    }

    /// A node refuses commands while writes come faster than tables; the benchmark waits, as its
    /// peers do inside.
    private func submit(_ command: [UInt8], answer: @escaping Answer<CommandResult>) {
        while !store.submit(command, to: Self.shard, answer: answer) {
            _ = Latch().wait(.milliseconds(1))
        }
    }

    /// Returns when everything sent is durable and visible.
    func drain() throws {
        try window.wait(until: 0)
    }

    /// Makes a cut and returns when no background work is left. Nothing may be under way.
    func settle() throws {
        try drain()
        // As long as too many memtables wait for their flush there is no cut.
        tree.waitForQuiet()
        try cut()
        tree.waitForQuiet()
    }

    /// Makes a cut, whose tables are written in the background. Nothing may be under way.
    func cut() throws {
        try drain()
        let latch = Latch()
        store.runCompletion { [store] in
            store.cut()
            latch.countDown()
        }
        latch.wait()
    }

    /// Ends the lanes and closes the files.
    func close() {
        store.stop()
        store.close()
    }
}
