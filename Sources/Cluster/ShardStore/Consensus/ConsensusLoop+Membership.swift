import ClusterModel
import RaftCore
import Replication

/// When leaders look after who is in their groups and who leads them.
struct MembershipState {
    /// Shards whose leadership was handed over lately, with the tick: not again at once.
    var moved: [GroupID: UInt64] = [:]
    /// New shards that this node tries to lead, with the tick at which it leaves that to chance.
    var campaigns: [GroupID: UInt64] = [:]
    /// The own clock is far from the others'.
    var isClockOff = false
    /// Nodes that leave and still serve clients, with the tick at which they have to be done.
    var leaving: [NodeNumber: UInt64] = [:]
}

/// A graceful stop: leaderships go first.
struct HandOver {
    let done: @Sendable () -> Void
    var deadline: UInt64?
}

/// Leaders keep their groups as the placement says (``GroupKeeper``), and leaderships go where
/// they should be.
extension ConsensusLoop {
    func tickMembership() {
        if cluster.isAlone { return }
        tickHandOver()
        guard tickCount % StoreLimits.membershipTicks == 0, handOver == nil else { return }
        let roundTripMs = cluster.layout.policy.roundTripMs
        replicator.stretchElections(
            toTicks: ticks(forMs: StoreLimits.electionRoundTrips * roundTripMs),
            roundTripTicks: ticks(forMs: roundTripMs))
        let isClockOff = cluster.isClockOff
        if isClockOff != membership.isClockOff {
            membership.isClockOff = isClockOff
            events.notice(
                isClockOff
                    ? "the clock of this node is more than "
                        + "\(StoreLimits.clockOffsetMsMax / 1_000) s off the majority's: it "
                        + "leads no shard until that is put right"
                    : "the clock of this node agrees with the others again")
        }
        let health = cluster.health
        if replicator.isDiskSlow || isClockOff {
            // A leader with a stalled disk makes every client wait.
            for (shard, replica) in ledReplicas {
                _ = moveAway(shard, replica) { isClockOff || health[$0]?.disk ?? .sound == .sound }
            }
            return
        }
        finishLeaving()
        noteLeaving()
        var moves = 0
        for shard in replicator.groupIDs {
            guard replicator.isLeading(shard), let replica = replicator.replica(of: shard),
                replica.hasOwnTermCommit, replica.transferTarget == nil
            else { continue }
            if keep(shard, replica) { continue }
            // Nodes beyond a broken link can neither follow this leader nor ask it.
            if moveAway(shard, replica, to: { health.reachesMore($0) && health.isFitToLead($0) }) {
                continue
            }
            if moves < StoreLimits.movesMax, moveToPreferred(shard, replica, health) { moves += 1 }
        }
    }

    /// A node that leaves is let go once every group has parted from it for good.
    private func finishLeaving() {
        // The first shard has the cluster's map.
        guard replicator.isLeading(replicator.groupIDs[0]) else { return }
        for node in cluster.map.nodes where node.isLeaving {
            let isHeld = replicator.groupIDs.contains { shard in
                if holdings.isOutside(shard) {
                    return cluster.lead(of: shard)?.lead.members.map(ReplicaName.node(of:))
                        .contains(node.number) ?? true
                }
                // What is not decided yet may come to nothing.
                guard let replica = replicator.replica(of: shard) else { return true }
                return replica.configuration(at: replica.commitIndex).members.contains {
                    ReplicaName.node(of: $0) == node.number
                }
            }
            let hasFiles = cluster.map.replicaSets.contains { $0.nodes.contains(node.number) }
            // It has a load until it has seen that its files are sound elsewhere.
            let isBusy = cluster.peer(node.number)?.gossip?.load ?? 0 > 0
            if !isHeld, !hasFiles, !isBusy { events.left(node.number) }
        }
    }

    /// Notes which nodes still need their replicas, although they are to leave.
    private func noteLeaving() {
        var leaving: [NodeNumber: UInt64] = [:]
        for node in cluster.map.nodes where node.isLeaving {
            let end = membership.leaving[node.number] ?? tickCount + StoreLimits.leavingTicksMax
            leaving[node.number] = end
        }
        membership.leaving = leaving
    }

    func ticks(forMs ms: UInt64) -> Int {
        Int((Duration.milliseconds(ms) / tickLength).rounded(.up))
    }

    /// True while a node that leaves has clients: what they ask needs its replicas.
    private func isStillServing(_ node: NodeNumber) -> Bool {
        guard let end = membership.leaving[node], tickCount < end, let peer = cluster.peer(node),
            peer.isConnected
        else { return false }
        return peer.gossip.map { $0.isReady || $0.load > 0 } ?? true
    }

