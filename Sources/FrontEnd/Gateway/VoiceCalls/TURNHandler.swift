import ChatModel
import FoundationEssentials
import NIOCore
import NIOPosix
import Session
import TURN

/// Serves a connection that speaks TURN. Its first signed request names a call. If another node
/// relays that call, the connection becomes a ``Tunnel`` to that node.
final class TURNHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private static let cookie: UInt32 = 0x2112_A442
    /// A STUN indication that begins a connection which a node has passed on. That is not passed on
    /// again, or two nodes that disagree about a call would hand it to each other without end.
    private static let passedMark: [UInt8] =
        [0x00, 0x11, 0, 0, 0x21, 0x12, 0xA4, 0x42] + Array("magpie:relay".utf8)

    private let relay: VoiceRelay
    private let reception: Reception
    private let way: VoiceRelay.Way
    private let client: TURNClient
    private var unread = ByteBuffer()
    /// How many more requests may come unsigned; nil once this node serves the client.
    private var openingsLeft: Int? = 4
    private var watch: RepeatedTask?

    private init(_ relay: VoiceRelay, _ reception: Reception, _ channel: any Channel) {
        let outlet = MediaOutlet(channel)
        (self.relay, self.reception) = (relay, reception)
        (way, client) = (.stream(outlet), relay.open(outlet))
    }

    /// Whether a connection that begins with these bytes speaks TURN.
    static func begins(_ bytes: ByteBuffer) -> Bool {
        bytes.readableBytesView.first.map(TURNFraming.isFirstByte) == true
            && bytes.getInteger(at: bytes.readerIndex + 4) ?? cookie == cookie
    }

    /// Makes a connection that ``Reception`` has admitted one that speaks TURN.
    static func add(
        to channel: any Channel, _ reception: Reception,
        at position: ChannelPipeline.SynchronousOperations.Position = .last
    ) throws {
        let pipeline = channel.pipeline.syncOperations
        guard let house = reception.house else { throw reception.notOpen }
        // Media that has waited in the system's buffer comes too late.
        try channel.syncOptions?.setOption(.tcpOption(GatewayChannel.unsentMark), value: 32 << 10)
        try channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: false)
        try pipeline.addHandler(
            StallHandler(reception.configuration, backlogs: house.loops.backlogs), position: .first)
        if case .relay(let forwarder) = house.back {
            let tunnel = try forwarder.mediaTunnel(for: channel.peer?.network ?? "", on: channel)
            return try pipeline.addHandler(tunnel, position: position)
        }
        guard let relay = house.voiceRelay else { throw reception.notOpen }
        try pipeline.addHandler(TURNHandler(relay, reception, channel), position: position)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let (channel, patience) = (context.channel, reception.configuration.headerTimeout)
        watch = context.eventLoop.scheduleRepeatedTask(initialDelay: patience, delay: patience) {
            [relay, client] _ in
            if !relay.isAllocated(client) { channel.abort() }
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        watch?.cancel()
        relay.remove(client)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        if unread.readableBytes > 0 {
            unread.writeBuffer(&bytes)
            bytes = exchange(&unread, with: ByteBuffer())
        }
        while true {
            switch bytes.withUnsafeReadableBytes({ take(first: $0) }) {
            case .took(let count): bytes.moveReaderIndex(forwardBy: count)
            // The rest is copied, so that it does not keep a large buffer.
            case .wait:
                unread.writeBuffer(&bytes)
                return
            case .close: return context.channel.abort()
            case .pass(let url): return pass(bytes, to: url, context)
            }
        }
    }

    private enum Next {
        case took(Int)
        case wait
        case close
        case pass(toNode: String)
    }

    private func take(first bytes: UnsafeRawBufferPointer) -> Next {
        let framing = TURNFraming(bytes)
        guard case .packet(let count) = framing else {
            return framing == .incomplete ? .wait : .close
        }
        let packet = UnsafeRawBufferPointer(rebasing: bytes[..<count])
        if let left = openingsLeft {
            if !packet.elementsEqual(Self.passedMark) {
                switch TURNOpening(packet, accounts: relay.accounts) {
                case .answer(let demand) where left > 0:
                    openingsLeft = left - 1
                    relay.send(demand, by: way)
                    return .took(count)
                case .unverified where left > 0:
                    openingsLeft = left - 1
                    return relay.receive(packet, from: client, by: way) ? .took(count) : .close
                case .answer, .unverified, .malformed: return .close
                case .username(let username):
                    let seat = CallSeat.parse(username: username)?.seat
                    if let url = seat.flatMap(relay.node.otherNode) { return .pass(toNode: url) }
                }
            }
            openingsLeft = nil
        }
        return relay.receive(packet, from: client, by: way) ? .took(count) : .close
    }

    /// `url` is from the cluster's map. The connection to it needs no TLS: a node takes plain TURN
    /// on every port, browsers have encrypted the media, and no password travels.
    private func pass(_ bytes: ByteBuffer, to url: String, _ context: ChannelHandlerContext) {
        guard let parts = URLComponents(string: url), let name = parts.encodedHost else {
            return context.channel.abort()
        }
        let host = name.filter { $0 != "[" && $0 != "]" }
        let port =
            reception.configuration.callPort?.port ?? parts.port
            ?? (parts.scheme == "https" ? 443 : 80)
        let loop = context.eventLoop
        let tunnel = Tunnel(on: context.channel) { [reception] near in
            try await near.attach(
                ClientBootstrap(group: loop).connectTimeout(Tunnel.patience)
                    .channelInitializer { far in
                        loop.makeCompletedFuture {
                            guard try reception.admit(far) else { throw Reception.full }
                        }
                    }.connect(host: host, port: port).get())
        }
        let pipeline = context.pipeline.syncOperations
        guard (try? pipeline.addHandler(tunnel, position: .after(self))) != nil else { return }
        context.fireChannelRead(wrapInboundOut(ByteBuffer(bytes: Self.passedMark)))
        context.fireChannelRead(wrapInboundOut(bytes))
        pipeline.removeHandler(self, promise: nil)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { context.channel.abort() }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.channel.abort() }
}
