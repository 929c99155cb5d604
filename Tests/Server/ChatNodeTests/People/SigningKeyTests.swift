import ChatModel
import FanOut
import NodeFeatures
import Replication
import Session
import Simulation
import Testing

@testable import ChatNode
@testable import NodeCore

/// What is left of a stolen key.
@Suite struct SigningKeyTests {
    @Test("After a new key no token, link or socket of before is good, also over a restart")
    func newKey() throws {
        let world = try SimulatedNode.started(seed: 61)
        let ann = try #require(world.register("ann"))
        let inbox = Inbox()
        world.node?.ports.sockets.tell(.attach(ann), from: SessionEndpoint(loop: inbox, slot: 1))
        let blob = BlobID(high: 1, low: 2)
        let stolen = try #require(world.token(for: ann))
        let place = MediaPlace.message(ConversationID(high: 3, low: 4), 5)
        let link = try #require(world.node?.ports.sockets.links.url(for: blob, in: place))
        let proof = try #require(world.node?.secrets.secret(for: "operator"))
        let told = Box(0)
        world.node?.secrets.whenChanged { told.change { $0 += 1 } }
        func isGood(_ token: String) -> Bool {
            let identity = world.call {
                $0.signIns.authenticate(.token(token), reading: nil, answer: $1)
            }
            return (try? identity?.get())?.user == ann.user
        }
        #expect(isGood(stolen))
        let ticket = try #require(
            try world.call { $0.signIns.issueTicket(ann, answer: $1) }?.get())
        #expect((try? world.call { $0.secrets.changeKey(answer: $1) }?.get()) != nil)
        world.pass(.milliseconds(100))
        #expect(!isGood(stolen))
        let late = world.call {
            $0.signIns.authenticate(.ticket(ticket.ticket), reading: nil, answer: $1)
        }
        #expect((try? late?.get()) == nil)
        world.node?.ports.sockets.tell(.attach(ann), from: SessionEndpoint(loop: inbox, slot: 2))
        world.pass(.milliseconds(10))
        #expect(inbox.bodies(2) == [.closed(.deviceRevoked)])
        #expect(world.node?.ports.sockets.links.url(for: blob, in: place) != link)
        #expect(world.node?.secrets.secret(for: "operator") != proof)
        #expect(inbox.bodies(1).contains(.closed(.deviceRevoked)))
        #expect(told.value == 1)
        let request = SignInRequest(
            username: "ann", password: Registration("ann").password, deviceName: "")
        let fresh = try #require(
            world.call { $0.signIns.signIn(request, answer: $1) }
        ).get().token
        #expect(isGood(fresh))
        for isSudden in [false, true] {
            if isSudden { world.cutPower(seed: 5) } else { world.stop() }
            try #require(world.boot())
            #expect(!isGood(stolen) && isGood(fresh))
        }
        world.stop()
    }

    /// A server with a device that has signed in under level 4, and whose program is newer now.
    private func upgraded() throws -> (world: SimulatedNode, ann: Identity, token: String) {
        let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 63) {
            $0.newestLevel = .previous
        }
        world.stop()
        world.configure = { _ in }
        try #require(world.boot())
        return (world, ann, try #require(world.token(for: ann)))
    }

    private func isGood(_ token: String, in world: SimulatedNode) -> Bool {
        world.call { $0.signIns.authenticate(.token(token), reading: nil, answer: $1) }?
            .error == nil
    }

    @Test("An older token lasts until a node goes, and those it was exchanged for until a new key")
    func exchange() throws {
        let (world, ann, old) = try upgraded()
        func refreshed(_ token: String) throws -> String {
            try #require(world.call { $0.signIns.refresh(ann, token: token, answer: $1) })
                .get().token
        }
        let exchanged = [try refreshed(old), try refreshed(old)]
        let tokens = [old] + exchanged + [try refreshed(exchanged[0])]
        #expect(tokens.map { isGood($0, in: world) } == [true, true, true, true])
        _ = world.call { $0.shards.propose($0.secrets.parting, answer: $1) }
        #expect(tokens.map { isGood($0, in: world) } == [false, true, true, true])
        _ = world.call { $0.secrets.changeKey(answer: $1) }
        #expect(tokens.map { isGood($0, in: world) } == [false, false, false, false])
        world.stop()
    }

    @Test("The cluster's key alone makes no token, nor brings an old secret back")
    func forgery() throws {
        let (world, ann, old) = try upgraded()
        let cy = try #require(world.register("cyd"))
        func forged(_ who: Identity, _ secret: [UInt8]?) throws -> String {
            Tokens(key: try #require(world.node).shards.key.present).token(for: who, secret: secret)
        }
        #expect(try forged(ann, nil) == old)
        #expect(!isGood(try forged(cy, nil), in: world))
        #expect(!isGood(try forged(cy, [UInt8](repeating: 0, count: 16)), in: world))
        let key = try #require(world.node).shards.key.present
        let token = try #require(world.token(for: cy))
        let secret = try #require(Tokens(key: key).claim(of: token, nowMs: 0)?.secret)
        #expect(isGood(try forged(cy, secret), in: world))
        _ = world.call { $0.secrets.changeKey(answer: $1) }
        #expect(!isGood(try forged(cy, secret), in: world))
        #expect(!isGood(try forged(ann, nil), in: world))
        world.stop()
    }

    @Test("All nodes of a cluster sign with the new key, one that was away too")
    func cluster() throws {
        let cluster = SimulatedCluster.started(seed: 62)
        cluster.pass(seconds: 2)
        let old = try #require(cluster.node(1)?.shards.key.bytes)
        #expect((try? cluster.call(1) { $0.secrets.changeKey(answer: $1) }?.get()) != nil)
        func agree() -> Bool {
            let keys = Set((1...3).map { cluster.node($0)?.shards.key.bytes })
            return keys.count == 1 && !keys.contains(old)
        }
        #expect(cluster.run(until: agree))
        cluster.wipe(3)
        cluster.boot(3)
        #expect(agree())
    }
}
