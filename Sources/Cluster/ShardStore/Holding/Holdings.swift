import ClusterModel
import RaftCore
import Replication

/// Decides for each shard of conversations whether this node answers from its own replica, and
/// when it drops that replica. See docs/engine/replication.md.
///
///     vacant ── snapshot ──▶ remote ── barrier ──▶ switching ── barrier ──▶ local
///        ▲                    │  ▲                                            │
///        └──── dropping ◀─────┘  └──────── no holder, or no leader ───────────┘
///
/// The first barrier shows that the replica has caught up. The second begins after the last read
/// that passed over the shard, and after the last command that went by another node. So whoever
/// then finds the shard local finds all that they may expect.
///
/// A replica is dropped only once its leader says that the group has removed it. Its rows, log and
/// search index are then purged, or they would keep text that is erased later. Only a *stub* stays:
/// the shard's row of splits, which the reports of other nodes keep current. If the replica
/// returns, it has a new id, so that it cannot vote with an empty log. The time up to which the
/// tree drops expired rows also follows remote shards, and stands still while a shard arrives.
///
/// Learners that get entries without their commands would save too little, since every node would
/// still sync for every entry.
// Confined to the consensus lane.
final class Holdings: @unchecked Sendable {
    private enum Stage { case vacant, remote, switching, dropping }

    private unowned let loop: ConsensusLoop
    private let owners: SlotOwners
    /// Local shards have none.
    private var stages: [ShardID: Stage] = [:]
    /// The number of the barrier that is to take a shard to its next stage.
    private var barriers: [ShardID: UInt64] = [:]
    private var lastBarrier: UInt64 = 0
    private var ticksWithoutLeader: [ShardID: UInt64] = [:]
    private var hasLacked: Bool
    private var isReportDue = false
    /// The table of slots with every split that another node has reported.
    private var heard: ShardMap

    init(_ loop: ConsensusLoop, owners: SlotOwners, hasLacked: Bool) {
        self.loop = loop
        self.owners = owners
        self.hasLacked = hasLacked
        heard = owners.map
    }

    private var cluster: ClusterLinks { loop.cluster }
    private var replicator: Replicator { loop.replicator }

    /// Whether read barriers pass over a shard.
    func isRemote(_ shard: ShardID) -> Bool {
        stages[shard].map { $0 != .switching && owners.remote.contains(shard) } ?? false
    }

    /// Whether the replica here knows nothing of its group.
    func isOutside(_ shard: ShardID) -> Bool {
        stages[shard] == .vacant || stages[shard] == .dropping
    }

    /// Whether a shard may be down while this node stays ready.
    func isDispensable(_ shard: ShardID) -> Bool {
        stages[shard] != nil
            || !cluster.map.hasLearners && loop.router.map.soleKind(of: shard) == .conversations
    }

    /// Whether a message goes to its replica. A vacant one cannot begin with the log's first entry,
    /// since it has given away what the shard owned then.
    func admits(_ item: GroupMessage) -> Bool {
        guard let stage = stages[item.group] else { return true }
        guard stage == .vacant, case .append(previousIndex: 0, _, _, _) = item.message.body else {
            return stage != .dropping
        }
        if item.message.to == replicator.status(of: item.group)?.replica {
            loop.outlets.fetch(item.group, ReplicaName.node(of: item.message.from), 1)
        }
        return false
    }

    // MARK: What the apply lane has done

    /// Follows the table of slots, at the start and after each change.
    func followOwners() {
        let vacant = owners.vacant
        for shard in owners.remote.sorted() where stages[shard] ?? .dropping == .dropping {
            set(shard, stages[shard] ?? (vacant.contains(shard) ? .vacant : .remote))
        }
        isReportDue = true
    }

    /// A durable cut says which replicas are dropped.
    func follow(cut positions: [ShardPosition]) {
        isReportDue = true
        for position in positions where position.isVacant && stages[position.shard] == .dropping {
            replicator.replace(by: position.groupStart)
            set(position.shard, .vacant)
            loop.events.notice(
                "shard \(position.shard) is on other nodes now: its rows are deleted here")
        }
    }

    // MARK: Stages

    func tick() {
        let isSecond = loop.tickCount % StoreLimits.membershipTicks == 0
        if isSecond {
            let map = cluster.map
            if !map.hasLearners || !stages.isEmpty {
                for shard in replicator.groupIDs { review(shard, under: map) }
            }
        }
        for shard in stages.keys.sorted() where barriers[shard] == nil { advance(shard) }
        if isSecond || isReportDue { report() }
    }

    private func set(_ shard: ShardID, _ stage: Stage?) {
        (stages[shard], barriers[shard]) = (stage, nil)
        (hasLacked, isReportDue) = (true, true)
        // Accounts are never remote. A replica that has missed their split waits for the stub.
        guard loop.router.map.soleKind(of: shard) == .conversations || owners.remote.contains(shard)
        else { return }
        owners.set(shard, isRemote: stage != nil)
        loop.detour.set(shard, slots: owners.map.slots(of: shard), isRemote: isRemote(shard))
        if isRemote(shard) { loop.reads.passOver(shard) }
        loop.events.holders()
    }

