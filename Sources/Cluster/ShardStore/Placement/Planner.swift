import Bytes
package import ClusterModel
package import Replication

/// Chooses the voters and leaders for a map. It is a pure function, and changes little.
///
/// Sixteen nodes have fewer than 7,000 sets of up to five, so it scores them all. It runs only when
/// the map changes; `Balancer` follows the load.
package struct Planner {
    private let map: ClusterMap
    private let present: ShardLayout
    private let absent: Set<NodeNumber>
    private let candidates: [ClusterMap.Node]
    private var policy: PlacementPolicy { present.policy }

    /// Starts from the map's own layout. Nodes that are `absent` get a vote last.
    package init(_ map: ClusterMap, absent: Set<NodeNumber> = []) {
        self.map = map
        self.absent = absent
        present = map.layout ?? ShardLayout()
        candidates = map.nodes.filter(\.isCandidate)
    }

    /// The layout that holds under a map: the stored one, or else the one that all nodes derive.
    package static func layout(of map: ClusterMap, shards: Int) -> ShardLayout {
        map.layout ?? Planner(map).layout(shards: shards)
    }

    /// Why the policy cannot be met and what would help, or nil.
    package var objection: String? {
        if let objection = policy.objection { return objection }
        for node in map.nodes {
            if let objection = node.site.objection { return "\(objection) (node \(node.number))" }
        }
        if candidates.isEmpty { return "only standbys would be left: one node at least must vote" }
        if policy.spreadsFiles, candidates.count < ReplicaSet.size {
            return
                "three copies of each file need three nodes that are no standbys: add one first, "
                + "or go by 'magpie admin placement set --replicas all'"
        }
        if !policy.leaderRegion.isEmpty, !candidates.contains(where: isInLeaderRegion) {
            return "no voter would be in the leader region \(policy.leaderRegion): "
                + "label one with 'magpie admin label-node', or choose another with "
                + "'magpie admin placement set --leader-region'"
        }
        return FailureDomain(policy.survive)?.objection(toSurvivingWith: candidates)
    }

    /// The best layout, which meets the policy unless there is an ``objection``.
    package func layout(shards: Int) -> ShardLayout {
        var layout = present
        let voters = chooseVoters()
        layout.voters = voters.map(\.number)
        let spread = Placement(
            shards: max(shards, present.leaders.count), on: eligible(among: layout.voters)
        ).nodes
            .compactMap(\.first)
        layout.leaders = spread.enumerated().map { shard, node in
            let kept = present.leaders.dropFirst(shard).first
            let voters = layout.voters(of: UInt32(shard))
            let eligible = eligible(among: voters)
            if let kept, (kept.isPinned ? voters : eligible).contains(kept.node) { return kept }
            return ShardLayout.Leader(
                node: eligible.contains(node) ? node : eligible[shard % eligible.count])
        }
        if !policy.hasLearners { spreadNewLeaders(in: &layout) }
        return layout
    }

    /// A hash over the meta shard's voters would pass the other nodes by.
    private func spreadNewLeaders(in layout: inout ShardLayout) {
        let leaders = layout.leaders
        let new = leaders.indices.filter { leaders[$0] != present.leaders.dropFirst($0).first }
        var led: [NodeNumber: Int] = [:]
        for shard in leaders.indices where !new.contains(shard) {
            led[leaders[shard].node, default: 0] += 1
        }
        for shard in new {
            let nodes = eligible(among: layout.voters(of: UInt32(shard)))
            guard let node = nodes.min(by: { led[$0, default: 0] < led[$1, default: 0] }) else {
                continue
            }
            layout.leaders[shard].node = node
            led[node, default: 0] += 1
        }
    }

    /// The voters that may lead.
    private func eligible(among voters: [NodeNumber]) -> [NodeNumber] {
        let staying = candidates.filter { voters.contains($0.number) }
        return [staying.filter(isInLeaderRegion), staying].first { !$0.isEmpty }?.map(\.number)
            ?? voters
    }

    private func chooseVoters() -> [ClusterMap.Node] {
        #if PlantedBugs
            if PlantedBug.votersInOneZone.isOn {
                return candidates.sorted { $0.site.zone < $1.site.zone }.prefix(
                    ShardLayout.votersMax
                )
                .sorted { $0.number < $1.number }
            }
        #endif
        var sets: [[ClusterMap.Node]] = [[]]
        for node in candidates {
            sets += sets.filter { $0.count < ShardLayout.votersMax }.map { $0 + [node] }
        }
        // While an operator labels one node after the other, no vote is taken away.
        let wantsZones = policy.survive != .node && candidates.allSatisfy { !$0.site.zone.isEmpty }
        let scored = sets.map { (voters: $0, score: score($0, wantsZones: wantsZones)) }
        return scored.max { $0.score.lexicographicallyPrecedes($1.score) }?.voters ?? []
    }

    /// What speaks for a set of voters, beginning with what matters most.
    private func score(_ voters: [ClusterMap.Node], wantsZones: Bool) -> [Int] {
        let near = voters.count(where: isInLeaderRegion)
        return [
            policy.survive == .region && FailureDomain.region.isSurvived(by: voters) ? 1 : 0,
            min(near, 1),
            wantsZones && FailureDomain.zone.isSurvived(by: voters) ? 1 : 0,
            voters.count,
            min(near, voters.count / 2 + 1),
            voters.count { present.voters.contains($0.number) },
            voters.count { !absent.contains($0.number) },
        ]
    }

    private func isInLeaderRegion(_ node: ClusterMap.Node) -> Bool {
        !policy.leaderRegion.isEmpty && node.site.region == policy.leaderRegion
    }
}
