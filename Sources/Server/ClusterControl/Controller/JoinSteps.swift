import ChatModel
import Replication

/// When nodes that have joined may vote.
///
/// They first need the rows and files that they are to keep. Even then, their votes must not make
/// the cluster depend on any single node, because a join may be abandoned. So the second node waits
/// for the third. Nor do they vote while a voter is away: it has not heard of them, so it could not
/// form a majority with them.
///
/// Until then a newcomer counts as a standby, except where files are spread: there a standby would
/// copy all of them. A known key cannot vouch for a newer map to spare this wait, because nodes
/// with the certificates of an authority have no listed key.
struct JoinSteps {
    let view: ClusterView

    var steps: [ClusterPlan.Step] {
        let staying = view.map.nodes.filter { !$0.isLeaving }
        let ready = Set(view.nodes.filter(\.isReady).map(\.number))
        let joining = staying.filter(\.isJoining).map(\.number)
        let filled = joining.filter { ready.contains($0) && view.isFilled($0) }
        func survivesLoss(with newcomers: [NodeNumber]) -> Bool {
            let voters = staying.filter(\.isCandidate).map(\.number) + newcomers
            return (voters.count(where: view.alive.contains) - 1) * 2 > voters.count
        }
        let away = staying.first { $0.isCandidate && !view.alive.contains($0.number) }
        // In other clusters a newcomer takes a lost node's share, and ``GroupKeeper`` guards votes.
        let addsVotes =
            view.layout.voters.count < ShardLayout.votersMax && !view.layout.policy.spreadsFiles
        return joining.map { node in
            let action = ClusterPlan.Step.action(ofJoining: node)
            guard filled.contains(node) else {
                let reason =
                    view.isPresent(node)
                    ? "it copies the data first"
                    : "it is not connected: start it, run its 'magpie join' again, or remove it"
                return ClusterPlan.Step(action: action, reason: reason)
            }
            if survivesLoss(with: filled), away == nil || !addsVotes {
                return ClusterPlan.Step(
                    action: action, reason: "it has all data", order: .endJoining(filled))
            }
            if let away {
                let reason = "node \(away.number) is away: start, replace or remove that first"
                return ClusterPlan.Step(action: action, reason: reason)
            }
            let isHelpComing = survivesLoss(with: joining.filter(view.alive.contains))
            return ClusterPlan.Step(
                action: action,
                reason: isHelpComing
                    ? "it waits until another new node has copied the data"
                    : ClusterPlan.Step.awaitsAnotherNode)
        }
    }
}

extension ClusterPlan.Step {
    /// The reason of a node that has all data, and still gets no vote.
    package static let awaitsAnotherNode: String =
        "it waits for one more running node, or the loss of one would stop the cluster"

    /// The action by which a node that has joined may vote.
    package static func action(ofJoining node: UInt16) -> String { "node \(node) becomes a voter" }
}
