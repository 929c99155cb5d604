import ChatModel
import Gateway
import Logging
import NIOCore
import NIOPosix
import Platform
import Routing
import Secrets
import Session
import Synchronization
import Testing
import WireProtocol

@testable import ChatNode
@testable import MagpieClient
@testable import MagpieServer
@testable import NodeCore

/// The whole server on a real disk and real sockets, spoken to by our own client.
@Suite final class EndToEndTests {
    private let folder = TemporaryFolder()

    /// A server in a folder of its own, on a free port.
    private struct RunningServer {
        let node: ChatNode
        let gateway: Gateway
        let group: MultiThreadedEventLoopGroup
        let port: Int
        let task: Task<Void, any Error>
        let starter: any Lane

        static func start(in directory: String) async throws -> RunningServer {
            let seams = NodeSeams(
                fileSystem: LinuxFileSystem(), clock: LinuxClock(), random: SystemRandom(),
                scheduler: ThreadScheduler())
            var configuration = NodeConfiguration(directory: directory)
            configuration.passwordCost = .weak
            configuration.segmentBytes = 1 << 20
            configuration.isPushing = true
            let settled = configuration
            let starter = seams.scheduler.lane("starter")
            let opened = Mutex<ChatNode?>(nil)
            try await withCheckedThrowingContinuation { continuation in
                ClusterFormation.run(settled, seams: seams, notice: { _ in }) {
                    continuation.resume(with: $0)
                }
            }
            try await withCheckedThrowingContinuation {
                (continuation: CheckedContinuation<Void, any Error>) in
                let hooks = NodeHooks(
                    ready: { continuation.resume() }, failed: { _ in }, incident: { _ in })
                starter.submit {
                    do {
                        let node = try ChatNode(settled, seams: seams, hooks: hooks)
                        opened.withLock { $0 = node }
                    } catch {
                        continuation.resume(throwing: error)
                    }
                }
            }
            await withCheckedContinuation { continuation in
                starter.submit { continuation.resume() }
            }
            let node = try #require(opened.withLock { $0 })
            let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
            let push = try PushWiring(ServerConfiguration(data: directory, listen: "127.0.0.1:0"))
            var front = GatewayConfiguration(host: "127.0.0.1", port: 0)
            front.jitsiURL = "https://meet.example.org"
            let gateway = Gateway(front, group: group, logger: Logger(label: "test"))
            let host = NodeHost(node: node, seams: seams, gateway: gateway)
            var routes = host.routes
            push.start(
                node.pushes, links: node.ports.sockets.links, clock: seams.clock, routes: &routes,
                logger: Logger(label: "test"))
            gateway.open(node.ports, routes, host)
            let (ports, port) = AsyncStream<Int>.makeStream()
            let task = Task { try await gateway.run { bound in port.yield(bound) } }
            var iterator = ports.makeAsyncIterator()
            let bound = try #require(await iterator.next())
            return RunningServer(
                node: node, gateway: gateway, group: group, port: bound, task: task,
                starter: starter)
        }

        func stop() async throws {
            gateway.stop()
            try await task.value
            await withCheckedContinuation { continuation in
                starter.submit {
                    node.stop()
                    continuation.resume()
                }
            }
            try await group.shutdownGracefully()
            starter.submit { [starter] in starter.stop() }
        }

        func client() throws -> HTTPClient {
            let address = try #require(ServerAddress("http://127.0.0.1:\(port)"))
            return HTTPClient(address, on: group.next())
        }

        func connection(
            _ token: String, isBinary: Bool, _ heard: Recorder<Entry>
        ) throws -> ClientConnection {
            var options = ClientOptions()
            options.isBinary = isBinary
            let address = try #require(ServerAddress("http://127.0.0.1:\(port)"))
            let connection = ClientConnection(
                addresses: [address], token: token, options: options, on: group.next(),
                random: SystemRandom(),
                onEvent: { if case .entry(let entry) = $0 { heard.add(entry) } })
            connection.start()
            return connection
        }
    }

