import ClusterModel
import RaftCore
import Replication

/// Shows the ``HealthWatch`` what the consensus lane sees.
extension ConsensusLoop {
    func tickHealth() {
        watch.note(
            turnTicks: replicator.turnTicks, waitsForRoom: replicator.logSpace.shortage != nil,
            at: tickCount)
        guard tickCount % StoreLimits.reportTicks == 0 else { return }
        let wasServing = watch.isServing
        for sentence in watch.step(sight, at: tickCount) { events.notice(sentence) }
        cluster.note(own: watch.health)
        if watch.isServing != wasServing { events.serving(watch.isServing) }
    }

    private var sight: HealthWatch.Sight {
        if cluster.isAlone { return HealthWatch.Sight(arePeersSound: false) }
        let (all, reached, voters) = (cluster.health, cluster.connected, cluster.voters)
        let leaderless = replicator.groupIDs.filter {
            !replicator.isLeading($0) && leaderNode(of: $0) == nil
        }
        return HealthWatch.Sight(
            reached: reached, unreached: all.unreached(by: cluster.node),
            // A node that does not belong is no place for clients anyway.
            reachesLeaders: !cluster.isMember || leaderless.allSatisfy(holdings.isDispensable),
            reachesMajority: (reached + [cluster.node]).count(where: voters.contains) * 2
                > voters.count, arePeersSound: all.arePeersSound,
            lostVotes: leaderless.compactMap(lostVotes))
    }

    /// A voter that is back under another name has lost its data. Without a majority, no leader can
    /// come to give it its vote again.
    private func lostVotes(in shard: GroupID) -> Health.LostVotes? {
        guard let replica = replicator.replica(of: shard), cluster.lead(of: shard) == nil,
            replica.configuration.isVoter(replica.id)
        else { return nil }
        let voters = replica.configuration.voters
        let lost = voters.filter { voter in
            name(of: ReplicaName.node(of: voter), in: shard).map { $0 != voter } ?? false
        }
        guard lost.count * 2 >= voters.count else { return nil }
        return Health.LostVotes(shard: shard, nodes: lost.map(ReplicaName.node(of:)))
    }
}
