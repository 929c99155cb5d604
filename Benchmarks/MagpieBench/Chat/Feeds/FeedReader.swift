import ChatModel
import Foundation
import MagpieClient
import NIOCore
import WireProtocol

/// A user with many conversations, on a running node, and a friend who writes in them.
struct FeedReader: Sendable {
    /// The node's connections. A restart of the node brings new ones.
    var pool: HTTPClient
    private(set) var groups: [ConversationID] = []
    private let port: Int
    private let loop: any EventLoop
    private let token: String
    private let friendsToken: String

    /// Creates both users, and so many groups with one message each.
    init(conversations count: Int, pool: HTTPClient, port: Int, loop: any EventLoop) throws {
        (self.pool, self.port, self.loop) = (pool, port, loop)
        let api = APIClient(pool, .binary)
        let friend = try loop.wait { try await api.register(named: "writer\(count)") }
        friendsToken = friend.token
        token = try loop.wait { try await api.register(named: "reader\(count)").token }
        groups = try loop.wait { [self] in
            try await (0..<count).map(atOnce: 32) { _ in
                let group = try await api.createGroup(with: [friend.user], token: token)
                try await write(to: group, token: friend.token)
                return group
            }
        }
    }

    /// The friend writes a message.
    func receive(in group: ConversationID) throws {
        try loop.wait { try await write(to: group, token: friendsToken) }
    }

    private func write(to group: ConversationID, token: String) async throws {
        struct Sent: Decodable {}
        let text = String(decoding: Bodies.body(0), as: UTF8.self)
        let body = #"{"cid":"\#(UUID().uuidString.lowercased())","text":"\#(text)"}"#
        let _: Sent = try await pool.post("/v1/conversations/\(group)/entries", body, token: token)
    }

    /// A new group counts as a change once more when the user's shard hears of it. This waits until
    /// nothing changes any more.
    func settledCursor() throws -> FeedLink.Cursor {
        var cursor = try visit(nil).resume.cursor
        let isSettled = try Pause.until(60) {
            Pause.seconds(1)
            let resume = try visit(cursor).resume
            cursor = resume.cursor
            return resume.conversations == 0
        }
        guard isSettled else { throw EngineError("the feed still moves after a minute") }
        return cursor
    }

    /// Connects, signs in, pings and leaves.
    func visit(
        _ cursor: FeedLink.Cursor?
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

    /// The first page of the list; without a limit, it has the server's default size.
    func list(limit: Int? = nil) throws -> FeedLink.Exchange {
        try loop.wait { try await page("/v1/conversations" + (limit.map { "?limit=\($0)" } ?? "")) }
    }

    private func page(_ path: String) async throws -> FeedLink.Exchange {
        struct Page: Decodable {
            struct Conversation: Decodable {}

            let conversations: [Conversation]
        }
        let start = Meter.now()
        let reply = try await pool.call(HTTPCall("GET", path, token: token))
        let nanoseconds = Meter.now() - start
        guard reply.status == 200 else { throw EngineError("the list answers \(reply.status)") }
        let page = try JSONDecoder().decode(Page.self, from: Data(reply.body))
        return FeedLink.Exchange(
            nanoseconds: nanoseconds, bytes: reply.body.count,
            conversations: page.conversations.count)
    }
}
