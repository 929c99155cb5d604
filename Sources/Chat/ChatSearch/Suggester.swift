import Bytes
import ChatEngine
import ChatModel
import SearchIndex

/// A query that has hits, for one that has none.
struct Suggestion: PortableRecord {
    /// Asks a part for its own.
    struct Question: ShardQuestion {
        typealias Part = Suggestion
        static let kind: QuestionKind = .suggestion

        private let search: SearchQuestion

        init(_ search: SearchQuestion) { self.search = search }
        init(from reader: inout ByteReader) throws(DecodeError) {
            search = try SearchQuestion(from: &reader)
        }
        func write(to writer: inout ByteWriter) { search.write(to: &writer) }
    }

    /// Empty if nothing was found.
    var text: String = ""
    /// How many words of the query it changes. Of the parts' suggestions, the closest counts.
    var changes: Int = 0

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&text, &changes)
    }
}

/// Looks for a ``Suggestion``: it replaces the words that find nothing by similar ones, and drops
/// filler words.
///
/// Each word that it adds is copied from a message that the asker can read now, and each suggestion
/// has been searched for.
struct Suggester {
    /// A query with more words gets no suggestion, nor does one with more that find nothing.
    private static let wordsMax: Int = 16
    private static let replacedMax: Int = 3
    /// Combinations of replacements that are tried.
    private static let triesMax: Int = 12

    /// What stands in the place of some words, by their numbers.
    private typealias Changes = [Int: String]

    private var run: SearchRun
    private let characters: [Character]
    private let words: [Range<Int>]

    /// - Parameter run: one that has not run.
    init(_ run: SearchRun) {
        self.run = run
        (characters, words) = (Array(run.asked.text), QueryParser.wordRanges(in: run.asked.text))
    }

    mutating func suggestion() throws -> Suggestion {
        guard words.count <= Self.wordsMax else { return Suggestion() }
        var fillers = words.indices.filter { FillerWords.contains(word($0), run.asked.languages) }
        if fillers.count == words.count { fillers = [] }
        let dropped = Changes(uniqueKeysWithValues: fillers.map { ($0, "") })
        let telling = words.indices.filter { dropped[$0] == nil }
        let unknown = try telling.filter { number in
            // The last word may be incomplete.
            let end = words[number].upperBound == characters.count ? "" : " "
            return try word(number).contains(where: { $0.isLetter || $0.isNumber })
                && !run.hasHit(word(number) + end)
        }
        guard unknown.count <= Self.replacedMax else { return Suggestion() }
        if unknown.isEmpty, !dropped.isEmpty, let found = try attempt(dropped) { return found }
        // The likeliest try nearly always mends one typo in each word. Such terms are quick to
        // find, so the pass over all terms waits until that try has failed.
        let joins = try joins()
        let near = try tries(unknown: unknown, telling: telling, onlyTypos: true)
        let first = joins + near.prefix(unknown.isEmpty ? .max : 1)
        if let found = try attempt(first.prefix(Self.triesMax), dropping: dropped) { return found }
        guard !unknown.isEmpty else { return Suggestion() }
        let all = try joins + tries(unknown: unknown, telling: telling, onlyTypos: false)
        let rest = all.prefix(Self.triesMax).dropFirst(first.count)
        return try attempt(rest, dropping: dropped) ?? Suggestion()
    }

    /// The first of some tries that has a hit, with the filler words or without them.
    private mutating func attempt(_ tries: ArraySlice<Changes>, dropping dropped: Changes) throws
        -> Suggestion?
    {
        for changes in tries {
            if let found = try attempt(changes) { return found }
            if !dropped.isEmpty, let found = try attempt(changes.merging(dropped) { $1 }) {
                return found
            }
        }
        return nil
    }

    /// Joins two words where a message has them as one.
    private mutating func joins() throws -> [Changes] {
        try words.indices.dropLast().compactMap { number in
            guard let term = SimilarWords(typed: word(number) + word(number + 1))?.word else {
                return nil
            }
            return try text(of: [term]).map { [number: $0, number + 1: ""] }
        }
    }

    /// Replaces all unknown words. Without any, one of the others may be a typo of another word.
    private mutating func tries(unknown: [Int], telling: [Int], onlyTypos: Bool) throws
        -> [Changes]
    {
        let suspects = (unknown.isEmpty ? telling : unknown).compactMap { number in
            SimilarWords(typed: word(number)).map { (number: number, similar: $0) }
        }.prefix(Self.replacedMax)
        guard !suspects.isEmpty, suspects.count >= unknown.count else { return [] }
        var similar = suspects.map(\.similar)
        try run.findSimilar(&similar, onlyTypos: onlyTypos)
        var tries: [Changes] = unknown.isEmpty ? [] : [[:]]
        for (number, similar) in zip(suspects.map(\.number), similar) {
            let texts = try similar.replacements.compactMap { try text(of: $0) }
            if unknown.isEmpty {
                tries += texts.map { [number: $0] }
            } else {
                tries = texts.flatMap { text in tries.map { $0.merging([number: text]) { $1 } } }
            }
        }
        return tries
    }

    /// Some terms as readable messages spell them; nil if one is in none.
    private mutating func text(of terms: [[UInt8]]) throws -> String? {
        var spellings: [String] = []
        for term in terms {
            guard let spelling = try run.spelling(of: term) else { return nil }
            // The mark of a word that is said twice covers both.
            let first = String(spelling.prefix { !$0.isWhitespace })
            spellings.append(first == "OR" ? "or" : first)
        }
        return spellings.joined(separator: " ")
    }

    private mutating func attempt(_ changes: Changes) throws -> Suggestion? {
        var changed = characters
        for (number, wanted) in changes.sorted(by: { $0.key > $1.key }) {
            // Two parts of one word have the same replacement.
            let text = changes.contains { $0 < number && $1 == wanted } ? "" : wanted
            var range = words[number]
            if text.isEmpty, changed.dropFirst(range.upperBound).first?.isWhitespace == true {
                range = range.lowerBound..<range.upperBound + 1
            }
            changed.replaceSubrange(range, with: text)
        }
        while changed.last?.isWhitespace == true { changed.removeLast() }
        let text = String(changed)
        return try run.hasHit(text) ? Suggestion(text: text, changes: changes.count) : nil
    }

    private func word(_ number: Int) -> String { String(characters[words[number]]) }
}
