import Replication

/// Who leads a shard, as far as this node knows.
enum ShardLeader: Equatable {
    case here
    /// This node, but its clock is off: it stamps no entry, and commands wait for another leader.
    case hereWithWrongClock
    /// A node to which a channel is open.
    case node(NodeNumber)
    case unreachable
}
