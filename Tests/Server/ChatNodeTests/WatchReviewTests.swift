import ChatEngine
import ChatModel
import FanOut
import Routing
import Session
import Simulation
import Synchronization
import Testing
import WireProtocol

@testable import ChatNode
@testable import NodeCore

/// Bob watches Ann, who is online, on a node that has lost events and is too busy to read its rows.
@Suite struct WatchReviewTests {
    private let world: SimulatedNode
    private let ann: Identity
    private let bob: Identity
    private let switchboard: Switchboard
    private let inbox = Inbox()

    init() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 1)
        let node = try #require(world.node)
        (self.world, self.ann, self.bob) = (world, ann, bob)
        switchboard = try #require(node.flow.audience as? Switchboard)
        _ = world.send("hi", to: .user(bob.user), by: ann, cid: 1)
        node.ports.sockets.tell(.attach(ann), from: SessionEndpoint(loop: inbox, slot: 2))
        node.ports.sockets.tell(.attach(bob), from: socket)
        world.pass(.seconds(2))
        node.ports.sockets.ask(.watch(conversations: [], users: [ann.user], bob), from: socket) {
            _ in
        }
        settle()
        let readers = node.shards.readLane(for: .node)
        while readers({}) {}
        switchboard.recheckAllWatches()
    }

    private var socket: SessionEndpoint { SessionEndpoint(loop: inbox, slot: 1) }
    private var states: [PresenceState] { inbox.presence(1).map(\.state) }
    private var isWatched: Bool { switchboard.hub.isWatched(ann.user) }

    /// Runs all jobs while time stands still.
    private func settle() { while world.scheduler.step() {} }

    @Test("A watch of which the rows cannot tell shows offline, and resumes by itself")
    func resumes() {
        #expect(switchboard.reviews.hasDoubts)
        settle()
        #expect(!switchboard.reviews.hasDoubts)
        #expect(states == [.offline] && !isWatched)
        world.pass(.seconds(6))
        #expect(states == [.offline, .online] && isWatched)
    }

    @Test(
        "A suspended watch does not resume after a block or an unwatch", arguments: [true, false])
    func ends(byBlock: Bool) {
        settle()
        if byBlock {
            _ = world.call {
                $0.routes.call(PeopleCalls.addBlock, bob.user, by: ann, answer: $1)
            }
        } else {
            world.node?.ports.sockets.tell(
                .unwatch(conversations: [], users: [ann.user]), from: socket)
        }
        world.pass(.seconds(6))
        #expect(states == [.offline] && !isWatched)
    }

    @Test("A review during which a relation changes leaves the watch to the next one")
    func overtaken() {
        settle()
        switchboard.reviews.review(socket, of: bob.user, users: [ann.user])
        switchboard.relationChanges.add(1, ordering: .releasing)
        settle()
        #expect(states == [.offline] && !isWatched)
        switchboard.reviews.review(socket, of: bob.user, users: [ann.user])
        settle()
        #expect(states == [.offline, .online] && isWatched)
    }
}
