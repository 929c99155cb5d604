import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import Testing

@testable import ACME
@testable import Secrets

/// An authority for one customer, on a free port of this machine. It is as strict as RFC 8555 with
/// what it gets: signatures, nonces, addresses and proofs must be right.
final class TestAuthority: Sendable {
    struct Reply: Sendable {
        var status = 200
        var headers: [String: String] = [:]
        var body = ""

        static func problem(
            _ kind: String, _ detail: String, status: Int = 400, headers: [String: String] = [:]
        ) -> Reply {
            Reply(
                status: status, headers: headers,
                body: #"{"type":"urn:ietf:params:acme:error:\#(kind)","detail":"\#(detail)"}"#)
        }
    }

    /// The moment at which another node of the same account is quicker.
    enum Rival: CaseIterable {
        /// It begins the challenge, which cannot be begun twice.
        case proves
        /// It finalizes the order before this node sees that it is ready, or just after that.
        case finalizesEarly, finalizesLate
    }

    private struct State {
        var rivals: [Rival] = []
        var rival: Rival?
        var nonces: Set<String> = []
        var nonceCount = 0
        var customer: (x: [UInt8], y: [UInt8])?
        var names: [String] = []
        var proven: Set<String> = []
        var certificate: String?
        var issuingSeconds: Int64 = 0
        var issuedAt: Int64 = 0
        var orderTimes: [Int64] = []
        var requestCount = 0
        var validity: (from: Int64, until: Int64) = (-3_600, 90 * 86_400)
        var site: @Sendable (_ token: String) -> String? = { _ in nil }
        var instead: @Sendable (_ path: String) -> Reply? = { _ in nil }
    }

    private let state = Mutex(State())
    private let machine: TestMachine
    private let port = Mutex(0)
    private let channel = Mutex<(any Channel)?>(nil)

    init(_ machine: TestMachine) async throws {
        self.machine = machine
        let opened = try await Listener.start { self.reply($0, $1, $2) }
        port.withLock { $0 = opened.localAddress?.port ?? 0 }
        channel.withLock { $0 = opened }
    }

    /// Closes the port.
    func stop() async { try? await channel.withLock { $0 }?.close() }

    var url: String { "http://127.0.0.1:\(port.withLock { $0 })" }
    var directory: String { url + "/directory" }
    /// When certificates were ordered, in seconds after the machine's start.
    var orderTimes: [Int64] { state.withLock { $0.orderTimes.map { $0 - TestMachine.start } } }
    var requestCount: Int { state.withLock { $0.requestCount } }

    /// From when until when certificates are valid, in seconds after they are made.
    func setValidity(from: Int64, until: Int64) {
        state.withLock { $0.validity = (from, until) }
    }

    /// How long an order stays `processing`. Meanwhile it asks to be looked at every three seconds.
    func setIssuing(seconds: Int64) { state.withLock { $0.issuingSeconds = seconds } }

    /// The next orders are shared with these rivals, one each.
    func setRivals(_ rivals: [Rival]) { state.withLock { $0.rivals = rivals } }

    /// What all names' servers answer to a challenge.
    func setSite(_ site: @escaping @Sendable (_ token: String) -> String?) {
        state.withLock { $0.site = site }
    }

    /// What is answered in the place of the right thing, where it is not nil.
    func setInstead(_ instead: @escaping @Sendable (_ path: String) -> Reply?) {
        state.withLock { $0.instead = instead }
    }

    // MARK: Answers

    private func reply(_ method: HTTPMethod, _ path: String, _ body: [UInt8]) -> Reply {
        state.withLock { state in
            state.requestCount += 1
            var reply: Reply
            do {
                reply = try answer(method, path, body, &state)
            } catch {
                reply = .problem("malformed", "\(error)")
            }
            state.nonceCount += 1
            state.nonces.insert("nonce-\(state.nonceCount)")
            reply.headers["Replay-Nonce"] = "nonce-\(state.nonceCount)"
            return reply
        }
    }

    private struct Malformed: Error { var what: String }

    private func answer(
        _ method: HTTPMethod, _ path: String, _ body: [UInt8], _ state: inout State
    ) throws -> Reply {
        let path = String(path.prefix { $0 != "?" })
        if path == "/order" { state.orderTimes.append(machine.now) }
        if let instead = state.instead(path) { return instead }
        if path == "/directory" {
            return Reply(
                body: """
                    {"newNonce":"\(url)/nonce","newAccount":"\(url)/account",\
                    "newOrder":"\(url)/order","meta":{"termsOfService":"data:,"}}
                    """)
        }
        if path == "/nonce" { return Reply() }
        guard method == .POST else { throw Malformed(what: "\(method) \(path)") }
        guard let payload = try open(body, path, &state) else {
            return .problem("badNonce", "used before")
        }
        let name = String(path.split(separator: "/").last ?? "")
        switch path.split(separator: "/").first {
        case "account":
            return Reply(status: 201, headers: ["Location": "\(url)/account/1"], body: "{}")
        case "order":
            if name == "order" {
                let identifiers = payload["identifiers"] as? [[String: String]] ?? []
                state.names = identifiers.compactMap { $0["value"] }
                state.proven = []
                state.certificate = nil
                state.rival = state.rivals.popLast()
            }
            let headers = ["Location": "\(url)/order/1", "Retry-After": "3"]
            return Reply(status: 201, headers: headers, body: order(state))
        case "proof": return Reply(body: proof(of: name, state))
        case "challenge":
            let expected = try Self.token + "." + thumbprint(state)
            if state.site(Self.token) == expected { state.proven.insert(name) }
            if state.rival == .finalizesEarly { state.certificate = "for another key" }
            return state.rival == .proves ? .problem("malformed", "begun") : Reply(body: "{}")
        case "finalize" where state.rival == .finalizesLate:
            return .problem("orderNotReady", "finalized", status: 403)
        case "finalize":
            let request = Base64URL.decode(payload["csr"] as? String ?? "") ?? []
            state.certificate = try TestCrypto.certificate(
                for: request, from: machine.now + state.validity.from,
                until: machine.now + state.validity.until)
            state.issuedAt = machine.now + state.issuingSeconds
            return Reply(body: order(state))
        case "certificate": return Reply(body: state.certificate ?? "")
        default: return .problem("malformed", "no such thing", status: 404)
        }
    }

