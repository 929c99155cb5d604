import ChatModel
import Logging
import NIOCore
import NIOEmbedded
import Session
import Simulation
import Testing
import WebSocketCodec
import WireProtocol

@testable import ChatNode
@testable import Gateway
@testable import NodeCore

/// One socket on a simulated node, and an event loop whose time the test moves.
struct SocketTimerTests {
    private struct Host: EdgeHost {
        let nowMs: Milliseconds
        func wallMilliseconds() -> Milliseconds { nowMs }
        func isReady() -> Bool { true }
        func randomSeed() -> UInt64 { 1 }
        func answer(toChallenge token: String) -> String? { nil }
    }

    private let world: SimulatedNode
    private let bob: Identity
    private let events = EmbeddedEventLoop()
    private let loop: SocketLoop
    private let channel: EmbeddedChannel

    init() throws {
        let ann: Identity
        (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 1)
        loop = SocketLoop(
            eventLoop: events, node: try #require(world.node).ports.sockets,
            host: Host(nowMs: world.machineClock.wallMilliseconds()),
            configuration: GatewayConfiguration(host: "localhost", port: 0),
            audit: Audit(logger: Logger(label: "audit"), clock: { 0 }))
        channel = EmbeddedChannel(loop: events)
        events.advanceTime(by: .hours(1))
        try channel.pipeline.syncOperations.addHandler(
            loop.makeSocket(UpgradeRequest(encoding: .json, address: "test"), channel))
        let resume = Resume(epoch: loop.node.facts.epoch, position: .start, have: [])
        try send(.auth(.token(try #require(world.token(for: ann))), resume: resume))
        for _ in 0..<5 {
            world.pass(.milliseconds(10))
            events.advanceTime(by: .milliseconds(1))
        }
    }

    private func send(_ body: ClientFrameBody) throws {
        let payload = ClientFrameEncoder.encode(ClientFrame(id: "1", body: body), .json)
        try channel.writeInbound(
            WebSocketFrame.encode(.text, ByteBuffer(bytes: payload), mask: WebSocketMask(7)))
    }

    private func end() {
        _ = try? channel.finish()
        world.stop()
        events.advanceTime(by: .seconds(1))
    }

    @Test("A silent socket wakes its loop only for its deadlines, and is closed at the last")
    func silent() {
        defer { end() }
        let (turn, silenceMs) = (loop.turn, Int64(loop.node.facts.limits.silenceMs))
        events.advanceTime(by: .milliseconds(silenceMs - 100))
        #expect(loop.turn - turn < 10)
        let sent = loop.figures.framesSent
        events.advanceTime(by: .milliseconds(200))
        #expect(loop.figures.framesSent > sent)
    }

    @Test("An answer whose event is lost waits for one tick at most")
    func lostEvent() throws {
        defer { end() }
        events.advanceTime(by: .seconds(5))
        let cid = ClientMessageID(high: 1, low: 1)
        let sent = Sent(
            conversation: ConversationID(high: 1, low: 1), seq: 1, m: 1, atMs: 0, cid: cid,
            isDuplicate: false)
        /// The turns that the loop takes for an answer: at once, and within a tick.
        func turns() -> [UInt64] {
            let start = loop.turn
            loop.post(.result(.sent(sent)), QuestionToken(rawValue: 99), to: 99)
            events.run()
            let first = loop.turn
            events.advanceTime(by: .milliseconds(Int64(SocketLoop.tickMs)))
            return [first - start, loop.turn - first]
        }
        try send(.message(.send(.user(bob.user), cid: cid, content: MessageContent(text: "hi"))))
        #expect(turns() == [0, 2], "the tick finds the answer, and drains the inbox")
        #expect(turns() == [1, 0], "no tick is to come, so the answer wakes the loop")
    }
}
