import ChatModel
import NIOCore
import Testing

@testable import Gateway

/// Downloads of links that were opened before.
@Suite(.timeLimit(.minutes(2)))
struct KnownLinkTests {
    private let node = FakeNode()

    init() { node.change { $0.linkEpoch = 1 } }

    /// Gives the node a file, and returns its link.
    private func link(bytes count: Int) -> String {
        let blob = BlobID(high: 1, low: UInt64(count))
        node.change { $0.blobs[blob] = ("image/png", MediaRoutesTests.content(count)) }
        return FakeLinks().url(for: blob, in: .message(FakeNode.conversation, 1))
    }

    private func withConnection(
        _ limit: (inout LinkCache.Limits) -> Void = { _ in },
        _ body: (TestConnection, LinkCache) async throws -> Void
    ) async throws {
        try await withGateway(node: node, configure: { limit(&$0.linkCache) }) { running in
            let connection = try await running.connect()
            try await body(connection, #require(running.gateway.reception.house?.downloads?.links))
            connection.close()
        }
    }

    private func expect(
        _ status: Int, of link: String, headers: [String] = [], on connection: TestConnection
    ) async throws {
        let answer = try await connection.request("GET", link, headers: headers)
        #expect(answer.status == status, "\(link)")
    }

    private func wait(until isDone: () -> Bool) async {
        while !isDone(), !Task.isCancelled { await Task.yield() }
    }

    @Test(
        "a known link is not opened again, and gets the router's answers", arguments: [true, false])
    func sameAnswers(isCached: Bool) async throws {
        node.change { $0.arePagesCached = isCached }
        let links = [0, 100, 65_536, 600_000].map(link) + [link(bytes: 2) + "&download=1"]
        let fields = [
            "Accept: */*", "Range: bytes=1-", "Range: bytes=65536-", "Range: bytes=-1",
            "Range: bytes=700000-", "If-None-Match: *", "Origin: https://ours.example", "Accept: a",
        ]
        func lines(_ answer: TestResponse) -> [String] {
            answer.headers.filter { $0.name != "date" }.map { "\($0.name): \($0.value)" }
        }
        try await withGateway(
            node: node, configure: { $0.policy.allowedOrigins = ["https://ours.example"] }
        ) { gateway in
            let connection = try await gateway.connect()
            for (link, field) in links.flatMap({ link in fields.map { (link, $0) } }) {
                let direct = try await connection.request("GET", link, headers: [field])
                let routed = try await gateway.request(
                    "GET", link, headers: [field, "Content-Length: 0"])
                #expect(direct.status == routed.status && direct.body == routed.body)
                #expect(lines(direct) == lines(routed), "\(link) \(field)")
            }
            connection.close()
        }
        // The router opens its link each time.
        #expect(node.seen { $0.openedBlobs } == links.count * (fields.count + 1))
    }

    @Test(
        "a link that is no longer current is refused, though its bytes are in memory",
        arguments: ["Accept: */*", "Range: bytes=0-9", "If-None-Match: *"])
    func stale(field: String) async throws {
        let link = link(bytes: 100)
        try await withConnection({ $0.bodyLifeMs = 3_600_000 }) { connection, cache in
            for _ in 0..<4 { try await expect(200, of: link, on: connection) }
            #expect(node.seen { ($0.openedBlobs, $0.cachedReads) } == (1, 2))
            #expect(cache.usage.bodyBytes > 0)
            node.change { ($0.blobs, $0.linkEpoch) = ([:], 2) }
            try await expect(404, of: link, headers: [field], on: connection)
        }
    }

    @Test("a known link is refused if the read barrier refuses")
    func barrier() async throws {
        let link = link(bytes: 100)
        try await withConnection { connection, _ in
            try await expect(200, of: link, on: connection)
            node.change { $0.barrierRefusal = ServiceError(.unavailable, "no leader") }
            try await expect(503, of: link, on: connection)
        }
    }

    @Test("damage under a known link gets an error")
    func damage() async throws {
        let link = link(bytes: 100)
        try await withConnection { connection, _ in
            try await expect(200, of: link, on: connection)
            node.change { $0.damagedFrom = 50 }
            try await expect(500, of: link, on: connection)
        }
    }

    @Test("bytes and stale links leave the memory without another request")
    func forgets() async throws {
        let link = link(bytes: 100)
        try await withConnection({ $0.sweepInterval = .milliseconds(10) }) { connection, cache in
            for _ in 0..<2 { try await expect(200, of: link, on: connection) }
            await wait { cache.usage.bodyBytes == 0 }
            try await expect(200, of: link, on: connection)
            #expect(node.seen { ($0.openedBlobs, $0.cachedReads) } == (1, 3))
            node.change { $0.linkEpoch = 2 }
            await wait { cache.usage == (0, 0) && node.seen { $0.closedBlobs } == 1 }
        }
    }

    @Test("the cache keeps to its limits")
    func limits() async throws {
        let limit = { (limits: inout LinkCache.Limits) in
            (limits.linksMax, limits.bodyBytesMax, limits.bodyLifeMs) = (5, 4_096, 3_600_000)
        }
        try await withConnection(limit) { connection, cache in
            let long = link(bytes: 1) + "&" + String(repeating: "x", count: 256)
            try await expect(200, of: long, on: connection)
            #expect(cache.usage == (0, 0))
            for count in (1...20).flatMap({ [$0, $0] }) {
                try await expect(200, of: link(bytes: count), on: connection)
            }
            #expect(cache.usage == (5, 4_096))
        }
    }
}
