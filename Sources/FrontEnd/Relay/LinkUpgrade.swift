import ChatModel
import Gateway
import NIOCore
import NIOHTTP1
import WebSocketCodec
import WireProtocol

/// Turns a relay's new connection into a link or a tunnel, or finds out why the node refuses. NIO's
/// upgrade handler asks it for the fields, and passes any other answer on to it.
// Confined to its channel's event loop.
final class LinkUpgrade: @unchecked Sendable, NIOHTTPClientProtocolUpgrader, ChannelInboundHandler,
    RemovableChannelHandler
{
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    let supportedProtocol = "websocket"
    let requiredUpgradeHeaders: [String] = []

    private let request: HTTPRequestHead
    private let key: String
    private let subprotocol: String?
    private let makeHandler: (any Channel) -> any ChannelHandler
    private let failed: (String) -> Void
    private var hasFailed = false
    private var status: UInt = 0
    private var body: [UInt8] = []

    init(
        _ request: HTTPRequestHead, key: String, subprotocol: String?,
        makeHandler: @escaping (any Channel) -> any ChannelHandler,
        failed: @escaping (String) -> Void
    ) {
        self.request = request
        self.key = key
        self.subprotocol = subprotocol
        self.makeHandler = makeHandler
        self.failed = failed
    }

    func add(to channel: any Channel) throws {
        let pipeline = channel.pipeline.syncOperations
        try pipeline.addHTTPClientHandlers(
            leftOverBytesStrategy: .forwardBytes,
            withClientUpgrade: (upgraders: [self], completionHandler: { _ in }))
        try pipeline.addHandler(self)
    }

    func addCustom(upgradeRequestHeaders fields: inout HTTPHeaders) {
        fields.add(name: "Sec-WebSocket-Version", value: WebSocketHandshake.version)
        fields.add(name: "Sec-WebSocket-Key", value: key)
        if let subprotocol { fields.add(name: "Sec-WebSocket-Protocol", value: subprotocol) }
    }

    func shouldAllowUpgrade(upgradeResponse: HTTPResponseHead) -> Bool {
        !hasFailed
            && upgradeResponse.headers["sec-websocket-accept"] == [
                WebSocketHandshake.accept(forKey: key)
            ]
    }

    func upgrade(context: ChannelHandlerContext, upgradeResponse: HTTPResponseHead)
        -> EventLoopFuture<Void>
    {
        context.eventLoop.makeCompletedFuture {
            context.pipeline.syncOperations.removeHandler(self, promise: nil)
            try context.pipeline.syncOperations.addHandler(makeHandler(context.channel))
        }
    }

    func channelActive(context: ChannelHandlerContext) {
        context.write(wrapOutboundOut(.head(request)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head): status = head.status.code
        case .body(let part): body += part.readableBytesView.prefix(4_096 - body.count)
        case .end:
            let detail = ProblemCodec.refusal(json: body)?.detail ?? "it answers \(status)"
            let hint =
                switch status {
                case 300..<400: "; give its https URL"
                case 400: "; a proxy before it must pass on WebSockets at \(RelayFields.path)"
                case 404: "; check the URL"
                default: ""
                }
            failed(detail + hint)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        hasFailed = true
        switch "\(error)" {
        case let text where text.contains("CERTIFICATE_VERIFY_FAILED"):
            failed("its certificate is not trusted; see --upstream-authority")
        case let text where text.contains("handshakeFailed"):
            failed("TLS fails; check that this port speaks https")
        case let text: failed(text)
        }
    }
}
