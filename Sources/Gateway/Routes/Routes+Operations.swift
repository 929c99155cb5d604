import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import Session
import WireProtocol

/// Health, figures, and the files of the web client.
extension Routes {
    var operationCalls: [Call] {
        [
            Call(.get, "/healthz", { _, _ in Self.text("ok\n") }),
            Call(.get, "/readyz", ready),
            Call(.get, "/status", status),
            Call(.get, "/metrics", metrics),
            Call(.get, "/admin/server") {
                try await self.administer(.server(reception.policy.registration), $0, $1)
            },
            Call(.get, "/admin/nodes", { try await self.administer(.nodes, $0, $1) }),
            Call(.get, "/admin/shards", { try await self.administer(.shards, $0, $1) }),
            Call(.get, "/admin/media", { try await self.administer(.media, $0, $1) }),
            Call(.post, "/admin/media/verify", { try await self.administer(.verifyMedia, $0, $1) }),
            Call(.post, "/admin/erasure/search") { request, context in
                _ = try await requireOperator(request, context, orAccount: false)
                let text = String(decoding: try await body(request), as: UTF8.self)
                return try await administer(.searchFiles(text: text), request, context)
            },
            Call(.post, "/admin/erasure/purge", { try await self.administer(.purge, $0, $1) }),
            Call(.post, "/admin/transfer", transfer),
            Call(.post, "/admin/nodes", addNode),
            Call(.put, "/admin/nodes", replaceNode),
            Call(.delete, "/admin/nodes", removeNode),
            Call(.post, "/admin/users", addUser),
            Call(.post, "/admin/key", { try await self.administer(.newKey, $0, $1) }),
        ]
    }

    /// Whether clients may come; with `?writes=1`, whether what they write is taken too.
    @Sendable private func ready(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        guard host.isReady() else {
            throw ServiceError(.unavailable, "this node cannot serve yet", retryAfterMs: 1_000)
        }
        guard host.takesWrites() || (query(request, "writes") ?? "0") == "0" else {
            throw ServiceError(
                .unavailable, "the disk is short of room: reads only", retryAfterMs: 10_000)
        }
        return Self.text(host.takesWrites() ? "ready\n" : "ready for reads: the disk is full\n")
    }

    @Sendable private func status(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let isOperator = try requireOperatorOrLocal(request, context)
        return Self.text(host.status(forOperator: isOperator), type: "application/json")
    }

    @Sendable private func metrics(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        _ = try requireOperatorOrLocal(request, context)
        return Self.text(host.metrics(), type: "text/plain; version=0.0.4; charset=utf-8")
    }

    /// Hands a shard's leadership over: `?shard=N&node=N`.
    @Sendable private func transfer(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        guard let shard = request.uri.queryParameters["shard"].flatMap({ UInt32($0) }) else {
            throw ServiceError(.invalidArgument, "shard: the number of a shard")
        }
        return try await administer(
            .transfer(shard: shard, node: try Self.node(request)), request, context)
    }

    /// Adds a node: `?node=N&peer=HOST:PORT&url=URL`.
    @Sendable private func addNode(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (number, peer, url) = try Self.place(request)
        return try await administer(
            .addNode(number: number, peer: peer, url: url), request, context)
    }

    /// Says where a replaced node is: `?node=N&peer=HOST:PORT&url=URL`.
    @Sendable private func replaceNode(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (number, peer, url) = try Self.place(request)
        return try await administer(
            .replaceNode(number: number, peer: peer, url: url), request, context)
    }

    private static func place(
        _ request: Request
    ) throws(ServiceError) -> (number: UInt16, peer: String, url: String) {
        let number = try node(request)
        guard let peer = request.uri.queryParameters["peer"], peer.contains(":") else {
            throw ServiceError(.invalidArgument, "peer: HOST:PORT for other nodes")
        }
        guard let url = request.uri.queryParameters["url"], url.hasPrefix("http") else {
            throw ServiceError(.invalidArgument, "url: where clients reach the node")
        }
        return (number, String(peer), String(url))
    }

    /// Removes a node: `?node=N`.
    @Sendable private func removeNode(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        try await administer(.removeNode(try Self.node(request)), request, context)
    }

    /// Makes an account: `?name=NAME&displayName=TEXT`.
    @Sendable private func addUser(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        guard let name = query(request, "name"), !name.isEmpty else {
            throw ServiceError(.invalidArgument, "name: the user name of the new account")
        }
        let call = AdminCall.addUser(name: name, displayName: query(request, "displayName"))
        return try await administer(call, request, context)
    }

    private static func node(_ request: Request) throws(ServiceError) -> UInt16 {
        guard let node = request.uri.queryParameters["node"].flatMap({ UInt16($0) }), node > 0
        else { throw ServiceError(.invalidArgument, "node: the number of a node, from 1") }
        return node
    }

    /// Does what an operator asks for, and notes it; looking is not worth a line.
    private func administer(
        _ call: AdminCall, _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let asker = try await requireOperator(request, context, orAccount: call.isOpenToAccounts)
        let answer = try await audited(
            call.isQuestion ? nil : "operator: \(call)", by: asker, context
        ) {
            try await host.administer(call)
        }
        return Self.text(answer, type: "application/json")
    }

    /// The operator's account that asks, or nil for the operator's token. Refuses everybody else.
    func requireOperator(
        _ request: Request, _ context: GatewayContext, orAccount takesAccounts: Bool
    ) async throws -> Identity? {
        do {
            guard takesAccounts, let token = Self.bearerToken(request),
                !host.isOperator(token: token)
            else {
                try requireOperator(request)
                return nil
            }
            let identity = try await identity(request, reading: .all)
            let own = try await answer { node.people(.account, by: identity, answer: $0) }
            guard case .account(let view) = own, view.account.isOperator else {
                throw ServiceError(.permissionDenied, "only operators may do this")
            }
            return identity
        } catch let error as ServiceError {
            // Without what was asked: anybody can ask for anything.
            audit.note("operator's call", from: context.caller.address, refusal: error)
            throw error
        }
    }

    private func requireOperator(_ request: Request) throws(ServiceError) {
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

    /// True for the operator, false for a program on this machine; others are refused. Since a
    /// plain proxy looks like such a program, what it gets must harm nobody.
    private func requireOperatorOrLocal(
        _ request: Request, _ context: GatewayContext
    ) throws(ServiceError) -> Bool {
        if context.caller.isLocal, Self.bearerToken(request) == nil { return false }
        try requireOperator(request)
        return true
    }

    static func text(
        _ text: String, type: String = "text/plain; charset=utf-8"
    ) -> Response {
        Response(
            status: .ok, headers: [.contentType: type, .cacheControl: "no-store"],
            body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
    }
}
