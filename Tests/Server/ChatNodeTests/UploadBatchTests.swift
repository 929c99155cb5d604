import BlobStore
import ChatEngine
import ChatMedia
import ChatModel
import NodeCore
import Platform
import Routing
import Secrets
import Session
import Simulation
import Testing
import WireProtocol

@testable import ChatNode
@testable import NodeFeatures

/// Short uploads that end at the same time.
@Suite struct UploadBatchTests {
    private typealias Answers = Box<[Int: Result<BlobView, ServiceError>]>

    private static func content(_ number: Int) -> [UInt8] {
        SimulatedRandom(seed: UInt64(number)).bytes(3_000 + number)
    }

    /// Begins uploads with a token, and then finishes all before any lane runs.
    private func finish(
        _ count: Int, by user: Identity, in world: SimulatedNode, wrong: Int? = nil
    ) throws -> Answers {
        let token = try #require(world.token(for: user))
        let ports = try (0..<count).map { number in
            let hash = number == wrong ? SHA256.hash([]) : nil
            let request = UploadRequest(type: "text/plain", size: nil, contentHash: hash)
            let begun = world.call {
                $0.ports.uploads.beginUpload(request, token: token, answer: $1)
            }
            return try #require(begun).get()
        }
        let answers = Answers([:])
        for (number, port) in ports.enumerated() {
            port.finish(with: Self.content(number)) { result in
                answers.change { $0[number] = result }
            }
        }
        return answers
    }

    @Test("They share one sync and one shard, and one with a wrong hash fails alone")
    func together() throws {
        let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 76)
        _ = try world.upload([1], type: "text/plain", by: ann)
        let answers = try finish(4, by: ann, in: world, wrong: 2)
        let syncs = Box(0)
        world.files.onOperation { event in
            if event.operation == .sync, event.path.hasSuffix(".volume") {
                syncs.change { $0 += 1 }
            }
        }
        world.run { answers.value.count == 4 }
        #expect(syncs.value == 1 && answers.value[2]?.error?.code == .invalidArgument)
        let views = try [0, 1, 3].map { try #require(answers.value[$0]).get() }
        #expect(Set(views.map(\.blob)).count == 3 && Set(views.map(\.blob.slot)).count == 1)
        for (view, bytes) in zip(views, [0, 1, 3].map(Self.content)) {
            #expect(view.contentHash == SHA256.hash(bytes))
            #expect(try world.node?.blobs.bytes(BlobName.file(view.blob).hash) == bytes)
        }
        #expect(world.node?.blobs.count == 4)
        world.stop()
    }

    @Test("A single node begins one without a lane, but not for a device that is signed out")
    func beginsInline() throws {
        let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 76)
        let (node, token) = (try #require(world.node), try #require(world.token(for: ann)))
        let request = UploadRequest(type: "text/plain", size: 1, contentHash: nil)
        let refusals = Box<[ServiceError?]>([])
        func begin() {
            node.ports.uploads.beginUpload(request, token: token) { result in
                refusals.change { $0.append(result.error) }
            }
        }
        begin()
        #expect(refusals.value == [nil])
        let signedOut = world.call {
            $0.routes.call(SignInCalls.deleteDevice, ann.device, by: ann, answer: $1)
        }
        _ = try #require(signedOut).get()
        begin()
        world.run { refusals.value.count == 2 }
        #expect(refusals.value == [nil, .signedOut])
        world.stop()
    }

    @Test("If their write fails, each is told so and none is kept")
    func fullDisk() throws {
        let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 76)
        _ = try world.upload([1], type: "text/plain", by: ann)
        let answers = try finish(3, by: ann, in: world)
        world.files.inject(DiskFault([.write], .noSpace, on: ".volume"))
        world.run { answers.value.count == 3 }
        #expect(answers.value.values.map(\.error) == [.diskIsFull, .diskIsFull, .diskIsFull])
        #expect(world.node?.blobs.count == 1)
        world.stop()
    }

    @Test("After a power cut at any operation, every record has its bytes")
    func powerCuts() throws {
        for index in 0... {
            let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 77)
            let answers = try finish(3, by: ann, in: world)
            let cut = world.files.operationCount + index
            world.files.plan(CrashPlan(index: cut, moment: .during, seed: UInt64(index)))
            world.run { answers.value.count == 3 || world.files.isDown }
            let isOver = !world.files.isDown
            world.files.plan(nil)
            world.cutPower(seed: UInt64(index))
            try #require(world.boot(), "operation \(index)")
            let node = try #require(world.node)
            let usage = try node.shards.attempt { try $0.blobs.usage(of: ann.user) }.get()
            var stored: UInt64 = 0
            for name in node.blobs.hashes {
                guard case .file(let blob)? = BlobName(name),
                    let record = try node.shards.attempt({ try $0.blobs.blob(blob) }).get()
                else { continue }
                #expect(try SHA256.hash(node.blobs.bytes(name)) == record.contentHash)
                stored += record.size
            }
            let acknowledged = answers.value.values.compactMap { try? $0.get().size }.reduce(0, +)
            #expect(stored == usage && usage >= acknowledged, "operation \(index)")
            world.stop()
            if isOver { return #expect(index > 3 && acknowledged == 9_003) }
        }
    }

    @Test("Batches and their queue are bounded, and stopped lanes take nothing")
    func bounds() {
        let scheduler = SimulatedScheduler(seed: 1)
        let pool = LanePool(name: "short", count: 2, limit: 10, scheduler: scheduler)
        let seen = Box<[[Int]]>([])
        let batches = UploadBatches<Int>(lanes: pool) { batch in seen.change { $0.append(batch) } }
        #expect((0..<11).filter { batches.add($0, bytes: 128 << 10) }.count == 10)
        scheduler.runUntilIdle()
        #expect(seen.value == [[0, 1, 2, 3], [4, 5, 6, 7], [8, 9]])
        pool.stop()
        #expect(!batches.add(0, bytes: 1))
    }
}
