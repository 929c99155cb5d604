import ChatModel
import FanOut
import NodeFeatures
import Platform
import Routing
import Session
import Simulation
import Testing
import WireProtocol

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore

/// One user's flood and what is left for others.
@Suite struct FairnessTests {
    private struct Missing: Error {}

    private func world(
        seed: UInt64, _ configure: @escaping (inout Limits) -> Void = { _ in }
    ) throws -> SimulatedNode {
        try SimulatedNode.started(seed: seed) {
            $0.limits.isRateLimited = true
            configure(&$0.limits)
        }
    }

    @Test("Who founds a group makes two frames a member, not the square")
    func founding() throws {
        let world = try world(seed: 51)
        let inbox = Inbox()
        var people: [Identity] = []
        for number in 0..<40 {
            let person = try #require(world.register("person\(number)"))
            people.append(person)
            world.node?.ports.sockets.tell(
                .attach(person), from: SessionEndpoint(loop: inbox, slot: UInt64(number)))
        }
        let group = try world.group("all", of: people.dropFirst().map(\.user), by: people[0])
        world.pass(.milliseconds(50))
        for number in 0..<40 {
            let heard = inbox.bodies(UInt64(number)).filter {
                if case .listed = $0 { false } else { true }
            }
            #expect(heard.count == 2)
            #expect(heard.last == .frame(.gap(group, head: 40)))
            guard case .frame(.entry(let entry))? = heard.first else { throw Missing() }
            #expect(entry.seq == EntrySequence(number + 1), "their own joining")
        }
        world.stop()
    }

    @Test("Titles count like messages")
    func titles() throws {
        let world = try world(seed: 52)
        let ann = try #require(world.register("ann"))
        let group = try world.group("all", of: [], by: ann)
        let codes = (0..<200).map {
            world.change(.setTitle(group, "title \($0)"), by: ann)?.error?.code
        }
        #expect(codes.filter { $0 == nil }.count < 70)
        #expect(codes.allSatisfy { $0 == nil || $0 == .rateLimited })
        world.stop()
    }

    @Test("Who has asked for too much waits; others don't, nor does what saves an account")
    func share() throws {
        let world = try world(seed: 53) { $0.workMs = 10 }
        let ann = try #require(world.register("ann"))
        let bob = try #require(world.register("bob"))
        func list(_ identity: Identity) -> ServiceError? {
            let list = world.call {
                $0.routes.call(
                    ConversationCalls.listConversations, (false, nil, 10), by: identity, answer: $1)
            }
            return list?.error
        }
        var refusal: ServiceError?
        var count = 0
        while refusal == nil, count < 1_000 {
            refusal = list(ann)
            count += 1
        }
        #expect(count > 30 && refusal?.code == .rateLimited)
        #expect(list(bob) == nil)
        #expect(world.node?.reports.refusals.first { $0.limit == "work" }?.count == 1)
        // A thief may keep the account busy: its owner can still sign them out.
        let devices = world.call { $0.signIns.devices(ann, answer: $1) }
        #expect((try? devices?.get())?.count == 1)
        world.pass(.milliseconds(Int64(try #require(refusal?.retryAfterMs))))
        #expect(list(ann) == nil)
        world.stop()
    }

    @Test("One user has an eighth of the places for uploads")
    func uploads() throws {
        let seats = UploadSeats(count: 32)
        let (ann, bob) = (UserID(high: 1, low: 1), UserID(high: 1, low: 2))
        var taken = try (0..<4).map { _ in try seats.take(by: ann) }
        #expect(
            Result { () throws(ServiceError) in try seats.take(by: ann) }.error?.code
                == .rateLimited)
        taken.append(try seats.take(by: bob))
        taken[0].giveBack()
        taken[0] = try seats.take(by: ann)
        #expect(throws: ServiceError.self) { try seats.take(by: ann) }
        #expect(seats.refusals == 2)
    }

    @Test("Members are told twice a second at most that somebody types")
    func typing() throws {
        let world = try world(seed: 54)
        let inbox = Inbox()
        let ann = try #require(world.register("ann"))
        let bob = try #require(world.register("bob"))
        world.node?.ports.sockets.tell(.attach(bob), from: SessionEndpoint(loop: inbox, slot: 1))
        let group = try world.group("all", of: [bob.user], by: ann)
        let startMs = world.clock.wallMilliseconds()
        for _ in 0..<600 {
            world.node?.ports.sockets.tell(
                .typing(group, ann), from: SessionEndpoint(loop: inbox, slot: 2))
            world.pass(.milliseconds(17))
        }
        let seconds = Int(world.clock.wallMilliseconds() - startMs) / 1_000
        let told = inbox.bodies(1).filter { $0 == .frame(.typing(group, ann.user)) }.count
        #expect((2 * seconds...2 * seconds + 22).contains(told))
        world.stop()
    }

    @Test("What costs more than is left is owed, at most a whole burst")
    func debts() {
        let limiter = RateLimiter<Int>(burst: 10, windowMs: 1_000, keysMax: 4)
        #expect(limiter.take(1, 15, nowMs: 0) == nil)
        #expect(limiter.take(1, nowMs: 0) == 601)
        #expect(limiter.take(1, nowMs: 500) != nil)
        #expect(limiter.take(1, nowMs: 601) == nil)
        limiter.charge(2, 1_000_000, nowMs: 0)
        #expect(limiter.take(2, nowMs: 0) == 1_101)
        #expect(limiter.refusals == 3)
    }
}
