import Bytes
import ChatEngine
import ChatModel
import ChatNode
import ClusterControl
import LSMTree
import RaftCore
import Replication
import ShardStore

// What the simulator looks up in the nodes: it stands outside of the cluster and sees all of it.
extension SimulatedWorld {
    private static let probeMs: UInt64 = 200
    private static let rowsMs: UInt64 = 120_000
    /// Segments that groups may pin, that are kept for reuse, and that are under way.
    private static let segmentsMax = 32

    /// The shards of the cluster.
    var shards: [GroupID] { map.all }

    /// Looks at all replicas, again and again.
    func startProbing() {
        every(ms: Self.probeMs) { [self] in
            for member in members { look(at: member) }
        }
        every(ms: 1_000) { [self] in
            for member in members { files.followBackup(on: member) }
        }
        every(ms: 2_000) { [self] in
            if let member = pick(serving) { diary.look(at: member) }
        }
        every(ms: Self.rowsMs) { [self] in
            compareRows()
            for member in members { checkLogSize(of: member) }
            noteLevels()
        }
    }

    private func every(ms: UInt64, _ job: @escaping @Sendable () -> Void) {
        later(ms: ms) { [self] in
            job()
            every(ms: ms, job)
        }
    }

    /// A shard's level rises, and never falls.
    func noteLevels() {
        for member in members {
            guard let store = member.node?.store, store.tree.isQuiet else { continue }
            let rows = ChatQueries(store.tree.snapshot())
            for shard in shards {
                guard let level = try? rows.cluster.level(of: UInt16(shard)) else { continue }
                if let known = levels[shard], level > known { marks.reach(.levelRose) }
                levels[shard] = max(levels[shard] ?? .first, level)
            }
        }
    }

    /// Checks one node's replicas as they are now.
    private func look(at member: SimulatedMember) {
        guard let node = member.node else { return }
        let store = node.store
        ownership.goes(member.number, by: node.reports.clusterMap)
        noteSplits(of: member)
        if member.isCorrupt, member.isServing, votesEverywhere(store) { member.isCorrupt = false }
        if store.tree.memtableBytes > options.memtableBytesMax {
            verdict.fail(
                .bounds,
                "node \(member.number) has \(store.tree.memtableBytes) bytes of rows in "
                    + "memory, \(options.memoryBudget) are given for everything")
        }
        for shard in shards {
            guard let replica = store.replicator.replica(of: shard) else { continue }
            if let rule = replica.brokenInvariant() {
                verdict.fail(
                    .consensus, "node \(member.number), shard \(shard): not so: \(rule)")
            }
            holdings?.saw(replica, of: shard, in: store)
            replicas.saw(
                member.number, shard: shard, term: replica.term,
                isLeader: replica.role == .leader)
            if replica.role == .leader {
                zones?.check(replica.configuration, of: shard)
                replicas.decided(
                    member.number, shard: shard, term: replica.term, index: replica.commitIndex,
                    of: replica.log.term(at: replica.commitIndex))
            }
            if let position = store.position(of: shard) {
                replicas.stands(
                    member.number, shard: shard, index: position.index, term: position.term,
                    hash: position.hash)
            }
        }
    }

    /// All nodes must divide the slots in the same way, in whatever order.
    func noteSplits(of member: SimulatedMember) {
        guard let store = member.node?.store else { return }
        for split in store.owners.map.splits where split.isFinished {
            if store.awaits(split.child) { marks.reach(.childFetched) }
            if map.splits.contains(split) { continue }
            map = map.with(map.splits + [split])
            marks.reach(split.isByKind ? .splitByKind : .shardSplit)
            if split.slot.kind == .accounts { marks.reach(.accountsSplit) }
            trace.note("node \(member.number) has finished \(split)")
            if !map.splits.contains(split) {
                verdict.fail(.ownership, "node \(member.number) has \(split) beside \(map.splits)")
            }
        }
    }

