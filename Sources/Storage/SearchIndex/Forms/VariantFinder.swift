internal import Bytes

/// Finds the stretches of a text that get a variant term (see ``Spelling``): words with accents,
/// words that hyphens join, numbers in groups, and the parts of names in camel case.
///
/// It follows the tokenizer through every message, so a plain word costs it one look at each byte.
struct VariantFinder {
    /// A chain of up to this many pieces is also found by each run of them.
    private static let runPiecesMax: Int = 4
    /// Further stretches of one text are left out.
    private static let stretchesMax: Int = 8_192

    private let isASCII: Bool
    private var stretches: [Range<Int>] = []
    private var previous: Range<Int> = 0..<0
    /// The words that are joined so far; empty after a word that stands alone.
    private var chain: [Range<Int>] = []

    /// A finder for one text.
    init(_ text: Span<UInt8>) {
        var union: UInt8 = 0
        for place in text.indices { union |= text[place] }
        isASCII = union < 0x80
    }

    /// Takes the next token of the text. Only the tests that a plain word passes are inlined: the
    /// compiler inlines nothing more into a function that has grown large, not even subscripts.
    @inline(__always)
    mutating func note(_ kind: TokenKind, _ token: Range<Int>, in text: Span<UInt8>) {
        guard kind == .word || kind == .part else { return }
        if !isASCII, Self.hasAccent(text.extracting(token)) { stretches.append(token) }
        if kind == .part { return }
        if Self.isCamelCase(text.extracting(token)) { addParts(of: token, in: text) }
        if isJoined(token, in: text) {
            join(token)
        } else if !chain.isEmpty {
            endChain()
        }
        previous = token
    }

    /// False if the text has no stretch.
    var hasStretches: Bool { !stretches.isEmpty || !chain.isEmpty }

    /// The stretches, after the last token.
    mutating func finish() -> ArraySlice<Range<Int>> {
        if !chain.isEmpty { endChain() }
        return stretches.prefix(Self.stretchesMax)
    }

    @inline(never)
    private mutating func addParts(of word: Range<Int>, in text: Span<UInt8>) {
        if stretches.isEmpty { stretches.reserveCapacity(16) }
        let first = stretches.count
        Self.appendParts(of: word, in: text, to: &stretches)
        addRuns(of: first..<stretches.count)
    }

    @inline(never)
    private mutating func join(_ word: Range<Int>) {
        if chain.isEmpty { chain.append(previous) }
        chain.append(word)
    }

    @inline(never)
    private mutating func endChain() {
        stretches.append(chain[0].lowerBound..<previous.upperBound)
        // The words themselves have plain terms.
        let words = stretches.count..<stretches.count + chain.count
        stretches += chain
        addRuns(of: words)
        stretches.removeSubrange(words)
        chain.removeAll(keepingCapacity: true)
    }

    /// Adds each run of several of these stretches, except that of all.
    private mutating func addRuns(of pieces: Range<Int>) {
        guard pieces.count <= Self.runPiecesMax else { return }
        for last in pieces {
            for first in pieces.lowerBound..<last where last - first < pieces.count - 1 {
                stretches.append(stretches[first].lowerBound..<stretches[last].upperBound)
            }
        }
    }

    // MARK: Joined words

    /// Whether a scalar can join two words or numbers.
    static func isJoiner(_ scalar: UInt32) -> Bool { digitsWanted(behind: scalar) != nil }

    /// How many digits must follow a scalar that joins; 0 if it joins any words.
    private static func digitsWanted(behind scalar: UInt32) -> ClosedRange<Int>? {
        switch scalar {
        case 0x2D, 0x5F, 0x2010, 0x2011: 0...0
        case 0x2C, 0x2E: 3...3
        case 0x20, 0x2F, 0xA0, 0x2009, 0x202F: 2...Tokenizer.tokenBytesMax
        default: nil
        }
    }

    @inline(__always)
    private func isJoined(_ token: Range<Int>, in text: Span<UInt8>) -> Bool {
        guard !previous.isEmpty, previous.upperBound < token.lowerBound,
            text[previous.upperBound] != 0x20 || text[token.lowerBound] <= 0x39
        else { return false }
        return Self.joins(token, to: previous, in: text)
    }

    @inline(never)
    private static func joins(_ token: Range<Int>, to previous: Range<Int>, in text: Span<UInt8>)
        -> Bool
    {
        let gap = text.extracting(previous.upperBound..<token.lowerBound)
        let (scalar, length) = gap.withUnsafeBytes { ScalarDecoder.decode($0, at: 0) }
        guard length == gap.count, let digits = Self.digitsWanted(behind: scalar) else {
            return false
        }
        if digits.upperBound == 0 { return true }
        for place in token where text[place] &- 0x30 > 9 { return false }
        return digits.contains(token.count) && text[previous.upperBound - 1] &- 0x30 <= 9
    }

    // MARK: Single words

