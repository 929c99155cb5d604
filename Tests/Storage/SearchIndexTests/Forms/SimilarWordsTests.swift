import Bytes
import Testing

@testable import SearchIndex

@Suite("Terms that are similar to a word")
struct SimilarWordsTests {
    private let conversation = SearchID(high: 1, low: 1)

    /// One document for each word, in segments of the given size.
    private func index(_ words: [String], segmentDocuments: Int) throws -> SearchSnapshot {
        let messages = words.enumerated().map { seq, word in
            Message(
                document: SearchDocument(
                    key: DocumentKey(conversation: conversation, seq: UInt64(seq)),
                    time: UInt64(seq), sender: conversation, flags: []), words: [word])
        }
        return try stride(from: 0, to: words.count, by: segmentDocuments).reduce(.empty) {
            let builder = SegmentBuilder(Array(messages[$1...].prefix(segmentDocuments)))
            return try $0.preview(builder, tokens: .current)
        }
    }

    private func find(_ words: [String], in snapshot: SearchSnapshot, onlyTypos: Bool) throws -> (
        words: [SimilarWords], work: Int
    ) {
        var similar = try words.map { try #require(SimilarWords(typed: $0)) }
        let work = try snapshot.findSimilar(
            &similar, within: [SearchSpan(conversation: conversation, seqs: 0...UInt64.max)],
            onlyTypos: onlyTypos, workMax: .max)
        return (similar, work)
    }

    /// The optimal string alignment distance, by the textbook's table.
    private func distance(_ left: [Character], _ right: [Character]) -> Int {
        var table = (0...left.count).map { row in (0...right.count).map { row + $0 } }
        for row in 1...left.count {
            for column in 1...right.count {
                let change = left[row - 1] == right[column - 1] ? 0 : 1
                var best = min(table[row - 1][column], table[row][column - 1]) + 1
                best = min(best, table[row - 1][column - 1] + change)
                if row > 1, column > 1, left[row - 1] == right[column - 2],
                    left[row - 2] == right[column - 1]
                {
                    best = min(best, table[row - 2][column - 2] + 1)
                }
                table[row][column] = best
            }
        }
        return table[left.count][right.count]
    }

    private func model(_ word: String, among terms: Set<String>, onlyTypos: Bool)
        -> [SimilarWords.Relation: Set<[UInt8]>]
    {
        var found: [SimilarWords.Relation: Set<[UInt8]>] = [:]
        for term in terms where term != word {
            let (bytes, own) = (Array(term.utf8), Array(word.utf8))
            let typos = abs(term.count - word.count) > 2 ? 3 : distance(Array(word), Array(term))
            if typos == 1 { found[.oneTypo, default: []].insert(bytes) }
            if onlyTypos { continue }
            if bytes.count > 1, own.holds(bytes) { found[.part, default: []].insert(bytes) }
            if typos > 1, bytes.holds(own) {
                found[.longer, default: []].insert(bytes)
            } else if typos == 2, word.count >= 7 {
                found[.twoTypos, default: []].insert(bytes)
            }
        }
        return found
    }

    @Test("The walk finds what a comparison with each term finds", arguments: 1...6)
    func againstModel(seed: Int) throws {
        var random = SplitMix64(seed: UInt64(seed))
        // Some of these share their first bytes.
        let alphabet = Array(["abcde", "abzбвя", "aбвგდე"][seed % 3])
        func letter() -> Character { alphabet[Int(random.next() % UInt64(alphabet.count))] }
        func word(_ lengths: ClosedRange<Int>) -> String {
            String((0..<Int.random(in: lengths, using: &random)).map { _ in letter() })
        }
        func mistyped(_ word: String) -> String {
            var letters = Array(word)
            let place = Int.random(in: 1..<letters.count, using: &random)
            switch random.next() % 4 {
            case 0: letters.insert(letter(), at: Int(random.next() % UInt64(letters.count + 1)))
            case 1: letters.remove(at: place - Int(random.next() % 2))
            case 2: letters[place - Int(random.next() % 2)] = letter()
            default: letters.swapAt(place - 1, place)
            }
            return String(letters)
        }
        let longest = String((0..<WordMatch.lettersMax).map { $0 % 3 == 0 ? "a" : "b" })
        let words = (0..<8).map { _ in word(3...10) } + [longest]
        var terms = (0..<600).map { _ in word(1...9) }
        for word in words {
            terms += (0..<12).flatMap { _ in [mistyped(word), mistyped(mistyped(word))] }
            terms += [word, String(word.dropFirst().dropLast()), "ab" + word + "a"]
        }
        terms.shuffle(using: &random)
        let snapshot = try index(terms, segmentDocuments: [100, 2_000][seed % 2])
        for group in [words[0..<1], words[1..<3], words[3..<6], words[6...]] {
            for onlyTypos in [true, false] {
                let found = try find(Array(group), in: snapshot, onlyTypos: onlyTypos).words
                for (word, similar) in zip(group, found) {
                    let due = model(word, among: Set(terms), onlyTypos: onlyTypos)
                    #expect(due[.oneTypo] != nil)
                    #expect(
                        similar.documents.mapValues { Set($0.keys) } == due, "seed \(seed), \(word)"
                    )
                }
            }
        }
    }

    @Test("Ten times the terms cost a search for typos less than three times the work")
    func work() throws {
        var random = SplitMix64(seed: 1)
        let alphabet = Array("etaoinshrdlucm")
        let terms = (0..<40_000).map { _ in
            String((0..<8).map { _ in alphabet[Int(random.next() % 14)] })
        }
        func work(_ count: Int) throws -> (typos: Int, all: Int) {
            let snapshot = try index(["school"] + terms.prefix(count), segmentDocuments: .max)
            let near = try find(["schoool"], in: snapshot, onlyTypos: true)
            #expect(near.words[0].replacements == [[Array("school".utf8)]])
            return (near.work, try find(["schoool"], in: snapshot, onlyTypos: false).work)
        }
        let (small, large) = (try work(4_000), try work(40_000))
        #expect(large.typos < 3 * small.typos, "\(small) and \(large)")
        #expect(large.typos < large.all / 20, "\(large)")
        // Without shared beginnings, each term would cost two and its eight letters.
        #expect(large.all < 40_000 * 7, "\(large)")
    }
}
