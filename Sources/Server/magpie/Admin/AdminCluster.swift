import ArgumentParser
import ChatModel
import ClusterControl
import Foundation
import MagpieServer
import WireProtocol

/// The commands of `magpie admin` that change a cluster's nodes or its key.
extension Admin {
    struct NewKey: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "new-key",
            abstract:
                "Replace the signing key, and sign everybody out.",
            discussion: """
                Use this if a data directory has leaked. Everybody must sign in again, and guests \
                need a new link. Invitations for people and nodes, links to files and the \
                operator's token stop working. Each node generates a new peer key, and gets a new \
                HTTPS certificate if it obtains its own. Existing backups stay readable.

                The command names the nodes that it could not reach, and what you must replace \
                yourself. docs/operate/secrets.md lists all secrets.

                Example:
                  magpie admin new-key
                """)
        @OptionGroup var target: Target
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let server = try await target.access.find()
            let accounts = try await server.all(AccountAdminCalls.listAccounts).count
            var invitations = try await server.all(InvitationCalls.listAllInvites).count
            let open = try? await server.ask(ClusterCalls.joining()).invitations
            invitations += open?.count { $0.usedBy == nil } ?? 0
            let lines = [
                "All devices of \(counted(accounts, "account")) will be signed out.",
                "\(counted(invitations, "invitation")), all links to files and all copies of the "
                    + "operator's token will stop working.",
            ]
            return Destruction(
                losses: lines, question: "Make a new key?", destroysData: false,
                keepsOutputClean: true,
                perform: { try await change(through: server) })
        }

        private func change(through server: OperatorAccess) async throws {
            let call = ClusterCalls.newKey()
            let body = try await server.body(of: call, seconds: 40)
            if target.json { return Target.print(json: body) }
            print("there is a new key: everybody signs in again")
            guard let change = try? call.output(of: body) else { return }
            for node in change.unreached {
                print(
                    "Node \(node) was not reached, and still goes by all former keys. Start it and "
                        + "run this command again, or replace or remove it.")
            }
            print("What is left for you to do:")
            for step in change.steps { print("- \(step.escaped)") }
        }
    }

    struct AddNode: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add-node",
            abstract: "Add a node to the cluster.",
            discussion: """
                Start the new node with a configuration file that names all nodes, itself \
                included; it waits until this command tells the others. It receives its shards, \
                and then becomes a voter if the placement needs one. More nodes increase message \
                throughput only after "magpie admin placement set --learners off".

                Example:
                  magpie admin add-node --node 4 --peer db4:9080 --node-url https://db4:8080
                """)
        @OptionGroup var target: Target
        @Option(help: "The new node's number.") var node: UInt16
        @Option(help: "Where other nodes reach it, HOST:PORT.") var peer: String
        @Option(name: .customLong("node-url"), help: "Where clients reach it.") var nodeURL: String
        @OptionGroup var site: SiteOptions

        func run() async throws {
            try await target.change(
                ClusterCalls.addNode(node, (peer, nodeURL), site.change),
                saying: "node \(node) is added; see: magpie admin status")
            guard !target.json, (try? await wouldGainWithoutLearners()) == true else { return }
            FileHandle.standardError.show(
                "every node still applies every message; to share that work: "
                    + "magpie admin placement set --learners off\n")
        }

        private func wouldGainWithoutLearners() async throws -> Bool {
            let (new, others) = try await target.find(node: node)
            let plan = try await target.access.find().ask(ClusterCalls.plan(nil))
            return plan.policy.hasLearners && new.role != "standby"
                && others.count { !$0.leaving && $0.role != "standby" } >= ReplicaSet.size
        }
    }

    struct RemoveNode: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove-node",
            abstract: "Remove a node from the cluster permanently.",
            discussion: """
                Its replicas leave their groups, and then it stops being a peer. If it is still \
                running, let it run: it deletes its secrets and its data, and stops. Remove one \
                node at a time. The removal is refused if the other nodes would have no majority, \
                are all still fetching files, or have no room for its files. Until the node is \
                gone, --cancel undoes the removal.

                Examples:
                  magpie admin remove-node --node 4
                  magpie admin remove-node --node 4 --cancel
                """)
        @OptionGroup var target: Target
        @Option(help: "The node's number.") var node: UInt16
        @Flag(help: "Keep a node that is still leaving.") var cancel: Bool = false
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let (leaving, others) = try await target.find(node: node)
            if cancel { return try keeping(leaving) }
            let staying = others.filter { !$0.leaving }
            let unfilled = staying.count { !$0.connected || $0.hasAllFiles == false }
            let state = leaving.connected ? "runs" : "cannot be reached"
            let who = "Node \(node) at \(leaving.url), which \(state),"
            let policy = try await target.access.find().ask(ClusterCalls.plan(nil)).policy
            var lines =
                !policy.hasLearners
                ? [
                    "\(who) gives up its share of the messages.",
                    "Each of its shards moves to another node, once two of its voters run.",
                ]
                : [
                    "\(who) gives up its copy of all data.",
                    "Copies stay on \(counted(staying.count - unfilled, "node"))"
                        + (unfilled == 0
                            ? "." : "; \(unfilled) more are away or still fetch files."),
                ]
            if policy.spreadsFiles {
                // The server refuses this plan if the node's files fit nowhere.
                try await target.access.find().ask(ClusterCalls.plan(node))
                lines.append("First its share of the files moves, so that each has three copies.")
            }
            if others.count(where: { !$0.leaving && $0.role != "standby" }) < 3 {
                lines.append("The cluster then stops whenever one node does.")
            }
            lines.append(
                leaving.connected
                    ? "It then deletes its secrets and its data, and stops. Its backups and side "
                        + "copies stay, and its log names them."
                    : "Its disk keeps all that it has stored.")
            let status = try await target.access.find().status()
            lines.append(status.partingLine)
            lines += (status.disagreements ?? []).map { "Its settings stop counting. \($0)" }
            return Destruction(
                losses: lines, question: "Remove node \(node)?",
                keepsOutputClean: true,
                perform: {
                    try await target.change(
                        ClusterCalls.removeNode(node),
                        saying: "node \(node) leaves; see: magpie admin status")
                })
        }

        /// A node that is added while it leaves stays.
        private func keeping(_ leaving: NodeStatus) throws -> Destruction {
            guard leaving.leaving else { throw CommandFailure("node \(node) is not leaving") }
            return Destruction(
                losses: [], question: "Keep node \(node)?",
                keepsOutputClean: true,
                perform: {
                    try await target.change(
                        ClusterCalls.addNode(node, (leaving.peer, leaving.url), SiteChange()),
                        saying: "node \(node) stays; see: magpie admin status")
                })
        }
    }

    /// Replaces a node by one elsewhere.
    struct ReplaceNode: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "replace-node",
            abstract: "Replace a lost node with a new machine, under the same number.",
            discussion: """
                The new machine starts with an empty data directory and the same number; this \
                command tells the others where it is now. If only the disk was lost and the \
                addresses are the same, just start the node with an empty directory. For a node \
                that has moved with its data, this command stores the addresses given in the \
                configuration files.

                The lost machine's certificate stays valid for that number. To shut it out, use \
                "magpie admin invite-node --replace" instead.

                Example:
                  magpie admin replace-node --node 2 --peer db9:9080 --node-url https://db9:8080
                """)
        @OptionGroup var target: Target
        @Option(help: "The node's number.") var node: UInt16
        @Option(help: "Where other nodes reach it now, HOST:PORT.") var peer: String
        @Option(name: .customLong("node-url"), help: "Where clients reach it.") var nodeURL: String
        @OptionGroup var site: SiteOptions
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let (old, others) = try await target.find(node: node)
            if let other = others.first(where: { $0.peer == peer }) {
                throw CommandFailure("\(peer) is the address of node \(other.node): check --peer")
            }
            guard [old.peer, old.movedTo].contains(peer) || !old.connected else {
                throw CommandFailure(
                    "node \(node) is alive at \(old.peer): stop it before another takes its place")
            }
            let line =
                "After this, node \(node) is no longer looked for at \(old.peer) and \(old.url). "
                + "\(counted(others.count(where: \.connected), "other node")) can fill a new one."
            let status = try await target.access.find().status()
            let isSuccessor =
                !old.connected && old.ownKey != true && (old.peer != peer || old.url == nodeURL)
            return Destruction(
                losses: [line] + (isSuccessor ? [status.partingLine] : []),
                question: "Replace node \(node)?", destroysData: false,
                keepsOutputClean: true,
                perform: {
                    try await target.change(
                        ClusterCalls.replaceNode(node, (peer, nodeURL), site.change),
                        saying: "node \(node) is at \(peer) now; see: magpie admin status")
                })
        }
    }
}

extension Admin.Target {
    /// A node of the cluster and all others; throws if there is no such node.
    fileprivate func find(node number: UInt16) async throws -> (NodeStatus, others: [NodeStatus]) {
        let nodes = try await access.find().ask(ClusterCalls.nodes()).nodes
        guard let node = nodes.first(where: { $0.node == number }) else {
            let known = nodes.map { "\($0.node)" }.joined(separator: ", ")
            throw CommandFailure("no node \(number) in this cluster, which has the nodes \(known)")
        }
        return (node, nodes.filter { $0.node != number })
    }
}

extension ServerStatus {
    /// What follows from the new key that the cluster takes when a machine is removed or replaced.
    fileprivate var partingLine: String {
        guard ShardLevel(rawValue: level ?? 0).keepsDeviceSecrets else {
            return "Not all nodes run this release. So either everybody is signed out, or the old "
                + "machine's secrets stay valid until you run 'magpie admin new-key'."
        }
        return "The operator's token changes, and open invitations and links to files stop "
            + "working. People stay signed in, unless their device still has a token of 0.5.0."
    }
}
