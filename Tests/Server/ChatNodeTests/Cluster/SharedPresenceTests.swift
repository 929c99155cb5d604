import ChatEngine
import ChatModel
import FanOut
import Routing
import Session
import ShardStore
import Testing
import WireProtocol

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore

@Suite struct SharedPresenceTests {
    private let inbox = Inbox()

    private func socket(_ slot: UInt16) -> SessionEndpoint {
        SessionEndpoint(loop: inbox, slot: UInt64(slot))
    }

    private func join(_ name: String, _ cluster: SimulatedCluster) throws -> Identity {
        let made = try cluster.register(name)
        return Identity(user: made.user.id, device: made.device, expiresAtMs: made.expiresAtMs)
    }

    private func states(at slot: UInt16) -> [PresenceState] {
        inbox.bodies(UInt64(slot)).compactMap {
            if case .frame(.presence(let view)) = $0 { view.state } else { nil }
        }
    }

    @Test("Watchers on every node hear each change once, while owners change and die")
    func watchers() throws {
        let cluster = SimulatedCluster.started(seed: 1, nodes: 6)
        let (ann, bob) = (try join("ann", cluster), try join("bob", cluster))
        cluster.send("hi", to: ann, by: bob, cid: 1, at: 1)
        cluster.send("hi", to: bob, by: ann, cid: 2, at: 1)
        for number in cluster.numbers {
            let port = try #require(cluster.node(number)).ports.sockets
            port.tell(.attach(bob), from: socket(number))
            port.ask(.watch(conversations: [], users: [ann.user], bob), from: socket(number)) { _ in
            }
        }
        cluster.pass(seconds: 3)
        let home = try #require(cluster.node(1))
        home.ports.sockets.tell(.attach(ann), from: socket(9))
        for number in cluster.numbers {
            let answer = cluster.call(1) {
                $0.membership.labelNode(number, SiteChange(zone: "z\(number % 3)"), answer: $1)
            }
            #expect(answer?.error == nil)
            cluster.pass(seconds: 3)
        }
        let owners = PresenceRing(home.reports.clusterMap, own: 1).owners(
            of: ann.user)
        #expect(Set(owners.map { $0 % 3 }).count == 3)
        let dead = try #require(owners.first { $0 != 1 })
        cluster.kill(dead)
        home.ports.sockets.tell(.refreshPresence(isActive: false), from: socket(9))
        home.ports.sockets.tell(.detach(isClean: true), from: socket(9))
        cluster.pass(seconds: 25)
        for number in cluster.numbers where number != dead {
            #expect(states(at: number) == [.online, .away, .offline], "node \(number)")
        }
    }

    @Test("Presence overtakes neither a block nor the wish to hide", arguments: [true, false])
    func laggingNode(blocks: Bool) throws {
        let cluster = SimulatedCluster.started(seed: 4)
        let ann = try join("ann", cluster)
        let (bob, cleo) = (try join("bob", cluster), try join("cleo", cluster))
        let (home, far) = (try #require(cluster.node(1)), try #require(cluster.node(3)))
        for (slot, watcher) in [(UInt16(1), bob), (2, cleo)] {
            cluster.send("hi", to: watcher, by: ann, cid: UInt64(slot), at: 1)
            far.ports.sockets.tell(.attach(watcher), from: socket(slot))
            far.ports.sockets.ask(
                .watch(conversations: [], users: [ann.user], watcher), from: socket(slot)
            ) { _ in }
        }
        cluster.pass(seconds: 3)
        home.ports.sockets.tell(.attach(ann), from: socket(9))
        cluster.pass(seconds: 1)
        cluster.peers.delayLog(to: 3) {
            cluster.pass(seconds: 10)
            if blocks {
                _ = cluster.call(1) {
                    $0.routes.call(PeopleCalls.addBlock, bob.user, by: ann, answer: $1)
                }
            } else {
                let hide = ProfileRequest(isLastSeenVisible: false)
                _ = cluster.call(1) {
                    $0.routes.call(ProfileCalls.updateMe, hide, by: ann, answer: $1)
                }
            }
            home.ports.sockets.tell(.refreshPresence(isActive: false), from: socket(9))
            // The first barrier gives up within this time.
            cluster.pass(seconds: 15)
            #expect(states(at: 1) == [.online])
        }
        cluster.pass(seconds: 5)
        #expect(states(at: 1) == [.online, .offline])
        #expect(states(at: 2) == [.online, blocks ? .away : .offline])
    }

    @Test("A restarted node knows at once who is connected elsewhere")
    func restart() throws {
        let cluster = SimulatedCluster.started(seed: 2)
        let ann = try join("ann", cluster)
        cluster.node(1)?.ports.sockets.tell(.attach(ann), from: socket(9))
        cluster.pass(seconds: 2)
        cluster.kill(2)
        cluster.boot(2)
        let views = cluster.call(2) {
            $0.routes.call(ProfileCalls.getPresence, [ann.user], by: ann, answer: $1)
        }
        #expect(try views?.get().first?.state == .online)
    }

    @Test("Last seen is written once its shard has a leader again")
    func leaderless() throws {
        let cluster = SimulatedCluster.started(seed: 3)
        let ann = try join("ann", cluster)
        let home = try #require(cluster.node(1))
        home.ports.sockets.tell(.attach(ann), from: socket(9))
        cluster.kill(2)
        cluster.kill(3)
        cluster.pass(seconds: 10)
        let leftMs = home.shards.wallMs
        home.ports.sockets.tell(.detach(isClean: true), from: socket(9))
        cluster.pass(seconds: 45)
        cluster.boot(2)
        cluster.pass(seconds: 20)
        let stored = cluster.node(2)?.shards.attempt { try $0.lastSeen(ann.user, asker: ann.user) }
        #expect(try stored?.get() == leftMs)
    }
}
