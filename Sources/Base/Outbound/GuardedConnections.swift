package import NIOCore
package import NIOHTTP1
import NIOPosix
package import NIOSSL
import Synchronization

/// Posts to push services and bots, each request on a connection of its own. It follows no redirect
/// and uses no proxy.
///
/// AsyncHTTPClient resolves names itself, and a name may have another address by then than when it
/// was checked. Here the addresses that ``AddressRule`` has passed are the ones connected to.
package final class GuardedConnections: Sendable {
    /// What the other side said.
    package struct Reply: Sendable {
        /// Its status and header fields.
        package let head: HTTPResponseHead
        /// The first bytes of its body.
        package var body: [UInt8] = []
    }

    /// Why there is no reply.
    enum Failure: Error {
        /// Also for a name that does not resolve: users must not learn which names exist inside.
        case noPublicAddress
        case timedOut
        case closed
    }

    /// From the look-up to the end of the reply.
    private static let timeout = TimeAmount.seconds(10)

    private let resolver = HostResolver()
    private let rule: AddressRule
    private let tls: TLSConfiguration
    /// Made on first use: it reads all of the system's authorities.
    private let context = Mutex<NIOSSLContext?>(nil)

    /// `authorities` are trusted beside those of the system.
    package init(rule: AddressRule, authorities: [NIOSSLCertificate]) {
        var tls = TLSConfiguration.outbound
        tls.minimumTLSVersion = .tlsv12
        tls.additionalTrustRoots = [.certificates(authorities)]
        self.tls = tls
        self.rule = rule
    }

    /// Why a request failed, as the end of a sentence about the other side.
    package static func words(_ error: any Error) -> String {
        switch error {
        case Failure.noPublicAddress: "has no public address"
        case Failure.timedOut, ChannelError.connectTimeout: "did not answer in time"
        case NIOSSLError.handshakeFailed, is NIOSSLExtraError:
            "has no valid certificate, or does not speak TLS"
        default: "could not be reached"
        }
    }

    /// Tries once. Of the body of a success it reads up to `answerBytesMax`.
    package func post(
        _ body: [UInt8], to endpoint: WebAddress, headers: HTTPHeaders, answerBytesMax: Int = 0
    ) -> EventLoopFuture<Reply> {
        // Not a loop of the clients: TLS handshakes must not delay their messages.
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        var head = HTTPRequestHead(
            version: .http1_1, method: .POST, uri: endpoint.target,
            headers: [
                "Host": endpoint.authority, "Content-Length": "\(body.count)",
                "Connection": "close",
            ])
        head.headers.add(contentsOf: headers)
        let reply = loop.makePromise(of: Reply.self)
        let deadline = NIODeadline.now() + Self.timeout
        let timer = loop.scheduleTask(deadline: deadline) { reply.fail(Failure.timedOut) }
        reply.futureResult.whenComplete { _ in timer.cancel() }
        resolver.resolve(endpoint, on: loop).flatMap { [self] addresses in
            connect(
                to: rule.permitted(addresses, of: endpoint), of: endpoint, by: deadline, on: loop)
        }
        .flatMapThrowing { [self, head] channel in
            reply.futureResult.whenComplete { _ in channel.close(promise: nil) }
            let pipeline = channel.pipeline.syncOperations
            if endpoint.isSecure { try pipeline.addHandler(try secure(endpoint)) }
            try pipeline.addHTTPClientHandlers()
            try pipeline.addHandler(ReplyHandler(reply, successBytesMax: answerBytesMax))
            channel.write(HTTPClientRequestPart.head(head), promise: nil)
            channel.write(
                HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: body))), promise: nil)
            channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
        }
        .cascadeFailure(to: reply)
        return reply.futureResult
    }

    private func connect(
        to addresses: [SocketAddress], of endpoint: WebAddress, by deadline: NIODeadline,
        on loop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        let left = deadline - .now()
        guard !addresses.isEmpty else { return loop.makeFailedFuture(Failure.noPublicAddress) }
        guard left > .zero else { return loop.makeFailedFuture(Failure.timedOut) }
        return ClientBootstrap(group: loop).connectTimeout(left)
            .resolver(KnownAddresses(addresses: addresses, loop: loop))
            .connect(host: endpoint.host, port: endpoint.port)
    }

    private func secure(_ endpoint: WebAddress) throws -> NIOSSLClientHandler {
        let shared = try context.withLock { context in
            let made = try context ?? NIOSSLContext(configuration: tls)
            context = made
            return made
        }
        // Without a name, the certificate must have the address.
        let name = endpoint.ipAddress == nil ? endpoint.host : nil
        return try NIOSSLClientHandler(context: shared, serverHostname: name)
    }
}

/// Lets SwiftNIO race IPv6 against IPv4 without another look-up.
private struct KnownAddresses: Resolver, Sendable {
    let addresses: [SocketAddress]
    let loop: any EventLoop

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        loop.makeSucceededFuture(Array(addresses.filter { $0.protocol == .inet }.prefix(2)))
    }

    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        loop.makeSucceededFuture(Array(addresses.filter { $0.protocol == .inet6 }.prefix(2)))
    }

    func cancelQueries() {}
}

/// Reads a reply, with a bounded part of its body. That of a failure may tell why.
private final class ReplyHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart

    private static let failureBytesMax = 200

    private let successBytesMax: Int
    private let promise: EventLoopPromise<GuardedConnections.Reply>
    private var reply: GuardedConnections.Reply?

    init(_ promise: EventLoopPromise<GuardedConnections.Reply>, successBytesMax: Int) {
        self.promise = promise
        self.successBytesMax = successBytesMax
    }

    private var bodyBytesMax: Int {
        (reply?.head.status.code ?? 0) / 100 == 2 ? successBytesMax : Self.failureBytesMax
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            reply = GuardedConnections.Reply(head: head)
            if bodyBytesMax == 0 { finish() }
        case .body(let bytes):
            let room = bodyBytesMax - (reply?.body.count ?? 0)
            reply?.body += bytes.readableBytesView.prefix(room)
            if bytes.readableBytes >= room { finish() }
        case .end: finish()
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { finish(error) }

    func channelInactive(context: ChannelHandlerContext) { finish() }

    private func finish(_ error: any Error = GuardedConnections.Failure.closed) {
        if let reply { promise.succeed(reply) } else { promise.fail(error) }
    }
}
