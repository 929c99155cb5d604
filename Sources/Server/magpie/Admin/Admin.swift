import ArgumentParser
import ChatMedia
import MagpieServer
import WireProtocol

/// `magpie admin`: looks at a server or a cluster and operates it, through a node that has proof
/// that its operator asks; see ``OperatorAccess``.
struct Admin: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "admin",
        abstract: "Inspect and operate a server or a cluster.",
        discussion: """
            Run it on a node's machine, as root or as the user who runs the node: it finds the \
            server and its operator token. From another machine, give --url and --token-file, a \
            copy of the file operator-token in the node's data directory. docs/operate/people.md \
            covers accounts and invitations, and docs/operate/clusters.md covers nodes.

            Examples:
              magpie admin status
              magpie admin invite create
              magpie admin user reset-password bea
              magpie admin status --url http://127.0.0.1:8081
              magpie admin shards --url http://127.0.0.1:8081 --json
              magpie admin transfer --shard 1 --node 2 --url http://127.0.0.1:8081
            """,
        groupedSubcommands: [
            CommandGroup(
                name: "People",
                subcommands: [
                    AdminUser.self, AdminInvite.self, AdminReport.self, AdminConversation.self,
                    Settings.self,
                ]),
            CommandGroup(name: "Integration", subcommands: [AdminWebhook.self, AdminBot.self]),
            CommandGroup(
                name: "Monitoring",
                subcommands: [
                    Server.self, Status.self, Nodes.self, Shards.self, Hot.self, Relays.self,
                ]),
            CommandGroup(
                name: "Cluster",
                subcommands: [
                    InviteNode.self, AddNode.self, RemoveNode.self, ReplaceNode.self,
                    LabelNode.self,
                    Placement.self, Plan.self, Transfer.self, SplitShard.self,
                ]),
            CommandGroup(
                name: "Storage and security",
                subcommands: [
                    AdminRetention.self, AdminErasure.self, AdminMedia.self, Flush.self,
                    NewKey.self,
                ]),
        ])

    /// How the cluster is, in a few lines.
    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show the cluster's health.",
            discussion: """
                It exits with 1 if the node is not ready, or a shard has no leader.

                Examples:
                  magpie admin status
                  magpie admin status --check || echo "the cluster needs help"
                """)
        @OptionGroup var target: Target
        @Flag(help: "Also exit with 1 if another node is down, or any node is in trouble.")
        var check: Bool = false

        func run() async throws {
            let body = try await target.access.find().body(of: HealthCalls.status())
            let status = try ServerStatus(body: body)
            target.print(status, json: body)
            if let fault = check ? status.fault : status.outage { throw CommandFailure(fault) }
        }
    }

    struct Nodes: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "nodes",
            abstract: "List the nodes known to the node that answers.")
        @OptionGroup var target: Target

        func run() async throws { try await target.show(ClusterCalls.nodes()) }
    }

    struct Shards: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "shards",
            abstract: "List the shards known to the node that answers.")
        @OptionGroup var target: Target

        @Flag(help: "Show which slots each shard owns instead.") var slots = false

        func run() async throws {
            guard slots, !target.json else { return try await target.show(ClusterCalls.shards()) }
            for line in try await target.access.find().ask(ClusterCalls.shards()).slotLines {
                print(line)
            }
        }
    }

    /// Hands a shard's leadership over.
    struct Transfer: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "transfer",
            abstract: "Hand a shard's leadership to another node.",
            discussion: """
                No data moves. The node takes over as soon as it is ready, even outside the leader \
                region. It stays the leader, and leads again after a failure, until you run \
                "magpie admin placement set --unpin".
                """)
        @OptionGroup var target: Target
        @Option(help: "The shard.") var shard: UInt32
        @Option(help: "The node that should lead it.") var node: UInt16

        func run() async throws {
            try await target.change(
                ClusterCalls.transfer(shard, node), saying: "shard \(shard) goes to node \(node)")
        }
    }
}

extension ServerStatus: ShownAnswer {
    var lines: [String] {
        // A node that has just been started reports no shard yet, although it may serve already.
        let state = ready ? "ready" : shards.isEmpty ? "starting" : "not ready"
        let first = "node \(clusterNode), version \(version), \(state), \(sockets) sockets"
        if shards.isEmpty { return [first] }
        let lack = media.lack.map { ["this node \($0)"] } ?? []
        return [first] + table(of: nodes) + summary + lack + (disagreements ?? [])
    }

    /// Why somebody cannot chat through this node, or nil.
    fileprivate var outage: String? {
        let leaderless = shards.first { $0.leader == nil }.map { "shard \($0.shard) has no leader" }
        return outages?.first ?? leaderless ?? (ready ? nil : "node \(clusterNode) is not ready")
    }

