import ChatMedia
import ChatModel
import Replication
import ShardStore

/// The steps that concern the replica sets, and which of them are due.
///
///     the map names a target ──▶ it fetches the files ──▶ the map makes it a voter
///                                  the group follows ◀──┴──▶ the source drops its copies
///
/// One thing is ordered at a time. First comes what has ended, then repairs, then the relief of
/// busy nodes, and last the balance of the disks.
struct SetSteps {
    private typealias Step = ClusterPlan.Step

    let spread: Spread
    let planner: SpreadPlanner
    /// The order for a busy node's remedy, if it is its turn.
    private(set) var relief: Controller.Order?
    private let view: ClusterView
    private let usefulSplit: (shard: ShardID, slot: Slot)?
    private var order: Controller.Order?

    /// `remedy` is due for a busy node, and `awaitsRemedy` says that one soon may be.
    init(
        _ view: ClusterView, _ spread: Spread, isSettled: Bool, remedy: LoadPlanner.Remedy?,
        awaitsRemedy: Bool
    ) {
        (self.view, self.spread, planner) = (view, spread, spread.planner)
        usefulSplit = planner.usefulSplit
        let isPaused = view.map.layout?.policy.isPaused != false
        // Disks wait for busy nodes, whose meters a move would spoil, and for all sizes.
        let isMeasured = !awaitsRemedy && !spread.sets.contains(where: spread.isSilent)
        // Accounts part first: each split by number before that would cost another shard.
        let isParting = view.mixedShard != nil
        if stored.isEmpty {
            if !isParting, isMeasured {
                order = (isPaused ? nil : splitting) ?? firstSets(isPaused)
            }
            return
        }
        order = ending ?? repairing
        guard order == nil, repairs.isEmpty, !isPaused, isSettled, !isParting, view.split == nil
        else { return }
        relief = remedy.flatMap(relieving)
        if remedy == nil, isMeasured {
            order = splitting ?? storing(spread.beginning(planner.steps))
        }
    }

    /// The moves under way, then all that is planned, then what follows by itself.
    var steps: [ClusterPlan.Step] {
        var steps = spread.steps(
            of: planner, split: usefulSplit, bytesPerSecond: view.fileBytesPerSecond)
        for place in steps.indices where steps[place].isCarriedOut(by: order, after: stored) {
            steps[place].order = order
        }
        if let order, !steps.contains(where: { $0.order != nil }) {
            let reason = "shards have split, or a move cannot go on"
            steps.insert(Step(action: "the map is put right", reason: reason, order: order), at: 0)
        }
        return steps + replacedVotes
    }

    private var stored: [ReplicaSet] { view.map.replicaSets }

    private func storing(_ sets: [ReplicaSet]) -> Controller.Order? {
        sets == stored ? nil : .storeSets(sets)
    }

    /// Ends the moves whose target has everything, and those that cannot end.
    private var ending: Controller.Order? {
        storing(
            zip(spread.sets, spread.afterFilledMoves).map { set, next in
                set.move.map { view.hasRows($0.target, of: set.shard) } == false ? set : next
            })
    }

    private var repairs: [SpreadPlanner.Step] {
        planner.steps.filter {
            $0.isRepair && spread.sets[$0.place].shard != view.split?.parent
                && !spread.isSilent(spread.sets[$0.place])
        }
    }

    private var repairing: Controller.Order? {
        let repairs = repairs
        return repairs.isEmpty
            ? nil : storing(spread.makingWayForRepairs ?? spread.beginning(repairs))
    }

    private func relieving(_ remedy: LoadPlanner.Remedy) -> Controller.Order? {
        if let slot = remedy.slot { return .split(remedy.shard, at: slot) }
        var sets = stored
        guard let place = sets.firstIndex(where: { $0.shard == remedy.shard }) else { return nil }
        sets[place].relieve(by: remedy.move)
        return storing(sets)
    }

    private var splitting: Controller.Order? { usefulSplit.map { .split($0.shard, at: $0.slot) } }

    /// So far every node has kept every file, and those that have them all need not fetch any.
    private func firstSets(_ isPaused: Bool) -> Controller.Order? {
        guard spread.rules.fitNodes.allSatisfy({ spread.stocks[$0] != nil || !view.isPresent($0) })
        else { return nil }
        if isPaused { return storing(spread.sets) }
        return storing(
            zip(spread.sets, planner.sets).map { first, planned in
                planned.voters.allSatisfy(view.isFilled)
                    || !first.voters.contains(where: view.isFilled) ? planned : first
            })
    }

    /// A step if other nodes can take the votes that lost ones have in the meta shard.
    private var replacedVotes: [Step] {
        let (voters, lost) = (view.map.layout?.voters ?? [], spread.rules.lost)
        guard voters.contains(where: lost.contains) else { return [] }
        var next = view.map
        next.layout?.voters.removeAll(where: lost.contains)
        let layout = try? next.replanned(
            shards: view.shards, count: view.owners.nextShard, isPresent: view.isPresent)
        guard let layout,
            layout.voters.count(where: view.isPresent) > voters.count(where: view.isPresent)
        else { return [] }
        return [
            Step(
                action: "other nodes vote in shard 0", reason: "some of its voters stay away",
                order: .takeVotes(from: lost))
        ]
    }
}

extension ClusterPlan.Step {
    /// Whether an order begins or ends this step.
    fileprivate func isCarriedOut(by order: Controller.Order?, after stored: [ReplicaSet]) -> Bool {
        switch (subject, order) {
        case (.move(let shard, let move), .storeSets(let sets)):
            let moves = [stored, sets].map { $0.first { $0.shard == shard }?.move }
            return moves[0] != moves[1] && moves.contains(move)
        case (.firstSets, .storeSets), (.split, .split): return true
        default: return false
        }
    }
}
