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
@testable import NodeFeatures

/// Live sessions on a whole node: what sockets hear, presence, feeds.
@Suite struct LiveTests {
    private struct People {
        let world: SimulatedNode
        let ann: Identity
        let bob: Identity
        let eve: Identity
        let inbox = Inbox()

        init(seed: UInt64, _ configure: @escaping SimulatedNode.Configure = { _ in }) throws {
            (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: seed, configure)
            eve = try #require(world.register("eve"))
        }

        func socket(_ slot: UInt64, _ identity: Identity) -> SessionEndpoint {
            let endpoint = SessionEndpoint(loop: inbox, slot: slot)
            world.node?.ports.sockets.tell(.attach(identity), from: endpoint)
            return endpoint
        }
    }

    @Test("Members hear entries in order, strangers hear nothing")
    func entries() throws {
        let people = try People(seed: 1)
        _ = people.socket(1, people.ann)
        _ = people.socket(2, people.bob)
        _ = people.socket(3, people.eve)
        for number in 0..<20 {
            let by = number % 2 == 0 ? people.ann : people.bob
            let peer = number % 2 == 0 ? people.bob : people.ann
            #expect(
                people.world.send("\(number)", to: .user(peer.user), by: by, cid: UInt64(number))
                    != nil)
        }
        people.world.pass(.seconds(1))
        let expected = (0..<20).map { "\($0)" }
        #expect(people.inbox.texts(1) == expected)
        #expect(people.inbox.texts(2) == expected)
        #expect(people.inbox.bodies(3).isEmpty)
        people.world.stop()
    }

    @Test("Who comes later does not hear what an old message says when it is edited")
    func editOfOldMessage() throws {
        let people = try People(seed: 11)
        _ = people.socket(2, people.bob)
        _ = people.socket(3, people.eve)
        let group = try people.world.group("plan", of: [people.bob.user], by: people.ann)
        let old = try #require(
            people.world.send("canary", to: .conversation(group), by: people.ann, cid: 1))
        _ = people.world.change(
            .changeMember(group, user: people.eve.user, role: .member), by: people.ann)
        _ = people.world.change(.edit(old.seq, in: group, to: "canary!", cid: 2), by: people.ann)
        people.world.pass(.seconds(1))
        func edits(_ slot: UInt64) -> [String] {
            people.inbox.entries(slot).compactMap {
                if case .edit(_, let content) = $0.body { content.text } else { nil }
            }
        }
        #expect(edits(2) == ["canary!"])
        #expect(edits(3) == [""])
        people.world.stop()
    }

    @Test("A list hears of a conversation once, and further messages are one command each")
    func feed() throws {
        let people = try People(seed: 2)
        // The search for earlier mentions gives idle shards their first turn.
        people.world.pass(.seconds(7))
        _ = people.socket(2, people.bob)
        var turns: [UInt64] = []
        for number in 0..<5 {
            let sent = people.world.send(
                "m", to: .user(people.bob.user), by: people.ann, cid: UInt64(number))
            #expect(sent != nil)
            people.world.pass(.milliseconds(200))
            turns.append(
                try #require(people.world.call { $0.ports.sockets.feedPosition(answer: $1) }).get()
                    .sum)
        }
        #expect(turns == (0..<5).map { turns[0] + $0 })
        #expect(people.inbox.bodies(2).count { if case .listed = $0 { true } else { false } } == 1)
        let changes = people.world.call {
            $0.ports.sockets.changes(since: .start, after: nil, for: people.bob, answer: $1)
        }
        let changed = try #require(try? changes?.get())
        #expect(changed.isComplete && changed.position.sum == turns.last)
        #expect(changed.changed.first?.head == 5 && changed.changed.first?.unread == 5)
        people.world.stop()
    }

    @Test("Dirty marks that a power cut left behind are worked off after the restart")
    func feedAfterPowerCut() throws {
        let people = try People(seed: 3)
        #expect(
            people.world.send("m", to: .user(people.bob.user), by: people.ann, cid: 1) != nil)
        people.world.cutPower(seed: 4)
        #expect(people.world.boot())
        people.world.pass(.seconds(2))
        let changes = people.world.call {
            $0.ports.sockets.changes(since: .start, after: nil, for: people.bob, answer: $1)
        }
        #expect((try? changes?.get())?.changed.first?.head == 1)
        people.world.stop()
    }

    @Test("After a lost connection and a TTL of 5 s: OFFLINE once, last seen kept over a restart")
    func presence() throws {
        let people = try People(seed: 4) { $0.limits.presenceMs = 5_000 }
        let world = people.world
        #expect(world.send("hi", to: .user(people.bob.user), by: people.ann, cid: 1) != nil)
        let watcher = people.socket(1, people.ann)
        let stranger = world.call {
            $0.routes.call(ProfileCalls.getPresence, [people.bob.user], by: people.ann, answer: $1)
        }
        #expect((try? stranger?.get())?.first?.state == .offline, "who was only written to")
        #expect(world.send("hi", to: .user(people.ann.user), by: people.bob, cid: 2) != nil)
        let watched = people.socket(2, people.bob)
        let first = world.call {
            $0.ports.sockets.watch(
                watcher, conversations: [], users: [people.bob.user], for: people.ann, answer: $1)
        }
        #expect((try? first?.get())?.first?.state == .online)
        let leftMs = world.clock.wallMilliseconds()
        world.node?.ports.sockets.tell(.detach(isClean: false), from: watched)
        world.pass(.seconds(3))
        #expect(people.inbox.presence(1).isEmpty, "a lost connection may come back")
        world.pass(.seconds(6))
        let changes = people.inbox.presence(1)
        #expect(changes.map(\.state) == [.offline])
        let seenMs = try #require(changes.first?.lastSeenMs)
        #expect(seenMs <= leftMs && leftMs - seenMs < 5_000)
        world.pass(.seconds(5))
        world.cutPower(seed: 9)
        #expect(world.boot())
        let later = world.call {
            $0.routes.call(ProfileCalls.getPresence, [people.bob.user], by: people.ann, answer: $1)
        }
        let view = try #require(try? later?.get().first)
        #expect(view.state == .offline && view.lastSeenMs == seenMs)
        world.stop()
    }

    private final class SlowLoop: DeliveryLoop {
        let isBehind = Atomic(true)
        var isBacklogged: Bool { isBehind.load(ordering: .relaxed) }

        func deliver(_ batch: [Delivery]) {}
    }

    @Test("The end of a lease waits for an event loop that is behind, but not for ever")
    func backlog() throws {
        #expect(try stepsUntilOffline(isBehind: false) < stepsUntilOffline(isBehind: true))
    }

    private func stepsUntilOffline(isBehind: Bool) throws -> Int {
        let people = try People(seed: 4) { $0.limits.presenceMs = 5_500 }
        let (world, loop) = (people.world, SlowLoop())
        defer { world.stop() }
        loop.isBehind.store(isBehind, ordering: .relaxed)
        #expect(world.send("hi", to: .user(people.bob.user), by: people.ann, cid: 1) != nil)
        #expect(world.send("hi", to: .user(people.ann.user), by: people.bob, cid: 2) != nil)
        let watcher = people.socket(1, people.ann)
        let watched = SessionEndpoint(loop: loop, slot: 2)
        world.node?.ports.sockets.tell(.attach(people.bob), from: watched)
        _ = world.call {
            $0.ports.sockets.watch(
                watcher, conversations: [], users: [people.bob.user], for: people.ann, answer: $1)
        }
        let steps = (1...450).first { _ in
            world.pass(.milliseconds(20))
            return people.inbox.presence(1).contains { $0.state == .offline }
        }
        return try #require(steps)
    }

    @Test("Who hides is offline for others at once, and who has left sees nobody any more")
    func hiding() throws {
        let people = try People(seed: 12)
        let world = people.world
        let group = try world.group(of: [people.bob.user, people.eve.user], by: people.ann)
        for (number, person) in [people.bob, people.eve].enumerated() {
            let cid = UInt64(number)
            #expect(world.send("hi", to: .conversation(group), by: person, cid: cid) != nil)
        }
        world.pass(.seconds(1))
        let bobs = people.socket(2, people.bob)
        let eves = people.socket(3, people.eve)
        for (endpoint, own, other) in [
            (bobs, people.bob, people.eve), (eves, people.eve, people.bob),
        ] {
            let seen = world.call {
                $0.ports.sockets.watch(
                    endpoint, conversations: [], users: [other.user], for: own, answer: $1)
            }
            #expect((try? seen?.get())?.first?.state == .online)
        }
        let hide = ProfileRequest(isLastSeenVisible: false)
        #expect(
            (try? world.call {
                $0.routes.call(ProfileCalls.updateMe, hide, by: people.bob, answer: $1)
            }?
            .get()) != nil)
        world.pass(.seconds(1))
        #expect(people.inbox.presence(3).map(\.state) == [.offline])
        world.node?.ports.sockets.tell(.refreshPresence(isActive: false), from: bobs)
        world.pass(.seconds(1))
        #expect(people.inbox.presence(3).count == 1)
        _ = world.change(.changeMember(group, user: people.bob.user, role: nil), by: people.ann)
        world.pass(.seconds(1))
        world.node?.ports.sockets.tell(.refreshPresence(isActive: false), from: eves)
        world.pass(.seconds(1))
        #expect(people.inbox.presence(2).isEmpty)
        world.stop()
    }

    @Test("Strangers see OFFLINE without last seen, and can watch no conversation of others")
    func privacy() throws {
        let people = try People(seed: 5)
        let world = people.world
        #expect(world.send("hi", to: .user(people.bob.user), by: people.ann, cid: 1) != nil)
        _ = people.socket(2, people.bob)
        let stranger = people.socket(3, people.eve)
        let seen = world.call {
            $0.routes.call(ProfileCalls.getPresence, [people.bob.user], by: people.eve, answer: $1)
        }
        #expect((try? seen?.get())?.first?.state == .offline)
        #expect((try? seen?.get())?.first?.lastSeenMs == nil)
        let pair = try #require(
            world.node?.names.newPair(people.ann.user, people.bob.user))
        let watch = world.call {
            $0.ports.sockets.watch(
                stranger, conversations: [pair], users: [], for: people.eve, answer: $1)
        }
        #expect(watch?.error?.code == .notFound)
        let page = world.call {
            $0.conversations.page(pair, .newest, limit: 10, for: people.eve, answer: $1)
        }
        #expect(page?.error?.code == .notFound)
        world.stop()
    }

    @Test("A device that is signed out hears so, and its token is refused from then on")
    func signOut() throws {
        let people = try People(seed: 6)
        let world = people.world
        _ = people.socket(1, people.ann)
        let token = try #require(world.token(for: people.ann))
        let before = world.call {
            $0.signIns.authenticate(.token(token), reading: nil, answer: $1)
        }
        #expect((try? before?.get())?.user == people.ann.user)
        let done = world.call {
            $0.signIns.signOut(people.ann, device: people.ann.device, answer: $1)
        }
        #expect((try? done?.get()) != nil)
        world.pass(.milliseconds(100))
        #expect(people.inbox.bodies(1).contains(.deviceRevoked(people.ann.device)))
        let after = world.call {
            $0.signIns.authenticate(.token(token), reading: nil, answer: $1)
        }
        #expect(after?.error?.code == .unauthenticated)
        world.stop()
    }

    @Test("A ticket lets one socket in, once")
    func ticket() throws {
        let people = try People(seed: 7)
        let world = people.world
        let issued = world.call { $0.signIns.issueTicket(people.ann, answer: $1) }
        let ticket = try #require(try? issued?.get()).ticket
        let first = world.call {
            $0.signIns.authenticate(.ticket(ticket), reading: nil, answer: $1)
        }
        #expect((try? first?.get())?.user == people.ann.user)
        let second = world.call {
            $0.signIns.authenticate(.ticket(ticket), reading: nil, answer: $1)
        }
        #expect((try? second?.get()) == nil)
        world.stop()
    }
}

extension FeedPosition {
    /// A number that grows with every change.
    fileprivate var sum: UInt64 { turns.reduce(0) { $0 + ($1 ?? 0) } }
}
