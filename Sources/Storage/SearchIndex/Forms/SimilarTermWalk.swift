/// Walks a segment's dictionary to the terms that are similar to some words.
///
/// Comparing each term with each word would read every letter of the dictionary. But its terms are
/// sorted and share their beginnings, so the walk keeps a ``WordMatch`` for each beginning of the
/// present term, and reads only the letters that are new. If it wants only terms within one typo,
/// most beginnings are dead after two letters, and it jumps to the next one that can live.
struct SimilarTermWalk {
    /// Decoding a term counts as this many postings, and each letter as one for each word.
    private static let termWork: Int = 2
    private static let asciiCount: Int = 128
    /// A term, and the letter that a target adds to it.
    private static let bytesMax: Int = SegmentFormat.termBytesMax + 4

    private let wordCount: Int
    private let onlyTypos: Bool
    /// ``WordMatch/lettersMax`` for each word, padded with zeros.
    private var letters: [UInt32] = []
    /// For each word and each ASCII letter, what ``WordMatch/read(_:)`` takes.
    private var asciiPlaces: [UInt64]
    /// For each number of bytes at which a letter of the term ends, a match for each word.
    private var matches: [WordMatch]
    /// The matches up to this number of bytes belong to the present term.
    private var matched: Int = 0
    private var bytes: [UInt8] = [UInt8](repeating: 0, count: bytesMax)
    private var length: Int = 0
    /// Terms below these bytes are passed over.
    private var target: [UInt8] = []

    /// - Parameter words: their letters, each as the number that its bytes in UTF-8 make.
    init(_ words: [[UInt32]], onlyTypos: Bool) {
        (wordCount, self.onlyTypos) = (words.count, onlyTypos)
        asciiPlaces = [UInt64](repeating: 0, count: words.count * Self.asciiCount)
        let starts = words.map { WordMatch(letters: $0.count) }
        matches = Array(repeatElement(starts, count: Self.bytesMax).joined())
        for (number, word) in words.enumerated() {
            letters += word + repeatElement(0, count: WordMatch.lettersMax - word.count)
            for (place, letter) in word.enumerated() where letter < Self.asciiCount {
                asciiPlaces[number * Self.asciiCount + Int(letter)] |= 2 << place
            }
        }
    }

    /// The term at which it stands.
    var term: [UInt8] { Array(bytes[..<length]) }

    /// How that term compares with a word.
    func match(with word: Int) -> WordMatch { matches[length * wordCount + word] }

    /// Stands before the first plain term of a dictionary.
    mutating func begin(_ reader: SegmentReader) throws(SearchError) -> TermIterator {
        var terms = TermIterator(reader)
        (matched, target) = (0, [Spelling.mark + 1])
        try terms.skipBlocks(below: target)
        return terms
    }

    /// Moves to the next term that may be similar; false at the end, or when the work is spent.
    mutating func advance(_ terms: inout TermIterator, work: inout Int) throws(SearchError) -> Bool
    {
        while work > 0, let rest = try terms.nextRest() {
            work -= Self.termWork
            let shared = terms.shared
            for place in rest.indices { bytes[shared + place] = rest[place] }
            (length, matched) = (shared + rest.count, min(matched, shared))
            if isBelowTarget { continue }
            if let dead = readNewLetters(&work) {
                aim(behind: dead)
                try terms.skipBlocks(below: target)
            } else if isSimilar {
                return true
            }
        }
        return false
    }

    private var isBelowTarget: Bool {
        for place in target.indices {
            if place == length { return true }
            if bytes[place] != target[place] { return bytes[place] < target[place] }
        }
        return false
    }

    private var isSimilar: Bool {
        for word in 0..<wordCount {
            let match = match(with: word)
            if match.isWithinOneTypo { return true }
            if !onlyTypos, match.isWithinTwoTypos || match.isPartOfWord || match.holdsWord {
                return true
            }
        }
        return false
    }

    /// Brings the matches to the end of the term. If it wants only typos, it stops before a letter
    /// that leaves no word near, and returns that letter.
    private mutating func readNewLetters(_ work: inout Int) -> UInt32? {
        // Two terms can share the first bytes of different letters.
        while matched > 0, matched < length, UTF8.isContinuation(bytes[matched]) { matched -= 1 }
        while matched < length {
            var (letter, end) = (UInt32(bytes[matched]), matched + 1)
            while end < length, UTF8.isContinuation(bytes[end]) {
                (letter, end) = (letter &<< 8 | UInt32(bytes[end]), end + 1)
            }
            var isNear = false
            for word in 0..<wordCount {
                var match = matches[matched * wordCount + word]
                match.read(places(of: letter, in: word))
                matches[end * wordCount + word] = match
                if match.isNear { isNear = true }
            }
            work -= wordCount
            if onlyTypos, !isNear { return letter }
            matched = end
        }
        return nil
    }

    @inline(__always)
    private func places(of letter: UInt32, in word: Int) -> UInt64 {
        if letter < Self.asciiCount { return asciiPlaces[word * Self.asciiCount + Int(letter)] }
        var places: UInt64 = 0
        for place in 0..<WordMatch.lettersMax {
            let own = letters[word * WordMatch.lettersMax + place]
            if own == 0 { break }
            if own == letter { places |= 2 &<< UInt64(place) }
        }
        return places
    }

    /// Aims at the matched beginning with the next letter above a dead one that keeps a word near,
    /// or else beyond all terms that begin so.
    private mutating func aim(behind dead: UInt32) {
        // No letter has these bytes, and they sort behind all that do.
        var next = UInt32.max
        for word in 0..<wordCount {
            var places = matches[matched * wordCount + word].nextLetters &>> 1
            while places != 0 {
                let letter = letters[word * WordMatch.lettersMax + places.trailingZeroBitCount]
                if letter > dead { next = min(next, letter) }
                places &= places - 1
            }
        }
        target.removeAll(keepingCapacity: true)
        for place in 0..<matched { target.append(bytes[place]) }
        for place in next.leadingZeroBitCount / 8..<4 {
            target.append(UInt8(truncatingIfNeeded: next &>> UInt32(24 - 8 * place)))
        }
    }
}
