import ChatModel
package import NodeCore
package import NodeDirectory
package import ShardStore
import Synchronization

/// Follows who votes in the shards, for the two things on the disk that depend on it:
/// ``SoleVoter`` and ``FormerData``.
package final class VoterWatch: Sendable {
    private let shards: Shards
    private let store: ShardStore
    private let soleVoter: SoleVoter
    private let formerData: FormerData
    private let formation: Formation
    private let notice: @Sendable (String) -> Void
    private let hasFormerData: Atomic<Bool>

    package init(
        shards: Shards, store: ShardStore, soleVoter: SoleVoter, formerData: FormerData,
        formation: Formation, notice: @escaping @Sendable (String) -> Void
    ) {
        self.shards = shards
        self.store = store
        self.soleVoter = soleVoter
        self.formerData = formerData
        self.formation = formation
        self.notice = notice
        hasFormerData = Atomic(formerData.exists)
    }

    /// The node calls it each second.
    func tick() {
        let reports = store.reports.get()
        guard !reports.isEmpty else { return }
        let isSole = reports.contains { $0.voters == [store.cluster.node] }
        if isSole != soleVoter.isTrue {
            // After a failure it is still news at the next tick.
            shards.onUpkeepLane(.any, { _ in }) { [soleVoter] _ in try soleVoter.note(isSole) }
        }
        let awaitsVote = reports.contains { report in
            let slot = shards.map.slots(of: report.shard)?.lowerBound
            let voters = slot.map(store.cluster.voters(at:)) ?? store.cluster.voters
            return report.role == "learner" && voters.contains(store.cluster.node)
        }
        let isFilled = shards.isCaughtUp && !awaitsVote
        if isFilled, hasFormerData.exchange(false, ordering: .relaxed) { removeFormerData() }
    }

    private func removeFormerData() {
        shards.onUpkeepLane(.any, { _ in }) { [self] _ in
            notice(
                try formerData.remove(filledFrom: formation)
                    ? "this node is filled, so its folder \(Rollback.keptFolder) was deleted"
                    : "this node was filled from another server than its own: its former data "
                        + "stays in the folder \(Rollback.keptFolder)")
        }
    }
}
