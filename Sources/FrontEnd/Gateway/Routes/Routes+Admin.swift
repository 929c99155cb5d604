import ChatModel
import HTTPTypes
import Hummingbird
import Session

/// The way that every ``AdminRequest`` takes, and the check that an operator asks.
extension Routes {
    typealias AdminReader = @Sendable (Request, GatewayContext) async throws -> AdminRequest

    /// A route that reads a request, checks its right, has the host carry it out, and logs it.
    ///
    /// - Parameter first: a right to check before `read` runs, so that a stranger's body is never
    ///   received. It does not replace the request's own right.
    func admin(
        _ method: HTTPRequest.Method, _ path: RouterPath, checking first: AdminRequest.Right? = nil,
        _ read: @escaping AdminReader
    ) -> Route {
        Route(method, path) { request, context in
            var asker: Identity?
            if let first { asker = try await require(first, request, context, isLocal: true) }
            let asked = try await read(request, context)
            if asked.right != first || asker == nil {
                asker = try await require(asked.right, request, context, isLocal: asked.isLocal)
            }
            let answer = try await audited(asked.auditText, by: asker, context) {
                try await host.administer(asked, by: asker)
            }
            switch answer {
            case .people(let found): return reply(found, to: request, context, by: asker)
            case .programs(let found):
                guard case .programs(let change) = asked else { return Self.noContent }
                return reply(found, to: change, request, context)
            case .json(let object): return try Self.json(object)
            }
        }
    }

    /// The operator's account that asks, or nil for the operator's token. Refuses everybody else.
    ///
    /// - Parameter isLocal: see ``AdminRequest/isLocal``.
    @discardableResult
    func require(
        _ right: AdminRequest.Right, _ request: Request, _ context: GatewayContext,
        isLocal: Bool = false
    ) async throws -> Identity? {
        if !isLocal, Self.bearerToken(request) != nil { try await host.confirmKey() }
        do {
            guard right == .account, let token = Self.bearerToken(request),
                !host.isOperator(token: token)
            else {
                try requireOperatorToken(request)
                return nil
            }
            let identity = try await identity(request, reading: .all)
            let own = try await answer { node.people.people(.account, by: identity, answer: $0) }
            guard case .account(let view) = own, view.account.isOperator else {
                throw ServiceError(.permissionDenied, "only operators may do this")
            }
            return identity
        } catch let error as ServiceError {
            // The line omits what was asked, because anybody can ask for anything.
            audit.note("operator's call", from: context.caller.address, refusal: error)
            throw error
        }
    }

    func requireOperatorToken(_ request: Request) throws(ServiceError) {
        guard let token = Self.bearerToken(request) else {
            throw ServiceError(
                .unauthenticated,
                "this call needs the operator's token, which stands in the file operator-token of "
                    + "the data directory")
        }
        guard host.isOperator(token: token) else {
            throw ServiceError(.unauthenticated, "this is not the operator's token")
        }
    }

    static func json(_ object: any Encodable) throws -> Response {
        text(try AdminAnswer.text(of: object), type: "application/json")
    }
}
