import Bytes
import ChatEngine
import ChatModel
import SearchIndex

/// The first hits in some shards. All of them are for the asker's eyes, so neither a merge nor its
/// cursor tells of others.
///
/// Overview: docs/formats/between-nodes.md.
struct SearchPart: PortableRecord {
    struct Hit: Portable {
        let position: SearchPosition
        /// Nil if only places were asked for.
        var shown: SearchHitView?
    }

    var hits: [Hit] = []
    /// The place behind which there may be more; nil if there is nothing.
    var end: SearchPosition?
    var atLeast = 0
    var isPartial = false
    var isIndexing = false
    var isSealedNotSearched = false
    var notUnderstood: [String] = []

    /// Leaves the hits that do not fit to the next page.
    mutating func trim(toBytes bytesMax: Int) {
        var (room, count) = (bytesMax, 0)
        for hit in hits where room > 0 { (room, count) = (room - hit.packed.count, count + 1) }
        keep(count)
    }

    private mutating func keep(_ count: Int) {
        guard hits.count > count else { return }
        hits = Array(hits.prefix(count))
        end = hits.last?.position
    }

    /// What the client gets, who has seen `rank` hits by relevance before.
    func view(_ sort: SearchSort, behind rank: Int) -> SearchView {
        let cursor = end.flatMap { end -> SearchCursor? in
            if sort == .newest { return SearchCursor(behind: end) }
            return hits.isEmpty ? nil : .rank(rank + hits.count)
        }
        return SearchView(
            hits: hits.compactMap(\.shown), cursor: cursor?.text, atLeast: atLeast,
            isPartial: isPartial, isIndexing: isIndexing, isSealedNotSearched: isSealedNotSearched,
            notUnderstood: notUnderstood)
    }
}

extension SearchPart {
    /// It stops at the earliest end of a part: a later cursor would skip its next hits.
    init(merging parts: [SearchPart], count: Int) {
        let end = parts.compactMap(\.end).min { $0.precedes($1) }
        let hits = parts.flatMap(\.hits).filter { end?.precedes($0.position) != true }
        self.init(
            hits: hits.sorted { $0.position.precedes($1.position) }, end: end,
            atLeast: parts.reduce(0) { $0 + $1.atLeast },
            isPartial: parts.contains(where: \.isPartial),
            isIndexing: parts.contains(where: \.isIndexing),
            isSealedNotSearched: parts.contains(where: \.isSealedNotSearched),
            notUnderstood: parts.last?.notUnderstood ?? [])
        keep(count)
    }

    // MARK: Bytes

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&hits, &end)
        try coder.field(&atLeast, as: .number(max: SearchTerms.countMax))
        try coder.fields(&isPartial, &isIndexing, &isSealedNotSearched)
        try coder.field(&notUnderstood)
    }
}

extension SearchPart.Hit {
    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(position: try SearchPosition(from: &reader))
        guard try reader.readFlag() else { return }
        let entry = try EntryCodec.decode(
            try reader.readPrefixed(), conversation: position.conversation, seq: position.key.seq
        ).entry
        var view = SearchHitView(entry: entry, snippet: try reader.readText(), highlights: [])
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            let start = try reader.readCount(max: view.snippet.utf8.count)
            let length = try reader.readCount(max: view.snippet.utf8.count - start)
            view.highlights.append(TextSpan(start: start, length: length))
        }
        shown = view
    }

    func write(to writer: inout ByteWriter) {
        position.write(to: &writer)
        writer.write(flag: shown != nil)
        guard let shown else { return }
        writer.write(prefixed: EntryCodec.encode(shown.entry))
        writer.write(text: shown.snippet)
        writer.write(varint: UInt64(shown.highlights.count))
        for span in shown.highlights {
            writer.write(varint: UInt64(span.start))
            writer.write(varint: UInt64(span.length))
        }
    }
}

extension SearchPosition: Portable {
    var conversation: ConversationID {
        ConversationID(high: key.conversation.high, low: key.conversation.low)
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            time: try reader.readVarint(),
            key: DocumentKey(
                conversation: SearchID(try ConversationID(from: &reader)),
                seq: try reader.readVarint()))
        score = try reader.readVarint()
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: time)
        writer.write(id: conversation)
        writer.write(varint: key.seq)
        writer.write(varint: score)
    }
}
