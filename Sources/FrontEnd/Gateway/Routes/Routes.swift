import ChatModel
import Encodings
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import Session
import WireProtocol

/// The HTTP calls of the client protocol. Each reads its request, asks the node one thing and
/// writes the answer; what the calls mean is decided behind ``NodePorts``.
struct Routes: Sendable {
    typealias Handler = @Sendable (Request, GatewayContext) async throws -> Response

    let node: NodePorts
    let host: any GatewayHost
    let reception: Reception
    let audit: Audit

    var configuration: GatewayConfiguration { reception.configuration }
    var limits: Limits { node.sockets.facts.limits }

    /// A router with every call. A known path says which methods it takes when it is asked with
    /// OPTIONS, and refuses the others with 405.
    func router() -> Router<GatewayContext> {
        let router = Router(context: GatewayContext.self)
        router.add(middleware: ProblemMiddleware())
        let table = [
            accountCalls, userCalls, conversationCalls, searchCalls, mediaCalls, resumableCalls,
            peopleCalls, providerCalls, pushCalls, adminUserCalls, healthCalls, clusterCalls,
            transferCalls, encryptionCalls, programCalls, slackCalls, secondFactorCalls,
        ].flatMap(\.self)
        var methods: [(path: RouterPath, methods: [HTTPRequest.Method])] = []
        for call in table + [documentCall(table)] {
            router.on(call.path, method: call.method, use: call.handler)
            if let index = methods.firstIndex(where: { $0.path == call.path }) {
                methods[index].methods.append(call.method)
            } else {
                methods.append((call.path, [call.method]))
            }
        }
        for path in ["/", "/**"] as [RouterPath] {
            router.on(path, method: .get) { try staticFile($0, $1) }
            methods.append((path, [.get]))
        }
        for (path, known) in methods {
            // Every GET is a HEAD too, see FrontDesk.
            let all =
                known.filter { $0 != .options } + (known.contains(.get) ? [.head] : []) + [.options]
            let allowed = all.map(\.rawValue).joined(separator: ", ")
            if !known.contains(.options) {
                router.on(path, method: .options) { _, _ in
                    Response(status: .noContent, headers: [.allow: allowed])
                }
            }
            for method in Self.refusable where !known.contains(method) {
                router.on(path, method: method, use: Self.refuse(allowed))
            }
        }
        return router
    }

    private static let refusable: [HTTPRequest.Method] = [.get, .post, .put, .patch, .delete]

    private static func refuse(_ allowed: String) -> Handler {
        { _, _ in
            var response = Problem.response(
                ServiceError(.methodNotAllowed, "this path takes \(allowed)"))
            response.headers[.allow] = allowed
            return response
        }
    }

    private func staticFile(_ request: Request, _ context: GatewayContext) throws(ServiceError)
        -> Response
    {
        let name = request.uri.path == "/" ? "/index.html" : request.uri.path
        let nodeURLs = reception.house?.nodeURLs() ?? []
        let clusterFiles = context.caller.relayURL == nil ? configuration.clusterFiles : nil
        let file = clusterFiles?(nodeURLs)[name] ?? configuration.staticFiles[name]
        guard let file else { throw ServiceError(.notFound, "there is nothing at this path") }
        guard let relayURL = context.caller.relayURL else {
            return file.response(
                to: request, isSecure: configuration.certificate != nil, origins: reception.origins)
        }
        return file.response(
            to: request, isSecure: context.caller.isSecure,
            origins: Origins(policy: GatewayPolicy(), publicURL: relayURL))
    }

    // MARK: Reading requests

    /// A body that is a message of the schema, and its encoding.
    func wireBody(_ request: Request) async throws -> (bytes: [UInt8], encoding: WireEncoding) {
        let bytes = try await body(request)
        guard let encoding = WireEncoding(contentType: request.headers[.contentType], body: bytes)
        else {
            throw ServiceError(
                .unsupportedMediaType, "bodies are application/json or application/x-protobuf")
        }
        return (bytes, encoding)
    }

    /// The whole body, within the limit.
    func body(_ request: Request, bytesMax: Int? = nil) async throws -> [UInt8] {
        try await Self.body(request, upTo: bytesMax ?? configuration.bodyBytesMax)
    }

    static func body(_ request: Request, upTo bytesMax: Int) async throws -> [UInt8] {
        var tooLarge: ServiceError {
            ServiceError(.tooLarge, "the body is above \(bytesMax) bytes")
        }
        if request.headers[.contentLength].flatMap(UInt64.init) ?? 0 > bytesMax { throw tooLarge }
        return try await Self.receiving {
            do {
                return [UInt8](buffer: try await request.body.collect(upTo: bytesMax))
            } catch is NIOTooManyBytesError {
                throw tooLarge
            }
        }
    }

    static let brokenBody = ServiceError(.invalidArgument, "the body breaks off, or is no HTTP")

    /// Runs what takes a request's body. What fails there beside our own refusals is the client's
    /// doing, as a connection that breaks off or chunks that are none.
    static func receiving<Value>(_ read: () async throws -> Value) async throws -> Value {
        do {
            return try await read()
        } catch  where error is ServiceError || error is any HTTPResponseError {
            throw error
        } catch {
            throw brokenBody
        }
    }

