import Bytes
package import NIOCore
package import RelayLink
import WebSocketCodec

/// Carries the frames of a ``LinkEnd`` as the binary messages of a WebSocket, at either end.
///
/// Frames are taken only while the connection has room, so they wait in the end's bounded queue.
/// Time is counted in ticks, so that a pause of this process is not held against the other.
package final class LinkHandler: ChannelInboundHandler, RemovableChannelHandler {
    /// Bytes come in.
    package typealias InboundIn = ByteBuffer
    /// Bytes go out.
    package typealias OutboundOut = ByteBuffer

    /// The event by which an end says that it has a frame.
    private struct Wake {}

    private static let tick = TimeAmount.milliseconds(500)
    private static let silentTicksMax = 6
    private static let stalledTicksMax = 60
    private static let flushBytes = 64 << 10

    private let end: any LinkEnd
    private let check: () throws -> Void
    private let ended: (_ reason: String) -> Void
    private var decoder: WebSocketDecoder
    private var masks: SplitMix64?
    private var ticker: RepeatedTask?
    private var silentTicks = 0
    private var stalledTicks = 0
    private var isOver = false

    /// - Parameters:
    ///   - maskSeed: given at the relay, which is the WebSocket's client.
    ///   - check: called at each tick and read; what it throws ends the link.
    package init(
        _ end: any LinkEnd, maskSeed: UInt64?, check: @escaping () throws -> Void,
        ended: @escaping (_ reason: String) -> Void
    ) {
        self.end = end
        self.check = check
        self.ended = ended
        masks = maskSeed.map { SplitMix64(seed: $0) }
        decoder =
            maskSeed == nil
            ? WebSocketDecoder(
                role: .server, limits: .init(frameBytesMax: LinkLimits.upwardBytesMax))
            : WebSocketDecoder(
                role: .client, limits: .init(frameBytesMax: LinkLimits.downwardBytesMax))
    }

    /// What an end calls, on any thread, to wake the handler of a channel.
    package static func waker(of channel: any Channel) -> @Sendable () -> Void {
        { channel.eventLoop.execute { channel.pipeline.fireUserInboundEventTriggered(Wake()) } }
    }

    /// Begins to tick and to send.
    package func handlerAdded(context: ChannelHandlerContext) {
        try? context.channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: false)
        try? context.channel.syncOptions?.setOption(.autoRead, value: true)
        let turn = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        ticker = context.eventLoop.scheduleRepeatedTask(initialDelay: Self.tick, delay: Self.tick) {
            _ in
            turn.value.0.tick(turn.value.1)
        }
        send(context)
    }

    /// The channel has closed.
    package func handlerRemoved(context: ChannelHandlerContext) {
        finish("the connection has closed")
    }

    /// Hands whole messages to the end.
    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        silentTicks = 0
        var input = unwrapInboundIn(data)
        do {
            while !isOver, let event = try decoder.next(from: &input) {
                switch event {
                case .binary(let payload): try end.receive([UInt8](buffer: payload))
                case .text: throw LinkError("a frame is text")
                case .close(_, let reason): throw LinkError("the other end says: \(reason)")
                case .ping(let payload): pong(payload, context)
                case .pong: break
                }
            }
            if !isOver { try check() }
        } catch {
            close(context, error is LinkError ? "\(error)" : "a frame cannot be read: \(error)")
        }
    }

    /// Goes on sending when there is room again.
    package func channelWritabilityChanged(context: ChannelHandlerContext) {
        guard context.channel.isWritable else { return }
        stalledTicks = 0
        Self.waker(of: context.channel)()
    }

    /// Sends when the end wakes it, and closes when the process stops.
    package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is Wake { return send(context) }
        if event is ChannelShouldQuiesceEvent { close(context, "the server stops") }
        context.fireUserInboundEventTriggered(event)
    }

    /// Any error ends the link.
    package func errorCaught(context: ChannelHandlerContext, error: any Error) {
        close(context, "\(error)")
    }

    private func send(_ context: ChannelHandlerContext) {
        defer { context.flush() }
        var unflushedBytes = 0
        while !isOver, context.channel.isWritable, let frame = end.nextFrame() {
            let mask = nextMask()
            let message = WebSocketFrame.encode(.binary, frame.span, mask: mask)
            context.write(wrapOutboundOut(message), promise: nil)
            // TLS keeps writes until a flush, so only then does the channel say that it is full.
            unflushedBytes += message.readableBytes
            if unflushedBytes >= Self.flushBytes {
                context.flush()
                unflushedBytes = 0
            }
        }
    }

    private func tick(_ context: ChannelHandlerContext) {
        silentTicks += 1
        if !context.channel.isWritable { stalledTicks += 1 }
        do {
            if silentTicks > Self.silentTicksMax {
                throw LinkError("nothing was heard for 3 seconds")
            }
            if stalledTicks > Self.stalledTicksMax {
                throw LinkError("the link was stuck for 30 seconds")
            }
            try check()
            pong(ByteBuffer(), context)
        } catch {
            close(context, "\(error)")
        }
    }

    /// A pong that nobody asked for is a heartbeat (RFC 6455, section 5.5.3).
    private func pong(_ payload: ByteBuffer, _ context: ChannelHandlerContext) {
        guard context.channel.isWritable else { return }
        context.writeAndFlush(
            wrapOutboundOut(WebSocketFrame.encode(.pong, payload, mask: nextMask())), promise: nil)
    }

    private func nextMask() -> WebSocketMask? {
        guard let word = masks?.next() else { return nil }
        return WebSocketMask(UInt32(truncatingIfNeeded: word))
    }

    private func close(_ context: ChannelHandlerContext, _ reason: String) {
        if isOver { return }
        finish(reason)
        let goodbye = WebSocketFrame.encodeClose(.goingAway, reason: reason, mask: nextMask())
        context.writeAndFlush(wrapOutboundOut(goodbye), promise: nil)
        context.close(promise: nil)
    }

    private func finish(_ reason: String) {
        if exchange(&isOver, with: true) { return }
        ticker.take()?.cancel()
        end.close()
        ended(reason)
    }
}
