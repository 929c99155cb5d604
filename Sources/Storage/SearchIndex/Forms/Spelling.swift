internal import Bytes

/// A word as it was written, in lower case and with its accents, which stemmers need.
///
/// The index has a *variant term* for each spelling that the plain terms of a message do not tell.
/// Rules: docs/formats/search-tokens.md.
struct Spelling {
    /// The first byte of a variant term. No word begins with it, so no exact search finds one.
    static let mark: UInt8 = 2
    /// What parts the skeleton of a variant term from its spelling.
    static let space: UInt8 = 0x20

    /// The letters as they were written, composed.
    let written: [UInt8]
    /// The term that the tokenizer makes of them.
    let folded: [UInt8]

    /// The spelling of a plain term.
    init(term: [UInt8]) { (written, folded) = (term, term) }

    /// The spelling of a variant term.
    init?(variant term: [UInt8], _ tokenizer: inout Tokenizer) {
        let start = term.firstIndex(of: Self.space) ?? 0
        self.init(written: Array(term[(start + 1)...]), &tokenizer)
    }

    /// The spelling of words without what joins them; nil unless that is one word of usual length.
    init?(_ text: Span<UInt8>, _ tokenizer: inout Tokenizer) {
        guard text.count <= 4 * Tokenizer.tokenBytesMax, let text = text.text else { return nil }
        var letters = text.lowercased()
        if letters.unicodeScalars.contains(where: { (0x300...0x36F).contains($0.value) }) {
            letters = String(letters.map { Self.composed[$0] ?? $0 })
        }
        var written: [UInt8] = []
        for scalar in letters.unicodeScalars where !VariantFinder.isJoiner(scalar.value) {
            written += Apostrophes.contains(scalar.value) ? [0x27] : Array(scalar.utf8)
        }
        self.init(written: written, &tokenizer)
    }

    private init?(written: [UInt8], _ tokenizer: inout Tokenizer) {
        guard written.count <= Tokenizer.tokenBytesMax, let folded = tokenizer.fold(written) else {
            return nil
        }
        (self.written, self.folded) = (written, folded)
    }

    /// Characters compare by canonical equivalence, so a letter with marks finds its composed form.
    private static let composed: [Character: Character] = Dictionary(
        [0xC0...0x24F, 0x386...0x4FF, 0x1E00...0x1EFF].joined().compactMap(Unicode.Scalar.init)
            .map { (Character($0), Character($0)) }, uniquingKeysWith: { first, _ in first })

    /// The term under which the index has it.
    var variant: [UInt8] {
        let skeleton = Self.skeleton(folded)
        return [Self.mark] + skeleton + (skeleton == written ? [] : [Self.space] + written)
    }

    /// The ways to type it without accents: folded, and with ae, oe, ue and aa for ä, ö, ø, ü, å.
    func plain(_ tokenizer: inout Tokenizer) -> [[UInt8]] {
        guard written.contains(0xC3) else { return [folded] }
        var long: [UInt8] = []
        for (place, byte) in written.enumerated() {
            long.append(byte)
            guard place > 0, written[place - 1] == 0xC3 else { continue }
            if [0xA4, 0xB6, 0xB8, 0xBC].contains(byte) { long.append(UInt8(ascii: "e")) }
            if byte == 0xA5 { long.append(UInt8(ascii: "a")) }
        }
        guard long.count > written.count, let other = tokenizer.fold(long) else { return [folded] }
        return [folded, other]
    }

    /// A folded word without each e behind a, o or u, and each a behind a. Both plain spellings of
    /// a word have the same skeleton, and variant terms are sorted by it.
    static func skeleton(_ word: [UInt8]) -> [UInt8] {
        var skeleton: [UInt8] = []
        skeleton.reserveCapacity(word.count)
        for byte in word where !isLeftOut(byte, behind: skeleton.last) { skeleton.append(byte) }
        return skeleton
    }

    /// Whether a skeleton leaves a letter out.
    static func isLeftOut(_ byte: UInt8, behind last: UInt8?) -> Bool {
        switch (last, byte) {
        case (0x61, 0x61), (0x61, 0x65), (0x6F, 0x65), (0x75, 0x65): true
        default: false
        }
    }
}

extension Tokenizer {
    /// The term of a text; nil unless the text is one word.
    mutating func fold(_ text: [UInt8]) -> [UInt8]? {
        if text.allSatisfy({ (0x61...0x7A).contains($0) }) { return text.isEmpty ? nil : text }
        var (term, count): ([UInt8]?, Int) = (nil, 0)
        text.withUnsafeBytes { text in
            scan(text) { kind, bytes, _, _, _ in
                if kind != .part { count += 1 }
                if kind == .word { term = Array(bytes) }
            }
        }
        return count == 1 ? term : nil
    }
}
