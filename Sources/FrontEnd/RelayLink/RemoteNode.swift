package import ChatModel
package import FanOut
package import Session
import Synchronization

/// A relay's end of the link: the node as the relay's sessions see it. It outlives its links, and
/// each link takes its sockets with it.
///
/// A refusal of its own is answered inline, which is safe for an event loop's inbox.
package final class RemoteNode: SocketPort, LinkEnd {
    private struct Link {
        let wake: @Sendable () -> Void
        var queue = UpwardQueue()
        var attached: [UInt64: UserID] = [:]
        var receivedCount: UInt64 = 0
        var isAwake = false
    }

    private struct State {
        var facts = NodeFacts(id: "", epoch: 0, limits: Limits(), publicURL: nil)
        var link: Link?
        /// A socket's number is its slot, and below that its loop's place in this list.
        var loops: [any DeliveryLoop] = []

        var isLinked: Bool { link?.receivedCount ?? 0 > 0 }

        mutating func number(of endpoint: SessionEndpoint) -> UInt64 {
            let place = loops.firstIndex { $0 === endpoint.loop } ?? loops.count
            if place == loops.count { loops.append(endpoint.loop) }
            precondition(place < RemoteNode.loopsMax, "a relay has few event loops")
            return endpoint.slot * UInt64(RemoteNode.loopsMax) + UInt64(place)
        }
    }

    /// The most event loops that may have sockets.
    package static let loopsMax = 64

    private let urls = SignedURLs()
    private let state = Mutex(State())

    package init() {}

    /// True from a node's welcome until the end of its link.
    package var isLinked: Bool { state.withLock { $0.isLinked } }

    /// The bytes of questions that the node has not answered yet.
    package var askedBytes: Int { state.withLock { $0.link?.queue.askedBytes ?? 0 } }

    // MARK: SocketPort

    /// What the last node said of itself.
    package var facts: NodeFacts { state.withLock { $0.facts } }
    /// The links that came with the latest frames.
    package var links: any MediaLinks { urls }

    /// Sends a question to the node, or refuses it if the link is full or gone.
    package func ask(
        _ question: SessionQuestion, from endpoint: SessionEndpoint,
        answer: @escaping @Sendable (SessionAnswer) -> Void
    ) {
        guard let body = UpwardFrame.Body(question) else { return answer(.failure(.notOfSockets)) }
        let isTaken = send(from: endpoint) { link, socket in
            link.queue.ask(body, for: socket, of: link.attached[socket], reply: answer)
        }
        if !isTaken { answer(.failure(isLinked ? .linkIsFull : .socketEnded)) }
    }

    /// Sends a notice to the node.
    package func tell(_ notice: SessionNotice, from endpoint: SessionEndpoint) {
        _ = send(from: endpoint) { link, socket in
            if case .attach(let identity) = notice { link.attached[socket] = identity.user }
            if case .detach = notice { link.attached[socket] = nil }
            let body = UpwardFrame.Body(notice)
            if case .request = body {
                return link.queue.ask(body, for: socket, of: link.attached[socket]) { _ in }
            }
            link.queue.tell(body, for: socket)
            return true
        }
    }

    /// The node keeps the shares of work, and a relay's own time is not among it.
    package func charge(_ user: UserID, microseconds: Int) -> Milliseconds? { nil }

    private func send(from endpoint: SessionEndpoint, _ add: (inout Link, UInt64) -> Bool) -> Bool {
        let (isTaken, wake) = state.withLock { state -> (Bool, (@Sendable () -> Void)?) in
            guard state.isLinked, var link = state.link.take() else { return (false, nil) }
            defer { state.link = link }
            let isTaken = add(&link, state.number(of: endpoint))
            return (isTaken, exchange(&link.isAwake, with: true) ? nil : link.wake)
        }
        wake?()
        return isTaken
    }

    // MARK: LinkEnd

    /// A connection to a node is open; `wake` announces frames for it.
    package func open(wake: @escaping @Sendable () -> Void) {
        state.withLock { $0.link = Link(wake: wake) }
    }

    /// Hands a frame of the node to the sessions that it is for.
    package func receive(_ bytes: [UInt8]) throws {
        let (number, frame) = try DownwardReader(keepingLinksIn: urls).decode(bytes)
        try state.withLock { state in
            let isWelcome = if case .welcome = frame { true } else { false }
            guard state.link?.receivedCount == number &- 1, isWelcome == (number == 1) else {
                throw LinkError("a frame is out of order")
            }
            state.link?.receivedCount = number
            guard case .welcome(let node, let epoch, let limits) = frame else { return }
            state.facts = NodeFacts(id: node, epoch: epoch, limits: limits, publicURL: nil)
        }
        switch frame {
        case .welcome: break
        case .answer(let question, let answer):
            guard let reply = state.withLock({ $0.link?.queue.takeReply(to: question) }) else {
                throw LinkError("an answer has no question")
            }
            reply(answer)
        case .event(let body, let sockets): deliver(body, to: sockets)
        case .missed: deliver(.missed, to: state.withLock { $0.link?.attached.keys.sorted() ?? [] })
        }
    }

    /// The next frame for the node.
    package func nextFrame() -> [UInt8]? {
        state.withLock { state in
            let frame = state.link?.queue.popFirst()
            state.link?.isAwake = frame != nil
            return frame
        }
    }

    /// Sends all clients away, to resume here or elsewhere.
    package func close() {
        guard let link = state.withLock({ $0.link.take() }) else { return }
        deliver(.closed(.drain), to: link.attached.keys.sorted())
        let unknown = ServiceError(
            .noQuorum, "the relay has lost its server: repeat the request", retryAfterMs: 1_000)
        for reply in link.queue.replies { reply(.failure(unknown)) }
    }

    private func deliver(_ body: EventBody, to sockets: [UInt64]) {
        let (event, loops) = (SharedEvent(body), state.withLock { $0.loops })
        var slots = [[UInt64]](repeating: [], count: loops.count)
        for socket in sockets {
            let (slot, place) = socket.quotientAndRemainder(dividingBy: UInt64(Self.loopsMax))
            if place < loops.count { slots[Int(place)].append(slot) }
        }
        for (loop, slots) in zip(loops, slots) where !slots.isEmpty {
            loop.deliver([Delivery(event: event, slots: slots)])
        }
    }
}
