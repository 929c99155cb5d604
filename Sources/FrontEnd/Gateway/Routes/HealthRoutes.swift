import ChatModel
import Encodings
import HummingbirdCore
import WireProtocol

enum HealthRoutes {
    static var all: [RawRoute] {
        [
            RawRoute(HealthCalls.health) { _ in text("ok\n") },
            RawRoute(HealthCalls.ready, ready),
            RawRoute(HealthCalls.status) {
                let isOperator = try requireOperatorOrLocal($0)
                return Response(try OperatorJSON.answer($0.host.status(forOperator: isOperator)))
            },
            RawRoute(HealthCalls.metrics) {
                _ = try requireOperatorOrLocal($0)
                return text($0.host.metrics(), type: "text/plain; version=0.0.4; charset=utf-8")
            },
        ]
    }

    static func document(of operations: [API.Operation]) -> RawRoute {
        let document = OpenAPI.Document(operations)
        return RawRoute(HealthCalls.document) {
            text(document.text(server: $0.baseURL), type: "application/json")
        }
    }

    private static func ready(_ exchange: Exchange) throws -> Response {
        let host = exchange.host
        guard host.isReady() else {
            throw ServiceError(.unavailable, "this node cannot serve yet", retryAfterMs: 1_000)
        }
        guard host.takesWrites() || (exchange.query["writes"] ?? "0") == "0" else {
            throw ServiceError(
                .unavailable, "the disk is short of room: reads only", retryAfterMs: 10_000)
        }
        return text(host.takesWrites() ? "ready\n" : "ready for reads: the disk is full\n")
    }

    /// True for the operator, false for a program on this machine; others are refused. Since a
    /// plain proxy looks like such a program, what it gets must harm nobody.
    private static func requireOperatorOrLocal(_ exchange: Exchange) throws -> Bool {
        if exchange.context.caller.isLocal, exchange.token == nil { return false }
        try exchange.requireOperatorToken()
        return true
    }

    private static func text(_ text: String, type: String = "text/plain; charset=utf-8") -> Response
    {
        Response(HTTPAnswer(type: type, body: Array(text.utf8)))
    }
}
