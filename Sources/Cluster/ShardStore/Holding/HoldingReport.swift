import Bytes
import ClusterModel
import RaftCore

/// What a node tells the others of its replicas, each second, while some node lacks some shard.
/// Whoever is outside a Raft group learns all that it knows of the group from these.
///
/// Overview: docs/formats/between-nodes.md.
struct HoldingReport: Equatable, PortableRecord {
    /// A group as its leader sees it, once it has committed an entry of its own term.
    struct Lead: Equatable, PortableRecord {
        var term: Term
        var commitIndex: LogIndex
        var voters: [ReplicaID]
        /// Those of the committed configuration, and of the newest.
        var members: [ReplicaID]

        static var blank: Self { Self(term: 0, commitIndex: 0, voters: [], members: []) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field(&term, as: .counter)
            try coder.field(&commitIndex, as: .counter)
            try coder.fields(&voters, &members)
        }
    }

    struct Item: Equatable, PortableRecord {
        var shard: ShardID
        /// Nil while the replica is being dropped.
        var name: ReplicaID?
        /// The node answers from its own rows.
        var isLocal: Bool
        var lead: Lead?

        static var blank: Self { Self(shard: 0, name: nil, isLocal: false) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field(&shard, as: .shard)
            try coder.fields(&name, &isLocal, &lead)
        }
    }

    /// The map that the node goes by.
    var epoch: UInt64
    /// The node lacks a shard, or has lacked one, so the others have to report to it.
    var wantsReports: Bool
    /// All finished splits that the node knows.
    var splits: [Split]
    var items: [Item]

    subscript(shard: ShardID) -> Item? { items.first { $0.shard == shard } }

    static var blank: Self { Self(epoch: 0, wantsReports: false, splits: [], items: []) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&epoch, as: .counter)
        try coder.field(&wantsReports)
        try coder.field(&splits, as: .splits)
        try coder.field(&items)
    }
}
