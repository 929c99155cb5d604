package import ChatMedia
import ChatModel
import NodeCore
import Replication
import ShardStore
import Synchronization

/// Keeps the replica sets in the cluster's map, as ``SpreadPlanner`` and ``LoadPlanner`` advise.
///
///     the map names a target ──▶ it fetches the files ──▶ the map makes it a voter
///                                  the group follows ◀──┴──▶ the source drops its copies
///
/// The leader of the meta shard does it, and only the map says how far a move is.
package final class FileMoves: Sendable {
    /// Nodes that are added one after the other are planned for together.
    private static let settleMs: Milliseconds = 10_000

    private struct Watch {
        var awaySinceMs: [NodeNumber: Milliseconds] = [:]
        var present: [NodeNumber] = []
        var changedMs: Milliseconds = 0
        var dips: DiskDips = DiskDips()
    }

    private let maps: MapChanges
    private let splits: Splits
    private let media: MediaKeeper
    private let work: WorkReports
    private let notice: @Sendable (String) -> Void
    private let watch = Mutex(Watch())
    private let loadPlanner = Mutex(LoadPlanner())

    package init(
        maps: MapChanges, splits: Splits, media: MediaKeeper, work: WorkReports,
        notice: @escaping @Sendable (String) -> Void
    ) {
        self.maps = maps
        self.splits = splits
        self.media = media
        self.work = work
        self.notice = notice
    }

    private var shards: Shards { maps.shards }

    /// What is done for the busy nodes.
    var loadSurvey: LoadSurvey {
        LoadSurvey(
            map: maps.store.cluster.map, findings: loadPlanner.withLock { $0.findings },
            nowMs: shards.monotonicMs)
    }

    /// How the files stand under a map; nil unless it spreads them and they are counted.
    func spread(under map: ClusterMap) -> Spread? {
        guard let layout = map.layout, layout.policy.spreadsFiles, let sizes = media.sizes else {
            return nil
        }
        let away = watch.withLock { $0.awaySinceMs }
        let rules = SetRules(
            map,
            lost: Set(away.filter { shards.monotonicMs >= $1 + layout.policy.replaceAfterMs }.keys))
        var sets = layout.sets
        let owners = shards.map
        if sets.isEmpty {
            let filled = map.staying.filter(isFilled)
            guard
                let voters = rules.bestVoters(by: {
                    (filled.contains($0) ? 4 : 0) + (layout.voters.contains($0) ? 1 : 0)
                })
            else { return nil }
            sets = [
                ReplicaSet(
                    shard: owners.dataShards[0], firstSlot: Slot(rawValue: 0), voters: voters)
            ]
        }
        for shard in owners.dataShards {
            if let slots = owners.slots(of: shard) { sets.divide(at: slots.lowerBound, for: shard) }
        }
        let health = maps.store.cluster.health
        var spread = Spread(
            map, sets: sets, rules: rules, stocks: media.stocks, sizes: sizes,
            work: map.hasLearners ? nil : work.all, freeShards: owners.freeShards)
        spread.formerCapacities = watch.withLock { $0.dips.formerCapacities }
        spread.closed = Set(map.staying.filter { health[$0]?.takesWrites == false })
        return spread
    }

    /// Throws if going over to a map would fill a disk, or leave files with fewer copies.
    func check(_ next: ClusterMap) throws {
        let map = maps.store.cluster.map
        if map.replicaSets.isEmpty { return }
        guard let present = spread(under: map) else {
            throw ServiceError(
                .unavailable, "this node still counts the files: try again in a moment")
        }
        let what = map.hasLearners ? "files" : "rows and files"
        for node in next.staying
        where !map.site(of: node).isStandby
            && (next.replicaSets.isEmpty || next.site(of: node).isStandby
                || next.hasLearners && !map.hasLearners)
        {
            let total = present.bytes(on: node, under: next)
            guard let capacity = present.capacity(of: node), capacity < total else {
                continue
            }
            throw ServiceError(
                .conflict,
                "node \(node) would keep all \(total / 1_000_000) MB of \(what), and has room for "
                    + "\(capacity / 1_000_000) MB: enlarge its disk, or raise its diskBudget")
        }
        let (before, after) = (SetRules(map, lost: []).fitNodes, SetRules(next, lost: []).fitNodes)
        guard let spread = spread(under: next),
            let shortfall = spread.shortfalls(after: spread.planner).first(where: {
                before.contains($0.node) && !after.contains($0.node)
            })
        else { return }
        throw ServiceError(.conflict, shortfall.text)
    }

    /// Whether a leaving node is in a set, or may have surplus copies that a set still fetches.
    func needs(_ node: NodeNumber, under map: ClusterMap) -> Bool {
        if map.replicaSets.contains(where: { $0.nodes.contains(node) }) { return true }
        guard !map.replicaSets.isEmpty, maps.isPresent(node) else { return false }
        guard let spread = spread(under: map) else { return true }
        return spread.sets.enumerated().contains { place, set in
            set.voters.count { isFilled($0) || spread.lack(of: $0, at: place)?.files == 0 } < 2
        }
    }

    /// Every node watches who is away, each second, so that a new leader can go on.
    func tick() {
        let (map, nowMs) = (maps.store.cluster.map, shards.monotonicMs)
        let present = maps.store.cluster.health.alive.sorted()
        let capacities = media.stocks.mapValues(\.capacityBytes)
        let isSettled = watch.withLock { watch in
            // A node that reaches no majority may be the one that is away.
            let away =
                present.count * 2 < map.nodes.count && !shards.leads(ShardMap.meta)
                ? [] : map.nodes.map(\.number).filter { !present.contains($0) }
            watch.awaySinceMs = Dictionary(
                uniqueKeysWithValues: away.map { ($0, watch.awaySinceMs[$0] ?? nowMs) })
            watch.dips.step(capacities, sustainMs: map.layout?.policy.sustainMs ?? 0, nowMs: nowMs)
            if watch.present != present { (watch.present, watch.changedMs) = (present, nowMs) }
            return nowMs >= watch.changedMs + Self.settleMs
        }
        let remedy = followLoad(under: map)
        guard shards.isCaughtUp, shards.leads(ShardMap.meta), let spread = spread(under: map) else {
            return
        }
        let mayBalance =
            map.layout?.policy.isPaused == false && (isSettled || map.replicaSets.isEmpty)
        let sets = nextSets(spread, mayBalance: mayBalance, remedy: remedy)
        if sets != map.replicaSets || canReplaceVoter(in: spread) { store(sets, after: spread) }
    }

    /// Returns what is due because of load.
    private func followLoad(under map: ClusterMap) -> LoadPlanner.Remedy? {
        guard !map.hasLearners, !map.replicaSets.isEmpty else {
            loadPlanner.withLock { $0 = LoadPlanner() }
            return nil
        }
        guard let spread = spread(under: map), let work = spread.work else { return nil }
        let (maySplit, nowMs) = (shards.map.freeShards > 0, shards.monotonicMs)
        var planner = loadPlanner.withLock { $0 }
        let due = planner.step(
            map, work: work, maySplit: maySplit, nowMs: nowMs, hasRoom: spread.hasRoom)
        loadPlanner.withLock { [planner] in $0 = planner }
        return due
    }

    /// Returns the sets once a remedy has begun.
    private func begin(_ remedy: LoadPlanner.Remedy, in sets: [ReplicaSet]) -> [ReplicaSet] {
        var next = sets
        if let slot = remedy.slot {
            splits.split(remedy.shard, at: UInt64(slot.rawValue)) { [notice] result in
                guard case .success = result else { return }
                notice("shard \(remedy.shard) splits, since node \(remedy.move.source) is too busy")
            }
        } else if let place = sets.firstIndex(where: { $0.shard == remedy.shard }) {
            next[place].relieve(by: remedy.move)
        }
        return next
    }

    private func nextSets(_ spread: Spread, mayBalance: Bool, remedy: LoadPlanner.Remedy?)
        -> [ReplicaSet]
    {
        let (stored, ended) = (
            spread.map.replicaSets,
            zip(spread.sets, spread.afterFilledMoves).map { set, next in
                set.move.map { hasRows($0.target, of: set.shard) } == false ? set : next
            }
        )
        if !stored.isEmpty, ended != stored { return ended }
        let planner = spread.planner
        // Accounts part first: each split by number before that would cost another shard.
        let (isParting, splitting) = (splits.mixedShard != nil, splits.underWay?.parent)
        if stored.isEmpty, isParting { return [] }
        let repairs = planner.steps.filter {
            $0.isRepair && spread.sets[$0.place].shard != splitting
                && !spread.isSilent(spread.sets[$0.place])
        }
        if !stored.isEmpty, !repairs.isEmpty, let sets = spread.makingWayForRepairs { return sets }
        if !stored.isEmpty, !mayBalance || isParting || splitting != nil || !repairs.isEmpty {
            return spread.beginning(repairs)
        }
        if let remedy { return begin(remedy, in: stored) }
        // Disks wait for busy nodes, whose meters a move would spoil, and for all sizes.
        if loadPlanner.withLock({ $0.next != nil }) || spread.sets.contains(where: spread.isSilent)
        {
            return stored
        }
        if mayBalance, let (shard, slot) = planner.usefulSplit {
            splits.split(shard, at: UInt64(slot.rawValue)) { _ in }
            return stored
        }
        guard stored.isEmpty else { return spread.beginning(planner.steps) }
        guard spread.rules.fitNodes.allSatisfy({ spread.stocks[$0] != nil || !maps.isPresent($0) })
        else { return [] }
        // So far every node has kept every file, and those that have them all need not fetch any.
        guard mayBalance else { return spread.sets }
        return zip(spread.sets, planner.sets).map { first, planned in
            planned.voters.allSatisfy(isFilled) || !first.voters.contains(where: isFilled)
                ? planned : first
        }
    }

    /// Whether a node has caught up with a shard. With learners, every node follows every shard.
    private func hasRows(_ node: NodeNumber, of shard: ShardID) -> Bool {
        let cluster = maps.store.cluster
        if cluster.map.hasLearners { return true }
        return node == cluster.node
            ? shards.isLocal(shard) : cluster.sources(of: shard).contains(node)
    }

    private func isFilled(_ node: NodeNumber) -> Bool { media.report(of: node)?.isFilled == true }

    /// Whether another node can take the vote that a lost one has in the meta shard.
    private func canReplaceVoter(in spread: Spread) -> Bool {
        let (voters, lost) = (spread.map.layout?.voters ?? [], spread.rules.lost)
        guard voters.contains(where: lost.contains),
            let next = try? maps.preview({ $0.layout?.voters.removeAll(where: lost.contains) })
                .layout?.voters
        else { return false }
        return next.count(where: maps.isPresent) > voters.count(where: maps.isPresent)
    }

    private func store(_ sets: [ReplicaSet], after spread: Spread) {
        let (stored, lost) = (
            spread.map.replicaSets, canReplaceVoter(in: spread) ? spread.rules.lost : []
        )
        maps.propose { [notice] result in
            guard case .success = result else { return }
            for set in sets where !stored.contains(set) {
                let move = set.move.map {
                    "; node \($0.target) fetches them to relieve \($0.source)"
                        + (set.relieved.contains($0.source) ? ", which is too busy" : "")
                }
                notice(
                    "the files of shard \(set.shard) are on the nodes \(set.voters)" + (move ?? ""))
            }
        } change: { map in
            guard map.epoch == spread.map.epoch else {
                throw ServiceError(.conflict, "the map has changed")
            }
            map.layout?.sets = sets
            map.layout?.voters.removeAll(where: lost.contains)
        }
    }
}
