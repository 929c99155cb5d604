/// A search in which one word alone decides the score: it, its forms or a prefix that it spells,
/// and what else must not be or is filtered.
struct SingleWordQuery {
    let word: [UInt8]
    /// The prefix or the forms, if other words are enough.
    private var wider: SearchExpression?
    /// What is asked besides: exclusions and filters.
    private(set) var others: [SearchExpression] = []

    /// What matches without having the word; nil if nothing does.
    var otherwise: SearchExpression? { wider.map { .all([$0, .not(.word(word))] + others) } }

    init?(_ expression: SearchExpression) {
        switch expression {
        case .word(let word):
            self.word = word
        case .prefix(let prefix):
            (word, wider) = (prefix, expression)
        case .forms(let forms):
            (word, wider) = (forms.term, expression)
        case .phrase(let words) where words.count == 1:
            word = words[0].bytes
            if words[0].isPrefix { wider = .prefix(word) }
        case .all(let parts):
            var rest: [SearchExpression] = []
            var found: SingleWordQuery?
            for part in parts {
                switch part {
                case .not, .matching: rest.append(part)
                case .all, .any: return nil
                default:
                    guard found == nil, let single = SingleWordQuery(part) else { return nil }
                    found = single
                }
            }
            guard let found else { return nil }
            word = found.word
            wider = found.wider
            others = rest
        default: return nil
        }
    }
}
