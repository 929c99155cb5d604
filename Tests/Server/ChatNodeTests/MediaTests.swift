import BlobStore
import ChatEngine
import ChatMedia
import ChatModel
import Platform
import Secrets
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatNode
@testable import NodeCore

/// Uploads on a whole node.
@Suite struct MediaTests {
    @Test("Equal files of two people are two files, so nobody learns that one is there")
    func equal() throws {
        let world = try SimulatedNode.started(seed: 71)
        let people = try ["ann", "bob"].map { try #require(world.register($0)) }
        let bytes = [UInt8](repeating: 7, count: 5_000)
        let views = try people.map { try world.upload(bytes, type: "text/plain", by: $0) }
        #expect(views.allSatisfy { $0.contentHash == SHA256.hash(bytes) })
        #expect(world.node?.blobs.bytes == 10_000)
        for (view, person) in zip(views, people) {
            let port = try #require(
                try world.call {
                    $0.ports.downloads.openBlob(.user(view.blob, person), answer: $1)
                }?.get())
            let read = world.call { port.read(0..<5_000, answer: $1) }
            #expect(try read?.get() == bytes)
        }
        world.stop()
    }

    @Test("After a graceful stop, corruption in the last upload is not taken for a torn write")
    func lastUpload() throws {
        let world = try SimulatedNode.started(seed: 73)
        let ann = try #require(world.register("ann"))
        _ = try world.upload([UInt8](repeating: 7, count: 5_000), type: "text/plain", by: ann)
        world.stop()
        let path = "/" + (try #require(world.files.paths.first { $0.hasSuffix(".volume") }))
        var bytes = try #require(world.files.contents(path))
        bytes[1_000] ^= 1
        world.files.setContents(path, bytes)
        #expect(world.boot())
        #expect(world.files.contents(path) == bytes, "the start cuts nothing off")
        world.stop()
    }

    @Test(
        "A file that nothing shows after a repair stays until it is given up",
        arguments: [true, false])
    func repaired(isMarked: Bool) throws {
        let world = try SimulatedNode.started(seed: 74) {
            ($0.media.unsentMs, $0.media.graceMs, $0.media.reclaimPauseMs) = (1_000, 2_000, 1_000)
        }
        _ = try world.upload([7], type: "text/plain", by: try #require(world.register("ann")))
        world.stop()
        if isMarked { world.files.setContents("/magpie/blobs/" + KeepMark.name, []) }
        #expect(world.boot())
        world.pass(.seconds(30))
        #expect(world.node?.blobs.count == (isMarked ? 1 : 0))
        _ = try world.upload([8], type: "text/plain", by: try #require(world.register("bea")))
        world.pass(.seconds(30))
        #expect(world.node?.blobs.count == (isMarked ? 1 : 0), "later files go as usual")
        world.stop()
        guard isMarked else { return }

        try KeepMark.protectAll(in: "/magpie/blobs", world.files)
        #expect(world.boot())
        world.pass(.seconds(30))
        #expect(world.node?.media.keptCount == 1, "it outlasts its record and another repair")
        try #require(world.call { $0.media.giveUpKeptFiles(answer: $1) }).get()
        world.pass(.seconds(10))
        #expect(world.node?.blobs.diskBytes == 0)
        #expect(world.files.contents("/magpie/blobs/" + KeepMark.name) == nil)
        world.stop()
    }

    @Test("Bytes without a record go even if no run of the node lasts as long as they are kept")
    func straysAcrossRestarts() throws {
        let world = try SimulatedNode.started(seed: 76) { $0.media.strayMs = 500_000 }
        let writer = try #require(world.node).blobs.begin()
        try writer.append([7])
        _ = try writer.finish(as: BlobName.file(BlobID(high: 1, low: 2)).hash)
        for count in [1, 1, 0] {
            world.stop()
            #expect(world.boot())
            world.pass(.seconds(310))
            #expect(world.node?.blobs.count == count)
        }
        world.stop()
    }

    @Test("Comparing and reclaiming wait for an unreadable table, and go on when it can be read")
    func unreadableTable() throws {
        let world = try SimulatedNode.started(seed: 75) {
            ($0.media.unsentMs, $0.media.graceMs, $0.media.reclaimPauseMs) = (5_000, 2_000, 1_000)
        }
        _ = try world.upload([7], type: "text/plain", by: try #require(world.register("ann")))
        try #require(world.call { $0.store.flush(answer: $1) }).get()
        let node = try #require(world.node)
        world.files.inject(DiskFault([.read], .inputOutput, on: ".sst", .always))
        node.media.compare()
        world.pass(.seconds(30))
        #expect(node.blobs.count == 1 && !node.media.report.isCompared)
        for work in ["comparing files", "looking for files"] {
            let failures = world.incidents.value.count { $0.hasPrefix(work) }
            #expect(failures == 1, "\(work)")
        }
        world.files.clearFaults()
        world.pass(.seconds(90))
        #expect(node.blobs.count == 0)
        #expect(node.media.report.isCompared)
        world.stop()
    }

    @Test("A picture's size is known to those who are shown it; one without a size has none")
    func pictures() throws {
        let world = try SimulatedNode.started(seed: 72)
        let ann = try #require(world.register("ann"))
        let png: [UInt8] =
            [0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A, 0, 0, 0, 13] + Array("IHDR".utf8)
            + [0, 0, 0x75, 0x30, 0, 0, 0x75, 0x30]
        for (bytes, type, width) in [
            (png, "image/png", 30_000), ([1, 2, 3], "image/png", 0), (png, "text/plain", nil),
        ] as [([UInt8], String, UInt32?)] {
            let view = try world.upload(bytes, type: type, by: ann)
            let record = world.node?.shards.attempt { try $0.blobs.blob(view.blob) }
            #expect(try record?.get()?.width == width)
        }
        world.stop()
    }
}
