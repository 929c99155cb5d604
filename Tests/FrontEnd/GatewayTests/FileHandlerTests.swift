import ChatModel
import NIOCore
import Session
import Testing

@testable import Gateway

/// Downloads and uploads that are answered on the event loop.
@Suite(.timeLimit(.minutes(2)))
struct FileHandlerTests {
    /// The fake host's time. The router takes its `Date` from the machine's clock.
    private static let loopDate = "Tue, 14 Nov 2023 22:13:20 GMT"

    private let node = FakeNode()

    /// Gives the node a file, and returns its link.
    private func link(bytes count: Int) -> String {
        let blob = BlobID(high: 1, low: UInt64(count))
        node.change { $0.blobs[blob] = ("image/png", [UInt8](repeating: 120, count: count)) }
        return FakeLinks().url(for: blob, in: .message(FakeNode.conversation, 1))
    }

    private func get(_ path: String) -> String { "GET \(path) HTTP/1.1\r\nHost: a\r\n\r\n" }

    private func lines(_ answer: TestResponse) -> [String] {
        answer.headers.filter { $0.name != "date" }.map { "\($0.name): \($0.value)" }
    }

    @Test("the event loop and the router give the same answers")
    func sameAnswers() async throws {
        let links =
            [0, 100, 600_000].map(link) + [link(bytes: 1) + "x", link(bytes: 2) + "&download=1"]
        let fields = [
            "Accept: */*", "Range: bytes=1-", "Range: bytes=700000-", "If-None-Match: *",
            "Origin: https://ours.example", "Origin: https://theirs.example",
        ]
        try await withGateway(
            node: node, configure: { $0.policy.allowedOrigins = ["https://ours.example"] }
        ) { gateway in
            let connection = try await gateway.connect()
            for (link, field) in links.flatMap({ link in fields.map { (link, $0) } }) {
                let direct = try await connection.request("GET", link, headers: [field])
                let routed = try await gateway.request(
                    "GET", link, headers: [field, "Content-Length: 0"])
                #expect(direct["date"] == Self.loopDate && routed["date"] != Self.loopDate)
                #expect(direct.status == routed.status && direct.body == routed.body)
                #expect(lines(direct) == lines(routed), "\(link) \(field)")
            }
            connection.close()
        }
    }

