import ArgumentParser
import Foundation

/// `magpie admin`: looks at a server or a cluster and operates it, through a node that has proof
/// that its operator asks; see ``OperatorAccess``.
struct Admin: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Look at a server or a cluster and operate it.",
        discussion: """
            Run it on the machine of a node, as root or as the user who runs the node: it finds \
            the server and the proof that you are its operator. From another machine give --url \
            and --token-file, a copy of the file operator-token in the node's data directory. \
            docs/PEOPLE.md covers accounts and invitations, docs/OPERATIONS.md nodes.

            Examples:
              magpie admin status
              magpie admin invite create
              magpie admin user reset-password bea
              magpie admin status --url http://127.0.0.1:8081
              magpie admin shards --url http://127.0.0.1:8081 --json
              magpie admin transfer --shard 1 --node 2 --url http://127.0.0.1:8081
            """,
        subcommands: [
            Server.self, User.self, Invite.self, Report.self, Settings.self, Status.self,
            Nodes.self, Shards.self, Transfer.self, AddNode.self, RemoveNode.self, ReplaceNode.self,
            NewKey.self, Media.self, Retention.self, Erasure.self,
        ])

    struct NodeLine: Decodable {
        let node: Int
        let url: String
        let connected: Bool
        let ready: Bool
        let load: Double
        let groupsLed: Int
        let leaving: Bool
        let refusal: String?
    }

    struct ShardLine: Decodable {
        let shard: Int
        let role: String
        let term: String
        let leader: Int?
        let commit: String
        let applied: String
        let voters: [Int]
        let learners: [Int]
        let lag: Int?
    }

    /// Without proof of being the operator a server tells less.
    private struct Whole: Decodable {
        let version: String?
        let ready: Bool?
        let clusterNode: Int?
        let sockets: Int?
        let media: MediaStock?
        let nodes: [NodeLine]?
        let shards: [ShardLine]?
    }

    /// How the cluster is, in a few lines.
    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "How the cluster is, in a few lines.")
        @OptionGroup var target: Target

        func run() async throws {
            let body = try await target.ask("/status")
            if target.json { return }
            let status = try JSONDecoder().decode(Whole.self, from: body)
            // A node that has just been started knows of no shard yet.
            let isStarting = status.shards?.isEmpty ?? false
            let state = isStarting ? "starting" : status.ready == true ? "ready" : "not ready"
            let facts = [
                status.clusterNode.map { "node \($0)" }, status.version.map { "version \($0)" },
                state, status.sockets.map { "\($0) sockets" },
            ]
            print(facts.compactMap(\.self).joined(separator: ", "))
            guard let nodes = status.nodes, let shards = status.shards else {
                print("The rest is for the operator: \(OperatorAccess.remedy)")
                return
            }
            if isStarting { return }
            Nodes.show(nodes)
            Self.show(shards)
            if let lack = status.media?.lack { print("this node \(lack)") }
        }

        private static func show(_ shards: [ShardLine]) {
            let leaderless = shards.filter { $0.leader == nil }.map(\.shard)
            print(
                leaderless.isEmpty
                    ? "all \(shards.count) shards have a leader"
                    : "shards without a leader: \(list(leaderless))")
            for shard in shards where !shard.learners.isEmpty {
                print("shard \(shard.shard): node \(list(shard.learners)) is catching up")
            }
        }
    }

    /// All nodes.
    struct Nodes: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "All nodes, as the asked one sees them.")
        @OptionGroup var target: Target

        private struct List: Decodable {
            let nodes: [NodeLine]
        }

        func run() async throws {
            let body = try await target.ask("/admin/nodes")
            if target.json { return }
            Self.show(try JSONDecoder().decode(List.self, from: body).nodes)
        }

        static func show(_ nodes: [NodeLine]) {
            print("node  state         leads  load  url")
            for node in nodes {
                let state =
                    !node.connected
                    ? "unreachable" : node.leaving ? "leaving" : node.ready ? "ready" : "starting"
                print(
                    column("\(node.node)", 6) + column(state, 14) + column("\(node.groupsLed)", 7)
                        + column("\(Int(node.load * 100)) %", 6) + node.url)
                if let refusal = node.refusal { print("      \(refusal)") }
            }
        }
    }

    /// All shards.
    struct Shards: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "All shards, as the asked node has them.")
        @OptionGroup var target: Target

        private struct List: Decodable {
            let shards: [ShardLine]
        }

        func run() async throws {
            let body = try await target.ask("/admin/shards")
            if target.json { return }
            print("shard role       term  leader commit     applied    lag    voters   learners")
            for shard in try JSONDecoder().decode(List.self, from: body).shards {
                print(
                    column("\(shard.shard)", 6) + column(shard.role, 11) + column(shard.term, 6)
                        + column(shard.leader.map { "\($0)" } ?? "none", 7)
                        + column(shard.commit, 11) + column(shard.applied, 11)
                        + column(shard.lag.map { "\($0)" } ?? "-", 7)
                        + column(list(shard.voters), 9) + list(shard.learners))
            }
        }
    }

    /// Hands a shard's leadership over.
    struct Transfer: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Hand a shard's leadership to another node.",
            discussion: """
                Ask the node that leads the shard. No data moves. It is for the moment: a shard \
                returns to the node that the placement prefers once that node is up to date.
                """)
        @OptionGroup var target: Target
        @Option(help: "The shard.") var shard: UInt32
        @Option(help: "The node that is to lead it.") var node: UInt16

        func run() async throws {
            _ = try await target.ask(
                "/admin/transfer?shard=\(shard)&node=\(node)", method: "POST")
            if !target.json { print("shard \(shard) goes to node \(node)") }
        }
    }
}

