import ChatModel
import Foundation
import MagpieClient
import NIOCore
import WireProtocol

/// The medians of one request.
struct FeedResult: Encodable, Sendable {
    let workload = "feeds"
    let conversations: Int
    let request: String
    let medianMs: Double
    let bytes: Double
    /// Conversations in the answer.
    let listed: Double
}

/// Measures the requests of a user who comes back, on a running node.
struct FeedRun: Sendable {
    /// Conversations that get a message while the user is away.
    static let changes = 5

    let pool: HTTPClient
    let port: Int
    let loop: any EventLoop
    let repetitions: Int

    /// Creates a user with so many conversations, and measures.
    func perform(conversations count: Int) throws -> [FeedResult] {
        func median(_ request: String, _ one: () throws -> FeedLink.Exchange) throws -> FeedResult {
            let all = try (0..<repetitions).map { _ in
                // The server finishes with the last socket meanwhile.
                Pause.milliseconds(20)
                return try one()
            }
            return FeedResult(
                conversations: count, request: request,
                medianMs: all.map { Double($0.nanoseconds) / 1e6 }.median,
                bytes: all.map { Double($0.bytes) }.median,
                listed: all.map { Double($0.conversations) }.median)
        }
        let api = APIClient(pool, .binary)
        let (reader, writer, groups) = try loop.wait {
            let reader = try await api.register(named: "reader\(count)")
            let writer = try await api.register(named: "writer\(count)")
            let groups = try await (0..<count).map(atOnce: 32) { _ in
                let group = try await api.createGroup(with: [writer.user], token: reader.token)
                try await write(to: group, token: writer.token)
                return group
            }
            return (reader.token, writer.token, groups)
        }
        let cursor = try settledCursor(reader)
        let unchanged = try median("Resume, nothing changed") { try visit(reader, cursor).resume }
        try loop.wait {
            for group in groups.prefix(Self.changes) { try await write(to: group, token: writer) }
        }
        let newest = try settledCursor(reader)
        return try [
            unchanged,
            median("Resume, \(Self.changes) conversations changed") {
                try visit(reader, cursor).resume
            },
            median("First page of the list") { try loop.wait { try await list(reader) } },
            median("Ping") { try visit(reader, newest).ping },
        ]
    }

    private func write(to group: ConversationID, token: String) async throws {
        struct Sent: Decodable {}
        let text = String(decoding: Bodies.body(0), as: UTF8.self)
        let body = #"{"cid":"\#(UUID().uuidString.lowercased())","text":"\#(text)"}"#
        let _: Sent = try await pool.post("/v1/conversations/\(group)/entries", body, token: token)
    }

    /// Feeds follow messages with a delay, so this waits until the user's stands still.
    private func settledCursor(_ token: String) throws -> FeedLink.Cursor {
        var cursor = try visit(token, nil).ping.cursor
        let isSettled = try Pause.until(60) {
            Pause.seconds(2)
            let before = cursor
            cursor = try visit(token, before).ping.cursor
            return cursor.feed == before.feed
        }
        guard isSettled else { throw EngineError("the feed still moves after a minute") }
        return cursor
    }

    /// Connects, signs in, pings and leaves.
    private func visit(
        _ token: String, _ cursor: FeedLink.Cursor?
    ) throws -> (resume: FeedLink.Exchange, ping: FeedLink.Exchange) {
        let exchanges = loop.makePromise(of: (FeedLink.Exchange, FeedLink.Exchange).self)
        do {
            _ = try Control.ask(port: port, on: loop, seconds: 60) {
                FeedLink(.json, port: port, seed: 1, report: $0)
            } _: { link, answer in
                link.authenticate(token, resume: cursor) { resume in
                    link.ping { ping in
                        exchanges.succeed((resume, ping))
                        answer(.success(ByteBuffer()))
                    }
                }
            }
        } catch {
            exchanges.fail(EngineError("magpie: \(error)"))
        }
        return try exchanges.futureResult.wait()
    }

    private func list(_ token: String) async throws -> FeedLink.Exchange {
        struct Page: Decodable {
            struct Conversation: Decodable {}

            let conversations: [Conversation]
        }
        let start = Meter.now()
        let reply = try await pool.call(HTTPCall("GET", "/v1/conversations", token: token))
        let nanoseconds = Meter.now() - start
        guard reply.status == 200 else { throw EngineError("the list answers \(reply.status)") }
        let page = try JSONDecoder().decode(Page.self, from: Data(reply.body))
        return FeedLink.Exchange(
            nanoseconds: nanoseconds, bytes: reply.body.count,
            conversations: page.conversations.count)
    }
}
