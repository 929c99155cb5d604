import ChatModel
import NIOCore
import NIOHTTP1
import Session
import WireProtocol

/// Answers each ``FileRequest`` on the event loop, ahead of Hummingbird's router.
///
/// A routed request changes threads at every `await`, which costs more than moving a short file.
/// Here it goes to the node's lanes only for what may wait for the disk. Answers leave encoded, but
/// the connection's limits on time and memory hold for them as for any other.
///
/// Answers keep the order of their requests. A transfer behind a request that the router still has
/// goes to the router too. Whatever arrives behind a transfer waits here, and no more is read from
/// the socket while something waits.
///
/// A rule for all requests must be written twice: here and in ``FrontDesk``.
final class FileHandler: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    /// The way out for answers that are encoded already.
    struct Outlet {
        /// What is written to the encoder's context passes the encoder by.
        let encoder: ChannelHandlerContext
        /// Tells ``EntranceHandler`` that an answer is whole.
        let noteAnswer: () -> Void
    }

    private enum State {
        case idle
        /// The answer, or its next piece, is not here yet.
        case working
        /// These wait for room in the connection's buffer.
        case beginning(head: ByteBuffer, FileAnswer.Piece)
        case continuing(FileAnswer.Piece)
        case ending
    }

    private enum Arrival {
        case part(HTTPServerRequestPart)
        case error(any Error)
        case endOfInput
    }

    private let reception: Reception
    private let peer: IPAddress?
    /// These are nil once the handler has left the pipeline.
    private var context: ChannelHandlerContext?
    private var outlet: Outlet?
    private var state = State.idle
    private var waiting = CircularBuffer<Arrival>(initialCapacity: 1)
    private var isReadHeld = false
    /// Hummingbird closes what it takes for an idle connection, so it hears of a stop afterwards.
    private var isStopHeld = false
    /// The upload whose body is arriving.
    private var upload: IncomingUpload?
    /// Requests that the router has not answered in full.
    private var routedCount = 0
    /// The newest request is answered here, so the router must not see its body and its end.
    private var ownsRequest = false
    /// What Hummingbird was last told of the connection's buffer.
    private var isWritableForRouter: Bool = true

    init(reception: Reception, peer: IPAddress?, outlet: Outlet) {
        self.outlet = outlet
        self.reception = reception
        self.peer = peer
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        (self.context, outlet) = (nil, nil)
        upload.take()?.fail(.brokenBody)
    }

    // MARK: Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        take(.part(unwrapInboundIn(data)), context)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        take(.error(error), context)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { return take(.endOfInput, context) }
        guard event is ChannelShouldQuiesceEvent else {
            return context.fireUserInboundEventTriggered(event)
        }
        isStopHeld = true
        resume()
    }

    func read(context: ChannelHandlerContext) {
        isReadHeld = !waiting.isEmpty
        if !isReadHeld { context.read() }
    }

    private func take(_ arrival: Arrival, _ context: ChannelHandlerContext) {
        waiting.append(arrival)
        serveWaiting(context, hasWaited: false)
    }

    /// Goes on with whatever was held back.
    private func resume() {
        guard let context else { return }
        passOnWritability(context)
        if !waiting.isEmpty {
            serveWaiting(context, hasWaited: true)
            context.fireChannelReadComplete()
        }
        if isReadHeld { read(context: context) }
        if isStopHeld, case .idle = state {
            isStopHeld = false
            context.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        }
    }

    private func serveWaiting(_ context: ChannelHandlerContext, hasWaited: Bool) {
        while let arrival = waiting.popFirst() {
            switch (arrival, state) {
            case (.part(.body(var bytes)), _) where ownsRequest:
                guard let upload else { continue }
                upload.take(&bytes)
                if bytes.readableBytes > 0 { return waiting.prepend(.part(.body(bytes))) }
            case (.part(.end), _) where ownsRequest: upload = nil
            case (.error, _) where upload != nil, (.endOfInput, _) where upload != nil:
                upload.take()?.fail(.brokenBody)
                waiting.prepend(.endOfInput)
            case (.part(.head(let head)), .idle):
                ownsRequest = routedCount == 0 && begin(head, hasWaited, on: context.eventLoop)
                if ownsRequest { continue }
                routedCount += 1
                context.fireChannelRead(wrapInboundOut(.head(head)))
            case (.part(let part), .idle): context.fireChannelRead(wrapInboundOut(part))
            case (.error(let error), .idle): context.fireErrorCaught(error)
            case (.endOfInput, .idle):
                context.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
            default: return waiting.prepend(arrival)
            }
        }
    }

    /// Begins to answer a request; false if it is the router's. One that has waited behind another
    /// takes a lane even if its link is known, so that a pipeline does not keep the loop to itself.
    private func begin(_ head: HTTPRequestHead, _ hasWaited: Bool, on loop: any EventLoop) -> Bool {
        guard let house = reception.house, let downloads = house.downloads,
            let request = FileRequest(
                head, links: hasWaited ? nil : downloads.links,
                uploadBytesMax: house.node?.sockets.facts.limits.mediaBytes ?? 0)
        else { return false }
        state = .working
        let reply = FileReply(to: head, by: self, on: loop, reception, house)
        let caller = Caller(
            peer: peer, isSecure: false, host: nil, trusted: reception.policy.trustedProxies,
            field: { head.headers[$0] })
        if let refusal = reception.crowd.refusal(ofRequestFrom: caller.network) {
            reply.send(.failure(refusal))
            return true
        }
        switch request {
        case .download(let download): downloads.serve(download, reply)
        case .upload(let request, let token, let encoding):
            guard let node = house.node else { preconditionFailure("only a node has downloads") }
            upload = IncomingUpload(request, token: token, to: node.uploads, on: loop) { result in
                // The node answers on the live lane, which has no time for encoding.
                loop.execute {
                    reply.send(result.map { FileAnswer(uploaded: $0, encoding) })
                }
            } madeRoom: { [weak self] in
                self?.resume()
            }
        }
        return true
    }

    // MARK: Answers

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if case .end = unwrapOutboundIn(data) { routedCount -= 1 }
        context.write(data, promise: promise)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        passOnWritability(context)
        proceed(state)
    }

    /// Each file of 64 KB fills the buffer for a moment, and Hummingbird has nothing to write then.
    private func passOnWritability(_ context: ChannelHandlerContext) {
        guard case .idle = state, context.channel.isWritable != isWritableForRouter else { return }
        isWritableForRouter.toggle()
        context.fireChannelWritabilityChanged()
    }

    /// Sends the answer to the request that this handler has taken.
    func send(_ head: ByteBuffer, _ first: FileAnswer.Piece) {
        proceed(.beginning(head: head, first))
    }

    /// Enters a state, and writes what it holds if there is room. A write may call back here, so
    /// the state is left before it.
    private func proceed(_ next: State) {
        state = next
        guard let outlet, case let out = outlet.encoder, out.channel.isActive,
            out.channel.isWritable
        else { return }
        switch next {
        case .idle, .working: break
        case .beginning(let head, let first):
            state = .working
            out.write(NIOAny(head), promise: nil)
            guard let rest = first.rest else { return end(with: first.bytes, outlet) }
            out.writeAndFlush(NIOAny(first.bytes), promise: nil)
            read(rest, on: out.eventLoop)
        case .continuing(let piece):
            state = .working
            out.writeAndFlush(NIOAny(piece.bytes), promise: nil)
            if let rest = piece.rest { read(rest, on: out.eventLoop) } else { proceed(.ending) }
        case .ending:
            state = .working
            end(with: ByteBuffer(), outlet)
        }
    }

    /// Later pieces come from a lane. The loop runs all its tasks before it looks at its sockets
    /// again, so a chain of reads on the loop would hold up the other connections.
    private func read(_ rest: FileAnswer.Rest, on loop: any EventLoop) {
        let bound = NIOLoopBound(self, eventLoop: loop)
        let isTight = reception.house?.node?.budget.connections.isTight == true
        rest.read(bytesMax: isTight ? FileAnswer.smallPieceBytes : FileAnswer.pieceBytes) {
            result in
            loop.execute {
                switch result {
                case .success(let piece): bound.value.proceed(.continuing(piece))
                // After the status line, only a broken connection tells the client of a failure.
                case .failure: bound.value.context?.close(promise: nil)
                }
            }
        }
    }

    private func end(with bytes: ByteBuffer, _ outlet: Outlet) {
        let written = outlet.encoder.write(NIOAny(bytes))
        outlet.noteAnswer()
        outlet.encoder.flush()
        // A stop closes an idle connection, which would drop bytes that have not left yet.
        written.assumeIsolated().whenSuccess {
            self.state = .idle
            self.resume()
        }
    }
}
