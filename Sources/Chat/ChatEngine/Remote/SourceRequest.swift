package import Bytes
package import ChatModel

/// A shard as a reader knows it. Two nodes that count the same splits mean the same slots.
package struct ShardVersion: Equatable, Portable {
    /// Its number.
    package let shard: UInt32
    let splitCount: Int

    package init(_ shard: UInt32, in map: ShardMap) {
        (self.shard, splitCount) = (shard, map.finishedSplits(of: shard).count)
    }

    /// See ``Portable``.
    package init(from reader: inout ByteReader) throws {
        (shard, splitCount) = (try reader.readShard(), try reader.readCount())
    }

    /// See ``Portable``.
    package func write(to writer: inout ByteWriter) {
        writer.write(shard: shard)
        writer.write(varint: UInt64(splitCount))
    }
}

/// What a read asks of the source of some shards.
///
/// Layout: docs/formats/source-link.md.
package struct SourceRequest: Equatable, Portable {
    /// What is asked.
    package enum Body: Equatable, Sendable {
        /// Rows of one shard. The first request pins a snapshot, from which the later ones read.
        case rows([WantedRows], isFirst: Bool)
        /// The bytes of a ``ShardQuestion``.
        case question(QuestionKind, [UInt8])
    }

    /// The shards that it is about.
    package var shards: [ShardVersion]
    /// What is asked.
    package let body: Body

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
    /// See ``Portable``.
    package init(from reader: inout ByteReader) throws {
        shards = try reader.readList()
        body =
            try reader.readFlag()
            ? .rows(try reader.readList(), isFirst: try reader.readFlag())
            : .question(try reader.readCase(), try reader.readPrefixedBytes())
    }

    /// See ``Portable``.
    package func write(to writer: inout ByteWriter) {
        writer.write(list: shards)
        switch body {
        case .rows(let wanted, let isFirst):
            writer.write(flag: true)
            writer.write(list: wanted)
            writer.write(flag: isFirst)
        case .question(let kind, let bytes):
            writer.write(flag: false)
            writer.write(kind.rawValue)
            writer.write(prefixed: bytes)
        }
    }
}

/// The reply to a request for rows.
package struct RowsReply: Equatable, Portable {
    /// With an unfinished one, the shard has a part of its tables under another prefix.
    let splits: [Split]
    let spans: [RowSpan]

    package init(splits: [Split], spans: [RowSpan]) { (self.splits, self.spans) = (splits, spans) }

    /// See ``Portable``.
    package init(from reader: inout ByteReader) throws {
        (splits, spans) = (try [Split](reading: &reader), try reader.readList())
    }

    /// See ``Portable``.
    package func write(to writer: inout ByteWriter) {
        splits.write(to: &writer)
        writer.write(list: spans)
    }
}
