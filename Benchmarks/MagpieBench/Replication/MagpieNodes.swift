import Bytes
import ChatModel
import Foundation
import Glibc
import MagpieClient
import NIOCore
import WireProtocol

/// Running nodes of Magpie without rate limits: `magpie serve` for one, else `magpie cluster`.
final class MagpieNodes {
    /// The processes that were started: one, unless the nodes of a cluster have a special launch.
    let processes: [ChildProcess]
    /// The nodes' processes, in order.
    let servers: [Int32]
    /// A connection pool to each node.
    let pools: [HTTPClient]
    private let loop: any EventLoop
    private let program: String
    private let directory: String
    private let port: Int

    /// What is special about the start of each node.
    struct Launch {
        /// A program with its arguments, which runs `magpie` in its own process.
        var wrapper: [String] = []
        /// Further options of the server.
        var options: [String] = []
        /// With it, a single node speaks TLS.
        var certificate: LoopbackCertificate?
        /// How long the nodes may take to become ready.
        var patienceSeconds: Int = 60
    }

    /// `cluster.json`, of which this is needed.
    private struct Index: Decodable {
        struct Node: Decodable {
            let pid: Int32
        }

        let nodes: [Node]
    }

    /// Returns when they serve, at `port` and the ports after it.
    init(
        _ program: String, count: Int, shards: Int? = nil, directory: String, port: Int,
        loop: any EventLoop, launch: Launch = Launch()
    ) throws {
        let data = try Files.makeDirectory(directory) + "/data"
        let serve = launch.wrapper + [program, "serve"] + launch.options
        var words =
            count == 1
            ? serve + ["--listen", "127.0.0.1:\(port)"]
            : [program, "cluster", "--nodes", "\(count)", "--port", "\(port)"]
        words += ["--data", data, "--rate-limits", "off"]
        if let shards { words += ["--shards", "\(shards)"] }
        var (scheme, trust) = ("http", ServerTrust.system)
        if let certificate = launch.certificate {
            words += ["--tls-certificate", certificate.path, "--tls-key", certificate.keyPath]
            (scheme, trust) = ("https", try ServerTrust(authorityFile: certificate.path))
        }
        var processes = try Self.start([words], in: directory, launch)
        if count > 1, launch.wrapper.isEmpty, launch.options.isEmpty {
            let index = try Files.read(data + "/cluster.json")
            servers = try JSONDecoder().decode(Index.self, from: index).nodes.map(\.pid)
        } else {
            if count > 1 {
                // `magpie cluster` takes no options for its nodes, and cannot start them under
                // valgrind. So it only forms the cluster.
                processes[0].stop()
                let each = (1...count).map { serve + ["--config", "\(data)/node-\($0).json"] }
                processes = try Self.start(each, in: directory, launch)
            }
            servers = processes.map(\.identifier)
        }
        self.processes = processes
        self.loop = loop
        self.program = program
        self.directory = directory
        self.port = port
        pools = (port..<port + count).compactMap { ServerAddress("\(scheme)://127.0.0.1:\($0)") }
            .map { HTTPClient($0, trust: trust, on: loop, connectionsMax: 32) }
    }

    /// Runs the commands at once, and returns when each has said that it is ready.
    private static func start(_ commands: [[String]], in directory: String, _ launch: Launch) throws
        -> [ChildProcess]
    {
        let processes = try zip(1..., commands).map { number, words in
            try ChildProcess.server(
                words[0], Array(words.dropFirst()), log: "\(directory)/magpie-\(number).log")
        }
        func ended() -> ChildProcess? { processes.first { !$0.isRunning } }
        func late() -> ChildProcess? { processes.first { !$0.hasSaid("ready") } }
        _ = Pause.until(launch.patienceSeconds) { ended() != nil || late() == nil }
        guard let words = (ended() ?? late())?.lastWords else { return processes }
        for process in processes { process.stop() }
        throw EngineError("magpie is not ready: \(words)")
    }

    /// The first process that was started.
    var process: ChildProcess { processes[0] }

    /// A number of data shards as results name it.
    static func title(shards: Int) -> String { "\(shards) shard\(shards == 1 ? "" : "s")" }

    /// A caller of each node.
    var clients: [APIClient] { pools.map { APIClient($0, .binary) } }

    /// Gives an account the rights of an operator.
    func makeOperator(_ name: String) throws {
        _ = try admin(["user", "make-admin", name])
    }

