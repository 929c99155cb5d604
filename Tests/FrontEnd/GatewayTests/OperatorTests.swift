import ChatModel
import Logging
import NIOCore
import NIOPosix
import Synchronization
import Testing

@testable import Gateway

/// Collects what is logged.
final class LogBook: Sendable {
    private let lines = Mutex<[String]>([])

    var all: [String] { lines.withLock { $0 } }

    var logger: Logger {
        Logger(label: "test", factory: { _ in Handler(book: self) })
    }

    private struct Handler: LogHandler {
        let book: LogBook
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.notice

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) {
            let fields = (event.metadata ?? [:]).sorted { $0.key < $1.key }
                .map { "\($0.key)=\($0.value)" }
            book.lines.withLock {
                $0.append(([event.message.description] + fields).joined(separator: " "))
            }
        }
    }
}

/// What operators may do and see, and strangers may not.
@Suite(.timeLimit(.minutes(2)))
struct OperatorTests {
    @Test(
        "operators' calls need their token, also from this machine",
        arguments: [
            ("GET", "/admin/nodes"), ("GET", "/admin/shards"), ("DELETE", "/admin/nodes?node=4"),
            ("POST", "/admin/transfer?shard=1&node=2"), ("POST", "/admin/key"),
        ])
    func needsProof(method: String, path: String) async throws {
        try await withGateway { gateway in
            for (token, isLetIn) in [(nil, false), ("good-boss", false), ("operator", true)] {
                let answer = try await gateway.request(method, path, token: token)
                let statuses = isLetIn ? [200, FakeNode.reached.code.status] : [401]
                #expect(statuses.contains(answer.status), "\(token ?? "none")")
            }
        }
    }

    @Test(
        "operators' accounts manage people",
        arguments: ["/admin/users?name=ada", "/admin/users/ada/disable", "/admin/first-account"])
    func accounts(path: String) async throws {
        try await withGateway { gateway in
            #expect(try await gateway.request("POST", path).status == 401)
            let reached = FakeNode.reached.code.status
            let statuses = ["bad": 401, "good-ada": 403, "good-boss": reached, "operator": reached]
            for (token, status) in statuses {
                let answer = try await gateway.request("POST", path, token: token)
                #expect(answer.status == status, "\(token)")
            }
        }
    }

    @Test("figures go to this machine, harmless ones, and to operators everywhere")
    func figures() async throws {
        try await withGateway { gateway in
            let local = try await gateway.request("GET", "/status")
            #expect(local.text.contains(#""operator":false"#))
            let proxied = ["X-Forwarded-For: 198.51.100.7"]
            for path in ["/status", "/metrics"] {
                #expect(try await gateway.request("GET", path).status == 200)
                let stranger = try await gateway.request("GET", path, headers: proxied)
                #expect(stranger.status == 401)
                let known = try await gateway.request(
                    "GET", path, token: "operator", headers: proxied)
                #expect(known.status == 200)
            }
            let whole = try await gateway.request("GET", "/status", token: "operator")
            #expect(whole.text.contains(#""operator":true"#))
        }
    }

    @Test("a load balancer sees that a disk is full")
    func fullDisk() async throws {
        let isFull = Atomic(false)
        var host = FakeHost()
        host.writes = { !isFull.load(ordering: .relaxed) }
        try await withGateway(host: host) { gateway in
            #expect(try await gateway.request("GET", "/readyz?writes=1").status == 200)
            isFull.store(true, ordering: .relaxed)
            #expect(try await gateway.request("GET", "/readyz?writes=1").status == 503)
            let reads = try await gateway.request("GET", "/readyz")
            #expect(reads.status == 200)
            #expect(reads.text.contains("the disk is full"))
        }
    }

    @Test("a node that is not open yet is alive, and says what it waits for")
    func opening() async throws {
        let group = MultiThreadedEventLoopGroup.singleton
        let gateway = Gateway(
            GatewayConfiguration(host: "127.0.0.1", port: 0), group: group, logger: .silent,
            opening: { "waits for node 3 at 10.0.0.3:9080" })
        let (ports, bound) = AsyncStream.makeStream(of: Int.self)
        let task = Task { try await gateway.run { bound.yield($0) } }
        var iterator = ports.makeAsyncIterator()
        let port = try #require(await iterator.next())
        let running = Running(gateway: gateway, node: FakeNode(), port: port)
        #expect(try await running.request("GET", "/healthz").status == 200)
        for path in ["/readyz", "/", "/v1/ws"] {
            let answer = try await running.request("GET", path)
            #expect(answer.status == 503)
            #expect(answer.text.contains("node 3 at 10.0.0.3:9080"))
        }
        gateway.open(running.node.ports, running.node.routes, FakeHost())
        #expect(try await running.request("GET", "/readyz").status == 200)
        gateway.stop()
        try await task.value
    }

    @Test(
        "operators' paths have one spelling, so that a proxy can keep them from strangers",
        arguments: ["//admin/nodes", "/admin//nodes", "/admin/nodes/", "//status", "/metrics/"])
    func aliases(path: String) async throws {
        try await withGateway { gateway in
            let alias = try await gateway.request("GET", path, token: "operator")
            #expect(alias.status == 404)
            // Clients may have a slash too many in front of their own paths.
            let own = try await gateway.request("GET", "//v1/conversations", token: "good-ada")
            #expect(own.status == 200)
        }
    }

