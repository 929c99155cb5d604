import Bytes
package import RaftCore
package import Replication

/// The ids of replicas: the number of the node and a hash that no other replica has ever had.
///
/// A wiped node has another incarnation and therefore other replicas, which can't vote as the old
/// ones.
///
/// Layout: docs/formats/superblock.md.
package enum ReplicaName {
    /// The name of a shard's replica on a node.
    package static func replica(
        of shard: UInt32, node: NodeNumber, incarnation: UInt64
    ) -> ReplicaID {
        let hash = SplitMix64.mix(incarnation ^ (UInt64(shard) &+ 1) &* 0x9E37_79B9_7F4A_7C15)
        return UInt64(node) << 48 | (hash & 0xFFFF_FFFF_FFFF) | 1
    }

    /// The name of a later replica on the same disk. One that was dropped has forgotten its log, so
    /// it must not vote under its old name in a configuration that a lagging node still has.
    package static func successor(of first: ReplicaID, generation: UInt64) -> ReplicaID {
        #if PlantedBugs
            if PlantedBug.reusedReplica.isOn { return first }
        #endif
        return first ^ (generation << 1 & 0xFFFF_FFFF_FFFF)
    }

    /// The node of a replica.
    package static func node(of replica: ReplicaID) -> NodeNumber { NodeNumber(replica >> 48) }
}
