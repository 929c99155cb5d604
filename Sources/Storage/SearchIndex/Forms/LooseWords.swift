/// Makes expressions of typed words that also find their other forms and spellings. Each finds at
/// least what the exact word finds.
struct LooseWords {
    /// Longer runs of Han characters are not tried with a particle inside.
    private static let hanCharactersMax: Int = 8

    private let languages: [Language]

    /// - Parameter codes: of ISO 639. Those without a stemmer add no forms.
    init(codes: [String]) { languages = codes.compactMap(Language.named) }

    /// What a word asks for; nil if nothing of it is indexed. A star at its end means any ending.
    func expression(_ typed: String, isUnfinished: Bool) -> SearchExpression? {
        var text = typed
        while text.last == "*" { text.removeLast() }
        let hasStar = text.utf8.count < typed.utf8.count
        let isOpen = isUnfinished || hasStar
        guard let exact = QueryCompiler.exact(text, isUnfinished: isOpen) else { return nil }
        var ways = [exact]
        var tokenizer = Tokenizer()
        let bytes = Array(text.utf8)
        if let (whole, words) = Self.wholeWord(bytes, &tokenizer),
            let spelling = Spelling(bytes.span.extracting(whole), &tokenizer)
        {
            let forms = WordForms(
                spelling, isPrefix: isOpen && whole.upperBound == bytes.count,
                hasStar ? [] : languages, &tokenizer)
            ways = (words == 1 ? [] : ways) + [.forms(forms)]
            let parts = VariantFinder.camelParts(whole, in: bytes.span)
            if words == 1, parts.count > 1 {
                let apart = parts.map { String(decoding: bytes[$0], as: UTF8.self) }
                ways += [QueryCompiler.exact(apart.joined(separator: " "), isUnfinished: isOpen)]
                    .compactMap(\.self)
            }
        } else {
            ways += Self.japanese(text, isUnfinished: isOpen).filter { $0 != exact }
        }
        return ways.count == 1 ? ways[0] : .any(ways)
    }

    /// The number that some typed groups of digits may be together, as 1 000 000.
    func number(_ groups: [String], isUnfinished: Bool) -> SearchExpression? {
        var tokenizer = Tokenizer()
        guard Self.wholeWord(Array(groups.joined(separator: " ").utf8), &tokenizer) != nil else {
            return nil
        }
        return expression(groups.joined(), isUnfinished: isUnfinished)
    }

    /// Where the words of a text stand, and how many they are, if they are one or all joined.
    static func wholeWord(_ text: [UInt8], _ tokenizer: inout Tokenizer) -> (Range<Int>, Int)? {
        var (words, isOther): ([Range<Int>], Bool) = ([], false)
        var finder = VariantFinder(text.span)
        text.withUnsafeBytes { bytes in
            tokenizer.scan(bytes) { kind, _, _, start, end in
                if kind == .word {
                    words.append(start..<end)
                } else if kind != .part {
                    isOther = true
                }
                finder.note(kind, start..<end, in: text.span)
            }
        }
        guard !isOther, let first = words.first, let last = words.last else { return nil }
        let whole = first.lowerBound..<last.upperBound
        return words.count == 1 || finder.finish().contains(whole) ? (whole, words.count) : nil
    }

    // MARK: Japanese

    /// The word in either kana, without の between Han characters, and with a particle among them.
    private static func japanese(_ text: String, isUnfinished: Bool) -> [SearchExpression] {
        let scalars = text.unicodeScalars.map(\.value)
        func isHan(_ place: Int) -> Bool {
            scalars.indices.contains(place) && (0x3400...0x9FFF).contains(scalars[place])
        }
        let spellings: [[UInt32]] = [
            scalars.map { (0x3041...0x3096).contains($0) ? $0 + 0x60 : $0 },
            scalars.map { (0x30A1...0x30F6).contains($0) ? $0 - 0x60 : $0 },
            scalars.indices.filter { scalars[$0] != 0x306E || !isHan($0 - 1) || !isHan($0 + 1) }
                .map { scalars[$0] },
        ]
        var ways = spellings.filter { $0 != scalars }.compactMap { spelling in
            let text = String(String.UnicodeScalarView(spelling.compactMap(Unicode.Scalar.init)))
            return QueryCompiler.exact(text, isUnfinished: isUnfinished)
        }
        guard (4...hanCharactersMax).contains(scalars.count), scalars.indices.allSatisfy(isHan),
            case .phrase(let pairs)? = QueryCompiler.exact(text, isUnfinished: false)
        else { return ways }
        for across in pairs.indices.dropFirst().dropLast() {
            let behind = pairs[(across + 1)...].map { PhraseWord($0.bytes, offset: $0.offset + 1) }
            ways.append(.phrase(pairs[..<across] + behind))
        }
        return ways
    }
}
