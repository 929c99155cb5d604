import ChatModel
import NodeFeatures
import Session
import Simulation
import Testing

@testable import ChatNode
@testable import NodeCore

/// Token buckets, and what they keep strangers from.
@Suite struct RateLimiterTests {
    @Test("A clock that was set back does not hold up the refill")
    func clockSetBack() {
        let limiter = RateLimiter<Int>(burst: 2, windowMs: 1_000, keysMax: 4)
        #expect(limiter.take(1, nowMs: 86_400_000) == nil)
        #expect(limiter.take(1, nowMs: 86_400_000) == nil)
        #expect(limiter.take(1, nowMs: 1_000) != nil)
        #expect(limiter.take(1, nowMs: 1_500) == nil)
    }

    @Test("A token that is given back can be taken again, and never makes more than the burst")
    func giveBack() {
        let limiter = RateLimiter<Int>(burst: 1, windowMs: 1_000, keysMax: 4)
        #expect(limiter.take(1, nowMs: 5) == nil)
        #expect(limiter.take(1, nowMs: 5) != nil)
        limiter.giveBack(1)
        limiter.giveBack(1)
        limiter.giveBack(2)
        #expect(limiter.take(1, nowMs: 5) == nil)
        #expect(limiter.take(1, nowMs: 5) != nil)
    }

    /// Tries a wrong password on all names at the same time; nil for one that is let in.
    private func guess(_ names: [String], from network: String, _ world: SimulatedNode)
        -> [ErrorCode?]
    {
        let codes = Box<[ErrorCode?]>([])
        for name in names {
            let request = SignInRequest(
                username: name, password: "12345678", deviceName: "test", network: network)
            world.node?.signIns.signIn(request) { result in
                codes.change { $0.append(result.error?.code) }
            }
        }
        world.run { codes.value.count == names.count }
        return codes.value
    }

    @Test("Wrong passwords tried at the same time count one by one")
    func concurrentSignIns() throws {
        let world = try SimulatedNode.started(seed: 11) { $0.limits.isRateLimited = true }
        try #require(world.register("ann") != nil)
        let codes = guess(Array(repeating: "ann", count: 20), from: "10.0.0.1", world)
        #expect(codes.filter { $0 == .unauthenticated }.count == 5)
        #expect(codes.filter { $0 == .rateLimited }.count == 15)
        world.stop()
    }

    @Test("One password tried on many names is stopped, for its network alone")
    func manyNames() throws {
        let world = try SimulatedNode.started(seed: 13) {
            $0.limits.isRateLimited = true
            $0.limits.failedSignInsPerNetwork = 20
        }
        try #require(world.register("ann") != nil)
        let guesses = guess((0..<30).map { "somebody\($0)" }, from: "192.0.2.1", world)
        #expect(guesses.filter { $0 == .unauthenticated }.count == 20)
        #expect(guesses.filter { $0 == .rateLimited }.count == 10)
        #expect(guess(["other"], from: "192.0.2.2", world) == [.unauthenticated])
        // Behind a proxy that does not say for whom it asks nobody is shut out with others.
        let proxied = guess((0..<30).map { "more\($0)" }, from: "", world)
        #expect(proxied.allSatisfy { $0 == .unauthenticated })
        world.stop()
    }

    @Test("Who asks for much waits behind who asks for little")
    func turns() {
        let scheduler = SimulatedScheduler(seed: 1)
        let lanes = FairLanes(name: "test", count: 1, limit: 100, scheduler: scheduler.group())
        let done = Box<[String]>([])
        func ask(_ name: String) -> Bool {
            lanes.run(for: .network(name)) { done.change { $0.append(name) } }
        }
        for number in 0..<60 { #expect(ask("flood") == (number < 50)) }
        for name in ["ann", "ben", "ann"] { #expect(ask(name)) }
        while scheduler.step() {}
        #expect(done.value.prefix(5) == ["flood", "ann", "ben", "flood", "ann"])
        #expect(done.value.count == 53)
        lanes.stop()
        #expect(!ask("ann"))
    }

    @Test("A node that stops answers what it has taken, each once")
    func stopAnswers() throws {
        let world = try SimulatedNode.started(seed: 12)
        let ann = try #require(world.register("ann"))
        let group = try world.group("alone", of: [], by: ann)
        let answers = Box(0)
        for cid in 0..<10 as Range<UInt64> {
            let send = ChangeRequest.send(.init(text: "hello"), to: .conversation(group), cid: cid)
            world.node?.changes.submit(send, by: ann) { _ in answers.change { $0 += 1 } }
        }
        world.stop()
        #expect(answers.value == 10)
    }
}
