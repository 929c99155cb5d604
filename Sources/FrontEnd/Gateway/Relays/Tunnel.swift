package import NIOCore

/// Carries a connection on to a node: a bot's WebSocket, or the media of a call. One handler stands
/// at the client's connection and one at the node's, and each writes what it reads to the other.
///
/// A side is read only while the other has room, so the tunnel holds next to nothing.
// Both handlers are confined to the one event loop of their channels.
package final class Tunnel: ChannelDuplexHandler, @unchecked Sendable {
    /// Bytes, unchanged.
    package typealias InboundIn = ByteBuffer
    /// The same.
    package typealias OutboundIn = ByteBuffer
    /// Opens the connection to the node, and gives it the handler of ``join(_:)``.
    package typealias Connect = @Sendable (_ near: Tunnel) async throws -> any Channel

    /// How long the node may take to answer.
    package static let patience = TimeAmount.seconds(10)
    /// What a client may send before the node has answered.
    private static let earlyBytesMax = 64 << 10

    private let channel: any Channel
    private var other: Tunnel?
    private var early = ByteBuffer()
    private var isReadOwed = false
    private var connect: Connect?

    /// The handler for a client's connection, which opens the node's side once it is added.
    package init(on channel: any Channel, connect: Connect?) {
        (self.channel, self.connect) = (channel, connect)
    }

    private func open(by connect: @escaping Connect) {
        Task { [self, channel] in
            guard let far = try? await connect(self) else { return channel.close(promise: nil) }
            far.closeFuture.whenComplete { _ in channel.close(promise: nil) }
            channel.closeFuture.whenComplete { _ in far.close(promise: nil) }
        }
        channel.eventLoop.scheduleTask(in: Self.patience) { [self] in
            if other == nil { channel.close(promise: nil) }
        }
    }

    /// Joins an open connection to a node that says nothing until it is asked.
    package func attach(_ far: any Channel) async throws -> any Channel {
        try await far.eventLoop.submit {
            try far.pipeline.syncOperations.addHandler(self.join(far))
        }
        .get()
        return far
    }

    /// The handler for the node's side, which must be on the same event loop.
    package func join(_ far: any Channel) -> any ChannelHandler {
        let handler = Tunnel(on: far, connect: nil)
        guard channel.isActive else { return handler }
        (other, handler.other) = (handler, self)
        return handler
    }

    /// Opens the node's side, or sends it what has come meanwhile.
    package func handlerAdded(context: ChannelHandlerContext) {
        try? channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: false)
        try? channel.syncOptions?.setOption(.autoRead, value: true)
        if let connect = connect.take() { open(by: connect) }
        // The node's side: an HTTP encoder goes only after this turn.
        guard let near = other else { return }
        context.eventLoop.execute { [channel] in
            channel.writeAndFlush(exchange(&near.early, with: ByteBuffer()), promise: nil)
        }
    }

    /// Lets go of the other side.
    package func handlerRemoved(context: ChannelHandlerContext) { other = nil }

    /// Passes bytes on, or keeps them until the node has answered.
    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        if let other, early.readableBytes == 0 {
            other.channel.writeAndFlush(bytes, promise: nil)
        } else if early.writeBuffer(&bytes) > 0, early.readableBytes > Self.earlyBytesMax {
            context.close(promise: nil)
        }
    }

    /// Reads only while the other side has room.
    package func read(context: ChannelHandlerContext) {
        if other?.channel.isWritable == false { isReadOwed = true } else { context.read() }
    }

    /// Lets the other side read again.
    package func channelWritabilityChanged(context: ChannelHandlerContext) {
        guard channel.isWritable, let other, exchange(&other.isReadOwed, with: false) else {
            return
        }
        other.channel.read()
    }

    /// Closes when the server stops.
    package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { context.close(promise: nil) }
        context.fireUserInboundEventTriggered(event)
    }

    /// Closes.
    package func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
