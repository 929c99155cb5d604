internal import Bytes

/// The words of a ``SegmentBuilder``'s documents, in the order in which they came.
package struct DocumentWords: Sendable {
    /// The low byte of an item whose position is the next item.
    private static let farPosition: UInt32 = 0xFF
    /// An item has 24 bits for the number of its term.
    static let termsMax: Int = 1 << 24

    private(set) var terms: TermTable = TermTable()
    /// A word is term number << 8 | position. Few messages have more than 255 words, and half the
    /// bytes are half the page faults and twice the documents in a segment.
    private var items: [UInt32] = []
    /// The bits of all positions together.
    private(set) var positionBits: UInt32 = 0
    /// The words of the open document without its variant terms, which must not change its rank.
    private var length: Int = 0
    /// Where its next text begins.
    private var textStart: UInt32 = 0
    private var variants: UInt32 = 0

    /// Where the next word will stand.
    var end: Int { items.count }

    /// Adds a word to the open document. Bytes of a word beyond 255 and words of a document beyond
    /// 65,535 are not indexed, nor words that begin with a zero byte, which no tokenizer gives.
    /// Variant terms do not count as words.
    @inline(never)
    package mutating func add(word: UnsafeRawBufferPointer, at position: UInt32) {
        guard let first = word.first, first != FilterTerm.mark,
            length < SegmentFormat.documentWordsMax
        else { return }
        if first != Spelling.mark { length &+= 1 }
        let count = min(word.count, SegmentFormat.termBytesMax)
        let term = terms.number(of: UnsafeRawBufferPointer(start: word.baseAddress, count: count))
        append(term, at: position)
    }

    /// Adds the terms of a text to the open document. A position between two texts stays free: a
    /// phrase asks at most for the next but one, so none begins in one text and ends in another.
    @inline(never)
    package mutating func add(text: Span<UInt8>, _ tokenizer: inout Tokenizer) {
        let start = textStart
        var last = start
        tokenizer.tokenize(text) { word, position, _ in
            last = start &+ position
            add(word: word, at: last)
        } variants: { term, _ in
            // No phrase asks for a variant term, so its position only has to be new.
            add(word: term, at: variants)
            variants &+= 1
        }
        textStart = last &+ 2
    }

    /// Adds the words that stand in a range of `other`, which belong to no open document.
    mutating func append(_ range: Range<UInt32>, of other: DocumentWords) {
        other.visit(range) { term, position in
            append(other.terms.withBytes(UInt32(term)) { terms.number(of: $0) }, at: position)
        }
    }

    @inline(__always)
    private mutating func append(_ term: UInt32, at position: UInt32) {
        positionBits |= position
        items.append(term &<< 8 | min(position, Self.farPosition))
        if position >= Self.farPosition { append(far: position) }
    }

    @inline(never)
    private mutating func append(far position: UInt32) { items.append(position) }

    /// Ends the open document, and returns its length in words.
    mutating func closeDocument() -> Int {
        precondition(terms.count <= Self.termsMax, "a builder that is full is committed")
        defer { (length, textStart, variants) = (0, 0, 0) }
        return length
    }

    /// Gives the words of whole documents.
    @inline(__always)
    func visit(_ range: Range<UInt32>, _ body: (_ term: Int, _ position: UInt32) -> Void) {
        items.withUnsafeBufferPointer { items in
            var place = Int(range.lowerBound)
            while place < Int(range.upperBound) {
                let item = items[place]
                var position = item & Self.farPosition
                if position == Self.farPosition {
                    place &+= 1
                    position = items[place]
                }
                body(Int(item &>> 8), position)
                place &+= 1
            }
        }
    }

    /// Forgets all words, and keeps the memory.
    mutating func removeAll() {
        terms.removeAll()
        items.removeAll(keepingCapacity: true)
        positionBits = 0
    }
}
