import ChatModel
import Encodings
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import Routing
import Session
import WireProtocol

/// One HTTP request to a node, as routes and codecs see it.
final class Exchange: RoutedRequest {
    let request: Request
    let context: GatewayContext
    private let dispatcher: Dispatcher

    init(_ request: Request, _ context: GatewayContext, _ dispatcher: Dispatcher) {
        (self.request, self.context, self.dispatcher) = (request, context, dispatcher)
    }

    var node: NodePorts { dispatcher.node }
    var answers: BacklogBudget.Share { node.budget.answers }
    var host: any GatewayHost { dispatcher.host }
    private var configuration: GatewayConfiguration { dispatcher.reception.configuration }

    // MARK: The request

    func pathParameter(_ name: String) -> String? { context.parameters.get(name) }
    var query: Form { Form(query: request.uri.query) }
    func header(_ name: String) -> String? { HTTPField.Name(name).flatMap { request.headers[$0] } }
    var token: String? { Self.bearerToken(in: request.headers[.authorization]) }

    static func bearerToken(in field: String?) -> String? {
        let parts = (field ?? "").utf8.split(separator: UInt8(ascii: " "))
        guard parts.count == 2, Substring(parts[0]).lowercased() == "bearer" else { return nil }
        return String(parts[1])
    }

    func receive(upTo bytesMax: Int?) async throws -> [UInt8] {
        try await request.wholeBody(upTo: bytesMax ?? configuration.bodyBytesMax, context)
    }

    func stream(_ take: ([UInt8]) async throws -> Void) async throws {
        var pieces = request.body.makeAsyncIterator()
        while let piece = try await Request.receiving({ try await pieces.next() }) {
            try await take([UInt8](buffer: piece))
        }
    }

    /// The input of an endpoint that has no body, or whose handler reads the body by itself.
    func input<Input, Output>(of endpoint: Endpoint<Input, Output>) throws -> Input {
        try endpoint.request.decode(self, [])
    }

    // MARK: The caller and the server

    var network: String { context.caller.network }
    var registration: Registration.Mode {
        node.sockets.facts.rules.registration(for: context.caller)
    }
    var limits: Limits { node.sockets.facts.limits }
    var links: any MediaLinks { node.sockets.links }
    var outsideURL: String? { host.outsideURL }
    var relayURL: String? { context.caller.relayURL }
    var jitsiURL: String? { configuration.jitsiURL }
    var providerName: String? { configuration.providerName }
    var baseURL: String {
        context.caller.baseURL(publicURL: node.sockets.facts.publicURL, configuration)
    }

    func newMessageID() -> ClientMessageID {
        ClientMessageID(high: host.randomSeed(), low: host.randomSeed())
    }

    func websocketURL(of user: UserID, isSigningIn: Bool) -> String {
        let home = host.home(of: user, isSigningIn: isSigningIn).map(\.url) ?? ""
        let base = home.isEmpty || relayURL != nil ? baseURL : home
        return (base.hasPrefix("https") ? "wss" + base.dropFirst(5) : "ws" + base.dropFirst(4))
            + UpgradeRules.path
    }

    var nodes: [NodeView] {
        if let relayURL { return [NodeView(id: "relay", url: relayURL, load: 0, isSelf: true)] }
        return host.nodes().map { node in
            var node = node
            if node.url.isEmpty { node.url = baseURL }
            return node
        }
    }

    // MARK: Rights

    func authorize(_ access: API.Access, reading scope: ReadScope, confirmsKey: Bool) async throws
        -> Identity?
    {
        switch access {
        case .anybody: return nil
        case .user, .userOrLink: return try await identity(reading: scope)
        case .userInSetUp:
            let token = try requiredToken()
            return try await answer {
                node.authenticator.authenticateForSetUp(token: token, answer: $0)
            }
        case .operators, .operatorToken:
            if confirmsKey, token != nil { try await host.confirmKey() }
            do {
                return try await requireOperator(admittingAccounts: access == .operators)
            } catch let error as ServiceError {
                // The line omits what was asked, because anybody can ask for anything.
                note(AuditLine("operator's call"), by: nil, for: .anybody, refusal: error)
                throw error
            }
        }
    }

    /// Who asks, by the bearer token. `scope` is what the route will read.
    func identity(reading scope: ReadScope = .slots([])) async throws -> Identity {
        let token = try requiredToken()
        return try await answer {
            node.authenticator.authenticate(.token(token), reading: scope, answer: $0)
        }
    }

    /// Who asks, and the file that the path names. A bad token is refused before a bad path.
    func identity(andFileOf endpoint: Endpoint<BlobID, Void>) async throws -> (Identity, BlobID) {
        let barrier = ReadBarrier.of(endpoint.request) { .slots([$0.slot]) }
        return (try await identity(reading: barrier.scope(self)), try input(of: endpoint))
    }

    func requireOperatorToken() throws(ServiceError) {
        guard let token else {
            throw ServiceError(
                .unauthenticated,
                "this call needs the operator's token, which stands in the file operator-token of "
                    + "the data directory")
        }
        guard host.isOperator(token: token) else {
            throw ServiceError(.unauthenticated, "this is not the operator's token")
        }
    }

    private func requireOperator(admittingAccounts: Bool) async throws -> Identity? {
        guard admittingAccounts, let token, !host.isOperator(token: token) else {
            try requireOperatorToken()
            return nil
        }
        let identity = try await identity(reading: .all)
        guard try await answer({ node.authenticator.isOperator(identity, answer: $0) }) else {
            throw ServiceError(.permissionDenied, "only operators may do this")
        }
        return identity
    }

    private func requiredToken() throws(ServiceError) -> String {
        guard let token else {
            throw ServiceError(.unauthenticated, field: "Authorization", "Bearer TOKEN is missing")
        }
        return token
    }

    // MARK: Accounting

    func note(
        _ line: AuditLine, by asker: Identity?, for access: API.Access, refusal: ServiceError?
    ) {
        dispatcher.audit.note(
            (access.isForOperators ? "operator: " : "") + line.what,
            by: line.user ?? asker?.user.description, from: context.caller.address, line.details,
            refusal: refusal)
    }

    func charging(_ asker: Identity?, _ write: () throws -> HTTPAnswer) rethrows -> HTTPAnswer {
        let start = NIODeadline.now()
        let answer = try write()
        if let asker, !answer.body.isEmpty {
            let spent = (NIODeadline.now() - start).nanoseconds / 1_000
            node.sockets.charge(asker.user, microseconds: Int(spent))
        }
        return answer
    }
}
