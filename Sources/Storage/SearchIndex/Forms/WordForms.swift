internal import Bytes

/// The other forms and spellings of a word of a query.
///
/// The index holds no stems, because nobody knows the language of a message. Instead a search stems
/// those terms of a dictionary that begin like its word, which are usually a dozen. A term matches
/// if one of its spellings has the stem of one of the word's, accents aside.
///
/// Stems are not cached for each segment and language: the first search after a start or a merge
/// would stem every term, and any user could fill the memory by naming all languages.
package struct WordForms: Equatable, Sendable {
    /// The stems of the word in one language.
    fileprivate struct Stems: Sendable {
        let language: Language
        var stems: [[UInt8]] = []
    }

    /// The word's own term. Only this one scores.
    let term: [UInt8]
    /// Whether a word that begins so is enough.
    let isPrefix: Bool
    /// The word's spellings without accents.
    fileprivate let plain: [[UInt8]]
    fileprivate private(set) var stems: [Stems] = []
    /// Every matching term begins with one of these, or contains one of the cores. None of them
    /// begins with another.
    fileprivate private(set) var roots: [[UInt8]] = []
    fileprivate private(set) var cores: [[UInt8]] = []

    init(_ word: Spelling, isPrefix: Bool, _ languages: [Language], _ tokenizer: inout Tokenizer) {
        (term, self.isPrefix, plain) = (word.folded, isPrefix, word.plain(&tokenizer))
        var beginnings = plain
        // A number or a single letter would have thousands of terms stemmed in vain.
        let isWord = term.count { $0 > 0x39 && $0 & 0xC0 != 0x80 } > 1
        for language in languages where isWord {
            var found = Stems(language: language)
            let stemmer = Stemmer(language)
            let spellings = plain + (word.written == term ? [] : [word.written])
            for spelling in spellings + language.respellings(of: word.written) {
                guard let stem = tokenizer.fold(stemmer.stem(spelling)), !found.stems.contains(stem)
                else { continue }
                found.stems.append(stem)
                beginnings += language.roots(of: stem, word: term)
                if let core = language.core(of: stem) { cores.append(core) }
            }
            stems.append(found)
        }
        beginnings += beginnings.map { [Spelling.mark] + Spelling.skeleton($0) }
        for root in beginnings.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            if let last = roots.last, root.starts(with: last) { continue }
            roots.append(root)
        }
    }

    /// Both find the same.
    package static func == (left: Self, right: Self) -> Bool {
        left.plain == right.plain && left.isPrefix == right.isPrefix
            && left.stems.map(\.stems) == right.stems.map(\.stems)
    }
}

/// Tells the terms that match some ``WordForms``. One thread uses it.
struct FormMatcher: ~Copyable {
    /// Stemming a term counts as this many postings.
    private static let stemWork: Int = 32
    /// So does looking whether a term is worth it.
    private static let lookWork: Int = 8

    private let forms: WordForms
    private var tokenizer: Tokenizer = Tokenizer()
    private var stemmers: [Stemmer] = []
    /// What the stemming has cost so far, in postings.
    private(set) var work: Int = 0

    init(_ forms: WordForms) { self.forms = forms }

    /// Whether a plain or variant term matches.
    mutating func matches(_ term: [UInt8]) -> Bool {
        guard
            forms.roots.contains(where: { term.starts(with: $0) })
                || forms.cores.contains(where: { term.holds($0) })
        else { return false }
        guard term.first == Spelling.mark else { return matches(Spelling(term: term)) }
        return Spelling(variant: term, &tokenizer).map { matches($0) } ?? false
    }

    private mutating func matches(_ word: Spelling) -> Bool {
        var spellings = word.plain(&tokenizer)
        for own in forms.plain {
            if spellings.contains(where: { forms.isPrefix ? $0.starts(with: own) : $0 == own }) {
                return true
            }
        }
        if word.written != word.folded { spellings.append(word.written) }
        if stemmers.isEmpty { stemmers = forms.stems.map { Stemmer($0.language) } }
        for (stemmer, wanted) in zip(stemmers, forms.stems) {
            for spelling in spellings + wanted.language.respellings(of: word.written) {
                work += Self.stemWork
                if let stem = tokenizer.fold(stemmer.stem(spelling)), wanted.stems.contains(stem) {
                    return true
                }
            }
        }
        return false
    }

    /// The lists of all matching terms of a segment, as far as the budget allows.
    mutating func postings(
        in reader: SegmentReader, _ budget: inout SegmentMatcher.Budget
    ) throws(SearchError) -> [TermPostings] {
        var found: [TermPostings] = []
        var terms = TermIterator(reader)
        for root in forms.cores.isEmpty ? forms.roots : [[]] {
            var isThere = try SegmentReader.seek(&terms, root.isEmpty ? [Spelling.mark] : root)
            while isThere, terms.term.starts(with: root), !budget.isSpent {
                if matches(terms.term) { found.append(terms.postings) }
                budget.left -= Self.lookWork + exchange(&work, with: 0)
                if forms.stems.isEmpty, !forms.isPrefix, root[0] != Spelling.mark { break }
                isThere = try terms.advance()
            }
        }
        return found
    }
}

extension [UInt8] {
    /// Whether these bytes stand somewhere in it.
    func holds(_ part: [UInt8]) -> Bool {
        guard count >= part.count, let first = part.first else { return part.isEmpty }
        for start in 0...(count - part.count) where self[start] == first {
            if span.extracting(start..<start + part.count).equals(part.span) { return true }
        }
        return false
    }
}
