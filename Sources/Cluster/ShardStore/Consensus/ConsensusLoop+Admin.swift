package import ClusterModel
import RaftCore
package import Replication

/// One shard as a node sees it.
package struct ShardReport: Equatable, Sendable {
    package var shard: UInt32
    /// leader, follower, candidate or learner; remote if the node has no replica.
    package var role: String
    /// The term it is in.
    package var term: UInt64
    /// The node that leads it, when known.
    package var leader: NodeNumber?
    /// Decided up to here.
    package var commitIndex: UInt64
    /// Rows hold everything up to here.
    package var appliedIndex: UInt64
    /// On this node's disk up to here.
    package var durableIndex: UInt64
    package var lastIndex: UInt64
    /// The log starts above here.
    package var baseIndex: UInt64
    package var voters: [NodeNumber]
    /// Nodes that get the log and do not vote.
    package var learners: [NodeNumber]
    /// On a leader: how many entries the slowest voter lacks.
    package var lag: UInt64?
    /// The last entry at which the rows here were found equal to another node's.
    package var verifiedIndex: UInt64?
    /// On a leader: how many decided entries each learner lacks.
    package var learnerLags: [NodeNumber: UInt64] = [:]
    /// Its slots; the meta shard has none.
    package var slots: ClosedRange<Slot>?
    /// The voters that came back without their data, if it has no majority without them.
    package var lostVotes: [NodeNumber] = []
    /// The voters are being exchanged, and the former ones are needed still.
    package var isChangingVoters: Bool = false
}

extension ShardStore {
    /// The shards that can decide nothing, because too few of their voters run or have their data.
    package var downShards: [ShardReport] {
        if cluster.isAlone { return [] }
        let (remote, alive) = (owners.remote, cluster.health.alive)
        return reports.get().filter { report in
            !report.lostVotes.isEmpty
                || remote.contains(report.shard) && cluster.sources(of: report.shard).isEmpty
                || !report.voters.isEmpty
                    && report.voters.count(where: alive.contains) * 2 <= report.voters.count
        }
    }
}

extension ConsensusLoop {
    /// Hands a shard's leadership to a node, for an operator.
    func handOver(_ shard: GroupID, to node: NodeNumber) -> Result<Void, ServiceError> {
        guard let replica = replicator.replica(of: shard) else {
            return .failure(ServiceError(.notFound, field: "shard", "no shard \(shard) here"))
        }
        guard replica.role == .leader else {
            let leader = replica.leader.map { "node \(ReplicaName.node(of: $0))" } ?? "nobody"
            return .failure(
                ServiceError(.conflict, "shard \(shard) is led by \(leader): ask there"))
        }
        guard
            let target = replica.configuration.voters.first(where: {
                ReplicaName.node(of: $0) == node
            })
        else {
            return .failure(
                ServiceError.invalid("node", "\(node) is no voter of shard \(shard)"))
        }
        guard transfer(shard, to: target) else {
            return .failure(ServiceError(.conflict, "shard \(shard) cannot be handed over now"))
        }
        return .success(())
    }

    /// How all shards stand here.
    var shardReports: [ShardReport] {
        let health = cluster.health
        return replicator.groupIDs.compactMap { shard in
            var own = report(shard)
            own?.lostVotes = health.lostVotes(in: shard)
            return own
        }
    }

    /// A shard without a replica here, as its leader tells of it.
    private func remoteReport(_ shard: GroupID) -> ShardReport {
        let heard = cluster.lead(of: shard)
        let (voters, members) = (heard?.lead.voters ?? [], heard?.lead.members ?? [])
        return ShardReport(
            shard: shard, role: "remote", term: heard?.lead.term ?? 0, leader: heard?.node,
            commitIndex: 0, appliedIndex: 0, durableIndex: 0, lastIndex: 0, baseIndex: 0,
            voters: heard == nil
                ? cluster.layout.voters(of: shard) : voters.map(ReplicaName.node(of:)),
            learners: members.filter { !voters.contains($0) }.map(ReplicaName.node(of:)),
            slots: router.map.slots(of: shard))
    }

    private func report(_ shard: GroupID) -> ShardReport? {
        if holdings.isOutside(shard) { return remoteReport(shard) }
        guard let replica = replicator.replica(of: shard) else { return nil }
        let configuration = replica.configuration
        let isVoter = configuration.isVoter(replica.id)
        let role =
            switch replica.role {
            case .leader: "leader"
            case .follower: isVoter ? "follower" : "learner"
            case .candidate, .preCandidate: "candidate"
            }
        let matches = configuration.voters.compactMap { replica.peerStatus(of: $0)?.match }
        var learnerLags: [NodeNumber: UInt64] = [:]
        for learner in configuration.learners {
            learnerLags[ReplicaName.node(of: learner)] = replica.peerStatus(of: learner).map {
                replica.commitIndex - min(replica.commitIndex, $0.match)
            }
        }
        return ShardReport(
            shard: shard, role: role, term: replica.term,
            leader: replica.leader.map { ReplicaName.node(of: $0) },
            commitIndex: replica.commitIndex, appliedIndex: replica.appliedIndex,
            durableIndex: replica.durableIndex, lastIndex: replica.log.lastIndex,
            baseIndex: replica.log.baseIndex,
            voters: configuration.voters.map { ReplicaName.node(of: $0) },
            learners: configuration.learners.map { ReplicaName.node(of: $0) },
            lag: replica.role == .leader
                ? matches.min().map { replica.log.lastIndex - min(replica.log.lastIndex, $0) }
                : nil,
            learnerLags: learnerLags, slots: router.map.slots(of: shard),
            isChangingVoters: configuration.isJoint)
    }
}
