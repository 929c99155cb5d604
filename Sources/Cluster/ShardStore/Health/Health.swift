package import Bytes
import ClusterModel
package import Replication

/// What a node can do at present: sync, reach its peers, and take writes. Each node judges itself,
/// and tells the others with its ``Gossip``.
package struct Health: Equatable, PortableRecord {
    /// How long the syncs of the log take.
    package enum Disk: UInt8, PortableCase {
        case sound
        /// A sync has lately taken a second.
        case slow
        /// A sync has taken several seconds, and the disk has not been sound for long since.
        case hanging
    }

    /// Voters of a shard that came back without their data, and were needed for its majority.
    package struct LostVotes: Equatable, PortableRecord {
        package private(set) var shard: ShardID
        package private(set) var nodes: [NodeNumber]

        package static var blank: Self { Self(shard: 0, nodes: []) }

        package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field(&shard, as: .shard)
            try coder.field(&nodes)
        }
    }

    package var disk: Disk = .sound
    /// The node refuses new messages for want of room or descriptors.
    package var isFull: Bool = false
    /// The node reaches the leaders of all shards that it cannot do without.
    package var isInTouch: Bool = true
    /// The peers to which the node has a channel, ascending.
    package var reached: [NodeNumber] = []
    /// The peers that others reach, and that this node has not reached for some time.
    package var missed: [NodeNumber] = []
    package var lostVotes: [LostVotes] = []

    package init() {}

    /// Whether the node is a good place for clients and for leaderships.
    package var takesWrites: Bool { !isFull && disk != .hanging }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&disk, &isFull, &isInTouch)
        try coder.fields(&reached, &missed, &lostVotes)
    }
}

extension Health: Portable {
}
