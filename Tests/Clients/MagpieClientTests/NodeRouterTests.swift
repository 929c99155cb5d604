import ChatModel
import Fuzz
import NIOCore
import NIOHTTP1
import NIOPosix
import Platform
import Synchronization
import Testing
import WireProtocol

@testable import MagpieClient

/// Which calls go to which node, and how often.
struct NodeRouterTests {
    /// A node that is ready, and treats all other requests alike.
    private final class Node: Sendable {
        /// Returns the answer, or nil to drop the connection.
        typealias Script = @Sendable (HTTPRequestHead) -> (HTTPResponseStatus, [UInt8])?

        let requests = Mutex<[HTTPRequestHead]>([])
        let script: Script
        var count: Int { requests.withLock { $0.count } }

        init(_ script: @escaping Script) { self.script = script }
    }

    private final class Handler: ChannelInboundHandler {
        typealias InboundIn = HTTPServerRequestPart
        typealias OutboundOut = HTTPServerResponsePart
        private let node: Node
        private var head: HTTPRequestHead?

        init(_ node: Node) { self.node = node }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let part = unwrapInboundIn(data)
            if case .head(let head) = part { self.head = head }
            guard case .end = part, let head else { return }
            let isProbe = head.uri == "/readyz"
            if !isProbe { node.requests.withLock { $0.append(head) } }
            guard let (status, body) = isProbe ? (.ok, Array("ready".utf8)) : node.script(head)
            else { return context.close(promise: nil) }
            let answer = HTTPResponseHead(
                version: .http1_1, status: status, headers: ["Content-Length": "\(body.count)"])
            context.write(wrapOutboundOut(.head(answer)), promise: nil)
            context.write(
                wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: body)))), promise: nil)
            context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        }
    }

    private func routed(_ nodes: [Node], _ body: (NodeRouter) async throws -> Void) async throws {
        let group = MultiThreadedEventLoopGroup.singleton
        var listeners: [any Channel] = []
        for node in nodes {
            let bootstrap = ServerBootstrap(group: group).childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(Handler(node))
                }
            }
            listeners.append(try await bootstrap.bind(host: "127.0.0.1", port: 0).get())
        }
        let addresses = listeners.compactMap {
            ServerAddress("http://127.0.0.1:\($0.localAddress?.port ?? 0)")
        }
        let router = NodeRouter(
            addresses, trust: .system, patience: .seconds(3_600), on: group.next(),
            random: SystemRandom()
        ) {}
        try await body(router)
        await router.close()
        for listener in listeners { try await listener.close() }
    }

    @Test(
        "a read moves on from a node in trouble, and the next one begins at the good node",
        arguments: [nil, 502, 503, 504])
    func reads(status: Int?) async throws {
        let bad = Node { _ in status.map { (HTTPResponseStatus(statusCode: $0), []) } }
        let good = Node { _ in (.ok, [7]) }
        try await routed([bad, good]) { router in
            for _ in 0..<2 {
                let reply = try await router.call(HTTPCall("GET", "/x"))
                #expect(reply.body == [7])
            }
        }
        #expect((bad.count, good.count) == (1, 2))
    }

    @Test("a write that may have been carried out is not sent again", arguments: [nil, 502, 504])
    func writes(status: Int?) async throws {
        let bad = Node { _ in status.map { (HTTPResponseStatus(statusCode: $0), []) } }
        let good = Node { _ in (.ok, []) }
        try await routed([bad, good]) { router in
            let api = APIClient(router)
            let signIn = SignInRequest(username: "a", password: "b", deviceName: "")
            await #expect(throws: ServiceError.self) {
                try await api.send(SignInCalls.createSession(signIn))
            }
            await #expect(throws: ServiceError.self) {
                try await api.send(PushCalls.testPush(), token: "t")
            }
            await #expect(throws: ServiceError.self) {
                try await api.send(
                    ConversationCalls.createConversation(
                        .createGroup(members: [], title: "", cid: nil), nil), token: "t")
            }
        }
        #expect((bad.count, good.count) == (3, 0))
    }

    @Test("a refusal is the answer")
    func refusal() async throws {
        let (first, second) = (Node { _ in (.notFound, []) }, Node { _ in (.ok, []) })
        try await routed([first, second]) { router in
            let reply = try await router.call(HTTPCall("GET", "/x"))
            #expect(reply.status == 404)
        }
        #expect(second.count == 0)
    }

    private struct Links: MediaLinks {
        func url(for blob: BlobID, in place: MediaPlace) -> String { "/media/\(blob)" }
    }

    @Test("a download goes on at the next node where it broke off, and renews an expired link")
    func download() async throws {
        let file = MediaReference(blob: BlobID(high: 5, low: 5), name: "f", size: (4 << 20) + 3)
        var entry = ClientCoreTests.entry(1)
        entry.body = .message(
            Message(content: MessageContent(text: "", media: [file]), revision: 1))
        let page = SampleRequest(.binary, links: Links()).answer(
            PageCalls.listEntries,
            with:
                PageView(
                    conversation: entry.conversation, entries: [entry], hasMore: false,
                    hasMoreBefore: false, hasMoreAfter: false, floor: 1))
        let dying = Node { head in
            guard let range = head.headers.first(name: "Range") else { return (.ok, page) }
            return range == "bytes=0-4194303"
                ? (.partialContent, [UInt8](repeating: 1, count: 4 << 20)) : nil
        }
        let isRenewed = Mutex(false)
        let next = Node { head in
            isRenewed.withLock { isRenewed in
                guard head.uri.hasPrefix("/v1/") else {
                    return isRenewed ? (.partialContent, [2, 3, 4]) : (.forbidden, [])
                }
                isRenewed = true
                return (.ok, page)
            }
        }
        try await routed([dying, next]) { router in
            let message = try #require(ChatMessage(entry))
            var pieces: [UInt64: [UInt8]] = [:]
            try await FileTransfers(router, token: CurrentToken("t"), random: SystemRandom())
                .download(message.files[0], of: message) { pieces[$1] = Array($0.suffix(3)) }
            #expect(pieces == [0: [1, 1, 1], 4 << 20: [2, 3, 4]])
        }
        let ranges = next.requests.withLock { $0.flatMap { $0.headers["Range"] } }
        #expect(ranges == ["bytes=4194304-4194306", "bytes=4194304-4194306"])
    }

    @Test("an upload whose file cannot be read fails at once, and is not blamed on the node")
    func unreadableUpload() async throws {
        let (first, second) = (Node { _ in (.created, []) }, Node { _ in (.created, []) })
        try await routed([first, second]) { router in
            var call = HTTPCall("POST", "/v1/media")
            let reads = Mutex(0)
            call.isRepeatable = true
            call.upload = HTTPCall.Upload(type: "a/b", size: 1) { _ in
                reads.withLock { $0 += 1 }
                throw ServiceError(.invalidArgument, "path")
            }
            let upload = call
            let error = await #expect(throws: ServiceError.self) { try await router.call(upload) }
            #expect(error?.code == .invalidArgument)
            #expect(reads.withLock { $0 } == 1)
        }
    }
}
