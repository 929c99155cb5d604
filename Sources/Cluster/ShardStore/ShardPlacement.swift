package import RaftCore
package import Replication

/// A shard's number: that of its Raft group.
package typealias ShardID = GroupID

/// A shard of the cluster's founding, placed on the node. Its children inherit its name.
package struct ShardPlacement: Equatable, Sendable {
    /// The shard.
    package let shard: ShardID
    /// The placement's name; never reused.
    package let replica: ReplicaID
    /// Who is in the group before its log says anything else.
    package let configuration: Configuration
    /// True when the shard's time says which rows have expired.
    package let isTimed: Bool

    package init(
        shard: ShardID, replica: ReplicaID, configuration: Configuration, isTimed: Bool = true
    ) {
        self.shard = shard
        self.replica = replica
        self.configuration = configuration
        self.isTimed = isTimed
    }
}
