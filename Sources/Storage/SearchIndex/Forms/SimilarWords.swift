/// The terms that somebody may have meant by a word that finds nothing.
///
/// It counts only living documents that may be read, so other people's words do not change it.
/// The index also has edits that a former member may not read, so a caller must still look at a
/// message before it shows a term.
package struct SimilarWords: Sendable {
    /// How a term relates to the word, the likeliest first.
    enum Relation { case oneTypo, longer, part, twoTypos }

    /// Terms that are kept of each relation but the parts.
    private static let keptMax: Int = 256
    private static let partsMax: Int = 4

    /// The term of what was typed.
    package let word: [UInt8]
    fileprivate let letters: [UInt32]
    private(set) var documents: [Relation: [[UInt8]: Int]] = [:]

    /// Nil unless the typed text is one word with 3 to 63 letters and no digit.
    package init?(typed: String) {
        var tokenizer = Tokenizer()
        guard let word = tokenizer.fold(Array(typed.utf8)), word.allSatisfy({ $0 > 0x39 }) else {
            return nil
        }
        (self.word, letters) = (word, Self.letters(word))
        guard (3...WordMatch.lettersMax).contains(letters.count) else { return nil }
    }

    /// The best replacements, each one term or the terms of words that were run together.
    package var replacements: [[[UInt8]]] {
        func best(_ relation: Relation, _ count: Int) -> [[[UInt8]]] {
            let ranked = documents[relation, default: [:]].sorted {
                $0.value != $1.value
                    ? $0.value > $1.value : $0.key.lexicographicallyPrecedes($1.key)
            }
            return ranked.prefix(count).map { [$0.key] }
        }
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
    fileprivate mutating func note(
        _ term: [UInt8], _ match: WordMatch, onlyTypos: Bool, count: () -> Int
    ) {
        guard !match.isSame, match.isWithinOneTypo || !onlyTypos else { return }
        let isPart = !onlyTypos && term.count > 1 && match.isPartOfWord
        let hasTwoTypos = letters.count >= 7 && match.isWithinTwoTypos
        let relation: Relation? =
            match.isWithinOneTypo
            ? .oneTypo : match.holdsWord ? .longer : hasTwoTypos ? .twoTypos : nil
        guard isPart || relation != nil, case let count = count(), count > 0 else { return }
        if isPart { documents[.part, default: [:]][term] = count }
        guard let relation,
            documents[relation]?.count ?? 0 < Self.keptMax || documents[relation]?[term] != nil
        else { return }
        documents[relation, default: [:]][term, default: 0] += count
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
    /// Shows the words the terms of the dictionaries, the newest first, as far as the work allows.
    /// Returns the work that it took.
    ///
    /// - Parameter onlyTypos: looks only for terms within one typo, which skips most others.
    package func findSimilar(
        _ words: inout [SimilarWords], within spans: [SearchSpan], onlyTypos: Bool, workMax: Int
    ) throws(SearchError) -> Int {
        var (walk, left) = (SimilarTermWalk(words.map(\.letters), onlyTypos: onlyTypos), workMax)
        for entry in entries where left > 0 && entry.summary.mayHave(spans) {
            let part = try entry.open()
            let ranges = part.reader.ranges(of: spans)
            if ranges.isEmpty { continue }
            var terms = try walk.begin(part.reader)
            while try walk.advance(&terms, work: &left) {
                let term = walk.term
                for index in words.indices {
                    words[index].note(term, walk.match(with: index), onlyTypos: onlyTypos) {
                        part.count(terms.postings, in: ranges, &left)
                    }
                }
            }
        }
        return workMax - left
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
