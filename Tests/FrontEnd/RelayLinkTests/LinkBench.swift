import ChatModel
import FanOut
import RelayLink
import Session

/// Both ends of a link. The bench plays the node before one, and the event loop behind the other.
// Confined to its test.
final class LinkBench: SocketPort, DeliveryLoop, @unchecked Sendable {
    enum Heard: Equatable {
        case event(EventBody, [UInt64])
        case answer(SessionAnswer)
    }

    let facts = NodeFacts(id: "node", epoch: 1, limits: Limits(), publicURL: nil)
    let links: any MediaLinks = SignedURLs()
    let relay = RemoteNode()
    private(set) lazy var loop = RemoteLoop(
        node: self, wallMs: { [unowned self] in wallMs }, wake: {})
    var wallMs: Milliseconds = 0
    var heard: [Heard] = []
    var asked: [(question: SessionQuestion, answer: @Sendable (SessionAnswer) -> Void)] = []
    private(set) var attached: [UInt64] = []

    /// Socket 1 belongs to user 1, and so on.
    init(sockets: UInt64, areResumed: Bool = true) throws {
        relay.open {}
        try carry()
        for slot in 1...sockets {
            try ask(
                .authenticate(.token("t")), from: slot, answering: .identity(Self.identity(slot)))
            relay.tell(.attach(Self.identity(slot)), from: SessionEndpoint(loop: self, slot: slot))
            guard areResumed else { continue }
            try ask(
                .changes(since: .start, after: nil, Self.identity(slot)), from: slot,
                answering: .changes(FeedChanges(changed: [], position: .start, isComplete: true)))
        }
        try carry()
        heard = []
    }

    static func identity(_ number: UInt64) -> Identity {
        Identity(
            user: UserID(high: 1, low: number), device: DeviceID(high: 2, low: number),
            expiresAtMs: 100_000)
    }

    func carryUp() throws { while let frame = relay.nextFrame() { try loop.receive(frame) } }

    func carry() throws {
        try carryUp()
        while let frame = loop.nextFrame() { try relay.receive(frame) }
    }

    func ask(_ question: SessionQuestion, from slot: UInt64) {
        relay.ask(question, from: SessionEndpoint(loop: self, slot: slot)) { [self] in
            heard.append(.answer($0))
        }
    }

    func ask(_ question: SessionQuestion, from slot: UInt64, answering answer: SessionAnswer) throws
    {
        ask(question, from: slot)
        try carryUp()
        asked.popLast()?.answer(answer)
        try carry()
    }

    func publish(_ bodies: EventBody...) {
        loop.deliver(bodies.map { Delivery(event: SharedEvent($0), slots: attached) })
    }

    func ask(
        _ question: SessionQuestion, from endpoint: SessionEndpoint,
        answer: @escaping @Sendable (SessionAnswer) -> Void
    ) {
        asked.append((question, answer))
    }

    func tell(_ notice: SessionNotice, from endpoint: SessionEndpoint) {
        if case .attach = notice { attached.append(endpoint.slot) }
        if case .detach = notice { attached.removeAll { $0 == endpoint.slot } }
    }

    func charge(_ user: UserID, microseconds: Int) -> Milliseconds? { nil }

    func deliver(_ batch: [Delivery]) { heard += batch.map { .event($0.event.body, $0.slots) } }
}