    /// What a member's replicas have on disk by their own account.
    func promises(of member: SimulatedMember) -> [ReplicaPromise] {
        guard let store = member.node?.store else { return [] }
        noteSplits(of: member)
        return shards.compactMap { shard in
            store.replicator.replica(of: shard).map { ReplicaPromise(shard: shard, $0) }
        }
    }

    /// A member's process has recovered: nothing it did before counts as forgotten.
    func checkRecovery(of member: SimulatedMember) {
        guard let store = member.node?.store else { return }
        var recovered: [UInt32: Replica] = [:]
        for shard in shards { recovered[shard] = store.replicator.replica(of: shard) }
        replicas.recovered(member.number, recovered)
    }

    /// A short account of a member's replicas, for people.
    func account(of member: SimulatedMember) -> String {
        guard let store = member.node?.store else { return "no process" }
        return shards.compactMap { shard in
            guard let status = store.replicator.status(of: shard) else { return nil }
            let stage = holdings?.account(of: shard, in: store) ?? ""
            return "shard \(shard): \(stage)\(status.role) in term \(status.term), commit "
                + "\(status.commitIndex), applied \(status.appliedIndex), durable "
                + "\(status.durableIndex), last \(status.lastIndex), base \(status.baseIndex), "
                + "voters \(status.configuration.voters.map { $0 >> 48 }), "
                + "outgoing \(status.configuration.outgoing.map { $0 >> 48 }), learners "
                + "\(status.configuration.learners.map { $0 >> 48 })"
        }.joined(separator: "\n             ")
    }

    // MARK: Wholeness

    /// True when a node's replicas are members of all shards, with any vote that the node had, and
    /// that is decided: while a joint configuration holds, the replica that is being replaced
    /// counts.
    private func votesEverywhere(_ store: ShardStore) -> Bool {
        shards.allSatisfy { shard in
            if store.owners.vacant.contains(shard) {
                return hasParted(shard, from: store.cluster.node)
            }
            guard let replica = store.replicator.replica(of: shard) else { return false }
            let configuration = replica.configuration
            let own = configuration.members.filter {
                ReplicaName.node(of: $0) == store.cluster.node
            }
            return own == [replica.id]
                && (zones != nil || moves != nil || configuration.isVoter(replica.id))
                && !configuration.isJoint
                && replica.configuration(at: replica.commitIndex) == configuration
        }
    }

    /// Whether a group has decided to do without any replica of a node.
    private func hasParted(_ shard: GroupID, from node: NodeNumber) -> Bool {
        let replicas = members.compactMap { $0.node?.store.replicator.replica(of: shard) }
        guard let newest = replicas.max(by: { $0.commitIndex < $1.commitIndex }),
            replicas.contains(where: { $0.role == .leader })
        else { return false }
        return !newest.configuration(at: newest.commitIndex).members.map(ReplicaName.node(of:))
            .contains(node)
    }

    /// True when every member serves and has its place in its shards, with nobody else beside:
    /// then one of them may lose its disk.
    var isWhole: Bool {
        guard members.allSatisfy({ $0.isServing && !$0.isUnsound }), files.isSpread else {
            return false
        }
        return shards.allSatisfy { shard in
            let holders = members.filter { $0.isHolder(of: shard) }
            let configurations = holders.compactMap {
                $0.node?.store.replicator.status(of: shard)?.configuration
            }
            guard let first = configurations.first, configurations.count == holders.count else {
                return false
            }
            let voters = first.voters.map(ReplicaName.node(of:))
            let isSettled =
                first.members.count == holders.count
                && (members.count == 1
                    || members.allSatisfy { $0.node?.voters(of: shard) == voters })
            return isSettled && configurations.allSatisfy { $0 == first } && !first.isJoint
        }
    }

    /// True when all replicas of all shards are applied equally far, and nothing is being written.
    var isLevel: Bool {
        guard members.allSatisfy({ $0.node?.store.tree.isQuiet == true }) else { return false }
        return shards.allSatisfy { shard in
            let indexes = members.filter { $0.isHolder(of: shard) }.map {
                $0.node?.store.position(of: shard)?.index
            }
            return indexes.allSatisfy { $0 != nil && $0 == indexes[0] }
        }
    }

