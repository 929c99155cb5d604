import ChatEngine
import ChatModel
import Replication
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore
@testable import NodeFeatures

@Suite struct PushWorkerTests {
    private struct Sender: PushSender {
        let texts = Box<[String]>([])

        func send(_ push: Push, done: @escaping @Sendable (PushOutcome) -> Void) {
            if case .message(let entry, _, _, _) = push.content, let text = entry.text {
                texts.change { $0.append(text) }
            }
            done(.taken)
        }

        func service(of subscription: PushSubscription) -> String { "" }
    }

    @Test("A restart pushes what is left, unless it is a day old", arguments: [0, 25] as [UInt64])
    func restart(hours: UInt64) throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 1) { $0.isPushing = true }
        let sender = Sender()
        world.node?.pushes.start(through: sender)
        let subscription = PushSubscription(endpoint: "e", publicKey: [], secret: [], page: "")
        try #require(world.call { $0.pushes.setSubscription(subscription, of: bob, answer: $1) })
            .get()
        let rooms = try (0..<2).map { _ in try world.group(of: [bob.user], by: ann) }
        _ = world.send("pushed", to: .conversation(rooms[0]), by: ann, cid: 1)
        world.pass(.seconds(6))
        _ = world.send("left", to: .conversation(rooms[1]), by: ann, cid: 2)
        world.stop()
        #expect(sender.texts.value == ["pushed"])
        world.clock.advance(nanoseconds: hours * 3_600_000_000_000)
        #expect(world.boot())
        world.node?.pushes.start(through: sender)
        world.pass(.seconds(6))
        #expect(sender.texts.value == (hours == 0 ? ["pushed", "left"] : ["pushed"]))
        world.stop()
    }

    @Test("A message that is erased while a source is asked about blocks is not pushed")
    func erasedDuringRemoteRead() throws {
        let world = SimulatedCluster(seed: 47, nodes: 6)
        world.configure = { ($0.isPushing, $0.tick) = (true, .milliseconds(250)) }
        for number in world.numbers { world.start(number) }
        try #require(world.runUntilReady())
        world.pass(seconds: 15)
        var change = PlacementChange()
        change.hasLearners = false
        try world.call(1) { $0.placements.change(change, answer: $1) }?.get()
        for _ in 0..<3 { world.pass(seconds: 60) }

        let bob = try world.register("bob").identity
        let (ann, room, leader) = try #require(try groupApartFromPair(with: bob.user, in: world))
        let sender = Sender()
        world.node(leader)?.pushes.start(through: sender)
        let subscription = PushSubscription(endpoint: "e", publicKey: [], secret: [], page: "")
        try world.call(1) { $0.pushes.setSubscription(subscription, of: bob, answer: $1) }?.get()
        world.pass(seconds: 2)
        func submit(_ request: ChangeRequest) -> Sent? {
            world.call(leader) { $0.changes.submit(request, by: ann, answer: $1) }?.sent
        }
        _ = submit(.send(.init(text: "kept"), to: .conversation(room), cid: 1))
        let sent = submit(.send(.init(text: "erased"), to: .conversation(room), cid: 2))
        let seq = try #require(sent).seq
        // The push is due after three seconds.
        world.pass(seconds: 2)
        world.peers.delay(kind: NoteFromSource.frameKind, to: leader) {
            world.pass(seconds: 2)
            _ = submit(.erase(seq, in: room, cid: 3))
        }
        world.pass(seconds: 6)
        #expect(sender.texts.value == ["kept"])
    }

    /// Makes groups until the leader of one lacks the shard in which `user` would block its owner.
    private func groupApartFromPair(with user: UserID, in world: SimulatedCluster) throws -> (
        owner: Identity, room: ConversationID, leader: NodeNumber
    )? {
        for count in 0..<40 {
            let owner = try world.register("owner\(count)").identity
            let request = ChangeRequest.createGroup(members: [user], title: "", cid: nil)
            let made = world.call(1) { $0.changes.submit(request, by: owner, answer: $1) }
            let room = try #require(made?.conversation)
            for number in world.numbers {
                let node = try #require(world.node(number))
                let (shards, pair) = (node.shards, node.names.newPair(owner.user, user))
                if shards.leads(shards.shard(of: room.slot)),
                    !shards.isLocal(shards.shard(of: pair.slot))
                {
                    return (owner, room, number)
                }
            }
        }
        return nil
    }
}
