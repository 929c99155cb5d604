import CAllocationCount
import ChatModel
import Logging
import NIOCore
import NIOEmbedded
import Platform
import Session
import Simulation
import Testing
import WebSocketCodec
import WireProtocol

@testable import ChatNode
@testable import Gateway
@testable import NodeCore

// Code that is not optimized allocates for much else.
#if Testable
    /// Two sockets on a simulated node. Everything runs on the test's thread, whose allocations are
    /// counted: the sender's frame, the log, apply, search, and the frames to both.
    @Suite(.enabled(if: allocation_count() != .max, "a sanitizer has an allocator of its own"))
    struct FrameAllocationTests {
        private struct Host: EdgeHost {
            let nowMs: Milliseconds
            func wallMilliseconds() -> Milliseconds { nowMs }
            func isReady() -> Bool { true }
            func randomSeed() -> UInt64 { 1 }
            func answer(toChallenge token: String) -> String? { nil }
        }

        private let world: SimulatedNode
        private let ann: Identity
        private let bob: Identity
        private let events = EmbeddedEventLoop()
        private let loop: SocketLoop

        init() throws {
            (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 1) {
                // No flush and no new segment falls into a round.
                ($0.memoryBudget, $0.segmentBytes) = (64 << 20, 4 << 20)
            }
            let (ports, logger) = (try #require(world.node).ports, Logger(label: "test"))
            loop = SocketLoop(
                eventLoop: events, node: ports.sockets,
                host: Host(nowMs: world.machineClock.wallMilliseconds()),
                configuration: GatewayConfiguration(host: "localhost", port: 0),
                audit: Audit(logger: logger, clock: { 0 }),
                backlogs: ConnectionBacklogs(ports.budget, shortage: Shortage("", logger: logger)))
        }

        @Test(
            "A message in a batch allocates a few times from frame to frame",
            arguments: WireEncoding.allCases)
        func send(encoding: WireEncoding) throws {
            let talk = try world.group(of: [bob.user], by: ann)
            let (writer, reader) = (try connect(ann, encoding), try connect(bob, encoding))
            defer { for channel in [writer, reader] { _ = try? channel.finish() } }
            let content = MessageContent(text: String(repeating: "word ", count: 60))
            var cid: UInt64 = 0
            func allocations(messages: Int) throws -> Int {
                var input = ByteBuffer()
                for _ in 0..<messages {
                    cid += 1
                    let send = MessageRequest.send(
                        .conversation(talk), cid: .init(high: 1, low: cid), content: content)
                    input.writeImmutableBuffer(frame(.message(send), encoding))
                }
                let (before, sent) = (allocation_count(), loop.figures.framesSent)
                try writer.writeInbound(input)
                // All frames are read before the node runs, so that they are one batch.
                for _ in 0..<messages { events.advanceTime(by: .microseconds(100)) }
                settle(for: .milliseconds(200))
                #expect(loop.figures.framesSent - sent == 2 * UInt64(messages))
                return Int(allocation_count() - before)
            }
            _ = try allocations(messages: 60)
            // Timers add to some rounds and never subtract.
            let (few, many) = (
                try (0..<5).map { _ in try allocations(messages: 20) }.min() ?? 0,
                try (0..<5).map { _ in try allocations(messages: 60) }.min() ?? 0
            )
            #expect((1...20).contains((many - few) / 40))
        }

        private func connect(_ user: Identity, _ encoding: WireEncoding) throws -> EmbeddedChannel {
            let channel = EmbeddedChannel(loop: events)
            try channel.pipeline.syncOperations.addHandler(
                loop.makeSocket(UpgradeRequest(encoding: encoding, address: "test"), channel))
            let token = try #require(world.token(for: user))
            let resume = Resume(epoch: loop.node.facts.epoch, position: .start, have: [])
            try channel.writeInbound(
                frame(.auth(.token(token), resume: resume), encoding))
            for _ in 0..<5 { settle(for: .milliseconds(10)) }
            return channel
        }

        private func frame(_ body: ClientFrameBody, _ encoding: WireEncoding) -> ByteBuffer {
            let payload = ClientFrameEncoder.encode(ClientFrame(id: "1", body: body), encoding)
            return WebSocketFrame.encode(
                encoding.opcode, ByteBuffer(bytes: payload), mask: WebSocketMask(7))
        }

        private func settle(for duration: Duration) {
            world.pass(duration)
            for _ in 0..<3 { events.advanceTime(by: .microseconds(100)) }
        }
    }
#endif
