/// The terms that somebody may have meant by a word that finds nothing.
///
/// It counts only living documents that may be read, so other people's words do not change it.
/// The index also has edits that a former member may not read, so a caller must still look at a
/// message before it shows a term.
package struct SimilarWords: Sendable {
    /// How a term relates to the word, the likeliest first.
    private enum Relation: Comparable { case oneTypo, longer, part, twoTypos }

    /// Terms that are kept of each relation but the parts.
    private static let keptMax: Int = 256
    private static let partsMax: Int = 4

    /// The term of what was typed.
    package let word: [UInt8]
    private let letters: [UInt32]
    private var documents: [Relation: [[UInt8]: Int]] = [:]

    /// Nil unless the typed text is one word with at least three letters and no digit.
    package init?(typed: String) {
        var tokenizer = Tokenizer()
        guard let word = tokenizer.fold(Array(typed.utf8)), word.allSatisfy({ $0 > 0x39 }) else {
            return nil
        }
        (self.word, letters) = (word, Self.letters(word))
        if letters.count < 3 { return nil }
    }

    /// The best replacements, each one term or the terms of words that were run together.
    package func replacements(onlyTypos: Bool) -> [[[UInt8]]] {
        func best(_ relation: Relation, _ count: Int) -> [[[UInt8]]] {
            let ranked = documents[relation, default: [:]].sorted {
                $0.value != $1.value
                    ? $0.value > $1.value : $0.key.lexicographicallyPrecedes($1.key)
            }
            return ranked.prefix(count).map { [$0.key] }
        }
        if onlyTypos { return best(.oneTypo, 3) }
        return best(.oneTypo, 3) + best(.longer, 3) + (parted.map { [$0] } ?? [])
            + best(.twoTypos, 2)
    }

    /// The fewest terms that spell the word. German compounds may have an s between them.
    private var parted: [[UInt8]]? {
        var fewest: [Int: [[UInt8]]] = [0: []]
        for start in word.indices {
            guard let before = fewest[start], before.count < Self.partsMax else { continue }
            for end in (start + 1)...word.count {
                let part = Array(word[start..<end])
                guard documents[.part]?[part] != nil else { continue }
                let hasLink = end + 1 < word.count && word[end] == UInt8(ascii: "s")
                for next in end...(hasLink ? end + 1 : end)
                where before.count + 1 < fewest[next]?.count ?? .max {
                    fewest[next] = before + [part]
                }
            }
        }
        return fewest[word.count]
    }

    /// Looks at a term; `count` gives the number of its documents that may be read.
    fileprivate mutating func note(_ term: [UInt8], count: () -> Int) {
        if term == word { return }
        let typos = typos(to: term)
        let isPart = term.count > 1 && word.holds(term)
        let relation: Relation? =
            typos == 1 ? .oneTypo : term.holds(word) ? .longer : typos == 2 ? .twoTypos : nil
        guard isPart || relation != nil, case let count = count(), count > 0 else { return }
        if isPart { documents[.part, default: [:]][term] = count }
        guard let relation,
            documents[relation]?.count ?? 0 < Self.keptMax || documents[relation]?[term] != nil
        else { return }
        documents[relation, default: [:]][term, default: 0] += count
    }

    /// Letters added, dropped, changed or swapped with a neighbour; nil if they are too many.
    private func typos(to term: [UInt8]) -> Int? {
        let most = letters.count < 7 ? 1 : 2
        guard abs(term.count { $0 & 0xC0 != 0x80 } - letters.count) <= most else { return nil }
        let other = Self.letters(term)
        return (1...most).first { Self.differ(letters[...], other[...], byAtMost: $0) }
    }

    private static func differ(
        _ left: ArraySlice<UInt32>, _ right: ArraySlice<UInt32>, byAtMost typos: Int
    ) -> Bool {
        var (left, right) = (left, right)
        while let first = left.first, first == right.first {
            (left, right) = (left.dropFirst(), right.dropFirst())
        }
        if left.isEmpty || right.isEmpty { return left.count + right.count <= typos }
        if typos == 0 { return false }
        func rest(_ fromLeft: Int, _ fromRight: Int) -> Bool {
            differ(left.dropFirst(fromLeft), right.dropFirst(fromRight), byAtMost: typos - 1)
        }
        return rest(1, 1) || rest(1, 0) || rest(0, 1)
            || left.prefix(2).elementsEqual(right.prefix(2).reversed()) && rest(2, 2)
    }

    private static func letters(_ term: [UInt8]) -> [UInt32] {
        var letters: [UInt32] = []
        letters.reserveCapacity(term.count)
        for byte in term {
            let before = byte & 0xC0 == 0x80 ? letters.popLast() ?? 0 : 0
            letters.append(before &<< 8 | UInt32(byte))
        }
        return letters
    }
}

extension SearchSnapshot {
    /// Comparing a term with a word counts as this many postings.
    private static let comparisonWork: Int = 8

    /// Shows the words the terms of the dictionaries, the newest first, as far as the work allows.
    package func findSimilar(
        _ words: inout [SimilarWords], within spans: [SearchSpan], workMax: Int
    ) throws(SearchError) {
        var left = workMax
        for entry in entries where left > 0 && entry.summary.mayHave(spans) {
            let part = try entry.open()
            let ranges = part.reader.ranges(of: spans)
            var terms = TermIterator(part.reader)
            if ranges.isEmpty { continue }
            var isThere = try SegmentReader.seek(&terms, [Spelling.mark + 1])
            while isThere, left > 0 {
                for index in words.indices {
                    words[index].note(terms.term) { part.count(terms.postings, in: ranges, &left) }
                }
                left -= words.count * Self.comparisonWork
                isThere = try terms.advance()
            }
        }
    }
}

extension SearchSnapshot.Part {
    /// The living documents of a list within some ranges, up to 64.
    fileprivate func count(_ list: TermPostings, in ranges: [Range<UInt32>], _ work: inout Int)
        -> Int
    {
        var (cursor, count) = (PostingsCursor(list, in: reader), 0)
        for range in ranges where count < 64 && cursor.document < PostingsCursor.end {
            cursor.advance(to: range.lowerBound)
            while cursor.document < range.upperBound, count < 64 {
                if !dead.contains(cursor.document) { count += 1 }
                cursor.next()
            }
        }
        work -= cursor.work + ranges.count
        return count
    }
}
