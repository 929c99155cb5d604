import NIOCore
import NIOHTTP1

/// Carries a bot's WebSocket through a relay. One handler stands at the bot's connection and one at
/// the node's, and each writes what it reads to the other.
///
/// The frames pass unchanged, since the relay is the server of one WebSocket and the client of the
/// other. A side is read only while the other has room, so the relay holds next to nothing.
// Both handlers are confined to the one event loop of their channels.
final class Tunnel: ChannelDuplexHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private static let patience = TimeAmount.seconds(10)
    /// What a bot may send before the node has answered.
    private static let earlyBytesMax = 64 << 10

    private let channel: any Channel
    private var other: Tunnel?
    private var early = ByteBuffer()
    private var isReadOwed = false
    private var connect: (@Sendable (Tunnel) -> Void)?

    private init(on channel: any Channel) { self.channel = channel }

    /// The handler for a bot's connection, which opens the node's side once it is added.
    static func make(
        to target: String, at node: UpstreamClient, key: String, seat: CallSeats.Seat,
        on channel: any Channel
    ) -> Tunnel {
        let near = Tunnel(on: channel)
        let request = HTTPRequestHead(
            version: .http1_1, method: .GET, uri: node.upstream.prefix + target,
            headers: ["Host": node.upstream.authority])
        channel.closeFuture.whenComplete { _ in withExtendedLifetime(seat) {} }
        near.connect = { near in
            Task {
                let far = try? await node.connect(on: channel.eventLoop, within: patience) { far in
                    try LinkUpgrade(
                        request, key: key, subprotocol: nil, makeHandler: near.join,
                        failed: { _ in far.close(promise: nil) }
                    ).add(to: far)
                }
                guard let far else { return channel.close(promise: nil) }
                far.closeFuture.whenComplete { _ in channel.close(promise: nil) }
                channel.closeFuture.whenComplete { _ in far.close(promise: nil) }
            }
            channel.eventLoop.scheduleTask(in: patience) {
                if near.other == nil { channel.close(promise: nil) }
            }
        }
        return near
    }

    private func join(_ far: any Channel) -> any ChannelHandler {
        let handler = Tunnel(on: far)
        guard channel.isActive else { return handler }
        (other, handler.other) = (handler, self)
        return handler
    }

    func handlerAdded(context: ChannelHandlerContext) {
        try? channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: false)
        try? channel.syncOptions?.setOption(.autoRead, value: true)
        connect.take()?(self)
        // The node's side: its HTTP encoder goes only after this turn.
        guard let near = other else { return }
        context.eventLoop.execute { [channel] in
            channel.writeAndFlush(exchange(&near.early, with: ByteBuffer()), promise: nil)
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) { other = nil }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        if let other, early.readableBytes == 0 {
            other.channel.writeAndFlush(bytes, promise: nil)
        } else if early.writeBuffer(&bytes) > 0, early.readableBytes > Self.earlyBytesMax {
            context.close(promise: nil)
        }
    }

    func read(context: ChannelHandlerContext) {
        if other?.channel.isWritable == false { isReadOwed = true } else { context.read() }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        guard channel.isWritable, let other, exchange(&other.isReadOwed, with: false) else {
            return
        }
        other.channel.read()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { context.close(promise: nil) }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
