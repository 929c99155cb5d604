import ClusterModel
import RaftCore
import Replication

/// Finds a leader's next step from its group's configuration to the one that the map asks for.
///
/// A node without a replica, or back with an empty disk, becomes a learner. Once it has caught up
/// it gets its old vote back, or a new one if it should have one. Nodes that don't belong leave.
struct GroupKeeper {
    enum Step: Equatable {
        case change(voters: [ReplicaID], learners: [ReplicaID])
        /// The leader itself is to lose its vote.
        case handOver
    }

    let map: ClusterMap
    /// The nodes that should vote.
    let wanted: [NodeNumber]
    let configuration: Configuration
    let leader: ReplicaID
    /// What the replicas of the connected nodes that stay are called now.
    let present: [ReplicaID]
    let isUpToDate: (ReplicaID) -> Bool
    let knowsMap: (NodeNumber) -> Bool
    let mayBecomeVoter: (NodeNumber) -> Bool
    let isStillServing: (NodeNumber) -> Bool
    /// Whether a node that stays is to be without this shard, and has stopped reading its replica.
    var isSurplus: (NodeNumber) -> Bool = { _ in false }
    /// See ``ClusterLinks/isAcquainted(_:with:)``.
    var isAcquainted: (_ voter: NodeNumber, _ node: NodeNumber) -> Bool = { _, _ in true }

    var nextStep: Step? { admission ?? returnOfVote ?? changeOfVoters ?? departure }

    private var voters: [ReplicaID] { configuration.voters }
    private var learners: [ReplicaID] { configuration.learners }
    private var caughtUp: [ReplicaID] { present.filter { learners.contains($0) && isUpToDate($0) } }
    private func node(_ replica: ReplicaID) -> NodeNumber { ReplicaName.node(of: replica) }

    /// A node with an older map would meet maps in the log that lack it, and think itself removed.
    private var admission: Step? {
        present.first { !configuration.members.contains($0) && knowsMap(node($0)) }.map { new in
            .change(voters: voters, learners: learners.filter { node($0) != node(new) } + [new])
        }
    }

    /// Any majority must be able to serve, so all voters that stay must take a new voter's calls.
    private func isKnownToAll(_ new: ReplicaID) -> Bool {
        voters.map(node).filter(wanted.contains).allSatisfy { isAcquainted($0, node(new)) }
    }

    /// A node with a certificate is known by its number. Any other may have a new key.
    private var returnOfVote: Step? {
        let certified = map.nodes.filter(\.fingerprint.isEmpty).map(\.number)
        return caughtUp.first {
            voters.map(node).contains(node($0))
                && (certified.contains(node($0)) || isKnownToAll($0))
        }.map { new in
            .change(
                voters: voters.filter { node($0) != node(new) } + [new],
                learners: learners.filter { $0 != new })
        }
    }

    /// Voters that survive a zone are exchanged in one step. On the way from three to five, four
    /// would have two in one zone, for as long as the fifth takes to copy its files.
    private var changeOfVoters: Step? {
        let newcomers = caughtUp.filter {
            wanted.contains(node($0)) && mayBecomeVoter(node($0)) && isKnownToAll($0)
        }
        let voting = map.nodes.filter { voters.map(node).contains($0.number) }
        if let new = newcomers.first,
            !FailureDomain.allCases.contains(where: { $0.isSurvived(by: voting) })
        {
            // Two voters survive less than one, so a sole voter takes all newcomers at once.
            return step(to: voters + (voters.count == 1 ? newcomers : [new]))
        }
        let next = voters.filter { wanted.contains(node($0)) } + newcomers
        // Without a majority of the next voters, the change would stop the group.
        guard next.count == wanted.count, next != voters,
            next.count(where: isUpToDate) * 2 > next.count
        else { return nil }
        let hasHeir = next.contains { voters.contains($0) && isUpToDate($0) }
        if !next.contains(leader), hasHeir { return .handOver }
        return voters.contains(where: servesItsLastClients) ? nil : step(to: next)
    }

    private func servesItsLastClients(_ replica: ReplicaID) -> Bool {
        !map.staying.contains(node(replica)) && isStillServing(node(replica))
    }

    private func step(to next: [ReplicaID]) -> Step {
        .change(voters: next, learners: configuration.members.filter { !next.contains($0) })
    }

    /// The replica of a lost disk becomes a learner if its node loses the vote, and never returns.
    private func isSuperseded(_ replica: ReplicaID) -> Bool {
        present.contains {
            $0 != replica && node($0) == node(replica) && configuration.members.contains($0)
        }
    }

    private var departure: Step? {
        let kept = learners.filter {
            !isSuperseded($0)
                && (map.staying.contains(node($0))
                    ? !isSurplus(node($0)) : isStillServing(node($0)))
        }
        return kept == learners ? nil : .change(voters: voters, learners: kept)
    }
}