    @Test("closed registration lets in who has a link")
    func closedRegistration() async throws {
        var rules = PeopleRules()
        rules.registration = .closed
        try await withGateway(node: FakeNode(rules: rules)) { gateway in
            #expect(
                try await gateway.request("GET", "/v1/registration").text
                    == #"{"open":false,"mode":"closed"}"#)
            let stranger = try await gateway.request(
                "POST", "/v1/accounts", json: #"{"username":"eve","password":"12345678"}"#)
            #expect(stranger.status == 403)
            let invited = try await gateway.request(
                "POST", "/v1/accounts",
                json: #"{"username":"ada","password":"12345678","invite":"welcome"}"#)
            #expect(invited.status == 201)
        }
        try await withGateway { gateway in
            #expect(
                try await gateway.request("GET", "/v1/registration").text
                    == #"{"open":true,"mode":"open"}"#)
            let anybody = try await gateway.request(
                "POST", "/v1/accounts", json: #"{"username":"eve","password":"12345678"}"#)
            #expect(anybody.status == 201)
        }
    }

    @Test("the log says who did what from where, and never what was written")
    func audit() async throws {
        let book = LogBook()
        try await withGateway(logger: book.logger) { gateway in
            let from = ["X-Forwarded-For: 198.51.100.7"]
            _ = try await gateway.request(
                "POST", "/v1/sessions", headers: from,
                json: #"{"username":"ada","password":"right"}"#)
            _ = try await gateway.request(
                "POST", "/v1/sessions", headers: from,
                json: #"{"username":"ada","password":"wrong"}"#)
            let conversation = "/v1/conversations/\(FakeNode.conversation)"
            _ = try await gateway.request(
                "DELETE", conversation + "/members/\(FakeNode.user("x"))", token: "good-ada")
            _ = try await gateway.request(
                "POST", conversation + "/entries", token: "good-ada",
                json: #"{"text":"secret","cid":"0a0b0c0d-0001-4002-8003-000000000001"}"#)
            _ = try await gateway.request("DELETE", "/admin/nodes?node=4", token: "operator")
            _ = try await gateway.request("DELETE", "/admin/nodes?node=4")
        }
        let lines = book.all
        #expect(
            lines.contains("signed in address=198.51.100.7 audit=signed in user=ada"), "\(lines)")
        #expect(
            lines.contains {
                $0.hasPrefix("refused: signed in address=198.51.100.7") && $0.contains("refused=")
            })
        #expect(lines.contains { $0.hasPrefix("member removed address=127.0.0.1") })
        #expect(lines.contains { $0.hasPrefix("operator: remove node 4 address=127.0.0.1") })
        #expect(lines.contains { $0.hasPrefix("refused: operator's call address=127.0.0.1") })
        #expect(!lines.contains { $0.contains("secret") || $0.contains("good-ada") })
    }

    @Test("what strangers send does not fill the log, nor what people type by mistake")
    func strangers() async throws {
        let book = LogBook()
        let long = String(repeating: "x", count: 2_000)
        try await withGateway(logger: book.logger) { gateway in
            _ = try await gateway.request("POST", "/admin/users?name=\(long)")
            _ = try await gateway.request(
                "POST", "/v1/sessions", json: #"{"username":"My Pass-Word!","password":"wrong"}"#)
            for _ in 0..<300 { _ = try await gateway.request("POST", "/admin/users?name=eve") }
        }
        let lines = book.all
        #expect(!lines.contains { $0.contains("xxx") || $0.lowercased().contains("pass-word") })
        #expect(lines.count { $0.contains("refused=") } == 100)
    }

    @Test(
        "a body that is no HTTP, or breaks off, is the client's fault and no news",
        arguments: ["/v1/accounts", "/v1/media"])
    func brokenBodies(path: String) async throws {
        let book = LogBook()
        try await withGateway(logger: book.logger) { gateway in
            let head = "POST \(path) HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer good-ada\r\n"
            let malformed = try await gateway.connect()
            malformed.send(head + "Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\nzz\r\n")
            #expect(try await malformed.response(to: "POST").status == 400)
            malformed.close()
            let broken = try await gateway.connect()
            broken.send(head + "Content-Length: 100\r\n\r\nhello")
            broken.close()
        }
        #expect(book.all.isEmpty, "\(book.all)")
    }

    @Test("a page whose origin is refused leaves one line with the remedy")
    func refusedOrigin() async throws {
        let book = LogBook()
        try await withGateway(logger: book.logger) { gateway in
            for origin in ["https://chat.example", "https://chat.example", "http://test.local"] {
                let connection = try await gateway.connect()
                let answer = try await connection.upgrade(headers: ["Origin: \(origin)"])
                #expect(answer.status == (origin == "http://test.local" ? 101 : 403))
                connection.close()
            }
            let connection = try await gateway.connect()
            let behindProxy = try await connection.upgrade(headers: [
                "Origin: https://chat.example", "X-Forwarded-Host: chat.example",
            ])
            #expect(behindProxy.status == 101)
            connection.close()
        }
        let lines = book.all.filter { $0.contains("origin=https://chat.example") }
        #expect(lines.count == 1)
        #expect(lines.first?.contains("--origin") == true)
    }
}