    /// The first thing that is wrong with the cluster, or nil.
    fileprivate var fault: String? {
        if let sentence = outages?.first ?? nodes.compactMap(\.troubles?.first).first {
            return sentence
        }
        if let node = nodes.first(where: { !$0.ready && !$0.leaving }) {
            return "node \(node.node) is \(node.connected ? "not ready" : "unreachable")"
        }
        return outage
    }

    private var summary: [String] {
        let reached = nodes.filter(\.connected).map(\.node)
        let down = shards.filter {
            !$0.voters.isEmpty && $0.voters.count(where: reached.contains) * 2 <= $0.voters.count
        }
        if !down.isEmpty, nodes.contains(where: { !$0.connected && $0.refusal != nil }) {
            return ["other nodes run, but not together with this one: see the reasons above"]
        }
        if let voters = down.first?.voters {
            // This node cannot tell whether it is behind, and then a recovery would lose data.
            let remedy =
                "start them. If they are lost for good, another node may have newer data than this "
                + "one: read docs/operate/clusters.md#quorum-is-lost"
            guard down.allSatisfy({ $0.kind == "conversations" }) else {
                return ["no majority of the voters \(list(voters)) can be reached: \(remedy)"]
            }
            return ["shards of conversations that are down: \(list(down.map(\.shard)))"]
                + down.map { "shard \($0.shard) needs two of the nodes \(list($0.voters))" }
                + [remedy]
        }
        if let outages { return outages }
        let leaderless = shards.filter { $0.leader == nil }.map(\.shard)
        let leaders =
            leaderless.isEmpty
            ? "all \(shards.count) shards have a leader"
            : "shards without a leader: \(list(leaderless))"
        // With spread files, every node is a learner of some shards for good.
        let isSpread = shards.dropFirst().allSatisfy {
            $0.voters.count == 3 || $0.kind == "accounts"
        }
        let settled = nodes.filter { ($0.role != nil || isSpread) && $0.ready }.map(\.node)
        return [leaders]
            + shards.compactMap { shard in
                let behind = shard.learners.filter { !settled.contains($0) }
                return behind.isEmpty
                    ? nil : "shard \(shard.shard): node \(list(behind)) is catching up"
            }
    }
}

extension NodeList: ShownAnswer {
    var lines: [String] { table(of: nodes) }
}

extension ShardList: ShownAnswer {
    var lines: [String] {
        let rows = shards.map { shard in
            let isRemote = shard.role == "remote"
            let cells = [
                column("\(shard.shard)", 6), column(shard.role, 11), column("\(shard.term)", 6),
                column(shard.leader?.description ?? "none", 7),
                column(isRemote ? "-" : "\(shard.commit)", 11),
                column(isRemote ? "-" : "\(shard.applied)", 11),
                column(shard.lag?.description ?? "-", 7),
                column(list(shard.voters), 9), list(shard.learners),
            ]
            return cells.joined()
        }
        return ["shard role       term  leader commit     applied    lag    voters   learners"]
            + rows
    }

    fileprivate var slotLines: [String] {
        let runs = shards.compactMap { shard in
            let kind = shard.kind.map { " (\($0))" } ?? ""
            return shard.slots.map { (slots: $0, shard: "\(shard.shard)\(kind)") }
        }
        return ["slots        shard"]
            + runs.sorted { $0.slots.lexicographicallyPrecedes($1.slots) }.map {
                column($0.slots.map(\.description).joined(separator: "-"), 13) + $0.shard
            }
    }
}

private func table(of nodes: [NodeStatus]) -> [String] {
    let width = max(14, (nodes.compactMap(\.state?.count).max() ?? 0) + 2)
    var lines = ["node  \(column("state", width))leads  load  url"]
    for node in nodes {
        let state =
            node.state
            ?? (!node.connected
                ? "unreachable" : node.leaving ? "leaving" : node.ready ? "ready" : "not ready")
        let labels: [String] = [
            node.region.map { "region " + $0 }, node.zone.map { "zone " + $0 },
            node.joining == true ? "no vote yet" : node.role,
        ].compactMap(\.self)
        let site = labels.isEmpty ? "" : "  (\(labels.joined(separator: ", ")))"
        lines.append(
            column("\(node.node)", 6) + column(state, width) + column("\(node.groupsLed)", 7)
                + column("\(Int(node.load * 100)) %", 6) + node.url + site)
        lines += ([node.refusal].compactMap(\.self) + (node.troubles ?? [])).map { "      \($0)" }
    }
    return lines
}

private func list(_ numbers: [some BinaryInteger]) -> String {
    numbers.map { "\($0)" }.joined(separator: ",")
}
