import RaftCore
import Replication
import ShardStore

extension ShardPosition {
    /// The replica's name in the log.
    var loggedReplica: ReplicaID { ReplicaName.successor(of: replica, generation: generation) }

    var lastApplied: LogBase { LogBase(index: index, term: term) }

    /// Whether the node is without the shard, or once was.
    var wasVacant: Bool { isVacant || generation > 0 }

    /// Whether the records are those of a replica that the node has dropped.
    func hasDropped(_ log: LogCoverage) -> Bool { wasVacant && loggedReplica != log.replica }

    /// Whether the node has the shard, and the records are those of its present replica.
    func owns(_ log: LogCoverage) -> Bool { !isVacant && !hasDropped(log) }
}

extension LogCoverage {
    /// The groups that splits made after a cut. A child has the replica id of its parent.
    static func children(
        in coverage: [GroupID: LogCoverage], missingFrom cut: some Collection<ShardPosition>
    ) -> [GroupID] {
        let (shards, replicas) = (Set(cut.map(\.shard)), Set(cut.map(\.loggedReplica)))
        return coverage.filter { !shards.contains($0) && replicas.contains($1.replica) }
            .keys.sorted()
    }

    /// As ``missing(after:)``. A shard without a position needs its log from the first entry on.
    func missing(behind position: ShardPosition?) -> ClosedRange<LogIndex>? {
        missing(after: position?.lastApplied ?? LogBase(index: 0, term: 0))
    }
}
