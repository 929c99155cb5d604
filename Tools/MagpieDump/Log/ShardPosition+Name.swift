import RaftCore
import ShardStore

extension ShardPosition {
    /// The replica's name in the log. Records under another are those of a dropped replica.
    var loggedReplica: ReplicaID { ReplicaName.successor(of: replica, generation: generation) }

    /// Whether the node is without the shard, or once was.
    var wasVacant: Bool { isVacant || generation > 0 }
}