    /// The parts of a word such as `getUserName` or `HTTPServer`; none if it is no such name.
    static func camelParts(_ word: Range<Int>, in text: Span<UInt8>) -> [Range<Int>] {
        var parts: [Range<Int>] = []
        if isCamelCase(text.extracting(word)) { appendParts(of: word, in: text, to: &parts) }
        return parts
    }

    private static func appendParts(
        of word: Range<Int>, in text: Span<UInt8>, to parts: inout [Range<Int>]
    ) {
        let letters = text.extracting(word)
        var start = word.lowerBound
        for place in 1..<letters.count where beginsPart(at: place, of: letters) {
            parts.append(start..<word.lowerBound + place)
            start = word.lowerBound + place
        }
        parts.append(start..<word.upperBound)
    }

    /// Tells a name from a random key or a slip of the shift key, whose parts nobody looks for: its
    /// parts have about three letters or more, and digits only at their ends.
    @inline(__always)
    private static func isCamelCase(_ word: Span<UInt8>) -> Bool {
        word.count >= 5 && word[0] > 0x39 && mayHaveInnerCapital(word) && hasNameParts(word)
    }

    @inline(never)
    private static func hasNameParts(_ word: Span<UInt8>) -> Bool {
        // The letters beyond those that the parts so far need.
        var (spare, hasParts) = (word.count &- 2, false)
        for place in 1..<word.count where word[place] < 0x61 {
            if word[place] <= 0x39 {
                spare &-= 1
                let next = place &+ 1
                if next < word.count, word[next] > 0x39, !beginsPart(at: next, of: word) {
                    return false
                }
            } else if beginsPart(at: place, of: word) {
                (spare, hasParts) = (spare &- 3, true)
            }
            if spare < 0 { return false }
        }
        return hasParts
    }

    /// Looks at four bytes at a time of a word of five or more. Only capitals of ASCII lack 0x20
    /// among its letters and digits.
    @inline(__always)
    private static func mayHaveInnerCapital(_ word: Span<UInt8>) -> Bool {
        let last = word.count &- 4
        var (common, place) = (word.load(UInt32.self, at: last), 1)
        repeat {
            common &= word.load(UInt32.self, at: place)
            place &+= 4
        } while place < last
        return ~common & 0x2020_2020 != 0
    }

    /// A capital begins a part behind a small letter, or before one. `URLs` has only one part.
    @inline(__always)
    private static func beginsPart(at place: Int, of word: Span<UInt8>) -> Bool {
        guard word[place] &- 0x41 < 26 else { return false }
        return word[place &- 1] &- 0x61 < 26
            || place &+ 2 < word.count && word[place &+ 1] &- 0x61 < 26
                && word[place &- 1] &- 0x30 < 43
    }

    /// Whether folding takes something from a word that a stemmer looks at.
    @inline(never)
    private static func hasAccent(_ word: Span<UInt8>) -> Bool {
        word.withUnsafeBytes { word in
            var place = 0
            while place < word.count {
                if word[place] < 0x80 {
                    place += 1
                    continue
                }
                let (scalar, length) = ScalarDecoder.decode(word, at: place)
                switch scalar {
                // Latin letters and marks, ё, the Arabic hamzas and endings, and Tamil's vowels of
                // two parts.
                case 0xC0...0x24F, 0x300...0x36F, 0x1E00...0x1EFF, 0x401, 0x451, 0x622...0x626,
                    0x629, 0x649, 0xB94, 0xBCA...0xBCC:
                    return true
                default: place += max(length, 1)
                }
            }
            return false
        }
    }
}

extension Tokenizer {
    /// Gives the tokens of a text as `tokenize` does, and then its variant terms, each with the
    /// bytes of the text that it comes from.
    @inline(__always)
    package mutating func tokenize(
        _ text: Span<UInt8>,
        words: (_ token: UnsafeRawBufferPointer, _ position: UInt32, Range<Int>) -> Void,
        variants: (_ term: UnsafeRawBufferPointer, Range<Int>) -> Void
    ) {
        var finder = VariantFinder(text)
        text.withUnsafeBytes { bytes in
            scan(bytes) { kind, token, position, start, end in
                words(token, position, start..<end)
                finder.note(kind, start..<end, in: text)
            }
        }
        if finder.hasStretches { giveVariants(of: finder.finish(), in: text, to: variants) }
    }

    @inline(never)
    private mutating func giveVariants(
        of stretches: ArraySlice<Range<Int>>, in text: Span<UInt8>,
        to body: (UnsafeRawBufferPointer, Range<Int>) -> Void
    ) {
        for stretch in stretches where stretch.count > 1 {
            if LatinVariant.make(of: text.extracting(stretch), { body($0, stretch) }) { continue }
            let term = Spelling(text.extracting(stretch), &self)?.variant
            term?.withUnsafeBytes { body($0, stretch) }
        }
    }
}
