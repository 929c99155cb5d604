package import ChatModel
package import Replication
import ShardStore

/// The cluster that a node belongs to, as its operator wrote it down or its ``Roster`` has it.
package struct ClusterConfiguration: Equatable, Sendable {
    /// Equal on all nodes; keeps clusters on one network apart.
    package var name: String
    /// Which of the nodes this one is.
    package var node: NodeNumber
    /// All nodes, this one included.
    package var nodes: [ClusterMap.Node]
    /// Whoever reaches a peer port can act as a node, and nobody has said that this is meant.
    package var isExposed: Bool
    /// What the data directory says of a cluster that nodes join by invitation.
    package var roster: Roster?

    /// Whether there are other nodes, or some may join.
    package var hasPeers: Bool { nodes.count > 1 || roster != nil }

    package init(
        name: String, node: NodeNumber, nodes: [ClusterMap.Node], isExposed: Bool = false
    ) {
        self.name = name
        self.node = node
        self.nodes = nodes.sorted { $0.number < $1.number }
        self.isExposed = isExposed
    }

    /// The nodes of a cluster that has no map yet. Where nodes join by invitation, that is the case
    /// after a recovery: the recovered node is the founder, and all others join it anew.
    package func firstNodes(founders: [NodeNumber]) -> [ClusterMap.Node] {
        let isFounderListed = nodes.contains { founders.contains($0.number) }
        return nodes.map { listed in
            guard !listed.fingerprint.isEmpty else { return listed }
            var node = listed
            let votes = !isFounderListed || founders.contains(node.number)
            node.isJoining = !votes && (node.isJoining || !node.site.isStandby)
            (node.site.isStandby, node.isLeaving) = (!votes, false)
            return node
        }
    }

    /// What is wrong with ``isExposed``, and what to do.
    package var exposure: String {
        "the nodes of cluster \(name) speak to each other without TLS, so whoever reaches a peer "
            + "port can act as one of them: make certificates with magpie certificates --cluster "
            + "\(name), or write \"tls\": false beside its nodes if their network is yours alone"
    }

    /// Why it can't be, or nil.
    package var objection: String? {
        if name.isEmpty || name.utf8.count > 64 { return "cluster.name: 1 to 64 bytes" }
        if nodes.count > ClusterMap.nodesMax {
            return "cluster.nodes: at most \(ClusterMap.nodesMax)"
        }
        for (index, node) in nodes.enumerated() {
            if node.number == 0 { return "cluster.nodes: numbers start at 1" }
            if index > 0, nodes[index - 1].number == node.number {
                return "cluster.nodes: number \(node.number) stands twice"
            }
        }
        if !nodes.contains(where: { $0.number == node }) {
            return "cluster.number: \(node) is not among cluster.nodes"
        }
        return Planner(ClusterMap(epoch: 1, nodes: nodes)).objection.map { "cluster.nodes: \($0)" }
    }
}
