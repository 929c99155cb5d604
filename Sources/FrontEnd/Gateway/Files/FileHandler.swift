import ChatModel
import HTTPTypes
import NIOCore
import NIOHTTP1
import Session
import WireProtocol

/// Answers each ``FileRequest`` on the event loop, ahead of Hummingbird's router.
///
/// A routed request changes threads at every `await`, which costs more than moving a short file.
/// Here it goes to the node's lanes and comes back, so the loop never waits for the disk. The
/// handlers before this one see an ordinary exchange, and their limits on time and memory hold.
///
/// Answers keep the order of their requests. A transfer behind a request that the router still has
/// goes to the router too. Whatever arrives behind a transfer waits here, and no more is read from
/// the socket while something waits.
final class FileHandler: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    private enum State {
        case idle
        /// The answer, or its next piece, is not here yet.
        case working
        /// These wait for room in the connection's buffer.
        case beginning(FileAnswer)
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
    /// Nil once the handler has left the pipeline.
    private var context: ChannelHandlerContext?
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

    init(reception: Reception, peer: IPAddress?) {
        self.reception = reception
        self.peer = peer
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        upload.take()?.fail(Routes.brokenBody)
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
        serveWaiting(context)
    }

    /// Goes on with whatever was held back.
    private func resume() {
        guard let context else { return }
        if !waiting.isEmpty {
            serveWaiting(context)
            context.fireChannelReadComplete()
        }
        if isReadHeld { read(context: context) }
        if isStopHeld, case .idle = state {
            isStopHeld = false
            context.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        }
    }

    private func serveWaiting(_ context: ChannelHandlerContext) {
        while let arrival = waiting.popFirst() {
            switch (arrival, state) {
            case (.part(.body(var bytes)), _) where ownsRequest:
                guard let upload else { continue }
                upload.take(&bytes)
                if bytes.readableBytes > 0 { return waiting.prepend(.part(.body(bytes))) }
            case (.part(.end), _) where ownsRequest: upload = nil
            case (.error, _) where upload != nil, (.endOfInput, _) where upload != nil:
                upload.take()?.fail(Routes.brokenBody)
                waiting.prepend(.endOfInput)
            case (.part(.head(let head)), .idle):
                ownsRequest = routedCount == 0 && begin(head, on: context.eventLoop)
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

    /// Begins to answer a request; false if it is the router's.
    private func begin(_ head: HTTPRequestHead, on loop: any EventLoop) -> Bool {
        guard let house = reception.house, case .node(let node, _, _) = house.back,
            let request = FileRequest(
                head, uploadBytesMax: node.sockets.facts.limits.mediaBytes)
        else { return false }
        state = .working
        let answer = answering(head, in: house, on: loop)
        let caller = Caller(
            peer: peer, isSecure: false, host: nil, trusted: reception.policy.trustedProxies,
            field: { head.headers[$0] })
        if let refusal = reception.crowd.refusal(ofRequestFrom: caller.network) {
            answer(.failure(refusal))
            return true
        }
        switch request {
        case .download(let request, let access):
            request.open(
                access, at: node.downloads, nowMs: house.host.wallMilliseconds(),
                answer: answer)
        case .upload(let request, let token, let encoding):
            let links = node.sockets.links
            upload = IncomingUpload(request, token: token, to: node, on: loop) { result in
                // The node answers on the apply lane, which has no time for encoding.
                loop.execute { answer(result.map { FileAnswer(uploaded: $0, encoding, links) }) }
            } madeRoom: { [weak self] in
                self?.resume()
            }
        }
        return true
    }

    /// Completes an answer as ``FrontDesk`` and Hummingbird would, and brings it to the loop.
    private func answering(
        _ head: HTTPRequestHead, in house: Reception.House, on loop: any EventLoop
    ) -> Answer<FileAnswer> {
        let crossOrigin = CrossOrigin(
            isOptions: false, field: { head.headers[$0.canonicalName] },
            accepted: { reception.origins })
        let bound = NIOLoopBound(self, eventLoop: loop)
        return { [reception] result in
            var answer =
                switch result {
                case .success(let answer): answer
                case .failure(let error): FileAnswer(refusal: error)
                }
            for field in crossOrigin?.fields ?? []
            where !answer.head.headers[field.name.rawName].contains(field.value) {
                answer.head.headers.add(name: field.name.rawName, value: field.value)
            }
            answer.head.headers.add(
                name: "Date", value: reception.date.text(nowMs: house.host.wallMilliseconds()))
            let write = { @Sendable [answer] in bound.value.proceed(.beginning(answer)) }
            guard answer.head.status == .tooManyRequests else { return loop.execute(write) }
            loop.scheduleTask(in: reception.refusalPause(in: house), write)
        }
    }

    // MARK: Answers

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if case .end = unwrapOutboundIn(data) { routedCount -= 1 }
        context.write(data, promise: promise)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        context.fireChannelWritabilityChanged()
        proceed(state)
    }

    /// Enters a state, and writes what it holds if there is room. A write may call back here, so
    /// the state is left before it.
    private func proceed(_ next: State) {
        state = next
        guard let context, context.channel.isActive, context.channel.isWritable else { return }
        switch next {
        case .idle, .working: break
        case .beginning(let answer):
            state = .working
            context.write(wrapOutboundOut(.head(answer.head)), promise: nil)
            context.write(wrapOutboundOut(.body(.byteBuffer(answer.first.bytes))), promise: nil)
            guard let rest = answer.first.rest else { return end(context) }
            context.flush()
            read(rest, on: context.eventLoop)
        case .continuing(let piece):
            state = .working
            context.writeAndFlush(wrapOutboundOut(.body(.byteBuffer(piece.bytes))), promise: nil)
            if let rest = piece.rest { read(rest, on: context.eventLoop) } else { proceed(.ending) }
        case .ending:
            state = .working
            end(context)
        }
    }

    private func read(_ rest: FileAnswer.Rest, on loop: any EventLoop) {
        let bound = NIOLoopBound(self, eventLoop: loop)
        rest.read { result in
            loop.execute {
                switch result {
                case .success(let piece): bound.value.proceed(.continuing(piece))
                // After the status line, only a broken connection tells the client of a failure.
                case .failure: bound.value.context?.close(promise: nil)
                }
            }
        }
    }

    private func end(_ context: ChannelHandlerContext) {
        // A stop closes an idle connection, which would drop bytes that have not left yet.
        context.writeAndFlush(wrapOutboundOut(.end(nil))).assumeIsolated().whenSuccess {
            self.state = .idle
            self.resume()
        }
    }
}