    @Test("pipelined downloads, routed requests and an upgrade are answered in order")
    func order() async throws {
        let sizes = [900_000] + Array(4..<200) + [3, 70_000, 3, 5]
        try await withGateway(node: node) { gateway in
            let connection = try await gateway.connect()
            connection.send(sizes.map { get($0 == 3 ? "/healthz" : link(bytes: $0)) }.joined())
            for size in sizes { #expect(try await connection.response().body.count == size) }
            connection.send(get(link(bytes: 900_000)) + TestConnection.upgradeHead() + "\r\n")
            #expect(try await connection.response().body.count == 900_000)
            #expect(try await connection.response().status == 101)
            connection.say(#"{"id":"a","auth":{"token":"good-ada"}}"#)
            _ = try await connection.text(containing: "ready")
            connection.close()
        }
    }

    @Test(
        "a download is whole before what follows it ends the connection", arguments: ["", "?\r\n"])
    func endsBehind(bytes: String) async throws {
        try await withGateway(node: node, configure: { $0.idleTimeout = .hours(1) }) { gateway in
            let connection = try await gateway.connect()
            connection.send(get(link(bytes: 3_000_000)) + bytes)
            if bytes.isEmpty { connection.closeOutput() }
            #expect(try await connection.response().body.count == 3_000_000)
            #expect(await connection.readToEnd().hasPrefix("HTTP/1.1 400") == !bytes.isEmpty)
        }
    }

    @Test("a file is not read ahead of a client that takes nothing, and that client is closed")
    func backPressure() async throws {
        try await withGateway(node: node, configure: { $0.stallTimeout = .milliseconds(300) }) {
            let connection = try await $0.connect()
            try await connection.pause()
            connection.send(get(link(bytes: 32 << 20)))
            while node.seen({ $0.closedBlobs }) == 0, !Task.isCancelled { await Task.yield() }
            #expect((1..<16 << 20).contains(node.seen { $0.readEnd }))
            connection.close()
        }
    }

    @Test("a file is read page by page while much waits in connections", arguments: [false, true])
    func smallerPieces(isTight: Bool) async throws {
        if isTight { node.budget.connections.add(node.budget.connections.bytesMax / 2) }
        try await withGateway(node: node) { gateway in
            let connection = try await gateway.connect()
            #expect(try await connection.request("GET", link(bytes: 1 << 20)).body.count == 1 << 20)
            #expect(node.seen { $0.lastReadBytes } == (isTight ? 64 : 256) << 10)
            connection.close()
        }
    }

    @Test("damage in a later piece breaks the connection")
    func damage() async throws {
        node.change { $0.damagedFrom = 600_000 }
        try await withGateway(node: node, configure: { $0.idleTimeout = .hours(1) }) { gateway in
            let connection = try await gateway.connect()
            connection.send(get(link(bytes: 900_000)) + get("/healthz"))
            let answer = await connection.readToEnd()
            #expect(answer.utf8.count < 600_000 && !answer.hasSuffix("ok\n"))
        }
    }

    private func post(_ token: String, announcing count: Int) -> String {
        "POST /v1/media HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer \(token)\r\n"
            + "Content-Length: \(count)\r\n\r\n"
    }

    @Test("uploads get the router's answers", arguments: [0, 1, 256 << 10, 600_000])
    func uploads(count: Int) async throws {
        let body = MediaRoutesTests.content(count)
        try await withGateway(node: node) { gateway in
            let connection = try await gateway.connect()
            for (token, status) in [("good-a", 201), ("bad", 401)] {
                let direct = try await connection.request(
                    "POST", "/v1/media", token: token, body: body)
                #expect(node.seen { $0.blobs.values.map(\.bytes) } == [body])
                let routed = try await gateway.request(
                    "POST", "/v1/media?", token: token, body: body)
                #expect(direct["date"] == Self.loopDate && routed["date"] != Self.loopDate)
                #expect(direct.status == status && direct.body == routed.body)
                #expect(lines(direct) == lines(routed))
            }
            connection.close()
        }
    }

    @Test("an upload that breaks off or falls silent is abandoned", arguments: [false, true])
    func brokenUpload(isSilent: Bool) async throws {
        let timeout: TimeAmount = isSilent ? .milliseconds(200) : .hours(1)
        try await withGateway(node: node, configure: { $0.idleTimeout = timeout }) { gateway in
            let connection = try await gateway.connect()
            connection.send(post("good-a", announcing: 100) + "half")
            if !isSilent { connection.closeOutput() }
            #expect(await connection.readToEnd().contains("breaks off") == !isSilent)
            while node.seen({ $0.abandoned }) == 0, !Task.isCancelled { await Task.yield() }
            #expect(node.seen { $0.blobs.isEmpty })
        }
    }

    @Test("neither the idle time nor a stop cuts a download short", arguments: [false, true])
    func outlasts(stops: Bool) async throws {
        try await withGateway(
            node: node,
            configure: {
                $0.idleTimeout = stops ? .hours(1) : .milliseconds(300)
                ($0.stallTimeout, $0.shutdownTimeout) = (.hours(1), .hours(1))
            }
        ) { gateway in
            let (slow, idle) = (try await gateway.connect(), try await gateway.connect())
            try await slow.pause()
            slow.send(get(link(bytes: 16 << 20)))
            while node.seen({ $0.readEnd }) == 0, !Task.isCancelled { await Task.yield() }
            #expect(try await idle.request("GET", link(bytes: 1)).status == 200)
            if stops { gateway.gateway.stop() }
            _ = await idle.readToEnd()
            try await slow.resume()
            #expect(try await slow.response().body.count == 16 << 20)
            #expect(await slow.readToEnd() == "")
        }
    }

    @Test("the idle time of a pipelined request does not cut the download before it short")
    func outlastsPipelinedBody() async throws {
        try await withGateway(
            node: node,
            configure: { ($0.idleTimeout, $0.stallTimeout) = (.milliseconds(300), .hours(1)) }
        ) { gateway in
            let (slow, idle) = (try await gateway.connect(), try await gateway.connect())
            try await slow.pause()
            let post = "POST /v1/users HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n"
            slow.send(get(link(bytes: 16 << 20)) + post)
            while node.seen({ $0.readEnd }) == 0, !Task.isCancelled { await Task.yield() }
            #expect(try await idle.request("GET", link(bytes: 1)).status == 200)
            _ = await idle.readToEnd()
            try await slow.resume()
            #expect(try await slow.response().body.count == 16 << 20)
            slow.close()
        }
    }

    @Test("a download counts among the requests of its network")
    func limited() async throws {
        try await withGateway(
            node: node,
            configure: {
                ($0.refusalPause, $0.policy.trustedProxies) = (.zero, AddressRange.loopback)
            }
        ) { gateway in
            let connection = try await gateway.connect()
            var answer = TestResponse()
            // The limit may recover between the flood and the request.
            while answer.status != 429 {
                while gateway.gateway.reception.crowd.refusal(ofRequestFrom: "192.0.2.1") == nil {}
                answer = try await connection.request(
                    "GET", link(bytes: 1), headers: ["X-Forwarded-For: 192.0.2.1"])
            }
            #expect(answer["date"] == Self.loopDate && answer["retry-after"] == "1")
            connection.close()
        }
    }
}
