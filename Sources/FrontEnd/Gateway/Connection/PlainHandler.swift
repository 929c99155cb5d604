import NIOCore
import NIOHTTP1

/// What a server with a certificate answers to those who speak plain HTTP: where it speaks TLS. A
/// certificate authority gets the proof that it asks for (RFC 8555, section 8.3).
final class PlainHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private static let challenges = "/.well-known/acme-challenge/"
    private let reception: Reception
    private let port: Int
    private var isAnswered = false

    private init(_ reception: Reception, port: Int) {
        self.reception = reception
        self.port = port
    }

    /// Makes the connection one that hears nothing else. `port` speaks TLS; nil: as configured.
    static func add(to channel: any Channel, _ reception: Reception, port: Int? = nil) throws {
        let configuration = reception.configuration
        let pipeline = channel.pipeline.syncOperations
        try pipeline.addHandlers([HTTPResponseEncoder(), configuration.makeDecoder()])
        try pipeline.addHandler(PlainHandler(reception, port: port ?? configuration.port))
        let cut = channel.eventLoop.scheduleTask(in: configuration.headerTimeout) {
            channel.close(promise: nil)
        }
        channel.closeFuture.whenComplete { _ in cut.cancel() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(let head) = unwrapInboundIn(data), !isAnswered else { return }
        isAnswered = true
        respond(to: head).write(context, wrap: wrapOutboundOut)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }

    private func respond(to head: HTTPRequestHead) -> LastAnswer {
        func say(
            _ status: HTTPResponseStatus, _ text: String, _ fields: [(String, String)] = []
        ) -> LastAnswer {
            LastAnswer(
                method: head.method, status: status, type: "text/plain; charset=utf-8",
                body: ByteBuffer(string: text), fields: fields)
        }
        // Probes speak plain HTTP as a rule.
        if head.uri == "/healthz" { return say(.ok, "ok\n") }
        if head.uri.hasPrefix(Self.challenges) {
            let token = UpgradeRules.pathPart(head.uri).dropFirst(Self.challenges.count)
            let proof = reception.answer(toChallenge: String(token))
            return proof.map { say(.ok, $0) } ?? say(.notFound, "no such token\n")
        }
        guard let host = head.headers.first(name: "host").flatMap(Self.name),
            head.uri.hasPrefix("/")
        else { return say(.badRequest, "this server speaks https\n") }
        let place = "https://\(host)\(port == 443 ? "" : ":\(port)")\(head.uri)"
        // A 301 would make a GET of everything.
        let isRead = head.method == .GET || head.method == .HEAD
        return say(
            isRead ? .movedPermanently : .permanentRedirect, "this server speaks https: \(place)\n",
            [("Location", place)])
    }

    /// The host without its port; nil for what is none.
    private static func name(_ authority: String) -> Substring? {
        let name: Substring
        if authority.hasPrefix("["), let end = authority.firstIndex(of: "]") {
            name = authority[...end]
        } else {
            name = authority.prefix { $0 != ":" }
        }
        let isSound = name.utf8.allSatisfy { byte in
            switch byte {
            case 0x30...0x3A, 0x41...0x5B, 0x5D, 0x61...0x7A, 0x2D, 0x2E, 0x5F: true
            default: false
            }
        }
        return name.isEmpty || !isSound ? nil : name
    }
}
