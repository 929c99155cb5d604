import ChatEngine
import ChatModel
import LSMTree
import NodeFeatures
import Replication
import Session
import Simulation
import Testing

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore
@testable import ShardStore

/// Splits on three whole nodes. The conversation of Ann and Bob goes to the child; in a split by
/// kind, their accounts do.
@Suite struct ShardSplitTests {
    private let world = SimulatedCluster(seed: 46)
    private let machines = Box<[NodeNumber: SimulatedMachine]>([:])
    private let ann: Identity
    private let bob: Identity
    private let room: ConversationID

    init() throws {
        world.configure = {
            ($0.dataShards, $0.segmentBytes, $0.pinnedSegmentsMax) = (1, 8 << 10, 1)
        }
        world.onMachine = { [machines] number, machine in machines.change { $0[number] = machine } }
        for number in world.numbers { world.start(number) }
        try #require(world.runUntilReady())
        let (ann, bob) = (try world.register("ann").identity, try world.register("bob").identity)
        let first = ChangeRequest.send(.init(text: "first"), to: .user(bob.user), cid: 1)
        let sent = world.call(1) { $0.changes.submit(first, by: ann, answer: $1) }?.sent
        (self.ann, self.bob, room) = (ann, bob, try #require(sent).conversation)
        for shard in [0, 1] as [UInt32] {
            try world.call(1) { $0.placements.transfer(shard: shard, to: 1, answer: $1) }?.get()
        }
        world.pass(seconds: 15)
    }

    private func reserve() throws {
        let slot = UInt64(room.slot.rawValue)
        _ = try #require(world.call(1) { $0.splits.split(1, at: slot, answer: $1) }).get()
    }

    private func reserveByKind() throws {
        _ = try #require(world.call(1) { $0.splits.splitByKind(1, answer: $1) }).get()
    }

    private func name(of user: UserID, on node: NodeNumber) throws -> String? {
        try world.call(node) {
            $0.shards.read(.of([user.slot]), for: .node, $1) { try $0.user(user)?.username }
        }?.get()
    }

    private func awaitChild(on node: NodeNumber) {
        #expect(world.run { world.node(node)?.store.replicator.leader(of: 2) != nil })
    }

    private func head(on node: NodeNumber) throws -> EntrySequence? {
        try world.call(node) {
            $0.conversations.page(room, .after(0), limit: 200, for: bob, answer: $1)
        }?.get().entries.last?.seq
    }

    /// Writes so much that a node which is away needs a snapshot of the parent.
    private func outrunLog() throws {
        for number in 0..<60 as Range<UInt64> {
            let record = BlobRecord(
                blob: BlobID(high: 0, low: number), contentHash: [], uploader: ann.user,
                type: String(repeating: "x", count: 2_000), size: 0)
            #expect(
                world.call(1) { $0.shards.propose(.blob(.registerBlob(record)), answer: $1) }
                    == .success(.done))
        }
        world.pass(seconds: 3)
    }

    @Test(
        "Commands that land behind the split are routed again, and the next does not overtake them",
        arguments: [1, 3] as [NodeNumber])
    func order(at number: NodeNumber) throws {
        let node = try #require(world.node(number))
        try reserve()
        world.run { node.splits.underWay != nil }
        let seqs = Box<[EntrySequence?]>([])
        func send() {
            let place = seqs.value.count
            seqs.change { $0.append(nil) }
            let author = Author(user: ann.user, cid: ClientMessageID(high: 9, low: UInt64(place)))
            node.shards.propose(.message(in: room, peer: nil, by: author, .send(.init(text: "x"))))
            { result in
                seqs.change { $0[place] = result.sent?.seq }
            }
        }
        let split = try #require(node.splits.underWay)
        for step in [Split.Step.moveRows, .finish] {
            node.shards.propose(.cluster(.split(step, split))) { _ in }
        }
        for _ in 0..<300 {
            send()
            _ = world.scheduler.step()
        }
        world.pass(seconds: 3)
        #expect(seqs.value == (2...301).map { $0 })
    }

    @Test("The child starts only after a durable cut names it")
    func cutFirst() throws {
        try reserve()
        world.run { world.node(2)?.store.replicator.has(2) == true }
        world.cutPower(2, seed: 1)
        #expect(world.open(2) == nil)
        #expect(world.node(2)?.store.replicator.has(2) == true)
    }

    @Test("A barrier that reveals a split goes on to the child")
    func barrier() throws {
        machines.value[3]?.pause()
        try reserve()
        awaitChild(on: 1)
        world.send("in the child", to: bob, by: ann, cid: 2, at: 1)
        machines.value[3]?.resume()
        #expect(try head(on: 3) == 2)
    }