    @Test(
        "The public client reacts, pins, and goes on with a renewed token", .timeLimit(.minutes(20))
    )
    func publicClient() async throws {
        let server = try await RunningServer.start(in: folder.path)
        let url = "http://127.0.0.1:\(server.port)"
        let ann = try await ChatClient.register(url: url, username: "ann", password: "a good one")
        let bob = try await ChatClient.register(url: url, username: "bob", password: "a good one")
        let room = try await ann.direct(with: bob.userID)
        let seq = try await ann.send("lunch?", to: room)
        try await bob.react("👍", to: seq, in: room)
        let change = await ann.reactions.first { $0.user == bob.userID }
        #expect(change?.emoji == "👍" && change?.seq == seq)
        let token = bob.token
        try await bob.renewToken()
        #expect(bob.token != token)
        #expect(try await bob.messages(in: room).first?.reactions.map(\.isMine) == [true])
        try await ann.pin(seq, in: room)
        #expect(try await bob.pins(in: room) == [seq])
        try await bob.unpin(seq, in: room)
        #expect(try await ann.pins(in: room).isEmpty)
        for client in [ann, bob] { await client.close() }
        try await server.stop()
    }

    @Test("The public client writes in a thread, and pages it apart from its conversation")
    func threadPages() async throws {
        let server = try await RunningServer.start(in: folder.path)
        let url = "http://127.0.0.1:\(server.port)"
        let ann = try await ChatClient.register(url: url, username: "ann", password: "a good one")
        let room = try await ann.createGroup(title: "birds", members: [])
        let root = try await ann.send("lunch?", to: room)
        let thread = try ann.thread(root, in: room)
        let first = try await thread.send("one")
        try await ann.thread(first, in: room).send("two", replyTo: first)
        try await thread.send("three", alsoInConversation: true)
        try await ann.send("after", to: room)

        let all = try await ann.messages(in: room)
        #expect(all.map(\.thread) == [nil, root, root, root, nil])
        #expect(all.map(\.replyTo) == [nil, root, first, root, nil])
        #expect(all.filter(\.isAlsoInConversation).map(\.text) == ["three"])
        let newest = try await thread.page(limit: 2)
        #expect(newest.root == all[0] && newest.messages == Array(all[2...3]))
        #expect(newest.threads.map(\.replyCount) == [3] && newest.later == nil)
        let oldest = try await thread.page(try #require(newest.earlier), limit: 2)
        #expect(oldest.messages == [all[1]] && oldest.earlier == nil && oldest.later != nil)
        let listed = try await ann.threads(in: room, onlyFollowed: true)
        #expect(listed.threads == newest.threads && listed.messages == [all[0], all[3]])
        #expect(try await ann.threads(in: room, before: all[3].seq).threads.isEmpty)

        for start in [ChatPage.Anchor.newest, .after(0)] {
            var (texts, next) = ([String](), Optional(start))
            while let anchor = next {
                let page = try await ann.page(of: room, anchor, limit: 1)
                texts.insert(
                    contentsOf: page.messages.map(\.text), at: start == .newest ? 0 : texts.count)
                next = start == .newest ? page.earlier : page.later
            }
            #expect(texts == ["lunch?", "three", "after"])
        }
        await ann.close()
        try await server.stop()
    }

    @Test("The public client follows a thread, and reads it apart from its conversation")
    func threadMarks() async throws {
        let server = try await RunningServer.start(in: folder.path)
        let url = "http://127.0.0.1:\(server.port)"
        let ann = try await ChatClient.register(url: url, username: "ann", password: "a good one")
        let bob = try await ChatClient.register(url: url, username: "bob", password: "a good one")
        let room = try await ann.createGroup(title: "birds", members: [bob.userID])
        let root = try await ann.send("lunch?", to: room)
        let (hers, his) = (try ann.thread(root, in: room), try bob.thread(root, in: room))
        let summary = { try #require(try await bob.page(of: room).threads.first) }
        try await hers.send("one")
        #expect(try await !summary().isFollowed)
        try await his.follow()
        let (second, third) = (try await hers.send("two"), try await hers.send("three"))
        #expect(try await summary().unread == 2)
        #expect(try await summary().writers == [ann.userID])
        let waiting = try await bob.inbox().items
        #expect(waiting.map(\.conversation) == [room] && waiting.first?.mentions == [])
        #expect(waiting.first?.threads.map(\.unread) == [2])
        #expect(waiting.first?.threadMessages.map(\.text) == ["lunch?", "three"])

        // A mark is lost without a connection, and has no answer but the others' event.
        try await bob.react("👍", to: root, in: room)
        var marks = ann.events.compactMap { event -> UInt64? in
            guard case .mark(_, bob.userID, _, let read) = event else { return nil }
            return read
        }.makeAsyncIterator()
        try bob.markRead(third, in: room, includingThreads: false)
        while let read = await marks.next(), read < third {}
        #expect(try await summary().unread == 2)
        try await his.markRead(second)
        #expect(try await summary().unread == 1)
        let fourth = try await hers.send("four")
        try bob.markRead(fourth, in: room)
        while let read = await marks.next(), read < fourth {}
        #expect(try await summary().unread == 0)
        try await his.unfollow()
        #expect(try await !summary().isFollowed)
        for client in [ann, bob] { await client.close() }
        try await server.stop()
    }

    @Test("The public client describes a group, finds replies and subscribes to pushes")
    func groupsRepliesAndPush() async throws {
        let server = try await RunningServer.start(in: folder.path)
        let url = "http://127.0.0.1:\(server.port)"
        let ann = try await ChatClient.register(url: url, username: "ann", password: "a good one")
        let room = try await ann.createGroup(title: "birds", members: [])
        try await ann.updateGroup(room, description: "of all kinds")
        #expect(try await ann.group(room).description == "of all kinds")
        try await ann.setWriters(of: room, adminsOnly: true, membersReply: true)
        let group = try await ann.group(room)
        #expect(group.isAdminsOnly && group.letsMembersReply)
        let seq = try await ann.send("lunch?", to: room)
        try await ann.reply("yes", to: seq, in: room)
        #expect(try await ann.replies(to: seq, in: room).hits.map(\.message.text) == ["yes"])
        #expect(try await ann.jitsiURL() == "https://meet.example.org")
        let point = try #require(Base64URL.decode(try await ann.pushKey()))
        // The server takes the name, and refuses its addresses before it connects.
        try await ann.subscribeToPush(
            endpoint: "https://localhost:\(server.port)/a", p256dh: point, auth: Array(0..<16))
        let refused = await #expect(throws: ChatError.self) { try await ann.testPush() }
        #expect(refused?.detail == "the push service has no public address")
        try await ann.unsubscribeFromPush()
        let missing = await #expect(throws: ChatError.self) { try await ann.testPush() }
        #expect(missing?.code == "not_found")
        await ann.close()
        try await server.stop()
    }

    @Test(
        "Two clients chat in either encoding, and a restart keeps every message",
        arguments: [WireEncoding.json, .binary])
    func chat(encoding: WireEncoding) async throws {
        let server = try await RunningServer.start(in: folder.path)
        let http = try server.client()
        let api = APIClient(http, encoding)
        func register(_ name: String) async throws -> SignedIn {
            let body = Registration(
                username: name, password: "a good password", displayName: nil, deviceName: "")
            return try await api.send(SignInCalls.createAccount(body))
        }
        let (ann, bob) = (try await register("ann"), try await register("bob"))
        let heard = Recorder<Entry>()
        let isBinary = encoding == .binary
        let sender = try server.connection(ann.token, isBinary: isBinary, Recorder())
        let receiver = try server.connection(bob.token, isBinary: isBinary, heard)
        let first = try await sender.send(
            MessageContent(text: "0 你好 🐦"), to: .user(bob.user.id), cid: cid(0))
        #expect(first.seq == 1 && !first.isDuplicate)
        for number in 1..<20 {
            let sent = try await sender.send(
                MessageContent(text: "\(number)"), to: .conversation(first.conversation),
                cid: cid(number))
            #expect(sent.seq == UInt64(number) + 1)
        }
        let again = try await sender.send(
            MessageContent(text: "19"), to: .conversation(first.conversation), cid: cid(19))
        #expect(again.isDuplicate && again.seq == 20)
        let expected = ["0 你好 🐦"] + (1..<20).map { "\($0)" }
        // The pull goes the same way as the pushes, behind them.
        let page = try await receiver.pull(first.conversation, .after(0), limit: 200)
        #expect(page.entries.count == 20 && heard.take().count <= 20)
        try await sender.close().get()
        try await receiver.close().get()
        try await http.close().get()
        try await server.stop()

        let restarted = try await RunningServer.start(in: folder.path)
        let later = try restarted.client()
        let entries = try await APIClient(later, encoding).send(
            PageCalls.listEntries(first.conversation, (.newest, 200), true), token: bob.token
        ).entries
        let texts = entries.compactMap { entry -> String? in
            guard case .message(let message) = entry.body else { return nil }
            return message.content.text
        }
        #expect(texts == expected)
        try await later.close().get()
        try await restarted.stop()
    }

    private func cid(_ number: Int) -> ClientMessageID {
        ClientMessageID(high: 0x8000, low: 0x8000_0000_0000_0000 | UInt64(number))
    }
}
