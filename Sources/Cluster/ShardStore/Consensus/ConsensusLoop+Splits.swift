import ClusterModel
import RaftCore
import Replication

/// The children of splits: their groups start, and their commands begin to flow.
extension ConsensusLoop {
    /// Starts the groups that a durable cut is the first to name.
    func startGroups(at positions: [ShardPosition]) {
        for position in positions where !replicator.has(position.shard) {
            replicator.add(position.groupStart)
            let parent = router.map.splits.first { $0.child == position.shard }?.parent
            guard let parent, replicator.isLeading(parent) else { continue }
            membership.campaigns[position.shard] = tickCount + StoreLimits.askTicks
            replicator.campaign(position.shard)
        }
    }

    /// The parent's leader asks for a child's votes with every tick, since the other replicas start
    /// at their own times, and an election timeout would make clients wait.
    func tickCampaigns() {
        if membership.campaigns.isEmpty { return }
        membership.campaigns = membership.campaigns.filter {
            tickCount < $1 && replicator.leader(of: $0) == nil
        }
        for shard in membership.campaigns.keys.sorted() { replicator.campaign(shard) }
    }

    /// The commands that ``CommandRouter`` need not hold any longer.
    func releasedCommands() -> [Proposal] {
        router.release(
            hasStrays: hasStrays, decided: replicator.handedOut,
            applied: { [self] in holdings.isOutside($0) ? .max : replicator.appliedIndex($0) })
    }

    private func hasStrays(in shard: ShardID, under map: ShardMap) -> Bool {
        undecidedCommands(of: shard).contains { $0.slot.map(map.shard) ?? shard != shard }
    }

    /// This node's commands on their way to a shard's log.
    func undecidedCommands(of shard: ShardID) -> some Collection<Proposal> {
        let forwarded = forwarding.batches(of: shard).map(\.proposals)
        return (forwarded + pending.proposals(of: shard) + [gathered[shard]?.own ?? []]).joined()
    }
}