    /// What `magpie admin` prints at a node. Nodes count from 0.
    func admin(_ words: [String], at node: Int = 0) throws -> Data {
        let access = [
            "--url", "http://127.0.0.1:\(port + node)", "--data", dataDirectory(of: node),
        ]
        return try ChildProcess.output(
            program, ["admin"] + words + access, log: directory + "/admin.log")
    }

    /// Has every node write its memtable to tables. Its search index then commits too.
    func flush() throws {
        for node in servers.indices { _ = try admin(["flush"], at: node) }
    }

    /// Keeps the nodes from running during `body`.
    func whileSuspended(_ body: () throws -> Void) rethrows {
        signalServers(SIGSTOP)
        defer { signalServers(SIGCONT) }
        _ = Pause.until(10, everyMs: 1) { servers.allSatisfy(ServerMeter.isSuspended) }
        try body()
    }

    private func signalServers(_ signal: Int32) {
        // Once a process has ended, its number may be that of another.
        guard processes.allSatisfy(\.isRunning) else { return }
        for server in servers { Glibc.kill(server, signal) }
    }

    func dataDirectory(of node: Int) -> String {
        directory + (servers.count == 1 ? "/data" : "/data/node-\(node + 1)")
    }

    /// Reads the users' conversations from a node: how often each message up to `last` is there.
    func readBack(
        _ users: [MagpieLink.User], last: UInt64, from node: Int,
        text: @escaping @Sendable (UInt64) -> [UInt8] = Bodies.body
    ) throws -> [UInt8] {
        let api = clients[node]
        return try loop.wait { try await Self.count(users, last, api, text) }
    }

    /// How often each number stands in the conversations, and whether a text is another's.
    private static func count(
        _ users: [MagpieLink.User], _ last: UInt64, _ api: APIClient, _ text: (UInt64) -> [UInt8]
    ) async throws -> [UInt8] {
        var times = [UInt8](repeating: 0, count: Int(last) + 2)
        for user in users {
            for conversation in user.conversations {
                var seq: EntrySequence = 0
                while true {
                    let page = try await api.send(
                        PageCalls.listEntries(conversation, (.after(seq), 200), true),
                        token: user.token)
                    for entry in page.entries {
                        guard case .message(let message) = entry.body, let cid = entry.cid else {
                            continue
                        }
                        guard cid == MagpieLink.cid(cid.low), cid.low <= last,
                            Array(message.content.text.utf8) == text(cid.low)
                        else { throw EngineError("a message that nobody sent: \(cid)") }
                        times[Int(cid.low)] &+= 1
                    }
                    guard page.hasMore, let end = page.entries.last?.seq else { break }
                    seq = end
                }
            }
        }
        return times
    }

    func stop() {
        for pool in pools { try? pool.close().wait() }
        for process in processes { process.stop() }
    }
}

extension APIClient {
    /// Creates an account and signs it in.
    func register(named name: String) async throws -> (user: UserID, token: String) {
        let session = try await send(
            SignInCalls.createAccount(
                Registration(
                    username: name, password: "correct horse battery", displayName: nil,
                    deviceName: "magpie-bench")))
        return (session.user.id, session.token)
    }

    /// Creates a group without a title.
    func createGroup(with members: [UserID], token: String) async throws -> ConversationID {
        let change = ChangeRequest.createGroup(members: members, title: "", cid: nil)
        return try await send(ConversationCalls.createConversation(change, nil), token: token).view
            .state.conversation
    }
}

extension EventLoop {
    /// Blocks the command's thread until `body` is done.
    func wait<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) throws -> Value
    {
        try makeFutureWithTask(body).wait()
    }
}

extension Range<Int> {
    /// The results in order, of at most `limit` calls at a time.
    func map<Value: Sendable>(
        atOnce limit: Int, _ transform: @escaping @Sendable (Int) async throws -> Value
    ) async throws -> [Value] {
        try await withThrowingTaskGroup(of: (index: Int, value: Value).self) { group in
            var all: [(index: Int, value: Value)] = []
            for index in self {
                if index - lowerBound >= limit, let one = try await group.next() { all.append(one) }
                group.addTask { (index, try await transform(index)) }
            }
            for try await one in group { all.append(one) }
            return all.sorted { $0.index < $1.index }.map(\.value)
        }
    }
}
