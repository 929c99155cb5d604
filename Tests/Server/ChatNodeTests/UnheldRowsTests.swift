import BlobStore
import ChatEngine
import ChatMedia
import ChatModel
import LSMTree
import NodeFeatures
import Session
import ShardStore
import Testing

@testable import ChatNode
@testable import NodeCore

/// A node never takes rows that it does not hold for rows that do not exist.
@Suite struct UnheldRowsTests {
    /// Has the node hold everything but the conversations and files of one slot.
    private func withhold(_ slot: Slot, in world: SimulatedNode) {
        let gap = KeySchema.bounds(slots: slot...slot)
        let all = [KeyRange(lower: [], upper: [255, 255])]
        var ranges = Dictionary(uniqueKeysWithValues: KeySchema.all.map { ($0.keyspace, all) })
        for keyspace: Keyspace in [.entries, .conversations, .media] {
            ranges[keyspace] = [
                KeyRange(lower: [], upper: gap.lower),
                KeyRange(lower: gap.upper, upper: [255, 255]),
            ]
        }
        world.node?.store.tree.hold(HeldRanges(ranges))
    }

    @Test("A page is unavailable, also from the cache, while other conversations go on")
    func pages() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 81)
        let (away, here) = (try world.group(of: [], by: ann), try world.group(of: [], by: bob))
        func refusal() -> ServiceError? {
            world.call {
                $0.conversations.page(away, .newest, limit: 50, for: ann, answer: $1)
            }?.error
        }
        world.pass(.seconds(1))
        #expect(refusal() == nil)
        withhold(away.slot, in: world)
        #expect(refusal() == .notHeld)
        #expect(world.send("on", to: .conversation(here), by: bob, cid: 1) != nil)
        #expect(world.entries(here, for: bob).last?.text == "on")
        world.node?.store.tree.hold(nil)
        #expect(refusal() == nil)
        world.stop()
    }

    @Test("Nobody is put into a group while it is unknown whether they block its founder")
    func blocks() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 82)
        let pair = try #require(world.send("hi", to: .user(bob.user), by: ann, cid: 1)).conversation
        world.pass(.seconds(1))
        let request = ChangeRequest.createGroup(members: [bob.user], title: "", cid: nil)
        withhold(pair.slot, in: world)
        #expect(world.change(request, by: ann)?.refusal == .notHeld)
        world.node?.store.tree.hold(nil)
        #expect(world.change(request, by: ann)?.conversation != nil)
        world.stop()
    }

    @Test("A file stays while any conversation that could show it is out of reach")
    func files() throws {
        let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 83) {
            ($0.media.unsentMs, $0.media.graceMs, $0.media.reclaimPauseMs) = (1_000, 2_000, 1_000)
        }
        let file = try world.upload([7], type: "text/plain", by: ann)
        withhold(file.blob.slot.previous, in: world)
        world.pass(.seconds(30))
        #expect(world.node?.blobs.count == 1)
        world.node?.store.tree.hold(nil)
        world.pass(.seconds(30))
        #expect(world.node?.blobs.count == 0)
        world.stop()
    }

    @Test("The rules of a shard can read its own rows only")
    func ownRows() throws {
        let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 84)
        let (rows, map) = try #require(world.node).store.owners.snapshot()
        for shard in map.all {
            let queries = ChatQueries(OwnRows(rows, of: shard, in: map))
            if shard == map.shard(of: ann.user.slot) {
                #expect(try queries.user(ann.user)?.username == "ann")
                #expect(try queries.devices(ann.user).count == 1)
            } else {
                #expect(throws: TreeError.self) { try queries.user(ann.user) }
                #expect(throws: TreeError.self) { try queries.devices(ann.user) }
            }
        }
        world.stop()
    }
}
