import Bytes
import ChatEngine
import ChatModel
import SearchIndex

/// What the parts of a search share, so that all understand the query and score its hits alike.
///
/// Overview: docs/formats/between-nodes.md.
struct SearchTerms: Portable {
    /// Asks a part for its own.
    struct Question: ShardQuestion {
        typealias Part = SearchTerms
        static let kind = QuestionKind.searchTerms

        private let search: SearchQuestion

        init(_ search: SearchQuestion) { self.search = search }
        init(from reader: inout ByteReader) throws(DecodeError) {
            search = try SearchQuestion(from: &reader)
        }
        func write(to writer: inout ByteWriter) { search.write(to: &writer) }
    }

    /// No count is higher, so no sum over all shards overflows.
    static let countMax = 1 << 48

    /// See ``SearchNames/titles``.
    var titles: [String: ConversationID] = [:]
    var frequencies = WordFrequencies()
    /// Some message has the words of the query's text in a row.
    var mayHaveCopy = false

    mutating func add(_ other: Self) {
        titles.merge(other.titles, uniquingKeysWith: min)
        frequencies.add(other.frequencies)
        if other.mayHaveCopy { mayHaveCopy = true }
    }
}

extension SearchTerms {
    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(mayHaveCopy: try reader.readFlag())
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            let title = try reader.readText()
            titles[title] = try ConversationID(from: &reader)
        }
        frequencies.documents = try reader.readCount(max: Self.countMax)
        frequencies.length = try reader.readCount(max: Self.countMax)
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            let word = try reader.readPrefixedBytes()
            frequencies.counts[word] = try reader.readCount(max: Self.countMax)
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(flag: mayHaveCopy)
        writer.write(varint: UInt64(titles.count))
        for (title, conversation) in titles.sorted(by: { $0.key < $1.key }) {
            writer.write(text: title)
            writer.write(id: conversation)
        }
        let words = frequencies.counts.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        for count in [frequencies.documents, frequencies.length, words.count] {
            writer.write(varint: UInt64(count))
        }
        for (word, count) in words {
            writer.write(prefixed: word)
            writer.write(varint: UInt64(count))
        }
    }
}
