import Bytes
import ClusterModel
import RaftCore
import Replication

/// The frames between the stores of two nodes. ``PeerFrameKind`` also lists those of the service.
///
/// Nodes trust each other: the transport has checked who they are. The bytes are in
/// PeerFrameCodec.swift. The asking node chooses a `request`, and the answer repeats it.
///
/// Overview: docs/formats/between-nodes.md.
enum PeerFrame: Equatable, Sendable {
    case raft([GroupMessage])
    case propose(ForwardedBatch)
    case proposed(request: UInt64, ForwardOutcome)
    case readAsk(request: UInt64, shards: [GroupID])
    case readAnswer(request: UInt64, [ReadAnswer])
    case snapshotAsk(SnapshotCursor)
    case snapshotChunk(SnapshotChunk)
    case snapshotRefused(shard: GroupID, export: UInt64)
    case gossip(Gossip)
    case stateMarks([StateMarks.Mark])
    /// The sender's map of the cluster, for one that goes by an older one.
    case map(ClusterMap)
    case holdings(HoldingReport)

    /// Commands of one shard that a node sends to the shard's leader.
    struct ForwardedBatch: Equatable, Sendable {
        let request: UInt64
        /// Names the forwarding window by the request of its first batch. Once one of its batches
        /// is refused, the rest are.
        let window: UInt64
        let shard: GroupID
        /// The map by which the sender routed the batch.
        let epoch: UInt64
        let commands: CommandList
    }

    /// What became of a forwarded batch.
    enum ForwardOutcome: Equatable, Sendable {
        /// It stands in the leader's log: its first command is number `offset` of that entry.
        case accepted(index: LogIndex, term: Term, offset: Int)
        /// It is nowhere; another node may take it.
        case notLeader
        /// It is nowhere; there is too much to do.
        case overloaded
        /// It is nowhere; it is too large.
        case tooLarge
        /// It is nowhere; the leader's release does not know such commands.
        case unreadable
    }

    /// A shard's answer to a read; index nil: not confirmed.
    struct ReadAnswer: Equatable, Sendable {
        let shard: GroupID
        let index: LogIndex?
    }
}

/// Where a receiver of a snapshot stands.
struct SnapshotCursor: Equatable, Sendable {
    var shard: GroupID
    /// The sender's name for the pinned state; 0: pin one.
    var export: UInt64
    var keyspace: UInt8
    /// Which of the shard's ranges; the receiver goes through them within each keyspace. Without
    /// splits, range 0 has the rows of the shard's slots, and range 1 those of the shard as a
    /// whole. The meta shard has only the latter, as range 0. A shard that holds only accounts or
    /// only conversations sends an empty chunk for its slots in the keyspaces of the other kind.
    var range: UInt8
    /// Rows behind this key are wanted.
    var lastKey: [UInt8]
}

/// A part of a snapshot.
struct SnapshotChunk: Equatable, Sendable {
    var shard: GroupID
    var export: UInt64
    var index: LogIndex
    var term: Term
    var hash: UInt64
    /// The configuration as of the index, encoded.
    var configuration: [UInt8]
    var keyspace: UInt8
    var range: UInt8
    /// Nothing of this range follows.
    var isFinished: Bool
    /// Rows as the tree packs them.
    var rows: [UInt8]
    /// The key that these rows follow, so that a lost chunk is noticed.
    var previousKey: [UInt8] = []
    /// The shard's children.
    var offspring = Offspring()
}
