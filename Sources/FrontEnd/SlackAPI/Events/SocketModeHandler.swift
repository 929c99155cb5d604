import ChatModel
import ChatText
import NIOCore
import Session
import WebSocketCodec

/// A bot's WebSocket in Slack's Socket Mode.
///
/// Bolt does not acknowledge events that no listener wants, so acknowledgements cannot serve as
/// receipts. Instead a numbered ping follows each batch, and its pong is the receipt.
// Confined to its channel's event loop; the calls of `BotSocket` hop there.
final class SocketModeHandler: ChannelInboundHandler, BotSocket, @unchecked Sendable {
    typealias InboundIn = ByteBuffer

    private static let tick = TimeAmount.seconds(10)
    private static let silentTicksMax = 3
    private static let acknowledgementTime = TimeAmount.seconds(10)
    private static let frameBytesMax = 256 << 10
    /// Bytes between two pings. Slack's Python client reads a burst by a recursion for each KiB.
    private static let burstBytesMax = 128 << 10

    private let ticket: SocketTicket
    private let channel: any Channel
    private let events: any BotEventPort
    private let composer: Composer
    private let writer: EventWriter
    private var decoder = WebSocketDecoder(
        role: .server, limits: .init(frameBytesMax: SocketModeHandler.frameBytesMax))
    private var ticker: RepeatedTask?
    private var silentTicks = 0
    private var pings: UInt64 = 0
    /// The batch that is on its way, and its envelopes that wait for a pong.
    private var batch: (deliveries: [BotDelivery], received: @Sendable () -> Void)?
    private var unsent: ArraySlice<ByteBuffer> = []
    /// The ping behind the last envelope that was sent.
    private var awaitedPing: UInt64 = 0
    /// The permits of commands that await their acknowledgement, by envelope.
    private var commands: [String: String] = [:]
    private var isOver = false

    init(
        _ ticket: SocketTicket, on channel: any Channel, events: any BotEventPort,
        composer: Composer, writer: EventWriter
    ) {
        self.ticket = ticket
        self.channel = channel
        self.events = events
        self.composer = composer
        self.writer = writer
    }

    // MARK: What the node says

    func begin() {
        channel.eventLoop.execute { [self] in
            if isOver { return events.detach(self, of: ticket.bot.user) }
            let connection: Fields = ["app_id": SlackID.app(ticket.bot.user)]
            write(["type": "hello", "num_connections": 1, "connection_info": connection])
            channel.flush()
        }
    }

    func send(_ deliveries: [BotDelivery], received: @escaping @Sendable () -> Void) {
        // Written on the caller's lane, so that the event loop's other sockets do not wait for it.
        let envelopes = deliveries.map { Self.frame(envelope($0)) }
        channel.eventLoop.execute { [self] in
            if isOver { return }
            for delivery in deliveries {
                commands[EventWriter.id(of: delivery.event)] = delivery.permit
            }
            (batch, unsent) = ((deliveries, received), envelopes[...])
            sendBurst()
        }
    }

    private func sendBurst() {
        var bytes = 0
        while bytes < Self.burstBytesMax, let envelope = unsent.popFirst() {
            bytes += envelope.readableBytes
            channel.write(envelope, promise: nil)
        }
        ping()
        awaitedPing = pings
    }

    func end(because reason: String) {
        channel.eventLoop.execute { [self] in disconnect(because: reason) }
    }

    private func envelope(_ delivery: BotDelivery) -> Fields {
        let isCommand = delivery.permit != nil
        return [
            "envelope_id": EventWriter.id(of: delivery.event),
            "type": isCommand ? "slash_commands" : "events_api",
            "accepts_response_payload": isCommand, "payload": writer.payload(delivery),
        ]
    }

    // MARK: What the bot says

    func handlerAdded(context: ChannelHandlerContext) {
        try? channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: false)
        try? channel.syncOptions?.setOption(.autoRead, value: true)
        ticker = context.eventLoop.scheduleRepeatedTask(initialDelay: Self.tick, delay: Self.tick) {
            [self] _ in
            silentTicks += 1
            if silentTicks > Self.silentTicksMax { close(.goingAway, "no pong") } else { ping() }
        }
        events.attach(self, with: ticket)
    }

    func handlerRemoved(context: ChannelHandlerContext) { finish() }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var input = unwrapInboundIn(data)
        do {
            while !isOver, let event = try decoder.next(from: &input) {
                switch event {
                case .text(let text): if !commands.isEmpty { take(acknowledgement: text) }
                case .binary: break
                case .ping(let payload):
                    guard channel.isWritable else { break }
                    channel.writeAndFlush(WebSocketFrame.encode(.pong, payload), promise: nil)
                case .pong(let payload): take(pong: UInt64(String(buffer: payload)))
                case .close: close(.normal, "")
                }
            }
        } catch {
            close(.protocolError, "a frame cannot be read")
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { disconnect(because: "the server stops") }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { close(.goingAway, "") }

    private func take(pong number: UInt64?) {
        guard let number, number <= pings, number >= awaitedPing else { return }
        silentTicks = 0
        guard unsent.isEmpty else { return sendBurst() }
        guard let arrived = batch.take() else { return }
        arrived.received()
        for event in arrived.deliveries.map(\.event) {
            guard let command = event.slashCommand else { continue }
            let id = EventWriter.id(of: event)
            channel.eventLoop.scheduleTask(in: Self.acknowledgementTime) { [self] in
                guard commands.removeValue(forKey: id) != nil else { return }
                events.noteUnanswered(command, by: ticket.bot.user)
            }
        }
    }

    private func take(acknowledgement text: ByteBuffer) {
        let read = composer.converting(for: ticket.bot) { JSON([UInt8](buffer: text)) }
        guard let permit = read["envelope_id"].text.flatMap({ commands.removeValue(forKey: $0) })
        else { return }
        composer.acknowledge(permit, with: read["payload"], on: channel.eventLoop)
    }

    // MARK: Frames

    private static func frame(_ fields: Fields) -> ByteBuffer {
        let json = fields.json
        return WebSocketFrame.encode(.text, json.span)
    }

    private func write(_ fields: Fields) { channel.write(Self.frame(fields), promise: nil) }

    private func ping() {
        pings += 1
        channel.writeAndFlush(
            WebSocketFrame.encode(.ping, ByteBuffer(string: "\(pings)")), promise: nil)
    }

    private func disconnect(because reason: String) {
        if isOver { return }
        let details: Fields = ["reason": reason]
        write(["type": "disconnect", "reason": "refresh_requested", "debug_info": details])
        close(.goingAway, reason)
    }

    private func close(_ code: WebSocketCloseCode, _ reason: String) {
        if isOver { return }
        finish()
        channel.writeAndFlush(WebSocketFrame.encodeClose(code, reason: reason), promise: nil)
        channel.close(promise: nil)
    }

    private func finish() {
        if exchange(&isOver, with: true) { return }
        ticker.take()?.cancel()
        (batch, unsent) = (nil, [])
        events.detach(self, of: ticket.bot.user)
    }
}