    @Test("A snapshot of the parent leaves the other half alone", arguments: [false, true])
    func snapshot(hasSeenSplit: Bool) throws {
        if !hasSeenSplit { world.kill(3) }
        try reserve()
        awaitChild(on: hasSeenSplit ? 3 : 1)
        if hasSeenSplit { world.kill(3) }
        try outrunLog()
        world.send("in the child", to: bob, by: ann, cid: 2, at: 1)
        world.boot(3)
        #expect(world.incidents.value.contains { $0.hasPrefix("shard 1 is here") })
        #expect(try head(on: 3) == 2)
        #expect(world.run { world.agree(1, 3, on: 1) && world.agree(1, 3, on: 2) })
    }

    @Test("A child that has committed nothing comes with the snapshot of its parent")
    func newborn() throws {
        world.kill(3)
        try outrunLog()
        try reserve()
        world.run { world.node(1)?.store.position(of: 2) != nil }
        world.kill(2)
        world.boot(3)
        #expect(world.incidents.value.contains { $0.hasPrefix("shard 1 is here") })
        #expect(!world.incidents.value.contains { $0.hasPrefix("fetching shard 2") })
        #expect(try head(on: 3) == 1)
    }

    @Test("A snapshot of one kind leaves the other alone", arguments: [false, true])
    func snapshotByKind(hasSeenSplit: Bool) throws {
        if !hasSeenSplit { world.kill(3) }
        try reserveByKind()
        awaitChild(on: hasSeenSplit ? 3 : 1)
        if hasSeenSplit { world.kill(3) }
        try outrunLog()
        let carl = try world.register("carl").identity
        world.send("in the parent", to: bob, by: ann, cid: 2, at: 1)
        world.boot(3)
        #expect(world.incidents.value.contains { $0.hasPrefix("shard 1 is here") })
        #expect(try head(on: 3) == 2)
        #expect(try name(of: ann.user, on: 3) == "ann" && name(of: carl.user, on: 3) == "carl")
        #expect(world.run { world.agree(1, 3, on: 1) && world.agree(1, 3, on: 2) })
    }

    @Test("Accounts whose new shard has committed nothing come with the snapshot of its parent")
    func newbornByKind() throws {
        world.kill(3)
        let carl = try world.register("carl").identity
        try outrunLog()
        try reserveByKind()
        world.run { world.node(1)?.store.position(of: 2) != nil }
        world.kill(2)
        world.boot(3)
        #expect(world.incidents.value.contains { $0.hasPrefix("shard 1 is here") })
        #expect(!world.incidents.value.contains { $0.hasPrefix("fetching shard 2") })
        #expect(try head(on: 3) == 1 && name(of: carl.user, on: 3) == "carl")
    }

    @Test("A shard is split by kind only once")
    func byKindOnce() throws {
        try reserveByKind()
        awaitChild(on: 1)
        for (shard, kind) in [(1 as UInt32, "conversations"), (2, "accounts")] {
            let refusal = world.call(1) { $0.splits.splitByKind(shard, answer: $1) }?.error
            #expect(refusal?.detail == "shard \(shard) has only \(kind) already")
        }
    }

    @Test("A split is refused with its reason")
    func refusals() throws {
        func reason(_ shard: UInt32, _ slot: UInt64?) -> String {
            guard
                case .failure(let error) = world.call(
                    2, { $0.splits.split(shard, at: slot, answer: $1) })
            else { return "" }
            return error.detail
        }
        #expect(
            reason(0, nil).contains("no shard 0 owns slots")
                && reason(2, nil).contains("no shard 2"))
        for slot in [0, 16_384, .max] as [UInt64] {
            #expect(reason(1, slot).contains("1 to 16383"))
        }
        try reserve()
        #expect(reason(1, 5).contains("still being split"))
    }

    @Test("A node that lacks an earlier split plans none, and later splits go on")
    func gapInMap() throws {
        let owners = try #require(world.node(3)).store.owners
        func split(_ shard: ShardID, at slot: UInt64) -> String? {
            defer { world.pass(seconds: 10) }
            return world.call(3) { $0.splits.split(shard, at: slot, answer: $1) }?.error?.detail
        }
        #expect(split(1, at: 8_000) == nil && split(1, at: 4_000) == nil)
        let splits = owners.map.splits
        try #require(splits.map(\.child) == [2, 3])

        // Without the first split, the slots of shard 2 seem to belong to shard 3.
        owners.set([splits[1]], of: 1) {}
        #expect(split(3, at: 12_000)?.contains("has not heard of all splits") == true)

        owners.set(splits, of: 1) {}
        #expect(split(2, at: 12_000) == nil)
        #expect(owners.map.dataShards == [1, 3, 2, 4])
    }

    @Test("Nothing is split beyond 128 shards")
    func limits() throws {
        let alone = try SimulatedNode.started(seed: 1) {
            $0.dataShards = 128
        }
        let error = #expect(throws: ServiceError.self) {
            try alone.call { $0.splits.split(1, at: nil, answer: $1) }?.get()
        }
        #expect(error?.detail.contains("128 shards") == true)
    }
}
