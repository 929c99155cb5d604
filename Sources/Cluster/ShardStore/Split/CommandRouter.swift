import ClusterModel
import RaftCore

/// Sends each command to the shard of its slot, and keeps their order through a split.
///
/// A command that was on its way to the parent lands behind the split, is refused, and comes back.
/// The user's next command must not reach the child first. So the child's commands are held until
/// no such *stray* is under way, and the apply lane has returned all that were decided.
struct CommandRouter {
    private(set) var map: ShardMap
    /// The splits whose children take nothing yet.
    private var closed: [Split] = []
    /// Once no stray is undecided: how far each parent must be applied.
    private var fences: [(shard: ShardID, index: LogIndex)]?
    private var returned: [Proposal] = []
    private var held: [Proposal] = []

    init(_ map: ShardMap) { self.map = map }

    /// Whether ``release(hasStrays:decided:applied:)`` has anything to wait for.
    var isHolding: Bool { !closed.isEmpty || !returned.isEmpty }

    /// Returns the proposal with its shard, or holds it.
    mutating func route(_ proposal: consuming Proposal) -> Proposal? {
        guard let slot = proposal.slot else { return proposal }
        let shard = map.shard(of: slot)
        proposal.shard = shard
        guard closed.contains(where: { $0.child == shard }) else { return proposal }
        held.append(proposal)
        return nil
    }

    mutating func adopt(_ next: ShardMap) {
        closed += next.splits.filter { $0.isFinished && !map.splits.contains($0) }
        (map, fences) = (next, nil)
    }

    /// Takes strays back, in the order of the parent's log.
    mutating func takeBack(_ strays: [Proposal]) { returned += strays }

    /// Returns what was held, to be routed again, once nothing can come back any more.
    ///
    /// - Parameter hasStrays: whether an undecided command of a shard is no longer its own.
    mutating func release(
        hasStrays: (ShardID, ShardMap) -> Bool, decided: (ShardID) -> LogIndex,
        applied: (ShardID) -> LogIndex
    ) -> [Proposal] {
        if fences == nil, !closed.contains(where: { hasStrays($0.parent, map) }) {
            fences = closed.map { ($0.parent, decided($0.parent)) }
        }
        guard let fences, fences.allSatisfy({ applied($0.shard) >= $0.index }) else { return [] }
        return takeAll()
    }

    mutating func takeAll() -> [Proposal] {
        defer { self = CommandRouter(map) }
        return returned + held
    }
}
