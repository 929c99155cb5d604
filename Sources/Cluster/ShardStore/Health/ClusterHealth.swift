import ClusterModel
package import Replication

/// The ``Health`` of a node and of the peers that it hears, and what follows from them together.
///
/// All that depends on health reads these two types: readiness, the choice of leaders and sources,
/// the choice of nodes for users and for moves, and what operators are shown. Raft reads neither.
package struct ClusterHealth: Sendable {
    private let own: NodeNumber
    private let nodes: [NodeNumber: Health]
    /// The nodes of the map that run, since this node or one of its peers reaches them.
    package let alive: Set<NodeNumber>

    init(own: NodeNumber, nodes: [NodeNumber: Health], members: [NodeNumber]) {
        (self.own, self.nodes) = (own, nodes)
        alive = Set(nodes.values.flatMap(\.reached) + [own]).intersection(members)
    }

    /// Nil for a node that is not connected, or that tells none.
    package subscript(node: NodeNumber) -> Health? { nodes[node] }

    /// The running nodes that a node does not reach at this moment.
    func unreached(by node: NodeNumber) -> [NodeNumber] {
        nodes[node].map { alive.subtracting($0.reached + [node]).sorted() } ?? []
    }

    /// Whether a leadership would be no worse off on a peer than here.
    func isFitToLead(_ node: NodeNumber) -> Bool {
        guard let theirs = nodes[node] else { return true }
        return theirs.disk == .sound && brokenLinks(of: node) <= brokenLinks(of: own)
    }

    /// A follower that cannot send to its leader is as lost as one that hears nothing from it.
    private func brokenLinks(of node: NodeNumber) -> Int {
        Set(unreached(by: node)).union(nodes.filter { $1.missed.contains(node) }.keys).count
    }

    /// Whether a peer reaches more of the running nodes than this node has for some time.
    func reachesMore(_ node: NodeNumber) -> Bool {
        nodes[node] != nil && unreached(by: node).count < nodes[own]?.missed.count ?? 0
    }

    /// Whether most peers sync in good time. If they do not, clients gain nothing by moving.
    var arePeersSound: Bool {
        let peers = nodes[own]?.reached ?? []
        return peers.count { nodes[$0]?.disk ?? .sound == .sound } * 2 > peers.count
    }

    /// The voters whose lost disks keep a shard down, as one of its survivors has found.
    package func lostVotes(in shard: ShardID) -> [NodeNumber] {
        Set(nodes.values.flatMap(\.lostVotes).filter { $0.shard == shard }.flatMap(\.nodes))
            .sorted()
    }
}
