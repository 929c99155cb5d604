import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore

/// Health and figures, for load balancers, monitoring and scripts.
extension Routes {
    var healthCalls: [Call] {
        [
            Route(.get, "/healthz", { _, _ in Self.text("ok\n") }).outsideDocument,
            Route(.get, "/readyz", ready).outsideDocument,
            Route(.get, "/status", status).outsideDocument,
            Route(.get, "/metrics", metrics).outsideDocument,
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
        return try Self.json(host.status(forOperator: isOperator))
    }

    @Sendable private func metrics(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        _ = try requireOperatorOrLocal(request, context)
        return Self.text(host.metrics(), type: "text/plain; version=0.0.4; charset=utf-8")
    }

    /// True for the operator, false for a program on this machine; others are refused. Since a
    /// plain proxy looks like such a program, what it gets must harm nobody.
    private func requireOperatorOrLocal(
        _ request: Request, _ context: GatewayContext
    ) throws(ServiceError) -> Bool {
        if context.caller.isLocal, Self.bearerToken(request) == nil { return false }
        try requireOperatorToken(request)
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
