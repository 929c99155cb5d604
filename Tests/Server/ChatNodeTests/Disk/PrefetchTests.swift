import ChatEngine
import ChatModel
import LSMTree
import Platform
import RaftCore
import SimulatedPlatform
import Simulation
import Testing

@testable import ChatNode

@Suite("Reading the rows of commands ahead")
struct PrefetchTests {
    private let files = SimulatedFileSystem()
    private let scheduler = SimulatedScheduler(seed: 1)
    private let ann = UserID(high: 1, low: 1)
    private let group = ConversationID(high: 2, low: 2)

    private func open() throws -> Tree {
        try Tree.open(
            fileSystem: files, directory: "/tree", options: TreeOptions(keyspaces: KeySchema.all),
            scheduler: scheduler, onFailure: { Issue.record("the tree failed: \($0)") })
    }

    private func send(_ cid: UInt64, replyTo: EntrySequence? = nil) -> Command {
        let author = Author(user: ann, cid: ClientMessageID(high: 3, low: cid))
        return .message(
            in: group, peer: nil, by: author, .send(MessageContent(text: "x", replyTo: replyTo)))
    }

    private func reads(_ body: () throws -> Void) rethrows -> Int {
        let before = files.deviceReadsOfThread
        try body()
        scheduler.runUntilIdle()
        return files.deviceReadsOfThread - before
    }

    @Test("For a while after a read has waited for the disk, apply finds its rows in the cache")
    func warms() throws {
        var tree = try open()
        var engine = ChatEngine(shard: 1)
        let founding = Command.conversation(
            .createGroup(
                NewGroup(conversation: group, creator: ann, members: [], title: "")))
        let first = CommandBatch(stampMs: 1_000, level: .newest, [founding, send(1), send(2)])
        tree.apply(try engine.apply(first, view: tree.snapshot()).batch)
        tree.cut(state: []) { _ in }
        scheduler.runUntilIdle()
        tree.close()
        tree = try open()
        defer { tree.close() }
        scheduler.runUntilIdle()
        let prefetcher = RowPrefetcher(
            tree: tree, files: files, clock: scheduler.clock,
            lanes: LanePool(name: "prefetch", count: 2, limit: 8, scheduler: scheduler))
        let batch = CommandBatch(stampMs: 2_000, level: .newest, [send(1), send(3, replyTo: 3)])
        let entry = RaftCore.Entry(index: 1, term: 1, kind: .command, payload: batch.encoded())
        #expect(reads { prefetcher.prefetch([entry]) } == 0)
        let watch = prefetcher.beginWatch()
        _ = try ChatQueries(tree.snapshot()).stampMs(of: 1)
        prefetcher.endWatch(watch)
        #expect(reads { prefetcher.prefetch([entry]) } > 0)
        #expect(try reads { _ = try engine.apply(batch, view: tree.snapshot()) } == 0)
    }
}
