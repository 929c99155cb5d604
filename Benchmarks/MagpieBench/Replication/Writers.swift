import MagpieClient
import NIOCore

/// Users of Magpie who write to groups of their own, whose other members are away.
final class Writers: LinkSource, Sendable {
    let users: [MagpieLink.User]
    private let port: Int
    private let nodes: Int

    /// Creates so many users, each with `groups` groups of `members`. They are dealt to the nodes,
    /// which serve at `port` and the ports after it.
    init(
        count: Int, groups: Int, members: Int = 2, nodes: MagpieNodes, port: Int,
        loop: any EventLoop
    ) throws {
        self.nodes = nodes.servers.count
        self.port = port
        let api = nodes.clients[0]
        users = try loop.wait {
            let away = try await (1..<members).map(atOnce: 1) { number in
                try await api.register(named: "away\(number)").user
            }
            return try await (0..<count).map(atOnce: count) { index in
                let token = try await api.register(named: "sender\(index)").token
                let conversations = try await (0..<groups).map(atOnce: 8) { _ in
                    try await api.createGroup(with: away, token: token)
                }
                return MagpieLink.User(token: token, conversations: conversations)
            }
        }
    }

    /// Keeps so many messages in flight while `body` runs. Call it only once: a second load would
    /// repeat the first one's client ids.
    func write<Value>(inFlight: Int, during body: (LoadGenerator) throws -> Value) throws -> Value {
        try LoadGenerator.connected(to: self, connections: users.count) { load in
            try load.ask { $0.start(inFlight: inFlight) }
            return try body(load)
        }
    }

    func makeLink(
        _ index: Int, attempt: Int, on loop: any EventLoop, report: @escaping (LinkEvent) -> Void
    ) -> Link {
        let port = self.port + (index + attempt) % nodes
        let link = MagpieLink(
            user: users[index], port: port, seed: UInt64(index << 16 | attempt), report: report)
        link.connect(port: port, on: loop)
        return link
    }
}
