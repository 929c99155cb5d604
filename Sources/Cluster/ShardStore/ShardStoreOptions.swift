package import ClusterModel
package import LSMTree
import RecordLog
package import Replication

/// Limits of a store.
package struct ShardStoreOptions: Sendable {
    /// The tree.
    package var tree: TreeOptions
    /// Which keys belong to which shard.
    package var scheme = ShardScheme.fixed
    /// Whether the state machine can decode commands from another node. A leader refuses others.
    package var isReadable: @Sendable (CommandList) -> Bool = { _ in true }
    /// The groups and their log.
    package var replication = ReplicatorOptions()
    /// A store that was written to is cut at least this often, so that what is erased leaves the
    /// log: 10 minutes.
    package var dirtyMsMax: UInt64 = 600_000
    /// A cut is made so soon after a range delete, or other rows that hide many bytes, so that the
    /// space can return: 10 seconds.
    package var rangeDeleteMsMax: UInt64 = 10_000
    /// Bytes of applied entries above which a cut is made although the memtable has room, so that
    /// the log stays short and a restart quick.
    package var logBytesMax = 256 << 20

    /// Keyspaces whose tables are purged some hours after something was erased, so that it leaves
    /// the disk.
    package var erasableKeyspaces: [Keyspace] = []
    /// The clockwork of consensus: heartbeats and elections count in these.
    package var tick = Duration.milliseconds(50)

    /// The defaults for a tree.
    package init(tree: TreeOptions) {
        self.tree = tree
    }

    /// Sizes the log as a node does: all that a cut releases is used again, because a new segment
    /// must be filled with zeros and a removed one may be discarded, while syncs wait.
    package mutating func sizeLogForNode(segmentBytes: Int = 8 << 20) {
        replication.log = SegmentLogOptions(
            segmentBytes: segmentBytes, recycledMax: max(2, tree.memtableBytes / segmentBytes))
    }
}
