import ChatModel
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import NIOHTTP1
import NIOHTTPTypes
import NIOHTTPTypesHTTP1
import NIOSSL

/// A connection whose nature its first bytes and its requests decide. For HTTP it becomes
/// Hummingbird's channel; a WebSocket that comes first leaves Hummingbird at once, so it costs
/// neither a task nor an asynchronous channel.
struct GatewayChannel: ServerChildChannel, HTTPChannelHandler {
    typealias HTTP = NIOAsyncChannel<HTTPRequestPart, HTTPResponsePart>

    /// A connection before its nature is known.
    struct Value: ServerChildChannelValue {
        let channel: any Channel
        /// Nil: it became a WebSocket, was answered without Hummingbird, or went away.
        let http: EventLoopFuture<HTTP?>
    }

    let responder: HTTPChannelHandler.Responder
    let reception: Reception

    /// TCP_NOTSENT_LOWAT. Without it the system says only after a third of its buffer, which may be
    /// megabytes, that a slow client took something.
    static let unsentMark = NIOBSDSocket.Option(rawValue: 25)

    /// The first byte of TLS. No request begins with it.
    private static let tlsHandshake: UInt8 = 22

    private var configuration: GatewayConfiguration { reception.configuration }

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        channel.eventLoop.makeCompletedFuture {
            let spare =
                try reception.admit(channel) ? nil : SpareConnection(channel, of: reception)
            let http = channel.eventLoop.makePromise(of: HTTP?.self)
            channel.closeFuture.whenComplete { _ in
                // Whoever decided has done so by now; otherwise nobody will.
                http.succeed(nil)
            }
            let receive = AdaptiveRecvByteBufferAllocator(
                minimum: configuration.firstReceiveBytes, initial: configuration.firstReceiveBytes,
                maximum: configuration.httpReceiveBytes)
            try channel.syncOptions?.setOption(.recvAllocator, value: receive)
            try channel.syncOptions?.setOption(.tcpOption(.tcp_nodelay), value: 1)
            try channel.syncOptions?.setOption(
                .tcpOption(Self.unsentMark), value: configuration.kernelUnsentBytes)
            if let certificate = configuration.certificate {
                let first = FirstByteHandler(timeout: configuration.headerTimeout) { bytes in
                    if configuration.relaysCalls, spare == nil, TURNHandler.begins(bytes) {
                        http.succeed(nil)
                        return try TURNHandler.add(to: channel, reception)
                    }
                    guard bytes.readableBytesView.first == Self.tlsHandshake else {
                        return try PlainHandler.add(
                            to: channel, reception, port: channel.localAddress?.port)
                    }
                    guard let context = certificate.context else {
                        throw ServiceError(.unavailable, "there is no certificate yet")
                    }
                    try channel.pipeline.syncOperations.addHandler(
                        NIOSSLServerHandler(context: context))
                    try addEntrance(channel, logger, http, isSecure: true, spare: spare)
                }
                try channel.pipeline.syncOperations.addHandler(first)
            } else {
                try addEntrance(channel, logger, http, isSecure: false, spare: spare)
            }
            return Value(channel: channel, http: http.futureResult)
        }
    }

    func handle(value: Value, logger: Logger) async {
        // The promise is kept on every path; a failure means that the channel is gone.
        guard let http = try? await value.http.get() else { return }
        await handleHTTP(asyncChannel: http, logger: logger)
    }

    private func addEntrance(
        _ channel: any Channel, _ logger: Logger, _ http: EventLoopPromise<HTTP?>,
        isSecure: Bool, spare: SpareConnection?
    ) throws {
        let pipeline = channel.pipeline.syncOperations
        let encoder = HTTPResponseEncoder()
        let decoder = configuration.makeDecoder()
        try pipeline.addHandlers([encoder, decoder])
        let entrance = EntranceHandler(
            reception: reception, isSecure: isSecure, spare: spare,
            neighbours: EntranceHandler.Neighbours(encoder: encoder, decoder: decoder),
            becomeHTTP: { outlet in
                let (asynchronous, removable) = try addHTTP(channel, logger, isSecure, outlet)
                http.succeed(asynchronous)
                return removable
            }, becomeSocket: { http.succeed(nil) })
        try pipeline.addHandler(entrance)
        guard configuration.relaysCalls, spare == nil else { return }
        // Browsers name no protocol in the handshake, so the bytes decide behind TLS too. The
        // entrance keeps the time meanwhile.
        let first = FirstByteHandler(timeout: nil) { bytes in
            guard TURNHandler.begins(bytes) else { return }
            http.succeed(nil)
            try TURNHandler.add(to: channel, reception, at: .before(encoder))
            for handler: any RemovableChannelHandler in [entrance, decoder, encoder] {
                pipeline.removeHandler(handler, promise: nil)
            }
        }
        try pipeline.addHandler(first, position: .before(encoder))
    }

    /// Returns Hummingbird's channel, and the handlers before it.
    private func addHTTP(
        _ channel: any Channel, _ logger: Logger, _ isSecure: Bool, _ outlet: FileHandler.Outlet
    ) throws -> (HTTP, [any RemovableChannelHandler]) {
        let codec = HTTP1ToHTTPServerCodec(secure: isSecure)
        let connection = HTTPConnectionStateHandler(logger: logger)
        // In small steps, so that a client on a slow line is seen to take something in time.
        try channel.syncOptions?.setOption(.tcpOption(Self.unsentMark), value: 64 << 10)
        guard let backlogs = reception.house?.loops.backlogs else { throw reception.notOpen }
        let stall = StallHandler(configuration, backlogs: backlogs)
        try channel.pipeline.syncOperations.addHandler(stall, position: .first)
        let files = FileHandler(reception: reception, peer: channel.peer, outlet: outlet)
        try channel.pipeline.syncOperations.addHandlers([files, codec, connection])
        let asynchronous = try HTTP(
            wrappingChannelSynchronously: channel,
            configuration: .init(isOutboundHalfClosureEnabled: true))
        return (asynchronous, [stall, files, codec, connection])
    }
}

extension GatewayConfiguration {
    /// A decoder of requests within the limits.
    func makeDecoder() -> ByteToMessageHandler<HTTPRequestDecoder> {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = headerFieldBytesMax
        limits.maxHeaderListSize = headerBytesMax
        limits.maxHeaderFieldCount = headerFieldsMax
        return ByteToMessageHandler(
            HTTPRequestDecoder(leftOverBytesStrategy: .forwardBytes, limitConfiguration: limits))
    }
}

/// Shows the first bytes of a connection to whoever adds the handlers for them, and leaves.
private final class FirstByteHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private let timeout: TimeAmount?
    private let become: (ByteBuffer) throws -> Void
    private var cut: Scheduled<Void>?

    init(timeout: TimeAmount?, become: @escaping (ByteBuffer) throws -> Void) {
        self.timeout = timeout
        self.become = become
    }

    func handlerAdded(context: ChannelHandlerContext) {
        guard let timeout else { return }
        let channel = context.channel
        cut = context.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
    }

    func handlerRemoved(context: ChannelHandlerContext) { cut?.cancel() }

    /// Handlers that are added later would never learn of the stop.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { context.close(promise: nil) }
        context.fireUserInboundEventTriggered(event)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard unwrapInboundIn(data).readableBytes > 0 else { return }
        do {
            try become(unwrapInboundIn(data))
        } catch {
            context.close(promise: nil)
            return
        }
        context.fireChannelRead(data)
        context.pipeline.syncOperations.removeHandler(self, promise: nil)
    }
}
