import BlobStore
import Bytes
import ChatEngine
import ChatModel
import Platform
import Replication
import Secrets
import Session
import ShardStore
import Simulation
import TestSupport
import Testing

@testable import ChatMedia
@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore

/// Files on three whole nodes.
@Suite struct CopyTests {
    private let world: SimulatedCluster
    private let ann: Identity

    init() throws {
        world = SimulatedCluster(seed: 91)
        world.configure = {
            $0.volumes = BlobStoreOptions(volumeBytes: 8 << 10, sharedBytesMax: 2 << 10)
            $0.media.pieceBytes = 2 << 10
            $0.media.graceMs = 4_000
            $0.media.reclaimPauseMs = 1_000
            $0.media.strayMs = 30_000
        }
        for number in world.numbers { world.start(number) }
        try #require(world.runUntilReady())
        ann = try world.register("ann").identity
    }

    private static func content(_ number: Int) -> [UInt8] {
        SimulatedRandom(seed: UInt64(number)).bytes([700, 5_000, 0][number % 3])
    }

    private func upload(_ bytes: [UInt8], at node: NodeNumber = 1) throws -> BlobID {
        let request = UploadRequest(type: "text/plain", size: nil, contentHash: nil)
        let begun = world.call(node) { $0.ports.uploads.beginUpload(request, by: ann, answer: $1) }
        let port = try #require(begun).get()
        try #require(world.call(node) { port.append(bytes, answer: $1) }).get()
        return try #require(world.call(node) { port.finish(with: [], answer: $1) }).get().blob
    }

    private func stored(_ blob: BlobID, on node: NodeNumber) -> [UInt8]? {
        try? world.node(node)?.blobs.bytes(BlobName.file(blob).hash)
    }

    private func store(_ bytes: [UInt8], as name: BlobHash?, on node: NodeNumber) throws {
        let writer = try #require(world.node(node)).blobs.begin()
        try writer.append(bytes)
        _ = try writer.finish(as: #require(name))
    }

    private func propose(_ command: Command) {
        #expect(world.call(1) { $0.shards.propose(command, answer: $1) } == .success(.done))
    }

    /// Has a file that nothing shows deleted.
    private func delete(_ blob: BlobID) {
        propose(.blob(.retireBlob(blob)))
        #expect(
            world.run {
                (try? world.node(1)?.shards.attempt { try $0.blobs.blob(blob) }.get()) == nil
            })
    }

    @Test("A node with damaged volumes starts and heals", arguments: FileMishap.allCases)
    func heals(mishap: FileMishap) throws {
        let disk = world.disk(1)
        let first = try upload(Self.content(0))
        let earlier = disk.copy()
        let blobs = try [first] + (1..<5).map { try upload(Self.content($0)) }
        world.cutPower(1, seed: 1)
        for path in disk.paths where path.hasSuffix(".volume") {
            mishap.strike("/" + path, on: disk, earlier: earlier)
        }
        world.start(1)
        try #require(world.runUntilReady())
        world.node(1)?.media.verifyEverywhere()
        world.pass(seconds: 5)
        #expect(blobs.map { stored($0, on: 1) } == (0..<5).map(Self.content))
    }

    @Test("The power of the third node goes at every operation while it catches up")
    func crashSweep() throws {
        for index in 0... {
            world.kill(3)
            let blobs = try (0..<3).map { try upload(Self.content(index * 3 + $0)) }
            let disk = world.disk(3)
            let left = Box(index)
            // Only operations on volumes count: the rows, which list the copies, have sweeps of
            // their own, and are cut off here at whatever they are doing.
            disk.onOperation { event in
                guard event.path.contains("/blobs/"), event.operation != .read else { return }
                left.change { $0 -= 1 }
                guard left.value == -1 else { return }
                disk.plan(CrashPlan(index: event.index + 1, moment: .during, seed: UInt64(index)))
            }
            func isFilled() -> Bool {
                blobs.indices.allSatisfy {
                    stored(blobs[$0], on: 3) == Self.content(index * 3 + $0)
                }
            }
            world.start(3)
            let hasAll = {
                blobs.allSatisfy { world.node(3)?.blobs.contains(BlobName.file($0).hash) == true }
            }
            try #require(world.run { disk.isDown || hasAll() }, "operation \(index)")
            disk.onOperation(nil)
            disk.plan(nil)
            world.cutPower(3, seed: UInt64(index))
            world.boot(3)
            try #require(world.run(until: hasAll) && isFilled(), "operation \(index)")
            if left.value >= 0 { return #expect(index > 8, "the sweep met the copies") }
            for blob in blobs { delete(blob) }
            world.pass(seconds: 5)
        }
    }

    @Test(
        "Files of the first release come to every node, and shared bytes go with their last record")
    func firstRelease() throws {
        let bytes = Self.content(1)
        let records = [1, 2].map {
            BlobRecord(
                blob: BlobID(high: $0, low: $0), contentHash: SHA256.hash(bytes),
                uploader: ann.user,
                type: "text/plain", size: UInt64(bytes.count))
        }
        try store(bytes, as: BlobHash(SHA256.hash(bytes)), on: 1)
        for record in records { propose(.blob(.registerBlob(record))) }
        #expect(
            world.run {
                records.allSatisfy { r in [2, 3].allSatisfy { stored(r.blob, on: $0) == bytes } }
            })
        delete(records[0].blob)
        world.pass(seconds: 5)
        #expect(world.node(1)?.blobs.name(of: records[1]) != nil)
        delete(records[1].blob)
        world.pass(seconds: 8)
        for node in world.numbers {
            #expect(world.node(node)?.blobs.diskBytes == 0, "node \(node)")
        }
    }