    /// Brings a group one step nearer to its placement; true when there was something to do.
    private func keep(_ shard: GroupID, _ replica: Replica) -> Bool {
        let (map, configuration) = (cluster.map, replica.configuration)
        if configuration.isJoint { return true }
        // Labels that only this node's file has take no vote away.
        let kept = map.layout == nil ? configuration.voters.map(ReplicaName.node(of:)) : []
        let wanted = cluster.layout.voters + kept
        let holders = map.staying.filter { map.isHolder($0, ofShard: shard, in: router.map) }
        let group = GroupKeeper(
            map: map, wanted: setVoters(of: shard) ?? map.staying.filter(wanted.contains),
            configuration: configuration,
            leader: replica.id,
            present: holders.compactMap { name(of: $0, in: shard) },
            isUpToDate: { $0 == replica.id || self.isUpToDate($0, replica) },
            knowsMap: { self.cluster.peer($0)?.gossip?.mapEpoch ?? 1 >= map.epoch },
            mayBecomeVoter: cluster.mayBecomeVoter, isStillServing: isStillServing,
            isSurplus: { !holders.contains($0) && !self.cluster.sources(of: shard).contains($0) },
            isAcquainted: cluster.isAcquainted)
        switch group.nextStep {
        case nil: return false
        case .handOver: return moveAway(shard, replica)
        case .change(let voters, let learners):
            _ = replicator.changeMembership(shard, voters: voters, learners: learners)
            return true
        }
    }

    private func setVoters(of shard: GroupID) -> [NodeNumber]? {
        router.map.slots(of: shard).flatMap { cluster.map.replicaSet(at: $0.lowerBound) }?.voters
    }

    /// What a node's replica of a shard is called, when the node is here.
    func name(of node: NodeNumber, in shard: GroupID) -> ReplicaID? {
        if node == cluster.node { return replicator.replica(of: shard)?.id }
        guard let peer = cluster.peer(node), peer.isConnected, cluster.isUpToDate(node) else {
            return nil
        }
        if let report = peer.holdings, report.wantsReports || !cluster.map.hasLearners {
            return report[shard]?.name
        }
        guard cluster.map.hasLearners else { return nil }
        return ReplicaName.replica(
            of: router.map.founder(of: shard), node: node, incarnation: peer.incarnation)
    }

    /// Hands a leadership to the node that should have it, when that node is up to date. While it
    /// is not, any voter of the leader region will do.
    private func moveToPreferred(_ shard: GroupID, _ replica: Replica, _ health: ClusterHealth)
        -> Bool
    {
        let (map, layout) = (cluster.map, cluster.layout)
        // Other nodes may have other labels in their files, and would hand the shard back.
        guard map.isUniform || map.layout != nil else { return false }
        guard let preferred = layout.leaders.dropFirst(Int(shard)).first?.node,
            preferred != cluster.node, tickCount >= membership.moved[shard, default: 0]
        else { return false }
        let region = layout.policy.leaderRegion
        let near = layout.voters(of: shard).filter {
            !region.isEmpty && map.site(of: $0).region == region
        }
        for node in [preferred] + (near.contains(cluster.node) ? [] : near)
        where cluster.shouldLead(node) && health.isFitToLead(node) {
            let target = replica.configuration.voters.first { ReplicaName.node(of: $0) == node }
            if let target, isUpToDate(target, replica) { return transfer(shard, to: target) }
        }
        return false
    }

    private func moveAway(
        _ shard: GroupID, _ replica: Replica, to isFit: (NodeNumber) -> Bool = { _ in true }
    ) -> Bool {
        let targets = replica.configuration.voters.filter {
            let node = ReplicaName.node(of: $0)
            return $0 != replica.id && isFit(node) && cluster.isReady(node)
        }
        if targets.isEmpty { return false }
        // Two voters that are both to lose their vote would hand the shard back and forth.
        let voters = setVoters(of: shard) ?? cluster.layout.voters
        let wanted = targets.filter { voters.contains(ReplicaName.node(of: $0)) }
        guard let target = (wanted + targets).first(where: { isUpToDate($0, replica) }) else {
            return false
        }
        return transfer(shard, to: target)
    }

    private func isUpToDate(_ peer: ReplicaID, _ replica: Replica) -> Bool {
        guard let status = replica.peerStatus(of: peer) else { return false }
        return status.isActive && status.match + StoreLimits.promotionLag >= replica.commitIndex
    }

    func transfer(_ shard: GroupID, to target: ReplicaID) -> Bool {
        // If it fails, not again for some seconds.
        membership.moved[shard] = tickCount + 10 * StoreLimits.membershipTicks
        return replicator.transferLeadership(shard, to: target) == .started
    }

    private var ledReplicas: [(shard: GroupID, replica: Replica)] {
        replicator.groupIDs.filter(replicator.isLeading).compactMap { shard in
            replicator.replica(of: shard).map { (shard, $0) }
        }
    }

    // MARK: Graceful stop

    /// Gives every leadership away and waits, one second at most, until the others have them.
    private func tickHandOver() {
        guard var state = handOver else { return }
        let led = ledReplicas
        if state.deadline == nil { state.deadline = tickCount + StoreLimits.askTicks }
        handOver = state
        let hasHeir = cluster.connected.contains { cluster.isReady($0) }
        if led.isEmpty || !hasHeir || tickCount >= state.deadline ?? 0 {
            handOver = nil
            state.done()
            return
        }
        for (shard, replica) in led where replica.transferTarget == nil {
            _ = moveAway(shard, replica)
        }
    }
}
