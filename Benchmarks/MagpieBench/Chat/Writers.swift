import MagpieClient
import NIOCore
import NIOPosix
import Platform

/// Users who write to their own groups, as in the replication benchmark.
final class Writers: LinkSource, Sendable {
    /// The load while it runs. Its methods block the command's thread.
    struct Load {
        fileprivate let generator: LoadGenerator
        fileprivate let loop: any EventLoop

        /// How many messages were sent so far, with those in flight.
        func sent() throws -> Int { Int(try loop.submit { generator.lastNumber }.wait()) }

        /// Sends nothing new, and waits until everything is acknowledged.
        func drain() throws {
            let drained = Latch(1)
            loop.flatSubmit { generator.drain() }.whenSuccess { drained.countDown() }
            guard drained.wait(.seconds(60)) else {
                throw EngineError("magpie left messages unanswered for 60 s")
            }
        }

        /// What was acknowledged while `body` ran, and how long that took.
        func window(_ body: () throws -> Void) throws -> (LoadGenerator.Window, seconds: Double) {
            try loop.submit { generator.beginWindow() }.wait()
            let start = Meter.now()
            try body()
            let window = try loop.submit { generator.endWindow() }.wait()
            guard window.acknowledged > 0 else {
                throw EngineError("magpie acknowledged no message. \(window.reason)")
            }
            return (window, Double(Meter.now() - start) / 1e9)
        }
    }

    private let users: [MagpieLink.User]
    private let port: Int
    private let nodes: Int

    /// Creates so many users, each with `groups` groups whose other member is away. They are
    /// dealt to the nodes at `port` and the ports after it.
    init(count: Int, groups: Int, api: APIClient, port: Int, nodes: Int = 1, loop: any EventLoop)
        throws
    {
        self.nodes = nodes
        self.port = port
        users = try loop.wait {
            let away = try await api.register(named: "away").user
            return try await (0..<count).map(atOnce: count) { index in
                let token = try await api.register(named: "sender\(index)").token
                let conversations = try await (0..<groups).map(atOnce: 8) { _ in
                    try await api.createGroup(with: [away], token: token)
                }
                return MagpieLink.User(token: token, conversations: conversations)
            }
        }
    }

    /// Keeps so many messages in flight, from a thread of its own, while `body` runs. Call it only
    /// once: a second load would repeat the first one's client ids.
    func write<Value>(inFlight: Int, during body: (Load) throws -> Value) throws -> Value {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        defer { try? group.syncShutdownGracefully() }
        let loop = group.any()
        let generator = LoadGenerator(
            self, on: loop, connections: users.count, resendAfter: .seconds(10), after: 0)
        defer { try? loop.submit { generator.close() }.wait() }
        let opened = Latch(1)
        loop.flatSubmit { generator.open() }.whenSuccess { opened.countDown() }
        guard opened.wait(.seconds(20)) else {
            throw EngineError("magpie: no connection within 20 s")
        }
        try loop.submit { generator.start(inFlight: inFlight) }.wait()
        return try body(Load(generator: generator, loop: loop))
    }

    func makeLink(
        _ index: Int, attempt: Int, on loop: any EventLoop, report: @escaping (LinkEvent) -> Void
    ) -> Link {
        let port = self.port + index % nodes
        let link = MagpieLink(
            user: users[index], port: port, seed: UInt64(index << 16 | attempt), report: report)
        link.connect(port: port, on: loop)
        return link
    }
}
