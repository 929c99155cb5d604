import Bytes
import ChatModel
import FanOut
import Logging
import NIOCore
import NIOPosix
import Routing
import Session
import Synchronization
import Testing

@testable import Gateway

struct FakeHost: GatewayHost {
    private struct Status: Encodable {
        let node = "node-1"
        let `operator`: Bool
    }

    static let wallMs: Milliseconds = 1_700_000_000_000
    var ready: @Sendable () -> Bool = { true }

    func wallMilliseconds() -> Milliseconds { Self.wallMs }
    func isReady() -> Bool { ready() }
    var writes: @Sendable () -> Bool = { true }
    func takesWrites() -> Bool { writes() }
    func status(forOperator: Bool) -> any Encodable { Status(operator: forOperator) }
    func metrics() -> String { "magpie_up 1\n" }
    func nodes() -> [NodeView] { [NodeView(id: "node", url: "", load: 0.5, isSelf: true)] }
    func home(of user: UserID, isSigningIn: Bool) -> NodeView? { nil }
    func randomSeed() -> UInt64 { 42 }
    func confirmKey() async throws {}
    func isOperator(token: String) -> Bool { token == "operator" }
    var outsideURL: String? { nil }
    func answer(toChallenge token: String) -> String? { token + ".thumbprint" }
}

/// A gateway on a free port, for the time of `body`.
func withGateway(
    node: FakeNode = FakeNode(), routes: Routes? = nil, host: FakeHost = FakeHost(),
    configure: (inout GatewayConfiguration) -> Void = { _ in }, logger: Logger = .silent,
    _ body: (Running) async throws -> Void
) async throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 2)
    var configuration = GatewayConfiguration(host: "127.0.0.1", port: 0)
    configuration.staticFiles = [
        "/index.html": StaticFile(
            bytes: ByteBuffer(string: "<!doctype html>"), type: "text/html; charset=utf-8",
            tag: "v1")
    ]
    configure(&configuration)
    let gateway = Gateway(configuration, group: group, logger: logger)
    gateway.open(node.ports, routes ?? node.routes, host)
    let (ports, bound) = AsyncStream.makeStream(of: Int.self)
    try await withThrowingTaskGroup(of: Void.self) { tasks in
        tasks.addTask {
            defer { bound.finish() }
            try await gateway.run { bound.yield($0) }
        }
        var iterator = ports.makeAsyncIterator()
        guard let port = await iterator.next() else {
            try await tasks.waitForAll()
            return
        }
        do {
            try await body(Running(gateway: gateway, node: node, port: port))
        } catch {
            gateway.stop()
            throw error
        }
        gateway.stop()
        try await tasks.waitForAll()
    }
    try await group.shutdownGracefully()
}

extension Logger {
    /// Says nothing.
    static var silent: Logger {
        var logger = Logger(label: "test")
        logger.logLevel = .critical
        return logger
    }
}

struct Running {
    let gateway: Gateway
    let node: FakeNode
    let port: Int

    func connect() async throws -> TestConnection { try await TestConnection(port: port) }

    /// Lets the gateway's own clock go on, which no test can turn.
    func pass(milliseconds: Int64) async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        try await loop.scheduleTask(in: .milliseconds(milliseconds)) {}.futureResult.get()
    }

    /// Waits until every session has been given what the node has published. That one socket has
    /// heard an event says nothing of the sockets of another event loop.
    func waitForDeliveries() async throws {
        for endpoint in node.seen({ $0.endpoints }) {
            let loop = try #require(endpoint.loop as? SocketLoop)
            try await loop.eventLoop.submit {}.get()
        }
    }

    /// One request on a connection of its own.
    func request(
        _ method: String, _ path: String, token: String? = nil, headers: [String] = [],
        body: [UInt8] = []
    ) async throws -> TestResponse {
        let connection = try await connect()
        defer { connection.close() }
        return try await connection.request(
            method, path, token: token, headers: headers, body: body)
    }

    func request(
        _ method: String, _ path: String, token: String? = nil, headers: [String] = [],
        json: String
    ) async throws -> TestResponse {
        try await request(
            method, path, token: token, headers: headers + ["Content-Type: application/json"],
            body: [UInt8](json.utf8))
    }

    /// A WebSocket that has read `hello`.
    func socket() async throws -> TestConnection {
        let connection = try await connect()
        let response = try await connection.upgrade(subprotocol: "magpie.v1.json")
        guard response.status == 101 else { throw TestFailure("no upgrade: \(response)") }
        guard case .text(let hello)? = try await connection.message(), hello.contains("\"hello\"")
        else { throw TestFailure("no hello") }
        return connection
    }

    /// A WebSocket that is signed in.
    func session(_ name: String) async throws -> TestConnection {
        let connection = try await socket()
        connection.say(#"{"id":"a","auth":{"token":"good-\#(name)"}}"#)
        guard case .text(let ready)? = try await connection.message(), ready.contains("\"ready\"")
        else { throw TestFailure("not ready") }
        return connection
    }
}

struct TestFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
