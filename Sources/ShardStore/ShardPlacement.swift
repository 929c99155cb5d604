package import LSMTree
package import RaftCore
package import Replication

/// A shard's number: that of its Raft group.
package typealias ShardID = GroupID

/// A shard placed on the node.
package struct ShardPlacement: Equatable, Sendable {
    /// The shard.
    package let shard: ShardID
    /// The placement's name; never reused.
    package let replica: ReplicaID
    /// Who is in the group before its log says anything else.
    package let configuration: Configuration
    /// The keys that are the shard's, the same in every keyspace: what another node is sent that
    /// lacks them.
    package let ranges: [KeyRange]
    /// True when the shard's time says which rows have expired.
    package let isTimed: Bool

    package init(
        shard: ShardID, replica: ReplicaID, configuration: Configuration, ranges: [KeyRange] = [],
        isTimed: Bool = true
    ) {
        self.shard = shard
        self.replica = replica
        self.configuration = configuration
        self.ranges = ranges
        self.isTimed = isTimed
    }
}