    /// Who asks, by the bearer token. `scope` is what the route will read.
    func identity(_ request: Request, reading scope: ReadScope = .slots([])) async throws
        -> Identity
    {
        let token = try Self.requiredToken(request)
        return try await answer {
            node.signIns.authenticate(.token(token), reading: scope, answer: $0)
        }
    }

    /// Who asks, and the identifier in the path whose rows the route will read.
    func identity<Kind>(
        _ request: Request, _ context: GatewayContext, reading name: String
    ) async throws -> (Identity, Identifier<Kind>) {
        // A bad token is refused before a bad path.
        let id: Identifier<Kind>? = try? context.identifier(name)
        let identity = try await identity(request, reading: .slots(id.map { [$0.slot] } ?? []))
        return (identity, try id ?? context.identifier(name))
    }

    static func requiredToken(_ request: Request) throws(ServiceError) -> String {
        guard let token = bearerToken(request) else {
            throw ServiceError(.unauthenticated, "Authorization: Bearer TOKEN is missing")
        }
        return token
    }

    /// The token of `Authorization: Bearer TOKEN`.
    static func bearerToken(_ request: Request) -> String? {
        bearerToken(in: request.headers[.authorization])
    }

    static func bearerToken(in field: String?) -> String? {
        let parts = (field ?? "").utf8.split(separator: UInt8(ascii: " "))
        guard parts.count == 2, Substring(parts[0]).lowercased() == "bearer" else { return nil }
        return String(parts[1])
    }

    /// A query parameter.
    func query(_ request: Request, _ name: String) -> String? {
        Form(query: request.uri.query)[name]
    }

    /// A query parameter that is true or false; false if it is absent.
    func flag(_ request: Request, _ name: String) throws(ServiceError) -> Bool {
        guard let flag = Bool(query(request, name) ?? "false") else {
            throw ServiceError(.invalidArgument, "\(name): true or false")
        }
        return flag
    }

    /// A query parameter that counts.
    func number(_ request: Request, _ name: String) throws(ServiceError) -> UInt64? {
        try Form(query: request.uri.query).number(name)
    }

    /// `limit`, 1…max.
    func limit(
        _ request: Request, max: Int, default standard: Int
    ) throws(ServiceError) -> Int {
        guard let value = try number(request, "limit") else { return standard }
        guard let limit = Int(exactly: value), (1...max).contains(limit) else {
            throw ServiceError(.invalidArgument, "limit: must be 1…\(max)")
        }
        return limit
    }

    /// Identifiers separated by commas, or in a parameter that is repeated.
    func identifiers<Kind>(
        _ request: Request, _ name: String, max: Int
    ) throws(ServiceError) -> [Identifier<Kind>]? {
        let texts = Form(query: request.uri.query).all(name)
        guard !texts.isEmpty else { return nil }
        let parts = texts.flatMap { $0.split(separator: ",") }
        guard parts.count <= max else {
            throw ServiceError(.invalidArgument, "\(name): more than \(max)")
        }
        var ids: [Identifier<Kind>] = []
        for part in parts {
            guard let id = Identifier<Kind>(part) else {
                throw ServiceError(.invalidArgument, "\(name): is not a list of UUIDs")
            }
            ids.append(id)
        }
        return ids
    }

    // MARK: Writing answers

    /// The encoder of the answer that the request asks for.
    func encoder(_ request: Request) -> (HTTPAnswerEncoder, WireEncoding) {
        let encoding = WireEncoding.forAnswer(
            accept: request.headers[.accept], contentType: request.headers[.contentType])
        return (HTTPAnswerEncoder(encoding, links: node.sockets.links), encoding)
    }

    /// An answer with a body, never kept by caches. Writing a long one is work for its asker, too.
    func reply(
        _ request: Request, _ status: HTTPResponse.Status = .ok, by asker: Identity? = nil,
        _ make: (HTTPAnswerEncoder) -> [UInt8]
    ) -> Response {
        let start = NIODeadline.now()
        defer {
            let spent = (NIODeadline.now() - start).nanoseconds / 1_000
            if let asker { node.sockets.charge(asker.user, microseconds: Int(spent)) }
        }
        let (encoder, encoding) = encoder(request)
        return Response(
            status: status,
            headers: [.contentType: encoding.contentType, .cacheControl: "no-store"],
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: make(encoder))))
    }

    /// 204.
    static let noContent = Response(status: .noContent)

    /// The URL by which the client reached this node, without a slash at the end.
    func baseURL(_ context: GatewayContext) -> String {
        context.caller.baseURL(publicURL: node.sockets.facts.publicURL, configuration)
    }

    /// Where this client opens its WebSocket: at the user's home, or at the relay that it uses.
    func websocketURL(_ context: GatewayContext, of user: UserID, isSigningIn: Bool) -> String {
        let home = host.home(of: user, isSigningIn: isSigningIn).map(\.url) ?? ""
        let base = home.isEmpty || context.caller.relayURL != nil ? baseURL(context) : home
        return (base.hasPrefix("https") ? "wss" + base.dropFirst(5) : "ws" + base.dropFirst(4))
            + UpgradeRules.path
    }

    /// The nodes a client may use. None of them leads past a relay.
    func nodes(_ context: GatewayContext) -> [NodeView] {
        if let url = context.caller.relayURL {
            return [NodeView(id: "relay", url: url, load: 0, isSelf: true)]
        }
        return host.nodes().map { node in
            var node = node
            if node.url.isEmpty { node.url = baseURL(context) }
            return node
        }
    }
}