extension Admin {
    /// Makes another key.
    struct NewKey: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Make all tokens and links worthless, after a data directory got into wrong hands.",
            discussion: """
                The server signs with a new key from now on. Everybody signs in again, guests \
                need a new link, and invitations and links to files stop working. A node that is \
                away takes the new key when it comes back. Copy the file operator-token anew to \
                where copies of it are used.

                Example:
                  magpie admin new-key
                """)
        @OptionGroup var target: Target

        func run() async throws {
            _ = try await target.ask("/admin/key", method: "POST")
            if !target.json { print("there is a new key: everybody signs in again") }
        }
    }

    /// Adds a node.
    struct AddNode: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Add a node to the cluster.",
            discussion: """
                Start the new node with a configuration file that names all nodes, itself \
                included; it waits until this command tells the others. It gets every shard's \
                state, and then votes.

                Example:
                  magpie admin add-node --node 4 --peer db4:9080 --node-url https://db4:8080
                """)
        @OptionGroup var target: Target
        @Option(help: "The new node's number.") var node: UInt16
        @Option(help: "Where other nodes reach it, HOST:PORT.") var peer: String
        @Option(name: .customLong("node-url"), help: "Where clients reach it.") var nodeURL: String

        func run() async throws {
            try await Admin.place(target, node, peer, nodeURL, "POST")
            if !target.json { print("node \(node) is added; see: magpie admin status") }
        }
    }

    /// Removes a node.
    struct RemoveNode: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Take a node out of the cluster, for good.",
            discussion: """
                Its replicas leave their groups; then it is no peer any more. If it lives, let it \
                run until status does not show it, and stop it then. One node at a time; refused \
                where the others would have no majority, or all still fetch files.
                """)
        @OptionGroup var target: Target
        @Option(help: "The node's number.") var node: UInt16

        func run() async throws {
            _ = try await target.ask("/admin/nodes?node=\(node)", method: "DELETE")
            if !target.json { print("node \(node) leaves; see: magpie admin status") }
        }
    }

    /// Replaces a node by one elsewhere.
    struct ReplaceNode: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Put a new machine in the place of a lost node, under the same number.",
            discussion: """
                The new machine starts with an empty data directory and the same number; this \
                tells the others where it is now. When only the disk was lost and the addresses \
                are the same, nothing need be said: start the node with an empty directory.
                """)
        @OptionGroup var target: Target
        @Option(help: "The node's number.") var node: UInt16
        @Option(help: "Where other nodes reach it now, HOST:PORT.") var peer: String
        @Option(name: .customLong("node-url"), help: "Where clients reach it.") var nodeURL: String

        func run() async throws {
            try await Admin.place(target, node, peer, nodeURL, "PUT")
            if !target.json { print("node \(node) is at \(peer) now; see: magpie admin status") }
        }
    }

    private static func place(
        _ target: Target, _ node: UInt16, _ peer: String, _ url: String, _ method: String
    ) async throws {
        var query = URLComponents()
        query.queryItems = [
            URLQueryItem(name: "node", value: "\(node)"),
            URLQueryItem(name: "peer", value: peer), URLQueryItem(name: "url", value: url),
        ]
        _ = try await target.ask("/admin/nodes\(query.string ?? "")", method: method)
    }
}

private func list(_ numbers: [Int]) -> String { numbers.map { "\($0)" }.joined(separator: ",") }