    private func hasLeader(_ shard: ShardID) -> Bool {
        replicator.isLeading(shard) || loop.leaderNode(of: shard) != nil
    }

    /// A voter serves until its group has taken the vote away, whatever the map says.
    private func isWanted(_ shard: ShardID) -> Bool {
        cluster.map.isHolder(cluster.node, ofShard: shard, in: loop.router.map)
            || replicator.status(of: shard).map { $0.configuration.isVoter($0.replica) } == true
    }

    private func review(_ shard: ShardID, under map: ClusterMap) {
        if stages[shard] == .vacant { return updateStub(of: shard) }
        if stages[shard] == .dropping || mayDrop(shard, under: map) {
            if stages[shard] != .dropping { set(shard, .dropping) }
            return loop.outlets.vacate(shard, heard.finishedSplits(of: shard), map.epoch)
        }
        let ticks =
            hasLeader(shard)
            ? 0 : ticksWithoutLeader[shard, default: 0] + StoreLimits.membershipTicks
        ticksWithoutLeader[shard] = ticks
        let electionMs = 2 * StoreLimits.electionRoundTrips * cluster.layout.policy.roundTripMs
        let isDown = ticks >= StoreLimits.downTicks + UInt64(loop.ticks(forMs: electionMs))
        if !isRemote(shard), isDispensable(shard), isDown || !isWanted(shard) {
            set(shard, .remote)
        }
    }

    /// A leader must say that the group has parted from the replica. It has to know all that the
    /// replica does, and to go by the same map, under which it admits nobody here.
    private func mayDrop(_ shard: ShardID, under map: ClusterMap) -> Bool {
        guard !map.isHolder(cluster.node, ofShard: shard, in: heard),
            let replica = replicator.replica(of: shard), replica.role != .leader
        else { return false }
        guard let (_, lead, epoch) = cluster.lead(of: shard) else {
            // A new node must find the accounts that a shard gave away, even while that shard is
            // down.
            return replica.term == 0 && !replica.configuration.isVoter(replica.id)
                && heard.founder(of: shard) == shard
        }
        return epoch == map.epoch && !lead.members.contains(replica.id)
            && (lead.term, lead.commitIndex) >= (replica.log.lastTerm, replica.log.lastIndex)
    }

    private func advance(_ shard: ShardID) {
        if stages[shard] == .vacant, replicator.appliedIndex(shard) > 0 { set(shard, .remote) }
        guard let stage = stages[shard], !isOutside(shard), hasLeader(shard),
            !loop.detour.isSwitching(shard), isWanted(shard), !owners.vacant.contains(shard)
        else { return }
        lastBarrier += 1
        barriers[shard] = lastBarrier
        loop.open(
            ReadBarrier(shards: [shard]) { [self, number = lastBarrier] error in
                guard barriers[shard] == number else { return }
                barriers[shard] = nil
                if error == nil { set(shard, stage == .remote ? .switching : nil) }
            })
    }

    // MARK: Reports

    func take(_ report: HoldingReport, from node: NodeNumber) {
        if cluster.note(report, of: node) { loop.events.holders() }
        let news = report.splits.filter { $0.isFinished && !heard.splits.contains($0) }
        if news.isEmpty { return }
        heard = heard.with(heard.splits.filter(\.isFinished) + news)
        for split in news where stages[split.parent] == .vacant { updateStub(of: split.parent) }
    }

    private func updateStub(of shard: ShardID) {
        let splits = heard.finishedSplits(of: shard)
        if splits.count > owners.map.finishedSplits(of: shard).count {
            loop.outlets.vacate(shard, splits, 0)
        }
    }

    /// Tells all nodes how the replicas here stand, if any of them needs that.
    func report() {
        isReportDue = false
        guard hasLacked || !cluster.map.hasLearners || cluster.areReportsWanted else { return }
        cluster.tellAll(
            .holdings(
                HoldingReport(
                    epoch: cluster.epoch, wantsReports: hasLacked,
                    splits: owners.map.splits.filter(\.isFinished),
                    items: replicator.groupIDs.compactMap(item))))
    }

    private func item(_ shard: ShardID) -> HoldingReport.Item? {
        guard let replica = replicator.replica(of: shard) else { return nil }
        var item = HoldingReport.Item(
            shard: shard, name: stages[shard] == .dropping ? nil : replica.id,
            isLocal: stages[shard] == nil && replica.appliedIndex > 0)
        guard replica.role == .leader, replica.hasOwnTermCommit else { return item }
        let members =
            replica.configuration(at: replica.commitIndex).members + replica.configuration.members
        item.lead = HoldingReport.Lead(
            term: replica.term, commitIndex: replica.commitIndex,
            voters: replica.configuration.voters, members: Set(members).sorted())
        return item
    }
}
