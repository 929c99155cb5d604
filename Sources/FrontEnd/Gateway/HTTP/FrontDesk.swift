import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import NIOCore
import NIOHTTP1
import Platform
import WireProtocol

/// Takes every request to the routes of the node, once it is open.
struct FrontDesk {
    /// The request turned out to be malformed when its answer had begun.
    private struct BrokenRequest: Error {}

    let reception: Reception

    /// First parts of paths that are for operators.
    private static let operatorPaths = ["admin", "metrics", "status"]

    /// Whether a path is another spelling of an operator's, as `//admin/nodes`: proxies keep
    /// strangers away from these by name, so each has one.
    private static func isAlias(_ path: String) -> Bool {
        let parts = path.split(separator: "/")
        guard let first = parts.first, operatorPaths.contains(String(first)) else { return false }
        return path != "/" + parts.joined(separator: "/")
    }

    /// Answers a request. Hummingbird says 400 to an `HTTPParserError`, and closes the connection
    /// after any error.
    func serve(
        _ request: Request, to writer: consuming ResponseWriter, on channel: any Channel,
        _ logger: Logger
    ) async throws {
        var logger = logger
        // `RequestContext.id` reads it from there.
        logger[metadataKey: "hb.request.id"] = .stringConvertible(RequestID())
        let context = GatewayContext(source: .init(channel: channel, logger: logger))
        var response: Response
        do {
            response = try await respond(to: request, context: context)
        } catch let error where !(error is HTTPParserError) {
            response = Problem.response(Problem.serviceError(error, id: context.id, logger))
        }
        response.headers[.date] = reception.date.text(nowMs: LinuxClock().wallMilliseconds())
        do {
            try await writer.write(response: response.head, body: response.body)
        } catch is HTTPParserError {
            throw BrokenRequest()
        }
    }

    private func respond(to request: Request, context: GatewayContext) async throws -> Response {
        let crossOrigin = CrossOrigin(
            isOptions: request.method == .options, field: { request.headers[values: $0] },
            accepted: { reception.origins })
        var response =
            crossOrigin?.isPreflight == true
            ? Response(status: .noContent) : try await admit(request, context)
        for field in crossOrigin?.fields ?? []
        where !response.headers[values: field.name].contains(field.value) {
            response.headers.append(field)
        }
        return response
    }

    private func admit(_ request: Request, _ context: GatewayContext) async throws -> Response {
        guard let house = reception.house else { return Problem.response(reception.notOpen) }
        guard !Self.isAlias(request.uri.path) else {
            return Problem.response(ServiceError(.notFound, "there is nothing at this path"))
        }
        var context = context
        guard let caller = caller(of: request, peer: context.peer) else {
            return Problem.response(RelayDesk.unknownToken)
        }
        context.caller = caller
        if let refusal = reception.crowd.refusal(ofRequestFrom: context.caller.network) {
            return await paused(Problem.response(refusal), context, house)
        }
        switch house.back {
        case .node(_, let routes, _):
            return await paused(try await answer(request, context, routes), context, house)
        case .relay(let forwarder):
            let client = RelayClient(
                address: caller.network.isEmpty ? nil : caller.address, network: caller.network,
                baseURL: caller.baseURL(publicURL: house.publicURL, reception.configuration),
                isLocal: caller.isLocal)
            return try await ProblemMiddleware().handle(request, context: context) { request, _ in
                try await forwarder.respond(to: request, from: client)
            }
        }
    }

    /// Nil for a request that claims to come through a relay and has no valid token.
    private func caller(of request: Request, peer: IPAddress?) -> Caller? {
        let field = { (name: String) in
            HTTPField.Name(name).map { request.headers[values: $0] } ?? []
        }
        let policy = reception.policy
        guard let token = field(RelayFields.token).first else {
            return Caller(
                peer: peer, isSecure: reception.configuration.certificate != nil,
                host: request.head.authority, trusted: policy.trustedProxies, field: field)
        }
        guard policy.admitsRelay(token), let url = field(RelayFields.url).first else { return nil }
        return Caller(
            relayURL: url, client: field(RelayFields.client).first.flatMap { IPAddress($0) })
    }

    /// A refusal for asking too much takes its time.
    private func paused(
        _ response: Response, _ context: GatewayContext, _ house: Reception.House
    ) async -> Response {
        if response.status == .tooManyRequests {
            await context.pause(reception.refusalPause(in: house))
        }
        return response
    }

    private func answer(
        _ request: Request, _ context: GatewayContext, _ routes: any HTTPResponder<GatewayContext>
    ) async throws -> Response {
        if request.method == .post, CallEnvelope.isPosted(to: request.uri.path) {
            return try await ProblemMiddleware().handle(request, context: context) { request, _ in
                try await routes.respond(to: opened(request, context), context: context)
            }
        }
        var head = request.head
        do { head.method = try Tus.method(of: head) } catch { return Problem.response(error) }
        // A HEAD is answered like the GET of the same path, without the body.
        if head.method == .head { head.method = .get }
        let routed =
            head.method == request.method ? request : Request(head: head, body: request.body)
        let response = try await routes.respond(to: routed, context: context)
        return request.method == .head ? response.createHeadResponse() : response
    }

    /// The request inside an envelope.
    private func opened(_ request: Request, _ context: GatewayContext) async throws -> Request {
        let bytes = try await request.wholeBody(upTo: reception.configuration.bodyBytesMax, context)
        guard let call = CallEnvelope(path: request.uri.path, body: bytes).call,
            let method = HTTPRequest.Method(call.method)
        else {
            throw ServiceError.invalid(
                "body", "must begin with a method and the rest of a URL, as in GET ?query=ada")
        }
        var head = request.head
        head.method = method
        head.path = call.target
        head.headerFields[.contentLength] = String(call.body.count)
        let inner = Request(head: head, body: RequestBody(buffer: ByteBuffer(bytes: call.body)))
        guard !Self.isAlias(inner.uri.path) else {
            throw ServiceError(.notFound, "there is nothing at this path")
        }
        return inner
    }
}
