import Bytes
import ChatEngine
import ChatModel
import SearchIndex

/// Which are the first hits of a query behind some place?
///
/// Overview: docs/formats/between-nodes.md.
struct SearchQuestion: ShardQuestion {
    typealias Part = SearchPart
    static let kind = QuestionKind.search

    let asker: UserID
    /// Its limit and cursor do not count.
    private(set) var query: SearchQuery
    /// The asker's time, so that "today" is the same day everywhere.
    let nowMs: Milliseconds
    var count: Int
    var wantsEntries = true
    var after: SearchPosition?
    var terms: SearchTerms?

    /// Whether the text has an `in:`.
    var namesConversations: Bool {
        var isNamed = false
        var compiler = QueryCompiler(
            senders: { _ in [] },
            conversations: { _ in
                isNamed = true
                return []
            }, offset: 0, now: nowMs)
        _ = compiler.meaning(of: query.text)
        return isNamed
    }
}

extension SearchQuestion {
    init(from reader: inout ByteReader) throws(DecodeError) {
        var query = SearchQuery(
            text: try reader.readText(), conversation: try reader.readOptionalID(),
            from: try reader.readOptionalID(), beforeMs: try reader.readOptionalVarint(),
            afterMs: try reader.readOptionalVarint())
        query.replyTo = try reader.readOptionalVarint()
        for has in SearchHas.allCases where try reader.readFlag() { query.has.insert(has) }
        query.sort = try reader.readFlag() ? .relevance : .newest
        query.utcOffsetMinutes = Int(try reader.readFixed(Int16.self))
        self.init(
            asker: try reader.readID(), query: query, nowMs: try reader.readVarint(),
            count: try reader.readCount(max: SearchRequest.limitMax),
            wantsEntries: try reader.readFlag(),
            after: try SearchPosition?(from: &reader), terms: try SearchTerms?(from: &reader))
        while reader.remaining > 0, self.query.languages.count < SearchQuery.languagesMax {
            self.query.languages.append(try reader.readText())
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(text: query.text)
        writer.write(optionalID: query.conversation)
        writer.write(optionalID: query.from)
        for number in [query.beforeMs, query.afterMs, query.replyTo] {
            writer.write(optionalVarint: number)
        }
        for has in SearchHas.allCases { writer.write(flag: query.has.contains(has)) }
        writer.write(flag: query.sort == .relevance)
        writer.write(fixed: Int16(clamping: query.utcOffsetMinutes))
        writer.write(id: asker)
        writer.write(varint: nowMs)
        writer.write(varint: UInt64(count))
        writer.write(flag: wantsEntries)
        after.write(to: &writer)
        terms.write(to: &writer)
        for language in query.languages { writer.write(text: language) }
    }
}
