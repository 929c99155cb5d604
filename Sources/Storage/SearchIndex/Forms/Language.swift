/// A language that Snowball can stem, and where in a dictionary the words with one stem lie.
///
/// Most stemmers only cut endings, so the words of a stem all begin with it. The others also change
/// its last letters, or cut at the front. The entries below follow Snowball 2.2's algorithms and
/// their sample vocabularies.
///
/// A new version of Snowball needs no rebuild of the index, but may need new entries here.
struct Language: Sendable {
    /// Its code in ISO 639-1, by which libstemmer knows it.
    let code: String
    /// Endings that the stemmer writes, each with the letter that stood where it begins.
    private let rewrites: [(ending: [UInt8], letter: [UInt8])]
    /// How many last letters of a stem may differ from the word in any way.
    private let slack: Int
    /// If the stemmer cuts at the front: the first bytes that the letters of its script can have.
    private let frontScript: ClosedRange<UInt8>?

    private init(
        _ code: String, _ rewrites: String = "", slack: Int = 0, front: ClosedRange<UInt8>? = nil
    ) {
        (self.code, self.slack, frontScript) = (code, slack, front)
        self.rewrites = rewrites.utf8.split(separator: 0x20).map {
            (Array($0.dropLast(2)), Array($0.suffix(1)))
        }
    }

    /// The language of a code; nil if Snowball has no stemmer for it.
    static func named(_ code: String) -> Language? {
        all[["nb": "no", "nn": "no"][code] ?? code]
    }

    private static let all: [String: Language] = Dictionary(
        uniqueKeysWithValues: [
            Language("da"), Language("de"), Language("eu"), Language("hi"), Language("hy"),
            Language("ne"), Language("no"), Language("ru"), Language("sv"),
            Language("ca", "c:q"), Language("en", "i:y e:i l:i ie:y y:i"),
            Language("es", "t:c te:c"),
            Language("fr", "i:y t:c x:s l:u l:i qu:c nt:m"), Language("it", "t:z te:z"),
            Language("lt", "t:c"), Language("pt", "t:c te:c"), Language("ro", "t:m"),
            Language("el", slack: 2), Language("fi", slack: 2), Language("hu", slack: 1),
            Language("nl", "id:d", slack: 1), Language("sr", slack: 3), Language("tr", slack: 1),
            Language("ar", slack: 1, front: 0xD8...0xDB), Language("ga", front: 0x61...0x7A),
            Language("id", front: 0x61...0x7A), Language("ta", slack: 2, front: 0xE0...0xE0),
            Language("yi", slack: 1, front: 0xD6...0xD7),
        ].map { ($0.code, $0) })

    /// Further spellings to stem, if a word in lower case lacks letters that the stemmer needs.
    func respellings(of word: [UInt8]) -> [[UInt8]] {
        func spelled(_ changes: KeyValuePairs<String, String>) -> [UInt8] {
            changes.reduce(word) { $0.replacing($1.key.utf8, with: $1.value.utf8) }
        }
        switch code {
        case "ro":
            // Before Snowball 3, the stemmer knows only the outdated letters with a cedilla.
            return [spelled(["ș": "ş", "ț": "ţ"])].filter { $0 != word }
        case "tr":
            // İ in lower case is i with one more dot. An i may have been I, the capital of ı.
            return [spelled(["i\u{307}": "i"]), spelled(["i": "ı", "ı\u{307}": "i"])]
                .filter { $0 != word }
        default: return []
        }
    }

    /// The beginnings of the words that have this stem, which is that of `word`. Both are folded.
    func roots(of stem: [UInt8], word: [UInt8]) -> [[UInt8]] {
        var roots = [stem]
        for (ending, letter) in rewrites where stem.reversed().starts(with: ending.reversed()) {
            roots.append(stem.dropLast(ending.count) + letter)
        }
        if slack > 0 {
            // The Serbian stemmer gives Latin letters for Cyrillic ones.
            let count = max(2, Self.letterStarts(stem).count - slack)
            roots += [Self.letters(stem, 0..<count), Self.letters(word, 0..<count)]
        }
        return roots
    }

    /// What all words with this stem contain somewhere; nil if they all begin with a root.
    func core(of stem: [UInt8]) -> [UInt8]? {
        let count = Self.letterStarts(stem).count
        guard count > 1, frontScript?.contains(stem[0]) == true else { return nil }
        // Yiddish also cuts from the middle of a verb, so only a single letter is sure to remain.
        if code == "yi" { return Self.letters(stem, 1..<2) }
        return Self.letters(stem, 1..<max(min(3, count), count - slack))
    }

    private static func letterStarts(_ text: [UInt8]) -> [Int] {
        text.indices.filter { text[$0] & 0xC0 != 0x80 }
    }

    private static func letters(_ text: [UInt8], _ range: Range<Int>) -> [UInt8] {
        let starts = letterStarts(text) + [text.count]
        let range = range.clamped(to: 0..<starts.count - 1)
        return Array(text[starts[range.lowerBound]..<starts[range.upperBound]])
    }
}
