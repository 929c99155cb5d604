import ChatModel
import NIOCore
import NIOPosix
import Testing
import WebSocketCodec

@testable import Gateway

/// Connections as proxies and client libraries use them: many requests, then perhaps a WebSocket.
@Suite(.timeLimit(.minutes(2)))
struct KeptConnectionTests {
    @Test("a WebSocket opens behind other requests on the same connection")
    func upgradeBehindRequests() async throws {
        try await withGateway { gateway in
            let connection = try await gateway.connect()
            let session = try await connection.request(
                "POST", "/v1/sessions", headers: ["Content-Type: application/json"],
                body: [UInt8](#"{"username":"ada","password":"right"}"#.utf8))
            #expect(session.status == 201)
            #expect(try await connection.request("GET", "/index.html").status == 200)
            #expect(try await connection.request("HEAD", "/nothing").status == 404)
            #expect(try await connection.upgrade().status == 101)
            _ = try await connection.text(containing: "hello")
            connection.say(#"{"id":"a","auth":{"token":"good-ada"}}"#)
            _ = try await connection.text(containing: "ready")
            connection.close()
        }
    }

    @Test("an upgrade that comes before the last answer waits for it")
    func upgradeWithoutWaiting() async throws {
        try await withGateway { gateway in
            let connection = try await gateway.connect()
            connection.send("GET /index.html HTTP/1.1\r\nHost: test.local\r\n\r\n")
            connection.send("GET /healthz HTTP/1.1\r\nHost: test.local\r\n\r\n")
            // Sends the upgrade, and reads the first answer.
            #expect(try await connection.upgrade().text == "<!doctype html>")
            #expect(try await connection.response().text == "ok\n")
            #expect(try await connection.response().status == 101)
            _ = try await connection.text(containing: "hello")
            connection.close()
        }
    }

    @Test("a socket behind other requests outlives the time that idle HTTP connections have")
    func idleTime() async throws {
        let node = FakeNode { $0.silenceMs = 8_000 }
        try await withGateway(node: node, configure: { $0.idleTimeout = .milliseconds(1_500) }) {
            let connection = try await $0.connect()
            // Both go at once, so that a busy machine lets no idle time pass between them.
            connection.send(
                "GET /healthz HTTP/1.1\r\nHost: test.local\r\n\r\n"
                    + TestConnection.upgradeHead() + "\r\n")
            #expect(try await connection.response().status == 200)
            #expect(try await connection.response().status == 101)
            connection.say(#"{"id":"a","auth":{"token":"good-ada"}}"#)
            _ = try await connection.text(containing: "ready")
            // The heartbeat ends it after eight seconds, nothing before.
            #expect(try await connection.closing().code == 4002)
        }
    }

    @Test(
        "a connection ends behind the answer when the client wants it so",
        arguments: [
            ("HTTP/1.0", ""), ("HTTP/1.1", "Connection: Close\r\n"),
            ("HTTP/1.1", "Connection: TE, close\r\n"), ("HTTP/1.0", "Connection: Upgrade\r\n"),
        ])
    func ends(version: String, field: String) async throws {
        try await withGateway(configure: { $0.idleTimeout = .hours(1) }) { gateway in
            let connection = try await gateway.connect()
            connection.send("GET /healthz \(version)\r\nHost: test.local\r\n\(field)\r\n")
            let answer = await connection.readToEnd().lowercased()
            #expect(answer.hasSuffix("ok\n"))
            #expect(answer.contains("\r\nconnection: close\r\n"))
            connection.close()
        }
    }

    @Test("HTTP/1.0 keeps the connection when it is asked to, and says so")
    func oldKeepAlive() async throws {
        try await withGateway { gateway in
            let connection = try await gateway.connect()
            for _ in 0..<2 {
                connection.send("GET /healthz HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n")
                #expect(try await connection.response()["connection"] == "keep-alive")
            }
            connection.close()
        }
    }

    @Test(
        "a request for an upgrade that nobody makes is answered, and ends the connection",
        arguments: [
            ["Connection: Upgrade, HTTP2-Settings", "Upgrade: h2c", "HTTP2-Settings: AAEAAEAA"],
            ["Connection: Upgrade", "Upgrade:"], ["Connection: upgrade\t", "Upgrade: h2c"],
            ["Upgrade: websocket"],
        ])
    func ignoredUpgrades(fields: [String]) async throws {
        try await withGateway(configure: { $0.idleTimeout = .hours(1) }) { gateway in
            let connection = try await gateway.connect()
            let request = { (path: String) in
                "GET \(path) HTTP/1.1\r\nHost: test.local\r\n"
                    + fields.map { $0 + "\r\n" }.joined() + "\r\n"
            }
            connection.send("GET /readyz HTTP/1.1\r\nHost: test.local\r\n\r\n")
            connection.send(request("/healthz") + request("/index.html"))
            let answer = await connection.readToEnd()
            #expect(answer.contains("ready\n"))
            #expect(answer.hasSuffix("ok\n"))
            #expect(answer.lowercased().contains("\r\nconnection: close\r\n"))
            connection.close()
            #expect(try await gateway.request("GET", "/healthz").status == 200)
        }
    }

    @Test("a WebSocket asked for in a way that the HTTP parser overlooks is refused")
    func overlookedUpgrade() async throws {
        try await withGateway { gateway in
            let connection = try await gateway.connect()
            connection.send(
                TestConnection.upgradeHead(connection: "upgrade\t") + "\r\n"
                    + "GET /healthz HTTP/1.1\r\nHost: test.local\r\n\r\n")
            #expect(await connection.readToEnd().hasPrefix("HTTP/1.1 400"))
            connection.close()
        }
    }

    @Test("an upgrade whose announced body never comes is cut off")
    func unfinishedUpgrade() async throws {
        try await withGateway(configure: { $0.headerTimeout = .milliseconds(300) }) { gateway in
            for isBehindOthers in [false, true] {
                let connection = try await gateway.connect()
                if isBehindOthers {
                    connection.send("GET /healthz HTTP/1.1\r\nHost: test.local\r\n\r\n")
                }
                connection.send(
                    TestConnection.upgradeHead(connection: "upgrade") + "Content-Length: 5\r\n\r\n")
                #expect(await !connection.readToEnd().contains("101"))
                connection.close()
            }
        }
    }

    @Test("the answer to Expect never comes between other answers, nor to HTTP/1.0")
    func expectations() async throws {
        let post = { (version: String) in
            "POST /v1/sessions \(version)\r\nHost: test.local\r\nExpect: 100-continue\r\n"
                + "Content-Type: application/json\r\nContent-Length: 2\r\nConnection: close\r\n\r\n"
        }
        try await withGateway { gateway in
            let lone = try await gateway.connect()
            lone.send(post("HTTP/1.1"))
            lone.send("{}")
            #expect(await lone.readToEnd().hasPrefix("HTTP/1.1 100 Continue\r\n"))
            let old = try await gateway.connect()
            old.send(post("HTTP/1.0") + "{}")
            #expect(await old.readToEnd().hasPrefix("HTTP/1.1 400"))
            let behind = try await gateway.connect()
            behind.send(
                "GET /index.html HTTP/1.1\r\nHost: test.local\r\n\r\n" + post("HTTP/1.1") + "{}")
            let answers = await behind.readToEnd()
            #expect(answers.hasPrefix("HTTP/1.1 200") && !answers.contains("100 Continue"))
            for connection in [lone, old, behind] { connection.close() }
        }
    }

    @Test("who asks for much and reads nothing is closed; who reads slowly is not")
    func unreadAnswers() async throws {
        let size = 16 << 20
        try await withGateway(configure: {
            $0.stallTimeout = .seconds(2)
            $0.staticFiles["/big"] = StaticFile(
                bytes: ByteBuffer(repeating: 120, count: size), type: "text/plain", tag: "v1")
        }) { gateway in
            let request = "GET /big HTTP/1.1\r\nHost: test.local\r\n"
            let stuck = try await gateway.connect()
            try await stuck.pause()
            stuck.send(request + "\r\n" + request + "\r\n")
            try await gateway.pass(milliseconds: 6_000)
            // It may know already that it was closed.
            try? await stuck.resume()
            #expect(await stuck.readToEnd().utf8.count < size)
            let upload = try await gateway.request(
                "POST", "/v1/media", token: "good-a", body: [UInt8](repeating: 120, count: size))
            let slow = try await gateway.connect()
            slow.send(
                "GET \(try MediaRoutesTests.blobURL(upload)) HTTP/1.1\r\nHost: test.local\r\n"
                    + "Connection: close\r\n\r\n")
            for count in 1...15 {
                // It may have all already.
                try? await slow.pause(milliseconds: 150)
                #expect(await slow.hasRead(count << 20))
            }
            #expect(await slow.readToEnd().utf8.count > size)
            for connection in [stuck, slow] { connection.close() }
        }
    }

    @Test("when too many answers wait, connections are closed until the rest fit")
    func waitingAnswers() async throws {
        let size = 16 << 20
        let big = StaticFile(
            bytes: ByteBuffer(repeating: 120, count: size), type: "text/plain", tag: "v1")
        let configure = { (configuration: inout GatewayConfiguration) in
            (configuration.stallTimeout, configuration.idleTimeout) = (.hours(1), .hours(1))
            configuration.staticFiles["/big"] = big
        }
        try await withGateway(node: FakeNode(budgetBytes: 2 << 20), configure: configure) {
            gateway in
            let connections = [try await gateway.connect(), try await gateway.connect()]
            for connection in connections {
                try await connection.pause()
                connection.send("GET /big HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
            }
            // Both answers are written by the time that later requests have theirs.
            for _ in 0..<10 { _ = try await gateway.request("GET", "/healthz") }
            var whole = 0
            for connection in connections {
                try? await connection.resume()
                if await connection.readToEnd().utf8.count > size { whole += 1 }
                connection.close()
            }
            #expect(whole == 1)
        }
    }

    @Test("a client that goes on asking does not hold up the stop")
    func stopping() async throws {
        try await withGateway(configure: { $0.shutdownTimeout = .milliseconds(300) }) { gateway in
            let connection = try await gateway.connect()
            #expect(try await connection.request("GET", "/healthz").status == 200)
            let post =
                "POST /v1/sessions HTTP/1.1\r\nHost: test.local\r\n"
                + "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n"
            connection.send(post + "{")
            // Waits until the server has it.
            #expect(try await gateway.request("GET", "/healthz").status == 200)
            gateway.gateway.stop()
            try await gateway.pass(milliseconds: 50)
            connection.send("}" + post + "{")
            _ = await connection.readToEnd()
            connection.close()
        }
    }

    @Test("a gateway that is stopped before it runs ends by itself")
    func stoppedEarly() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let gateway = Gateway(
            GatewayConfiguration(host: "127.0.0.1", port: 0), group: group, logger: .silent)
        gateway.stop()
        try await gateway.run { _ in }
        try await group.shutdownGracefully()
    }

    @Test(
        "HEAD answers like GET, without a body",
        arguments: ["/", "/healthz", "/nothing", "/v1/me", "/v1/ws", "/v1/none"])
    func head(path: String) async throws {
        try await withGateway { gateway in
            let get = try await gateway.request("GET", path)
            let connection = try await gateway.connect()
            connection.send("HEAD \(path) HTTP/1.0\r\n\r\n")
            let answer = await connection.readToEnd()
            #expect(answer.hasPrefix("HTTP/1.1 \(get.status)"))
            #expect(answer.hasSuffix("\r\n\r\n"))
            #expect(answer.lowercased().contains("content-length: \(get.body.count)\r\n"))
            connection.close()
        }
    }

    @Test(
        "OPTIONS names the methods of a path",
        arguments: [
            ("/readyz", "GET, HEAD, OPTIONS"), ("/v1/conversations", "GET, POST, HEAD, OPTIONS"),
            ("/", "GET, HEAD, OPTIONS"), ("/v1/media", "POST, OPTIONS"),
        ])
    func options(path: String, methods: String) async throws {
        try await withGateway { gateway in
            let answer = try await gateway.request("OPTIONS", path)
            #expect(answer.status == 204)
            #expect(answer["allow"] == methods)
        }
    }

    @Test("one connection too many hears why, and the others go on")
    func full() async throws {
        try await withGateway(configure: { $0.connectionsMax = 2 }) { gateway in
            let first = try await gateway.session("first")
            let second = try await gateway.connect()
            #expect(try await second.request("GET", "/healthz").status == 200)
            let third = try await gateway.request("GET", "/v1/me")
            #expect(third.status == 503)
            #expect(third.text.contains("no room"))
            #expect(third["retry-after"] == "5")
            #expect(try await second.request("GET", "/healthz").status == 200)
            first.say(#"{"id":"p","ping":{}}"#)
            _ = try await first.text(containing: "pong")
            for connection in [first, second] { connection.close() }
        }
    }

    @Test("a client that only sends WebSocket pings is not taken for a slow one")
    func pings() async throws {
        let node = FakeNode { $0.stalledMs = 100 }
        try await withGateway(node: node) { gateway in
            let connection = try await gateway.session("ada")
            for number in UInt8(1)...3 {
                // Longer than a slow reader has, in which nothing was there to be read.
                try await gateway.pass(milliseconds: 150)
                connection.send(connection.frame(.ping, [number]))
                #expect(try await connection.message() == .pong([number]))
            }
            connection.close()
        }
    }
}

struct StaticFileTests {
    @Test(
        "gzip is sent to those who take it",
        arguments: [
            ("gzip, deflate, br", true), ("br;q=1, GZIP;q=0.5", true), ("gzip;q=0", false),
            ("gzip; q=0.000", false), ("deflate", false), ("", false), ("x-gzip", true),
        ])
    func takesGzip(header: String, takes: Bool) {
        #expect(StaticFile.takesGzip([header]) == takes)
    }

    @Test("a browser asks again with the tag it got, and gets nothing new")
    func tags() async throws {
        try await withGateway(configure: {
            $0.staticFiles["/a.js"] = StaticFile(
                bytes: ByteBuffer(string: "plain"), gzip: ByteBuffer(string: "small"),
                type: "text/javascript", tag: "v1")
        }) { gateway in
            let small = try await gateway.request(
                "GET", "/a.js", headers: ["Accept-Encoding: gzip"])
            #expect(small.text == "small")
            #expect(small["content-encoding"] == "gzip")
            let plain = try await gateway.request("GET", "/a.js")
            #expect(plain.text == "plain")
            #expect(plain["etag"] != small["etag"])
            let again = try await gateway.request(
                "GET", "/a.js",
                headers: ["Accept-Encoding: gzip", "If-None-Match: \(small["etag"] ?? "")"])
            #expect(again.status == 304)
        }
    }
}
