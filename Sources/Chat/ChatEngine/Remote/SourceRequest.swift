package import Bytes
package import ChatModel

/// A shard as a reader knows it. Two nodes that count the same splits mean the same slots.
package struct ShardVersion: Equatable, PortableRecord {
    package private(set) var shard: UInt32
    var splitCount: Int

}

extension ShardVersion {
    package init(_ shard: UInt32, in map: ShardMap) {
        (self.shard, splitCount) = (shard, map.finishedSplits(of: shard).count)
    }

    package static var blank: Self { Self(shard: 0, splitCount: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&shard, as: .shard)
        try coder.field(&splitCount)
    }
}

/// What a read asks of the source of some shards.
///
/// Overview: docs/formats/between-nodes.md.
package struct SourceRequest: Equatable, PortableRecord {
    /// What is asked.
    package enum Body: Equatable, Portable {
        /// Rows of one shard. The first request pins a snapshot, from which the later ones read.
        case rows([WantedRows], isFirst: Bool)
        /// The bytes of a ``ShardQuestion``.
        case question(QuestionKind, [UInt8])

        package init(from reader: inout ByteReader) throws(DecodeError) {
            switch try reader.readByte() {
            case 0: self = try reader.read(Self.question)
            case 1: self = try reader.read(Self.rows)
            default: throw reader.unknown("request to a source")
            }
        }

        package func write(to writer: inout ByteWriter) {
            switch self {
            case .question(let kind, let bytes): writer.write(kind: 0, kind, bytes)
            case .rows(let wanted, let isFirst): writer.write(kind: 1, wanted, isFirst)
            }
        }
    }

    /// The shards that it is about.
    package var shards: [ShardVersion]
    package private(set) var body: Body

    /// About how many bytes the request and its reply may take.
    package var weight: Int {
        switch body {
        case .rows(let wanted, _):
            min(WantedRows.replyBytesMax, wanted.reduce(0) { $0 + $1.bytesMax })
        case .question(.search, let bytes): bytes.count + WantedRows.replyBytesMax / 2
        case .question(_, let bytes): bytes.count + (16 << 10)
        }
    }
}

extension SourceRequest {
    package static var blank: Self { Self(shards: [], body: .rows([], isFirst: false)) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&shards, &body)
    }
}

/// The reply to a request for rows.
package struct RowsReply: Equatable, PortableRecord {
    /// With an unfinished one, the shard has a part of its tables under another prefix.
    var splits: [Split]
    var spans: [RowSpan]

    package init(splits: [Split], spans: [RowSpan]) { (self.splits, self.spans) = (splits, spans) }

    package static var blank: Self { Self(splits: [], spans: []) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&splits, as: .splits)
        try coder.field(&spans)
    }
}
