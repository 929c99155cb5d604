import BlobStore
import ChatEngine
import ChatModel
import Replication
import Secrets
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatMedia
@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore

/// Files on three of four nodes. The plan is paused, so they stay on the nodes 1 to 3 by
/// themselves.
@Suite struct FileMoveTests {
    private let world = SimulatedCluster(seed: 47, nodes: 4)

    init() throws {
        world.configure = { ($0.dataShards, $0.media.pieceBytes) = (1, 2 << 10) }
        for number in world.numbers { world.start(number) }
        try #require(world.runUntilReady())
        world.pass(seconds: 5)
        var change = PlacementChange()
        (change.spreadsFiles, change.isPaused, change.moveBytesPerSecond) = (true, true, 4_000)
        try world.call(1) { $0.placements.change(change, answer: $1) }?.get()
        world.pass(seconds: 10)
        try #require(set?.voters == [1, 2, 3])
    }

    private var set: ReplicaSet? { world.node(2)?.reports.clusterMap.replicaSets.first }

    /// Registers a file whose bytes are on these nodes.
    private func add(_ number: UInt64, on nodes: [NodeNumber], type: String = "") throws
        -> BlobRecord
    {
        let bytes = SimulatedRandom(seed: number).bytes(5_000)
        let record = BlobRecord(
            blob: BlobID(high: number << 50, low: 1), contentHash: SHA256.hash(bytes),
            uploader: .server, type: type, size: 5_000)
        for node in nodes {
            let writer = try #require(world.node(node)).blobs.begin()
            try writer.append(bytes)
            _ = try writer.finish(as: record.name)
        }
        #expect(
            world.call(2) { $0.shards.propose(.blob(.registerBlob(record)), answer: $1) }
                == .success(.done))
        return record
    }

    private func holders(of record: BlobRecord) -> [NodeNumber] {
        world.numbers.filter { world.node($0)?.blobs.contains(record.name) == true }
    }

    @Test("An upload that reached a former voter stays there until every holder has confirmed it")
    func lateUpload() throws {
        world.kill(3)
        world.pass(seconds: 5)
        let record = try add(1, on: [1, 4])
        world.pass(seconds: 30)
        #expect(holders(of: record) == [1, 2, 4])
        world.boot(3)
        #expect(world.run { holders(of: record) == [1, 2, 3] })
    }

    @Test("A node with the only copies of files leaves once two holders have fetched them")
    func leavingWithSurplus() throws {
        let records = try (1...16).map { try add($0, on: [4]) }
        try world.call(2) { $0.membership.removeNode(4, answer: $1) }?.get()
        #expect(world.run { world.node(2)?.reports.clusterMap.nodes.count == 3 })
        #expect(records.allSatisfy { holders(of: $0).count { $0 != 4 } >= 2 })
    }

    @Test("A node confirms a file only as a holder under the asker's map")
    func epochs() throws {
        let record = try add(1, on: [1, 2, 3])
        let (asker, answers) = (
            try #require(world.node(4)).store.cluster, Box<[UInt64: [BlobID]]>([:])
        )
        asker.register(.media) { bytes, _ in
            guard case .confirmation(_, let epoch, let blobs) = try? MediaFrame.decode(bytes) else {
                return
            }
            answers.change { $0[epoch] = blobs }
        }
        let epoch = asker.epoch
        for named in epoch - 1...epoch + 1 {
            #expect(
                asker.send(MediaFrame.inquiry(number: 1, epoch: named, [record]).encoded(), to: 1))
        }
        world.pass(seconds: 1)
        #expect(answers.value == [epoch - 1: [], epoch: [record.blob], epoch + 1: []])
    }

    @Test("A move keeps its rate, bars a split, and outlasts a full disk and a power cut")
    func interrupted() throws {
        let records = try (1...16).map { try add($0, on: [1, 2, 3]) }
        try world.call(2) { $0.membership.removeNode(1, answer: $1) }?.get()
        world.pass(seconds: 10)
        #expect((3...9).contains(records.count { holders(of: $0).contains(4) }))
        let steps = try world.node(2)?.placements.plan(without: nil).steps
        #expect(steps?.contains { (10...60).contains($0.percent ?? 0) } == true)
        let error = #expect(throws: ServiceError.self) {
            try world.call(2) { $0.splits.split(1, at: nil, answer: $1) }?.get()
        }
        #expect(error?.detail.contains("is moving to node 4") == true)

        world.disk(4).setCapacity(world.disk(4).usedBytes)
        world.pass(seconds: 30)
        #expect(
            set?.voters == [1, 2, 3]
                && records.allSatisfy { holders(of: $0).starts(with: [1, 2, 3]) })
        #expect(
            try world.node(2)?.placements.plan(without: nil).risks.contains {
                $0.contains("has room")
            } == true)
        world.cutPower(4, seed: 1)
        world.disk(4).setCapacity(1 << 40)
        world.boot(4)
        #expect(world.run { world.node(2)?.reports.clusterMap.nodes.count == 3 })
        #expect(records.allSatisfy { holders(of: $0).suffix(3) == [2, 3, 4] })
    }

    @Test("A large shard that moves does not keep another from being split")
    func splitBesideMove() throws {
        _ = try #require(world.call(1) { $0.splits.split(1, at: 8_192, answer: $1) }).get()
        // Types of random letters make the rows large, also when they are compressed.
        for number in 0..<128 as Range<UInt64> {
            let letters = SimulatedRandom(seed: number).bytes(40_000).map { 97 + $0 % 26 }
            _ = try add(number << 7, on: [1, 2, 3], type: String(decoding: letters, as: UTF8.self))
        }
        var change = PlacementChange()
        change.shardBytes = 1_000_000
        try world.call(1) { $0.placements.change(change, answer: $1) }?.get()
        let node = try #require(world.node(2))
        _ = node.store.run { node.store.cut() }
        world.pass(seconds: 10)
        #expect(node.splits.largeShard?.shard == 1)

        try world.call(2) { $0.membership.removeNode(1, answer: $1) }?.get()
        try #require(world.run { set?.move != nil })
        try #require(node.reports.clusterMap.replicaSets.last?.move == nil)
        #expect(node.splits.largeShard?.shard == 2)
    }

    @Test("A move for balance makes way for a repair, and a repair goes on")
    func repairsFirst() throws {
        let node = try #require(world.node(2))
        let map = node.reports.clusterMap
        let stock = StockReport(
            epoch: map.epoch, capacityBytes: 1 << 30, surplusBytes: 0, lacks: [])
        func cleared(source: NodeNumber) -> [ReplicaSet]? {
            var sets = map.replicaSets
            sets[0].move = ReplicaSet.Move(source: source, target: 4)
            return Spread(
                map, sets: sets, rules: SetRules(map, lost: [3]),
                stocks: [1: stock, 2: stock, 4: stock], sizes: FileSizes()
            ).makingWayForRepairs
        }
        #expect(cleared(source: 1) == map.replicaSets)
        #expect(cleared(source: 3) == nil)
    }

    @Test("A change that would fill a disk or leave two copies is refused")
    func refusals() throws {
        _ = try add(1, on: [1, 2, 3])
        world.disk(4).setCapacity(world.disk(4).usedBytes + 100_000)
        world.pass(seconds: 5)
        func reason(_ ask: (ChatNode, @escaping Answer<Void>) -> Void) -> String {
            if case .failure(let error) = world.call(2, ask) { error.detail } else { "" }
        }
        var everywhere = PlacementChange()
        everywhere.spreadsFiles = false
        #expect(
            reason { $0.placements.change(everywhere, answer: $1) }.contains(
                "node 4 would keep all"))
        #expect(
            reason { $0.membership.removeNode(1, answer: $1) }.contains(
                "no other connected node has room"))
        #expect(reason { $0.membership.removeNode(4, answer: $1) } == "")
        #expect(
            reason { $0.membership.labelNode(1, SiteChange(isStandby: true), answer: $1) }.contains(
                "three copies"))
    }

    @Test("Learners go only while files are spread, and come back only if all disks have room")
    func learnerRefusals() throws {
        func reason(learners: Bool, spreadsFiles: Bool? = nil) throws -> String {
            var change = PlacementChange()
            (change.hasLearners, change.spreadsFiles) = (learners, spreadsFiles)
            let result = world.call(2) { $0.placements.change(change, answer: $1) }
            return try #require(result).error?.detail ?? ""
        }
        #expect(try reason(learners: false, spreadsFiles: false).contains("needs --replicas 3"))
        for number in 1...8 as ClosedRange<UInt64> {
            let letters = SimulatedRandom(seed: number).bytes(40_000).map { 97 + $0 % 26 }
            _ = try add(number << 8, on: [1, 2, 3], type: String(decoding: letters, as: UTF8.self))
        }
        #expect(try reason(learners: false) == "")
        world.pass(seconds: 30)
        for node in world.numbers.compactMap(world.node) { _ = node.store.run { node.store.cut() } }
        world.pass(seconds: 5)
        world.disk(4).setCapacity(world.disk(4).usedBytes + 100_000)
        world.pass(seconds: 5)
        #expect(try reason(learners: true).contains("node 4 would keep all"))
        world.disk(4).setCapacity(1 << 40)
        world.pass(seconds: 5)
        #expect(try reason(learners: true) == "")
    }
}