    /// A log is released behind what the slowest follower may hold back, and reuses its files.
    private func checkLogSize(of member: SimulatedMember) {
        let segments = member.disk.paths.count { path in
            path.hasSuffix(".log") && !path.contains("/damaged-")
        }
        if segments > Self.segmentsMax {
            verdict.fail(
                .bounds, "node \(member.number) keeps \(segments) segments of its log")
        }
    }

    // MARK: Rows

    /// Compares the rows of every shard between the nodes that are applied equally far.
    func compareRows() {
        let horizon = members.compactMap { $0.node?.store.tree.expiryHorizon }.max() ?? 0
        for shard in shards {
            var seen: [LogIndex: (node: UInt16, digests: [UInt64])] = [:]
            for member in members {
                // While a snapshot is being installed, the position is ahead of the rows.
                guard let store = member.node?.store, store.tree.isFlushed,
                    let position = store.position(of: shard), position.index > 0,
                    let digests = digests(
                        store.tree.snapshot(), store.owners.map.ranges(of: shard), horizon)
                else { continue }
                guard let other = seen[position.index] else {
                    seen[position.index] = (member.number, digests)
                    continue
                }
                for (keyspace, pair) in zip(KeySchema.all, zip(digests, other.digests))
                where pair.0 != pair.1 {
                    verdict.fail(
                        .recovery,
                        "nodes \(other.node) and \(member.number) are both at index "
                            + "\(position.index) of shard \(shard), but their rows of "
                            + "\(keyspace.name) differ")
                }
            }
        }
    }

    /// What does not agree between people's feeds and their conversations on some node; nil when
    /// all does.
    func feedProblem(of people: [UserID]) -> String? {
        for member in members {
            guard let queries = member.rows else { return "node \(member.number) is down" }
            for person in people {
                switch Result(catching: { try queries.feeds.feedProblem(of: person) }) {
                case .success(let problem?): return "node \(member.number): \(problem)"
                case .failure(TreeError.notHeld):
                    return "no holder shows what node \(member.number) lacks"
                default: break
                }
            }
        }
        return nil
    }

    /// A digest of a shard's rows in every keyspace; nil when they cannot be read now.
    private func digests(
        _ snapshot: Snapshot, _ ranges: [KeyRange], _ horizon: UInt64
    ) -> [UInt64]? {
        try? KeySchema.all.map { keyspace in
            var digest: UInt64 = 0
            for bounds in ranges where bounds.lies(in: keyspace.keyspace) {
                let rows = try snapshot.makeIterator(
                    keyspace.keyspace, lower: bounds.lower, upper: bounds.upper)
                try rows.seekToFirst()
                while rows.isValid {
                    if !keyspace.isExpiring || Self.lives(rows.value, past: horizon) {
                        digest = Checksum.xxh3(rows.key, seed: digest)
                        digest = Checksum.xxh3(rows.value, seed: digest)
                    }
                    try rows.next()
                }
            }
            return digest
        }
    }

    /// An expired row may have left one node's tables and not yet another's.
    private static func lives(_ value: UnsafeRawBufferPointer, past horizon: UInt64) -> Bool {
        guard value.count >= 8 else { return true }
        let expiry = value.loadUnaligned(as: UInt64.self).littleEndian
        return expiry == 0 || expiry > horizon
    }

}

extension ChatNode {
    /// Who should vote in a shard.
    func voters(of shard: GroupID) -> [NodeNumber] {
        store.owners.map.slots(of: shard).map { store.cluster.voters(at: $0.lowerBound) }
            ?? store.cluster.voters
    }

    /// Whether it has learnt of a child from a snapshot, and has not fetched it yet.
    var awaitsChild: Bool {
        store.owners.map.splits.contains { store.awaits($0.child) }
    }
}

extension ShardStore {
    fileprivate func awaits(_ child: GroupID) -> Bool {
        position(of: child)?.index == 0 && !owners.vacant.contains(child)
    }
}
