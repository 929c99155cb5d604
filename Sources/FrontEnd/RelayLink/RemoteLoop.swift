import Bytes
package import ChatModel
package import FanOut
package import Session
import Synchronization

/// A node's end of the link to a relay. To the hub it is one more event loop, so an event crosses
/// the link once, however many sockets hear it there.
package final class RemoteLoop: DeliveryLoop, LinkEnd {
    /// Hears what became of each change that a socket asked for.
    package typealias Witness = @Sendable (ChangeRequest, Identity, SessionAnswer) -> Void

    private struct State {
        var sockets: RemoteSockets
        var receivedCount: UInt64 = 0
        var sentCount: UInt64 = 0
        var askedBytes = 0
        /// The transport will ask for a frame without being woken.
        var isAwake = true
        var isClosed = false
    }

    private let node: any SocketPort
    private let wallMs: @Sendable () -> Milliseconds
    private let witness: Witness
    private let wake: @Sendable () -> Void
    private let state: Mutex<State>

    /// Its first frame is ready at once; `wake` announces later ones.
    package init(
        node: any SocketPort, wallMs: @escaping @Sendable () -> Milliseconds,
        witness: @escaping Witness = { _, _, _ in }, wake: @escaping @Sendable () -> Void
    ) {
        self.node = node
        self.wallMs = wallMs
        self.witness = witness
        self.wake = wake
        state = Mutex(State(sockets: RemoteSockets(of: node.facts)))
    }

    /// How the link stands, for operators.
    package var figures: (sockets: Int, waitingBytes: Int, droppedEvents: UInt64) {
        state.withLock { ($0.sockets.count, $0.sockets.queue.bytes, $0.sockets.queue.droppedCount) }
    }

    /// Queues events, and ends the sockets that they end.
    package func deliver(_ batch: [Delivery]) {
        change { state in for delivery in batch { state.sockets.take(delivery) } }
    }

    /// Ends the sockets whose time is up. The transport calls this every few seconds.
    package func expire() { change { $0.sockets.expire(wallMs: wallMs()) } }

    /// Acts on a frame of the relay.
    package func receive(_ bytes: [UInt8]) throws {
        let frame = try UpwardFrame(unpacking: bytes)
        let identity = try state.withLock { state in
            state.receivedCount += 1
            guard frame.number == state.receivedCount else {
                throw LinkError("a frame is out of order")
            }
            guard state.askedBytes <= LinkLimits.askedBytesMax,
                state.sockets.queue.bytes <= LinkLimits.queueBytesMax
            else {
                throw LinkError("the relay asks for more than it takes")
            }
            if case .attach = frame.body {
                try state.sockets.attach(frame.socket, at: frame.number)
            }
            return state.sockets.identity(of: frame.socket, wallMs: wallMs())
        }
        switch frame.body {
        case .request, .changes, .feedPosition:
            ask(frame, as: identity, cost: bytes.count + LinkLimits.questionOverhead)
        case .detach(let isClean): change { $0.sockets.detach(frame.socket, isClean: isClean) }
        default:
            if let notice = identity.flatMap(frame.body.notice) {
                node.tell(notice, from: endpoint(frame.socket))
            }
        }
    }

    /// Encodes the next frame, on the transport's thread rather than on the live lane.
    package func nextFrame() -> [UInt8]? {
        let (frame, number) = state.withLock { state in
            let frame = state.sockets.nextFrame(wallMs: wallMs())
            state.isAwake = frame != nil
            if frame != nil { state.sentCount += 1 }
            return (frame, state.sentCount)
        }
        return frame.map { DownwardWriter.encode($0, number: number, links: node.links) }
    }

    /// Lets go of all the relay's sockets.
    package func close() {
        change { state in
            state.sockets.detachAll()
            (state.isClosed, state.isAwake) = (true, true)
        }
    }

    private func ask(_ frame: UpwardFrame, as identity: Identity?, cost: Int) {
        state.withLock { $0.askedBytes += cost }
        let reply: @Sendable (SessionAnswer) -> Void = {
            [self, number = frame.number, socket = frame.socket] answer in
            change { state in
                state.askedBytes -= cost
                state.sockets.take(answer, to: number, of: socket, wallMs: wallMs())
            }
        }
        do {
            let request = try frame.body.clientBody(node.facts.limits)
            if let identity, case .typing(let conversation, let thread) = request {
                let notice = SessionNotice.typing(conversation, identity, thread: thread)
                node.tell(notice, from: endpoint(frame.socket))
                return reply(.result(.done))
            }
            let question = try frame.body.question(of: identity, request)
            node.ask(question, from: endpoint(frame.socket)) { [self] in
                note($0, to: question, of: identity)
                reply($0)
            }
        } catch {
            reply(.failure(error))
        }
    }

    /// All users of a relay share its link, so long answers count as their asker's work.
    private func note(
        _ answer: SessionAnswer, to question: SessionQuestion, of identity: Identity?
    ) {
        guard let identity else { return }
        if case .submit(let change, _) = question { witness(change, identity, answer) }
        node.charge(identity.user, microseconds: WireSize.of(answer) / 32)
    }

    private func endpoint(_ socket: UInt64) -> SessionEndpoint {
        SessionEndpoint(loop: self, slot: socket)
    }

    /// Node and transport are called outside the lock, since either may call back.
    private func change(_ body: (inout State) -> Void) {
        let (ended, isAwake) = state.withLock { state in
            if !state.isClosed { body(&state) }
            return (state.sockets.takeEnded(), exchange(&state.isAwake, with: true))
        }
        for (socket, isClean) in ended {
            node.tell(.detach(isClean: isClean), from: endpoint(socket))
        }
        if !isAwake { wake() }
    }
}
