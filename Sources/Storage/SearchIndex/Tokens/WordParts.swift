/// The parts of a word by which it is found, too: `été` in `l'été`, `4` in `v4`.
///
/// They share the word's position, and a query asks only for whole words. So a phrase is found
/// whether or not the message, or the query, has the apostrophes.
struct WordParts {
    /// Further apostrophes divide nothing, which bounds the terms of a word.
    private static let countMax = 4

    /// A place in the folded word and in the text.
    struct Place {
        var byte = 0
        var text = 0
    }

    private struct Part {
        var start = Place()
        var end = Place()
        var firstDigit: Place?
    }

    private var parts = InlineArray<4, Part>(repeating: Part())
    private var last = 0
    private var isAfterApostrophe = false

    /// False for a word that is found only as a whole.
    var mayHaveTerms: Bool { last > 0 || parts[0].firstDigit?.byte ?? 0 > 0 }

    /// Starts a word at this offset of the text.
    mutating func begin(at start: Int) {
        parts[0] = Part(start: Place(text: start))
        (last, isAfterApostrophe) = (0, false)
    }

    mutating func noteApostrophe() { isAfterApostrophe = true }

    /// Notes a letter or digit. The word so far ends at `previousEnd` in the text.
    @inline(__always)
    mutating func note(_ scalar: UInt32, at place: Place, previousEnd: Int) {
        if isAfterApostrophe, last + 1 < Self.countMax {
            parts[last].end = Place(byte: place.byte, text: previousEnd)
            last += 1
            parts[last] = Part(start: place)
        }
        isAfterApostrophe = false
        if scalar <= 0x39, parts[last].firstDigit == nil { parts[last].firstDigit = place }
    }

    /// Visits each run of parts but the whole word, and the number that follows the letters of a
    /// part. Equal terms are visited once: a term has each position only once in the index.
    func visit(
        _ word: UnsafeRawBufferPointer, textEnd: Int, _ body: (_ start: Place, _ end: Place) -> Void
    ) {
        // Four parts have ten runs and four numbers.
        var seen = InlineArray<14, Range<Int>>(repeating: 0..<0)
        var seenCount = 0
        func offer(_ start: Place, _ end: Place) {
            let bytes = start.byte..<end.byte
            if bytes.isEmpty || bytes.count == word.count { return }
            for index in 0..<seenCount where word[seen[index]].elementsEqual(word[bytes]) { return }
            seen[seenCount] = bytes
            seenCount += 1
            body(start, end)
        }
        for index in 0...last {
            let end = index == last ? Place(byte: word.count, text: textEnd) : parts[index].end
            for first in 0...index { offer(parts[first].start, end) }
            if let digit = parts[index].firstDigit,
                word[digit.byte..<end.byte].allSatisfy({ $0 <= 0x39 })
            {
                offer(digit, end)
            }
        }
    }
}
