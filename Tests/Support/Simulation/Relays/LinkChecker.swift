import ChatModel
import FanOut
import RelayLink
import Session

/// Stands between a node and its end of a link, and compares what the node hands over with what
/// then crosses the link.
// Confined to the thread that steps the scheduler.
final class LinkChecker: SocketPort, DeliveryLoop, @unchecked Sendable {
    private struct Place: Hashable {
        let conversation: ConversationID
        let seq: EntrySequence

        init?(ofMessage body: EventBody) {
            guard case .frame(.entry(let entry)) = body, case .message = entry.body else {
                return nil
            }
            (conversation, seq) = (entry.conversation, entry.seq)
        }
    }

    private let node: any SocketPort
    private let verdict: Verdict
    private let marks: ReachMarks
    private weak var loop: (any DeliveryLoop)?
    private var entitled: [UInt64: Identity] = [:]
    private var handedCount = 0
    /// Messages that have not crossed yet, with their number among those handed over.
    private var waiting: [Place: Int] = [:]
    /// How many messages were handed over before each position, and before the last that crossed.
    private var positions: [String: Int] = [:]
    private var promisedCount = 0

    init(_ node: any SocketPort, _ verdict: Verdict, _ marks: ReachMarks) {
        self.node = node
        self.verdict = verdict
        self.marks = marks
    }

    var facts: NodeFacts { node.facts }
    var links: any MediaLinks { node.links }
    func charge(_ user: UserID, microseconds: Int) -> Milliseconds? { nil }

    func ask(
        _ question: SessionQuestion, from endpoint: SessionEndpoint,
        answer: @escaping @Sendable (SessionAnswer) -> Void
    ) {
        node.ask(question, from: SessionEndpoint(loop: self, slot: endpoint.slot)) {
            [self] result in
            if case .feedPosition(let position) = result {
                positions[position.token] = positions[position.token] ?? handedCount
            }
            answer(result)
        }
    }

    func tell(_ notice: SessionNotice, from endpoint: SessionEndpoint) {
        loop = endpoint.loop
        if case .attach(let identity) = notice { entitled[endpoint.slot] = identity }
        if case .detach = notice { entitled[endpoint.slot] = nil }
        node.tell(notice, from: SessionEndpoint(loop: self, slot: endpoint.slot))
    }

    func deliver(_ batch: [Delivery]) {
        for delivery in batch {
            switch delivery.event.body {
            case .deviceRevoked(let device):
                entitled = entitled.filter {
                    $0.value.device != device || !delivery.slots.contains($0.key)
                }
            case .accountDisabled, .closed: for slot in delivery.slots { entitled[slot] = nil }
            default: break
            }
            guard let place = Place(ofMessage: delivery.event.body) else { continue }
            handedCount += 1
            waiting[place] = handedCount
        }
        loop?.deliver(batch)
    }

    func crosses(_ bytes: [UInt8]) {
        switch try? DownwardReader(keepingLinksIn: SignedURLs()).decode(bytes).frame {
        case .answer(_, .feedPosition(let position)):
            promisedCount = max(promisedCount, positions[position.token] ?? 0)
        case .event(let body, let sockets) where !body.frames.isEmpty:
            if let socket = sockets.first(where: { entitled[$0] == nil }) {
                verdict.fail(.relays, "an event crosses for socket \(socket), which has ended")
            }
            guard let place = Place(ofMessage: body) else { return }
            marks.reach(.relayed)
            guard let number = waiting.removeValue(forKey: place) else {
                return verdict.fail(.relays, "seq \(place.seq) crosses a second time")
            }
            if number <= promisedCount {
                verdict.fail(.relays, "seq \(place.seq) crosses behind a position that covers it")
            }
        default: break
        }
    }
}
