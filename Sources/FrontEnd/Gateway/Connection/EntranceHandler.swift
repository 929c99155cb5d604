import ChatModel
import HTTPTypes
import NIOCore
import NIOHTTP1
import WebSocketCodec

/// The first handler behind the HTTP codec: it reads each request's head and decides what becomes
/// of it.
///
/// ```text
///                ┌─ the node is not open, or there is no room ─▶ answered here, connection closed
/// request's head ┼─ /v1/ws, good ─▶ 101, HTTP handlers out, SocketHandler in
///                ├─ /relay, good ─▶ the same with a LinkHandler
///                ├─ /api/socket ──▶ the same with a bot's handler, or a relay's tunnel
///                ├─ these, bad ───▶ an error, connection closed
///                └─ anything else ▶ to the HTTP handlers, which the first such request brings
/// ```
///
/// Proxies and client libraries keep connections, so an upgrade may come behind any number of
/// other requests. It waits until those are answered.
final class EntranceHandler: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    /// The handlers around this one, which a WebSocket does without.
    struct Neighbours {
        let encoder: any RemovableChannelHandler
        let decoder: any RemovableChannelHandler
        /// Behind it, once there was an ordinary request.
        var http: [any RemovableChannelHandler] = []
    }

    private enum State {
        /// Requests are looked at.
        case open
        /// An upgrade that waits for earlier answers, and whether its end is here.
        case held(HTTPRequestHead, isWhole: Bool)
        /// An upgrade whose end is not here yet.
        case accepting(any ChannelHandler, head: HTTPHeaders)
        /// The newest request is the last: nothing behind it is read.
        case last
        /// This handler answered by itself; the connection ends.
        case done
        /// Bytes go to the WebSocket.
        case socket
    }

    private let reception: Reception
    private let isSecure: Bool
    /// Set when there was no room for this connection.
    private let spare: SpareConnection?
    private var neighbours: Neighbours
    /// Adds the HTTP handlers behind this one and returns those that a WebSocket does without.
    private let becomeHTTP: (FileHandler.Outlet) throws -> [any RemovableChannelHandler]
    /// Says that there will be none.
    private let becomeSocket: () -> Void
    private var state = State.open
    private var exchanges = HTTPExchanges()
    /// Of the request that is being read.
    private var pace: BodyPace?
    /// The newest request's head.
    private var request = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/")
    private var hasDecided = false
    private var isStopping = false
    private var timeout: Scheduled<Void>?
    /// It runs from the first ordinary request on.
    private var idle: IdleWatch?

    init(
        reception: Reception, isSecure: Bool, spare: SpareConnection?, neighbours: Neighbours,
        becomeHTTP: @escaping (FileHandler.Outlet) throws -> [any RemovableChannelHandler],
        becomeSocket: @escaping () -> Void
    ) {
        self.reception = reception
        self.isSecure = isSecure
        self.spare = spare
        self.neighbours = neighbours
        self.becomeHTTP = becomeHTTP
        self.becomeSocket = becomeSocket
    }

    func handlerAdded(context: ChannelHandlerContext) {
        closeLater(context, after: reception.configuration.headerTimeout)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        timeout?.cancel()
        idle.take()?.stop()
    }

    func channelInactive(context: ChannelHandlerContext) {
        timeout?.cancel()
        context.fireChannelInactive()
    }

    // MARK: Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch state {
        case .open:
            switch unwrapInboundIn(data) {
            case .head(let head):
                if !isStopping { timeout.take()?.cancel() }
                pace = BodyPace(grace: reception.configuration.bodyGrace)
                take(context, head)
            case .body(let part):
                guard pace?.took(part.readableBytes, .now()) != false else {
                    state = .done
                    context.close(promise: nil)
                    return
                }
                context.fireChannelRead(data)
            case .end:
                pace = nil
                context.fireChannelRead(data)
                if exchanges.isLast { state = .last }
            }
            noteActivity()
        case .held(let head, _):
            // The decoder reads nothing behind an upgrade, so this is its body or its end.
            switch unwrapInboundIn(data) {
            case .head: break
            case .body: state = .done
            case .end: state = .held(head, isWhole: true)
            }
            if case .done = state { context.close(promise: nil) }
        case .accepting(let socket, let fields):
            switch unwrapInboundIn(data) {
            case .head: break
            case .body: refuse(context, ServiceError(.invalidArgument, "an upgrade has no body"))
            case .end: upgrade(context, socket, fields)
            }
        case .last, .done: break
        case .socket: context.fireChannelRead(data)
        }
    }

    private func noteActivity() {
        let awaitsBody =
            if case .open = state { pace != nil && !exchanges.isPipelined } else { false }
        idle?.noteActivity(awaitsClient: awaitsBody || exchanges.areAnswered)
    }

    func read(context: ChannelHandlerContext) {
        if pace != nil { pace?.wait(.now()) }
        context.read()
    }

    private func take(_ context: ChannelHandlerContext, _ head: HTTPRequestHead) {
        request = head
        guard spare?.serves(head) != false else { return refuse(context, Reception.full) }
        guard let house = reception.house else { return answerUnopened(context, head) }
        if spare != nil {
            var last = head
            last.headers.replaceOrAdd(name: "connection", value: "close")
            return pass(context, last)
        }
        guard UpgradeRules.mayUpgrade(head.uri) else { return pass(context, head) }
        let caller = Caller(
            peer: context.channel.peer, isSecure: isSecure,
            host: head.headers.first(name: "host"), trusted: reception.policy.trustedProxies,
            field: { head.headers[$0] })
        let decision = reception.rules.decide(head, host: caller.host)
        if decision == .plain { return pass(context, head) }
        guard exchanges.areAnswered else {
            state = .held(head, isWhole: false)
            return
        }
        guard !isStopping else { return refuse(context, Self.stopping) }
        switch decision {
        case .plain: break
        case .accept(let encoding, let acceptKey, let subprotocol):
            let request = UpgradeRequest(encoding: encoding, address: caller.address)
            accept(context, key: acceptKey, subprotocol) { () throws(ServiceError) in
                try house.loops.loop(of: context.eventLoop).makeSocket(request, context.channel)
            }
        case .link(let acceptKey):
            accept(context, key: acceptKey, RelayFields.subprotocol) { () throws(ServiceError) in
                guard let desk = house.relayDesk else {
                    throw ServiceError(
                        .conflict, "this is a relay: give --upstream the URL of a node")
                }
                return try desk.accept(head, from: caller.address, on: context.channel, reception)
            }
        case .bot(let acceptKey):
            accept(context, key: acceptKey, nil) { () throws(ServiceError) in
                try reception.botSocket(for: head.uri, from: caller, on: context.channel, house)
            }
        case .refuse(let error):
            refuse(context, error)
        case .refuseOrigin(let origin):
            reception.noteRefusal(ofOrigin: origin)
            refuse(
                context,
                ServiceError(
                    .permissionDenied, "pages of another origin may not open a WebSocket here"))
        }
    }

    private func accept(
        _ context: ChannelHandlerContext, key: String, _ subprotocol: String?,
        makeHandler: () throws(ServiceError) -> any ChannelHandler
    ) {
        var fields = HTTPHeaders([
            ("Upgrade", "websocket"), ("Connection", "Upgrade"), ("Sec-WebSocket-Accept", key),
        ])
        if let subprotocol { fields.add(name: "Sec-WebSocket-Protocol", value: subprotocol) }
        do {
            state = .accepting(try makeHandler(), head: fields)
            // Its end comes with it, or never.
            closeLater(context, after: reception.configuration.headerTimeout)
        } catch {
            refuse(context, error)
        }
    }

    /// Hands a head to the HTTP handlers, after the interim answer it may wait for.
    private func pass(_ context: ChannelHandlerContext, _ head: HTTPRequestHead) {
        if !hasDecided {
            hasDecided = true
            idle = IdleWatch(context.channel, timeout: reception.configuration.idleTimeout)
            do {
                let encoder = try context.pipeline.syncOperations.context(
                    handler: neighbours.encoder)
                neighbours.http = try becomeHTTP(
                    FileHandler.Outlet(encoder: encoder) { self.noteAnswer(context) })
            } catch {
                context.close(promise: nil)
                return
            }
        }
        // Behind earlier requests the answer would go between theirs; the client sends the body
        // without it after a moment.
        if head.version == .http1_1, exchanges.areAnswered,
            WebSocketHandshake.names(head.headers["expect"], "100-continue")
        {
            context.writeAndFlush(
                wrapOutboundOut(.head(HTTPResponseHead(version: .http1_1, status: .continue))),
                promise: nil)
        }
        context.fireChannelRead(wrapInboundOut(.head(exchanges.began(head))))
    }

    // MARK: Answers of the HTTP handlers

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        // A WebSocket's bytes pass by until this handler is removed.
        if case .socket = state { return context.write(data, promise: promise) }
        switch unwrapOutboundIn(data) {
        case .head(let head):
            context.write(wrapOutboundOut(.head(exchanges.answers(head))), promise: promise)
        case .body:
            context.write(data, promise: promise)
        case .end:
            context.write(data, promise: promise)
            noteAnswer(context)
        }
    }

    /// An answer is written in full, and is flushed next.
    private func noteAnswer(_ context: ChannelHandlerContext) {
        exchanges.answered()
        noteActivity()
        guard case .held = state, exchanges.areAnswered else { return }
        // Behind the flush of this answer.
        let turn = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        context.eventLoop.execute {
            let (entrance, context) = turn.value
            entrance.resume(context)
        }
    }

    /// Earlier requests are answered: the upgrade that waited has its turn.
    private func resume(_ context: ChannelHandlerContext) {
        guard case .held(let head, let isWhole) = state, context.channel.isActive else { return }
        state = .open
        take(context, head)
        if isWhole, case .accepting(let socket, let fields) = state {
            upgrade(context, socket, fields)
        }
    }

    // MARK: Answers of this handler

    private static let stopping = ServiceError(.unavailable, "this node is stopping")

    private func refuse(_ context: ChannelHandlerContext, _ error: ServiceError) {
        var fields = [("Sec-WebSocket-Version", WebSocketHandshake.version)]
        if let seconds = Problem.retryAfterSeconds(error) {
            fields.append(("Retry-After", seconds))
        }
        answer(
            context, HTTPResponseStatus(statusCode: error.code.status), Problem.contentType,
            Problem.body(of: error), fields)
    }

    /// A node that is not open yet is alive all the same, and says what it waits for.
    private func answerUnopened(_ context: ChannelHandlerContext, _ head: HTTPRequestHead) {
        guard UpgradeRules.pathPart(head.uri) == "/healthz" else {
            return refuse(context, reception.notOpen)
        }
        answer(context, .ok, "text/plain; charset=utf-8", ByteBuffer(string: "ok\n"))
    }

    private func answer(
        _ context: ChannelHandlerContext, _ status: HTTPResponseStatus, _ type: String,
        _ body: ByteBuffer, _ fields: [(String, String)] = []
    ) {
        state = .done
        let crossOrigin = CrossOrigin(
            isOptions: request.method == .OPTIONS, field: { request.headers[$0.canonicalName] },
            accepted: { reception.origins })
        // A page of another origin gets to see a refusal only if its preflight succeeds.
        let isPreflight = crossOrigin?.isPreflight == true
        LastAnswer(
            method: request.method, status: isPreflight ? .ok : status, type: type,
            body: isPreflight ? ByteBuffer() : body,
            fields: fields + (crossOrigin?.fields ?? []).map { ($0.name.rawName, $0.value) }
        ).write(context, wrap: wrapOutboundOut)
    }

    /// Answers 101 and turns the pipeline around. Bytes that arrived behind the request come out
    /// of the decoder when it is removed, and reach the socket through this handler.
    private func upgrade(
        _ context: ChannelHandlerContext, _ socket: any ChannelHandler, _ fields: HTTPHeaders
    ) {
        state = .socket
        if !hasDecided { becomeSocket() }
        let head = HTTPResponseHead(
            version: .http1_1, status: .switchingProtocols, headers: fields)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        // The encoder goes first, since the socket greets at once; the decoder only when the
        // socket is there to take what it held back. What Hummingbird has at the end of a pipeline
        // that served requests cannot be removed: it stays and hears nothing until the end.
        let pipeline = context.pipeline.syncOperations
        for handler in neighbours.http { pipeline.removeHandler(handler, promise: nil) }
        let turn = NIOLoopBound(
            (self, socket, pipeline, neighbours.decoder), eventLoop: context.eventLoop)
        let channel = context.channel
        pipeline.removeHandler(neighbours.encoder).flatMap {
            let (entrance, socket, pipeline, decoder) = turn.value
            do {
                try pipeline.addHandler(socket, position: .after(entrance))
            } catch {
                return channel.eventLoop.makeFailedFuture(error)
            }
            return pipeline.removeHandler(decoder)
        }.flatMap {
            let (entrance, _, pipeline, _) = turn.value
            return pipeline.removeHandler(entrance)
        }.whenFailure { _ in channel.close(promise: nil) }
    }

    // MARK: Events

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent {
            isStopping = true
            switch state {
            case .open where !hasDecided: context.close(promise: nil)
            case .accepting: refuse(context, Self.stopping)
            case .open, .last, .held:
                closeLater(context, after: reception.configuration.shutdownTimeout)
            case .done, .socket: break
            }
        }
        context.fireUserInboundEventTriggered(event)
    }

    /// Bytes that are not HTTP, before anyone else could answer.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch state {
        case .open where !hasDecided, .accepting:
            guard error is HTTPParserError || error is NIOHTTPDecoderError else {
                context.close(promise: nil)
                return
            }
            let isLong = (error as? HTTPParserError) == .headerOverflow
            refuse(
                context,
                isLong
                    ? ServiceError(.tooLarge, "the URL and the headers are too long")
                    : ServiceError(.invalidArgument, "the request is not HTTP/1.1"))
        case .held, .last:
            // Earlier answers are on their way.
            break
        case .done:
            context.close(promise: nil)
        case .open, .socket:
            context.fireErrorCaught(error)
        }
    }

    private func closeLater(_ context: ChannelHandlerContext, after delay: TimeAmount) {
        timeout?.cancel()
        let channel = context.channel
        timeout = context.eventLoop.scheduleTask(in: delay) { channel.close(promise: nil) }
    }
}
