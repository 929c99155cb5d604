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
// The node and the socket are used only inside the event loop, or while it stands still.
final class SocketTimerTests: @unchecked Sendable {
    private struct Host: EdgeHost {
        let nowMs: Milliseconds
        func wallMilliseconds() -> Milliseconds { nowMs }
        func isReady() -> Bool { true }
        func randomSeed() -> UInt64 { 1 }
        func answer(toChallenge token: String) -> String? { nil }
    }

    private let world: SimulatedNode
    private let bob: Identity
    private let events = NIOAsyncTestingEventLoop()
    private let loop: SocketLoop
    private let channel: NIOAsyncTestingChannel

    init() async throws {
        let ann: Identity
        (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 1)
        let (ports, logger) = (try #require(world.node).ports, Logger(label: "test"))
        loop = SocketLoop(
            eventLoop: events, node: ports.sockets,
            host: Host(nowMs: world.machineClock.wallMilliseconds()),
            configuration: GatewayConfiguration(host: "localhost", port: 0),
            audit: Audit(logger: logger, clock: { 0 }),
            backlogs: ConnectionBacklogs(ports.budget, shortage: Shortage("", logger: logger)))
        await events.advanceTime(by: .hours(1))
        channel = try await NIOAsyncTestingChannel(loop: events) { [loop] in
            try $0.pipeline.syncOperations.addHandler(
                loop.makeSocket(UpgradeRequest(encoding: .json, address: "test"), $0))
        }
        let resume = Resume(epoch: loop.node.facts.epoch, position: .start, have: [])
        try await send(.auth(.token(try #require(world.token(for: ann))), resume: resume))
        for _ in 0..<5 {
            try await events.executeInContext { self.world.pass(.milliseconds(10)) }
            await events.advanceTime(by: .milliseconds(1))
        }
    }

    private func send(_ body: ClientFrameBody) async throws {
        let payload = ClientFrameEncoder.encode(ClientFrame(id: "1", body: body), .json)
        try await channel.writeInbound(
            WebSocketFrame.encode(.text, ByteBuffer(bytes: payload), mask: WebSocketMask(7)))
    }

    private func end() async throws {
        _ = try? await channel.finish()
        try await events.executeInContext { self.world.stop() }
        await events.advanceTime(by: .seconds(1))
    }

    /// How many turns the loop takes meanwhile.
    private func turns(inMs milliseconds: Milliseconds) async -> UInt64 {
        let start = loop.turn
        await events.advanceTime(by: .milliseconds(Int64(milliseconds)))
        return loop.turn - start
    }

    @Test("A silent socket wakes its loop only for its deadlines, and is closed at the last")
    func silent() async throws {
        #expect(await turns(inMs: loop.node.facts.limits.silenceMs - 100) < 10)
        let sent = loop.figures.framesSent
        #expect(await turns(inMs: 200) > 0)
        #expect(loop.figures.framesSent > sent)
        try await end()
    }

    @Test("An answer whose event is lost waits for one tick at most")
    func lostEvent() async throws {
        await events.advanceTime(by: .seconds(5))
        let cid = ClientMessageID(high: 1, low: 1)
        let sent = Sent(
            conversation: ConversationID(high: 1, low: 1), seq: 1, m: 1, atMs: 0, cid: cid,
            isDuplicate: false)
        /// The turns that the loop takes for an answer: at once, and within a tick.
        func answer() async throws -> [UInt64] {
            try await events.executeInContext { [loop] in
                loop.post(
                    .result(.sent(sent)), QuestionToken(rawValue: 99), changeBytes: 1, to: 99)
            }
            return [await turns(inMs: 0), await turns(inMs: SocketLoop.tickMs)]
        }
        let content = MessageContent(text: "hi")
        try await send(.message(.send(.user(bob.user), cid: cid, content: content)))
        #expect(
            try await answer() == [0, 2], "the tick finds the answer, and drains the inbox")
        #expect(
            try await answer() == [1, 0], "no tick is to come, so the answer wakes the loop")
        try await end()
    }
}
