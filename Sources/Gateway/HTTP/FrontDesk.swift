import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore

/// Takes every request to the routes of the node, once it is open.
struct FrontDesk: HTTPResponder {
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

    func respond(to request: Request, context: GatewayContext) async throws -> Response {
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
        context.caller = Caller(
            peer: context.peer, isSecure: reception.configuration.certificate != nil,
            host: request.head.authority, trusted: reception.policy.trustedProxies,
            field: { name in
                HTTPField.Name(name).map { request.headers[values: $0] } ?? []
            })
        if let refusal = reception.crowd.refusal(ofRequestFrom: context.caller.network) {
            return await paused(Problem.response(refusal), context, house)
        }
        return await paused(try await answer(request, context, house), context, house)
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
        _ request: Request, _ context: GatewayContext, _ house: Reception.House
    ) async throws -> Response {
        guard request.method == .head else {
            return try await house.responder.respond(to: request, context: context)
        }
        // A HEAD is answered like the GET of the same path, without the body.
        var head = request.head
        head.method = .get
        return try await house.responder.respond(
            to: Request(head: head, body: request.body), context: context
        ).createHeadResponse()
    }
}
