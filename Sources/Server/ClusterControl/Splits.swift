import ChatEngine
package import ChatModel
import LSMTree
package import NodeCore
import Platform
package import ShardStore
import Synchronization

/// Divides shards, when an operator asks or the ``Controller`` orders it.
///
/// One split runs at a time. Any node can reserve it, and the leader of the meta shard then
/// proposes its steps. Only the rows say how far it is, so another leader goes on after a crash.
package final class Splits: Sendable {
    /// Clients of the child wait for the cut behind the last step. So cuts are made before it until
    /// one is this quick, but no more than ``cutsMax``.
    private static let quickCutMs: Milliseconds = 100
    private static let cutsMax = 4
    private static let sizeCheckTicks = 5

    private let shards: Shards
    private let store: ShardStore
    private let work: WorkReports
    private let notice: @Sendable (String) -> Void
    private let isWorking = Atomic(false)
    private let ticks = Atomic(0)

    package init(
        shards: Shards, store: ShardStore, work: WorkReports,
        notice: @escaping @Sendable (String) -> Void
    ) {
        self.shards = shards
        self.store = store
        self.work = work
        self.notice = notice
    }

    /// The split whose first step is applied, and not yet its last.
    var underWay: Split? {
        let map = shards.map
        return map.splits.first { !$0.isFinished }
            ?? work.all.nodes.values.flatMap(\.splits).first { $0.child == map.nextShard }
    }

    /// Throws if the accounts could not get their own shards, as a map demands.
    func check(_ next: ClusterMap) throws {
        guard store.cluster.map.hasLearners, !next.hasLearners else { return }
        let map = shards.map
        let coming = underWay.map { $0.isByKind ? -1 : map.soleKind(of: $0.parent) == nil ? 1 : 0 }
        let needed = map.mixedShards.count + (coming ?? 0)
        guard needed > map.freeShards else { return }
        throw ServiceError(
            .conflict,
            "--learners off needs \(needed) more shards for the accounts, and only "
                + "\(map.freeShards) of \(ShardMap.dataShardsMax) are left: keep the learners, "
                + "and use --replicas 3 for space and relays for sockets")
    }

    /// Begins a split, by default where it halves the shard's bytes. From the answer on it finishes
    /// by itself.
    package func split(_ shard: UInt32, at slot: UInt64?, answer: @escaping Answer<Split>) {
        reserve(answer) { [self] in try plan(shard, at: slot, in: $0) }
    }

    /// Begins a split that gives a shard's accounts to a new shard.
    package func splitByKind(_ shard: UInt32, answer: @escaping Answer<Split>) {
        reserve(answer) { [self] map in
            let first = try divisibleSlots(of: shard, in: map).lowerBound
            if let kind = map.soleKind(of: shard) {
                throw ServiceError(.invalidArgument, "shard \(shard) has only \(kind) already")
            }
            return Split(parent: shard, child: map.nextShard, slot: first, isByKind: true)
        }
    }

    private func reserve(
        _ answer: @escaping Answer<Split>, _ plan: @escaping @Sendable (ShardMap) throws -> Split
    ) {
        // A split that waits for a shard would block all others.
        if let shard = store.downShards.first {
            return shards.refuse(
                answer, ServiceError(.conflict, "no shard splits now. \(shard.outage)"))
        }
        shards.read(.all, for: .node, orRefuse: answer) { queries in
            if let other = try queries.cluster.nextSplitStep()?.split {
                throw ServiceError(
                    .conflict, "shard \(other.parent) is still being split: try again in a moment")
            }
            // A node can know the newest split, and lack an earlier one of a remote shard. A split
            // of slots that have moved could never end, and would block all others.
            guard queries.shards.all.count == queries.shards.nextShard else {
                throw ServiceError(
                    .conflict, "this node has not heard of all splits yet: try again in a moment")
            }
            return try plan(queries.shards)
        } then: { [self] split in
            shards.propose(.cluster(.split(.reserve, split)), orRefuse: answer) { _ in
                answer(.success(split))
            }
        }
    }

    /// Returns the slots of a shard, or throws why it cannot be split now.
    private func divisibleSlots(of shard: ShardID, in map: ShardMap) throws -> ClosedRange<Slot> {
        guard let slots = map.slots(of: shard) else {
            throw ServiceError(
                shard == ShardMap.meta ? .invalidArgument : .notFound,
                field: "shard", "no shard \(shard) owns slots; see 'magpie admin shards --slots'")
        }
        guard map.nextShard <= ShardMap.dataShardsMax else {
            throw ServiceError(
                .invalidArgument, "no split goes beyond \(ShardMap.dataShardsMax) shards, the limit"
            )
        }
        if let move = move(of: slots) {
            throw ServiceError(
                .conflict,
                "shard \(shard) is moving to node \(move.target): wait until 'magpie admin plan' "
                    + "shows that this is done")
        }
        return slots
    }

    private func plan(_ shard: ShardID, at slot: UInt64?, in map: ShardMap) throws -> Split {
        let slots = try divisibleSlots(of: shard, in: map)
        // The child of a mixed shard is mixed, too.
        let needed = map.mixedShards.count + (map.soleKind(of: shard) == nil ? 2 : 1)
        guard store.cluster.map.hasLearners || needed <= map.freeShards else {
            throw ServiceError(.conflict, "the shards that are left are needed for the accounts")
        }
        let (first, last) = (slots.lowerBound.rawValue, slots.upperBound.rawValue)
        guard first < last else {
            throw ServiceError(
                .invalidArgument, "shard \(shard) owns only slot \(first), and a slot is not split")
        }
        let slot = slot ?? UInt64(median(of: slots)?.rawValue ?? (first + last + 1) / 2)
        guard slot > first, slot <= last else {
            throw ServiceError.invalid(
                "slot",
                "shard \(shard) owns the slots \(first) to \(last), so the new shard can "
                    + "begin at \(first + 1) to \(last)")
        }
        let start = Slot(rawValue: UInt16(slot), of: slots.lowerBound.kind)
        return Split(parent: shard, child: map.nextShard, slot: start)
    }

    private func move(of slots: ClosedRange<Slot>) -> ReplicaSet.Move? {
        store.cluster.map.replicaSet(at: slots.lowerBound)?.move
    }

    private func median(of slots: ClosedRange<Slot>) -> Slot? {
        let shard = shards.map.shard(of: slots.lowerBound)
        if shards.isLocal(shard) { return slots.median(by: tableBytes) }
        return work.all[shard]?.sizeMedian.flatMap { slots.isDivided(by: $0) ? $0 : nil }
    }

    private func tableBytes(of slots: ClosedRange<Slot>) -> UInt64 {
        store.tree.estimatedBytes(in: [shards.map.range(of: slots)])
    }

    // MARK: The leader of the meta shard

    /// The node calls it each second.
    package func tick() {
        guard shards.isCaughtUp, shards.leads(ShardMap.meta),
            !isWorking.exchange(true, ordering: .acquiring)
        else { return }
        advance(cutsLeft: Self.cutsMax)
    }

    /// Whatever went wrong is tried again with the next tick.
    @Sendable private func rest(_: Result<Void, ServiceError> = .success(())) {
        isWorking.store(false, ordering: .releasing)
    }

    private func advance(cutsLeft: Int) {
        shards.read(.any, for: .node, orRefuse: rest) {
            try $0.cluster.nextSplitStep()
        } then: { [self] next in
            guard let (step, split) = next else { return rest() }
            let propose: @Sendable (Split.Step, Int) -> Void = { [self] step, cutsLeft in
                shards.propose(.cluster(.split(step, split)), orRefuse: rest) { [self] _ in
                    guard step == .finish else { return advance(cutsLeft: cutsLeft) }
                    notice(
                        "shard \(split.parent) is split: shard \(split.child) has \(split.share)")
                    rest()
                }
            }
            guard step == .finish else { return propose(step, cutsLeft) }
            awaitCuts { [shards, startMs = shards.monotonicMs] in
                // The first wait proves nothing: the last cut may be long ago.
                let isQuick =
                    cutsLeft < Self.cutsMax && shards.monotonicMs - startMs <= Self.quickCutMs
                // With no rows left to move, that step only has every node make a cut.
                propose(isQuick || cutsLeft == 0 ? .finish : .moveRows, cutsLeft - 1)
            }
        }
    }

    private func awaitCuts(_ next: @escaping @Sendable () -> Void) {
        shards.later(after: .milliseconds(20)) { [self] in
            if store.tree.isCutting { awaitCuts(next) } else { next() }
        }
    }

    // MARK: Sizes

    /// Whether shards split by their size at present.
    var followsSizes: Bool {
        !shards.isAlone && !store.cluster.layout.policy.isPaused
            && shards.map.nextShard <= ShardMap.dataShardsMax
    }

    /// Returns whether it is time to look at the sizes. It is called each second.
    func beginSizeCheck() -> Bool {
        guard followsSizes,
            ticks.add(1, ordering: .relaxed).newValue.isMultiple(of: Self.sizeCheckTicks)
        else { return false }
        // Only tables are measured, and a memtable may be larger than a small limit.
        if store.tree.memtableBytes > store.cluster.layout.policy.shardBytes / 2 {
            _ = store.run { [store] in store.cut() }
        }
        return true
    }

    /// The first shard above the policy's size that can be split now, and its middle.
    var largeShard: (shard: ShardID, slot: Slot)? {
        let (limit, map) = (store.cluster.layout.policy.shardBytes, shards.map)
        let reported = work.all
        for shard in map.dataShards {
            guard let slots = map.slots(of: shard),
                (shards.isLocal(shard) ? tableBytes(of: slots) : reported.rowBytes(in: slots))
                    > limit,
                move(of: slots) == nil, let slot = median(of: slots)
            else { continue }
            return (shard, slot)
        }
        return nil
    }
}