    @Test("A file of the first release is served at once by the nodes that lack it")
    func firstReleaseAtOnce() throws {
        let bytes = Self.content(0)
        let record = BlobRecord(
            blob: BlobID(high: 1, low: 1), contentHash: SHA256.hash(bytes), uploader: ann.user,
            type: "text/plain", size: UInt64(bytes.count))
        try store(bytes, as: BlobHash(SHA256.hash(bytes)), on: 1)
        for node in [2, 3] as [NodeNumber] {
            let read = world.call(node) { $0.media.read(record, 0..<record.size, answer: $1) }
            #expect(try #require(read).get() == bytes, "node \(node)")
        }
    }

    @Test("Bytes without a record are kept for a while, and then go")
    func strays() throws {
        let stray = BlobID(high: 7, low: 7)
        try store([1, 2, 3], as: BlobName.file(stray).hash, on: 2)
        for isKept in [true, true, false] {
            world.node(2)?.media.compare()
            world.pass(seconds: 20)
            #expect((stored(stray, on: 2) != nil) == isKept)
        }
    }

    @Test("A copy that ends after its file's deletion does not bring the file back")
    func lateCopy() throws {
        let bytes = Self.content(0)
        let blob = try upload(bytes)
        let record = try #require(
            try world.node(1)?.shards.attempt { try $0.blobs.blob(blob) }.get())
        delete(blob)
        world.pass(seconds: 5)
        let copied = world.node(2)?.media.report.copiedBytes ?? 0
        try store(bytes, as: record.name, on: 1)
        #expect(
            world.node(1)?.store.cluster.send(MediaFrame.offer(record).encoded(), to: 2) == true)
        world.pass(seconds: 1)
        #expect(world.node(2)?.media.report.copiedBytes == copied + record.size)
        #expect(stored(blob, on: 2) == nil)
    }

    @Test("A file whose end no node has is not copied up to there again and again")
    func lost() throws {
        let blob = try upload(SimulatedRandom(seed: 1).bytes(70_000))
        world.pass(seconds: 2)
        for node in world.numbers {
            let path = try #require(world.disk(node).paths.first { $0.hasSuffix(".volume") })
            world.disk(node).flipBit(path, offset: 69_000, bit: 0)
        }
        world.node(1)?.media.verifyEverywhere()
        #expect(world.run { world.node(1)?.media.report.lostFiles == 1 })
        let copied = world.node(1)?.media.report.copiedBytes
        world.pass(seconds: 60)
        #expect(world.node(1)?.media.report.copiedBytes == copied)
        #expect(world.incidents.value.count { $0.hasPrefix("no node can read file \(blob)") } == 3)
    }

    @Test("An upload that no other node can take is refused, and leaves nothing")
    func nobodyTakesIt() throws {
        for node in [2, 3] as [NodeNumber] {
            world.disk(node).inject(DiskFault([.write], .noSpace, on: ".upload", .always))
        }
        #expect(throws: ServiceError.diskIsFull) { try upload(Self.content(1)) }
        world.pass(seconds: 5)
        for node in world.numbers {
            #expect(!world.disk(node).paths.contains { $0.contains("/blobs/") })
        }
    }

    @Test("A node is not removed while the others lack files")
    func removal() throws {
        for node in [2, 3] as [NodeNumber] {
            world.disk(node).inject(DiskFault([.write], .noSpace, on: ".upload", .always))
        }
        let bytes = Self.content(1)
        let record = BlobRecord(
            blob: BlobID(high: 1, low: 1), contentHash: SHA256.hash(bytes), uploader: ann.user,
            type: "text/plain", size: UInt64(bytes.count))
        try store(bytes, as: record.name, on: 1)
        propose(.blob(.registerBlob(record)))
        world.pass(seconds: 3)
        #expect(world.call(2) { $0.membership.removeNode(1, answer: $1) }?.error?.code == .conflict)
        world.disk(3).clearFaults()
        world.pass(seconds: 10)
        #expect(world.call(2) { $0.membership.removeNode(1, answer: $1) }?.error == nil)
    }
}
