import Bytes
import ClusterModel
import RaftCore

/// What a node tells the others of its replicas, each second, while some node lacks some shard.
/// Whoever is outside a Raft group learns all that it knows of the group from these.
///
/// Layout: docs/formats/peer-frames.md.
struct HoldingReport: Equatable, Portable {
    /// A group as its leader sees it, once it has committed an entry of its own term.
    struct Lead: Equatable, Sendable {
        let term: Term
        let commitIndex: LogIndex
        let voters: [ReplicaID]
        /// Those of the committed configuration, and of the newest.
        let members: [ReplicaID]
    }

    struct Item: Equatable, Portable {
        let shard: ShardID
        /// Nil while the replica is being dropped.
        let name: ReplicaID?
        /// The node answers from its own rows.
        let isLocal: Bool
        var lead: Lead?
    }

    /// The map that the node goes by.
    let epoch: UInt64
    /// The node lacks a shard, or has lacked one, so the others have to report to it.
    let wantsReports: Bool
    /// All finished splits that the node knows.
    let splits: [Split]
    let items: [Item]

    subscript(shard: ShardID) -> Item? { items.first { $0.shard == shard } }
}

extension HoldingReport {
    init(from reader: inout ByteReader) throws {
        self.init(
            epoch: try reader.readCounter(), wantsReports: try reader.readFlag(),
            splits: try [Split](reading: &reader), items: try reader.readList())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: epoch)
        writer.write(flag: wantsReports)
        splits.write(to: &writer)
        writer.write(list: items)
    }
}

extension HoldingReport.Item {
    init(from reader: inout ByteReader) throws {
        self.init(
            shard: try reader.readShard(), name: try reader.readOptionalVarint(),
            isLocal: try reader.readFlag())
        guard try reader.readFlag() else { return }
        lead = HoldingReport.Lead(
            term: try reader.readCounter(), commitIndex: try reader.readCounter(),
            voters: try reader.readVarints(), members: try reader.readVarints())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(shard: shard)
        writer.write(optionalVarint: name)
        writer.write(flag: isLocal)
        writer.write(flag: lead != nil)
        guard let lead else { return }
        writer.write(varint: lead.term)
        writer.write(varint: lead.commitIndex)
        writer.write(varints: lead.voters)
        writer.write(varints: lead.members)
    }
}
