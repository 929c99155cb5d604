package import ChatModel
package import Replication
import ShardStore

/// Says how far three nodes are from being a good ``ReplicaSet`` under a map's policy.
package struct SetRules {
    /// The nodes that may be in a set, ascending.
    package let fitNodes: [NodeNumber]
    /// The nodes that have been away for too long.
    package let lost: Set<NodeNumber>
    /// The zone or region of each node, if the policy wants sets to span them.
    private var domains: [NodeNumber: String] = [:]
    private var domainCount = 0
    private let near: [NodeNumber]

    package init(_ map: ClusterMap, lost: Set<NodeNumber>) {
        let policy = map.layout?.policy ?? PlacementPolicy()
        let candidates = map.nodes.filter(\.isCandidate)
        self.lost = lost
        fitNodes = candidates.map(\.number).filter { !lost.contains($0) }
        near = candidates.filter { ["", $0.site.region].contains(policy.leaderRegion) }.map(
            \.number)
        let domain = FailureDomain(policy.survive) ?? .zone
        let labels = Set(candidates.map(domain.label))
        guard policy.survive != .node, !labels.contains("") else { return }
        for node in map.nodes { domains[node.number] = domain.label(of: node) }
        domainCount = min(ReplicaSet.size, labels.count)
    }

    /// 0 for a good set. A missing copy is worse than two in one zone, which is worse than a node
    /// that should leave, which is worse than a majority outside the leader region.
    package func flaws(of voters: [NodeNumber]) -> Int {
        let counts = [
            voters.count(where: lost.contains),
            domainCount - Set(voters.map { domains[$0] }).count,
            voters.count { !fitNodes.contains($0) },
            min(2, near.count) - voters.count(where: near.contains),
        ]
        return counts.reduce(0) { $0 * (ReplicaSet.size + 1) + max(0, $1) }
    }

    /// The best three nodes, and among equally good ones those with the highest merit.
    package func bestVoters(by merit: (NodeNumber) -> Int) -> [NodeNumber]? {
        var sets: [[NodeNumber]] = [[]]
        for node in fitNodes {
            sets += sets.filter { $0.count < ReplicaSet.size }.map { $0 + [node] }
        }
        let scored = sets.filter { $0.count == ReplicaSet.size }.map {
            (voters: $0, cost: (flaws(of: $0), -$0.map(merit).reduce(0, +)))
        }
        return scored.min { $0.cost < $1.cost }?.voters
    }
}
