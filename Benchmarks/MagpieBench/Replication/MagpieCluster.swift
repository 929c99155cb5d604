import Foundation
import MagpieClient
import NIOCore

/// Three nodes of Magpie, started by `magpie cluster`. Each connection is the WebSocket of a user
/// with groups of their own; connections are dealt to the nodes, and a node passes on what
/// another one leads, as in life.
///
/// Its variables are set by `start`, before the first link is made.
final class MagpieCluster: ReplicaCluster, @unchecked Sendable {
    let engine = ReplicationEngine.magpie
    private let setting: ClusterSetting
    private var nodes: MagpieNodes?
    private var writers: Writers?

    init(_ setting: ClusterSetting) { self.setting = setting }

    var servers: [Int32] { nodes?.servers ?? [] }

    var searchProbe: SearchProbe? {
        guard let nodes, let writers else { return nil }
        return SearchProbe(nodes: nodes, user: writers.users[0], loop: setting.loop)
    }

    /// Settings in words.
    static func settings(groups: Int, members: Int, shards: String?) -> String {
        """
        magpie cluster --nodes 3 --rate-limits off\(shards.map { " --shards \($0)" } ?? ""); \
        \(groups) groups of \(members) (the sender, the others away); connections dealt to the nodes
        """
    }

    func start() throws {
        let nodes = try MagpieNodes(
            setting.program, count: ClusterSetting.servers, shards: setting.shards,
            directory: setting.directory,
            port: setting.port, loop: setting.loop)
        self.nodes = nodes
        writers = try Writers(
            count: setting.connections, groups: setting.options.conversations,
            members: setting.options.members, nodes: nodes, port: setting.port, loop: setting.loop)
    }

    // MARK: What a run asks for

    /// `GET /status`, of which this is needed.
    private struct Status: Decodable {
        struct Shard: Decodable {
            let shard: Int
            let leader: Int?
        }

        let shards: [Shard]
    }

    func leader() throws -> Int {
        guard let address = ServerAddress("http://127.0.0.1:\(setting.port)") else {
            throw EngineError("no address")
        }
        let loop = setting.loop
        let reply = try loop.makeFutureWithTask {
            try await HTTPClient(address, on: loop).call(HTTPCall("GET", "/status"))
        }.wait()
        guard reply.status == 200 else {
            throw EngineError("/status answers \(reply.status)")
        }
        // Shard 0 takes no messages, and nodes count from 1.
        let leaders = try JSONDecoder().decode(Status.self, from: Data(reply.body)).shards
            .filter { $0.shard != 0 }.compactMap(\.leader)
        let led = { (node: Int) in leaders.count { $0 == node } }
        guard let node = leaders.max(by: { led($0) < led($1) }) else {
            throw EngineError("no data shard has a leader")
        }
        return node - 1
    }

    func makeLink(
        _ index: Int, attempt: Int, on loop: any EventLoop, report: @escaping (LinkEvent) -> Void
    ) -> Link {
        guard let writers else { preconditionFailure("a cluster starts before it is dialled") }
        return writers.makeLink(index, attempt: attempt, on: loop, report: report)
    }

    func verify(last: UInt64, open: Set<UInt64>, survivor: Int) throws -> Verdict {
        guard let nodes, let writers else { throw EngineError("the cluster has not started") }
        let times = try nodes.readBack(writers.users, last: last, from: survivor)
        var verdict = Verdict(lost: 0, repeated: 0, method: "every message read back")
        for number in 1...max(1, last) {
            let count = Int(times[Int(number)])
            if count == 0, number <= last, !open.contains(number) { verdict.lost += 1 }
            if count > 1 { verdict.repeated = (verdict.repeated ?? 0) + 1 }
        }
        return verdict
    }

    func flush() throws { try nodes?.flush() }

    func stop() { nodes?.stop() }
}