    private static let token = "evaGxfADs6pSRb2LAv9IZf17Dt3juxGJ"

    private func order(_ state: State) -> String {
        let proofs = state.names.map { #""\#(url)/proof/\#($0)""# }.joined(separator: ",")
        let isProven = state.proven.isSuperset(of: state.names)
        let finalized = machine.now < state.issuedAt ? "processing" : "valid"
        let status = state.certificate != nil ? finalized : isProven ? "ready" : "pending"
        return """
            {"status":"\(status)","authorizations":[\(proofs)],"finalize":"\(url)/finalize/1",\
            "certificate":"\(url)/certificate/1"}
            """
    }

    private func proof(of name: String, _ state: State) -> String {
        """
        {"status":"\(state.proven.contains(name) ? "valid" : "pending")",\
        "identifier":{"type":"dns","value":"\(name)"},"challenges":[\
        {"type":"dns-01","url":"\(url)/x","token":"x"},\
        {"type":"http-01","url":"\(url)/challenge/\(name)","token":"\(Self.token)"}]}
        """
    }

    // MARK: Signed requests

    private func thumbprint(_ state: State) throws -> String {
        let (x, y) = try #require(state.customer)
        let key = #"{"crv":"P-256","kty":"EC","x":"\#(Base64URL.encode(x))","#
        return Base64URL.encode(
            SHA256.hash(Array((key + #""y":"\#(Base64URL.encode(y))"}"#).utf8)))
    }

    /// The payload of a request that is signed as it must be; nil when its nonce is no good.
    private func open(
        _ body: [UInt8], _ path: String, _ state: inout State
    ) throws -> [String: Any]? {
        let message = try #require(
            JSONSerialization.jsonObject(with: Data(body)) as? [String: String])
        let protected = message["protected"] ?? ""
        let payload = message["payload"] ?? ""
        let header = try #require(
            JSONSerialization.jsonObject(with: Data(Base64URL.decode(protected) ?? []))
                as? [String: Any])
        guard header["alg"] as? String == "ES256", header["url"] as? String == url + path else {
            throw Malformed(what: "header \(header)")
        }
        if path == "/account" {
            let key = header["jwk"] as? [String: String] ?? [:]
            state.customer = (
                Base64URL.decode(key["x"] ?? "") ?? [], Base64URL.decode(key["y"] ?? "") ?? []
            )
        } else if header["kid"] as? String != "\(url)/account/1" || header["jwk"] != nil {
            throw Malformed(what: "account of \(header)")
        }
        let (x, y) = try #require(state.customer)
        let signature = Base64URL.decode(message["signature"] ?? "") ?? []
        guard
            try TestCrypto.isSignature(
                signature, of: Array("\(protected).\(payload)".utf8), x: x, y: y)
        else { throw Malformed(what: "signature") }
        guard state.nonces.remove(header["nonce"] as? String ?? "") != nil else { return nil }
        let bytes = Base64URL.decode(payload) ?? []
        if bytes.isEmpty { return [:] }
        return try JSONSerialization.jsonObject(with: Data(bytes)) as? [String: Any]
    }
}

/// Collects a request, and writes what it is given for it.
final class Listener: ChannelInboundHandler {
    typealias Answer = @Sendable (HTTPMethod, String, [UInt8]) -> TestAuthority.Reply
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let reply: Answer
    private var head: HTTPRequestHead?
    private var body: [UInt8] = []

    private init(_ reply: @escaping Answer) { self.reply = reply }

    /// Serves on a free port of this machine.
    static func start(_ reply: @escaping Answer) async throws -> any Channel {
        try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(Listener(reply))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            self.head = head
            body = []
        case .body(let part): body += part.readableBytesView
        case .end:
            guard let head else { return }
            let reply = reply(head.method, head.uri, body)
            // Without a length, the answer to HEAD has an empty chunk behind it: the stray bytes of
            // a careless server.
            var headers = HTTPHeaders(reply.headers.map { ($0.key, $0.value) })
            if head.method != .HEAD {
                headers.add(name: "Content-Length", value: "\(reply.body.utf8.count)")
            }
            context.write(
                wrapOutboundOut(
                    .head(
                        HTTPResponseHead(
                            version: .http1_1, status: .init(statusCode: reply.status),
                            headers: headers))), promise: nil)
            if head.method != .HEAD {
                context.write(
                    wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: reply.body)))),
                    promise: nil)
            }
            context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        }
    }
}
