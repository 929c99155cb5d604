import BlobStore
import ChatMedia
import ChatModel
import LSMTree
import Platform
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore

@Suite("A single node looks after its disks")
struct UpkeepTests {
    private let world: SimulatedNode
    private let ann: Identity
    private let bob: Identity

    init() throws { (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 81) }

    private var node: ChatNode { get throws { try #require(world.node) } }

    private func restart(_ between: () -> Void = {}) throws {
        world.stop()
        between()
        try #require(world.boot())
        world.pass(.seconds(3))
    }

    private func upload(_ count: Int = 5_000) throws {
        _ = try world.upload([UInt8](repeating: 7, count: count), type: "text/plain", by: ann)
    }

    private func logged(_ words: String) -> Int {
        world.incidents.value.count { $0.contains(words) }
    }

    private func flush() throws { try #require(world.call { $0.store.flush(answer: $1) }).get() }

    @Test("An unreadable volume is named and kept, and serves again when the disk does")
    func unreadableVolume() throws {
        defer { world.stop() }
        try upload()
        let path = try #require(world.files.paths.first { $0.hasSuffix(".volume") })
        try restart { world.files.makeUnreadable(path) }
        #expect(world.incidents.value.contains { $0.contains(path) && $0.contains("blob restore") })
        #expect(try node.media.report.lostFiles == 1)
        try upload()
        world.files.makeUnreadable(path, 0..<0)
        world.pass(.seconds(15))
        #expect(try node.media.report.lostFiles == 0 && node.blobs.count == 2)
    }

    @Test("The check of files goes on after a restart, and is not repeated after the next")
    func verification() throws {
        defer { world.stop() }
        for _ in 0..<10 { try upload() }
        world.configure = { $0.scrubBytesPerSecond = 16 << 10 }
        for rounds: UInt64 in [0, 1, 0] {
            try restart()
            world.clock.advance(nanoseconds: 597_000_000_000)
            world.pass(.seconds(7))
            #expect(try node.media.report.verifications == rounds)
        }
        #expect(try node.media.report.unverifiedBytes == 0)
    }

    @Test("Each folder is judged by its own disk")
    func folders() throws {
        defer { world.stop() }
        try restart {
            for folder in ["blobs", "log", "search"] { world.files.mount("/magpie/" + folder) }
            world.files.mount("/magpie", freeBytes: 1 << 20)
        }
        try upload(1 << 20)
        for folder in ["blobs", "search"] { world.files.mount("/magpie/" + folder, freeBytes: 0) }
        world.pass(.seconds(2))
        #expect(throws: ServiceError.diskIsFull) { try upload() }
        #expect(try node.reports.takesWrites && logged("disk of /magpie/search") == 1)
        world.files.mount("/magpie/log", freeBytes: 0)
        world.pass(.seconds(2))
        #expect(try !node.reports.takesWrites && logged("in /magpie/log") == 1)
    }

    @Test("Without inodes, an upload and the operator are told just that")
    func inodes() throws {
        defer { world.stop() }
        try restart { world.files.mount("/magpie/blobs", freeInodes: 3) }
        let refusal = #expect(throws: ServiceError.self) { try upload() }
        #expect(refusal?.detail.contains("inodes") == true && logged("df -i") == 1)
        world.files.mount("/magpie/blobs")
        world.pass(.seconds(2))
        try upload()
    }

    @Test("A short disk purges once, unless the merge would fill it", arguments: [true, false])
    func purge(fits: Bool) throws {
        defer { world.stop() }
        world.configure = { $0.memoryBudget = 8 << 20 }
        try restart()
        let random = SimulatedRandom(seed: 1)
        let sent = try (1...20).map { (cid: UInt64) in
            let text = (0..<200).map { _ in String(random.word(), radix: 36) }.joined()
            return try #require(world.send(text, to: .user(bob.user), by: ann, cid: cid))
        }
        try flush()
        let before = try node.store.tree.statistics.tableBytes
        let softBytes = try node.configuration.diskPolicy.softBytes
        world.files.mount("/magpie", freeBytes: softBytes / 2)
        world.files.mount("/magpie/tree", freeBytes: softBytes / (fits ? 2 : 8))
        for one in sent {
            _ = world.change(.erase(one.seq, in: one.conversation, cid: 100 + one.seq), by: ann)
        }
        world.pass(.seconds(60))
        let tree = try node.store.tree
        #expect((tree.statistics.tableBytes < before / 2) == fits)
        #expect(tree.isQuiet && logged("is purged") == 1)
    }

    @Test("A flush answers when the tables are durable, or says that the disk is full")
    func flushes() throws {
        defer { world.stop() }
        #expect(try node.store.tree.statistics.tableBytes == 0)
        world.files.inject(DiskFault([.create], .noSpace, on: ".sst", .always))
        let refusal = #expect(throws: ServiceError.self) { try flush() }
        #expect(refusal?.detail.contains("disk is full") == true)
        world.files.clearFaults()
        world.pass(.seconds(3))
        for cid: UInt64 in 1...2 {
            let before = try node.store.tree.statistics.tableBytes
            _ = world.send("heron", to: .user(bob.user), by: ann, cid: cid)
            try flush()
            #expect(try node.store.tree.statistics.tableBytes > before)
        }
        try flush()
    }

    @Test("An idle node does its recurring jobs once in ten seconds, and is not taken for busy")
    func idle() throws {
        defer { world.stop() }
        world.pass(.seconds(30))
        var moments: Set<UInt64> = []
        let endNs = world.clock.monotonicNanoseconds() + 60_000_000_000
        while let nextNs = world.scheduler.nextDeadline, nextNs < endNs {
            world.scheduler.advance(by: .nanoseconds(nextNs - world.clock.monotonicNanoseconds()))
            moments.insert(nextNs)
            #expect(try node.reports.load().busyRatio < 0.01)
        }
        #expect((5...8).contains(moments.count), "\(moments.sorted())")
    }

    @Test("A message or an upload has an idle node watch its disk again", arguments: [true, false])
    func stirred(isMessage: Bool) throws {
        defer { world.stop() }
        world.pass(.seconds(62))
        if isMessage {
            #expect(world.send("heron", to: .user(bob.user), by: ann, cid: 1) != nil)
        } else {
            let request = UploadRequest(type: "text/plain", size: 100, contentHash: nil)
            _ = try #require(
                world.call { $0.ports.uploads.beginUpload(request, by: ann, answer: $1) }
            ).get()
        }
        for _ in 0..<3 {
            let free = try node.reports.storage().disk.freeBytes
            world.files.setCapacity(world.files.usedBytes + free / 2)
            world.pass(.milliseconds(1_100))
            #expect(try node.reports.storage().disk.freeBytes < free * 3 / 4)
        }
    }
}
