/// What a user wrote in the search box, as a tree of raw words.
package indirect enum QueryNode: Equatable, Sendable {
    /// A word; one that was perhaps not written to its end, when `isUnfinished`.
    case word(String, isUnfinished: Bool)
    /// What stood between quotes; when the second is missing, perhaps not written to its end.
    case phrase(String, isUnfinished: Bool)
    /// `from:` and the like, with a value.
    case condition(QueryCondition)
    /// `-` before something.
    case not(QueryNode)
    /// Several with `OR` between.
    case any([QueryNode])
    /// All of these; of none: an empty search.
    case all([QueryNode])
}

/// An operator and its value, which may make no sense.
package struct QueryCondition: Equatable, Sendable {
    /// What an operator asks about.
    package enum Name: Sendable {
        case from, inside, before, after, on, has
    }

    /// Which operator.
    package var name: Name
    /// What stands behind the colon, without quotes.
    package var value: String
    /// All of it, as it was written.
    package var written: String
    /// There is a blank before the value, so that it may be no operator: "from: Ann".
    package var isLoose = false

    package init(_ name: Name, _ value: String, written: String) {
        self.name = name
        self.value = value
        self.written = written
    }

    fileprivate static let names: [String: Name] = [
        "from": .from, "in": .inside, "before": .before, "after": .after, "on": .on,
        "during": .on, "has": .has,
    ]
}

/// Reads what users write. Every text is a search: an operator that is unknown or has no value is a
/// word, a quote without a partner closes at the end, an `OR` without two sides is nothing, or
/// alone a word. `OR` binds tighter than the "and" between words.
package struct QueryParser {
    /// Characters that are read; the rest is ignored.
    package static let charactersMax = 2_048
    /// Words, phrases and conditions that are read; see ``isCut(_:)``.
    package static let itemsMax = 64

    private static let quotes: Set<Character> = ["\"", "\u{201C}", "\u{201D}", "\u{201E}"]

    private let text: [Character]
    private var at = 0
    private var wordRanges: [Range<Int>] = []

    /// The tree of a text: always ``QueryNode/all(_:)``.
    package static func parse(_ text: String) -> QueryNode {
        var parser = QueryParser(text: Array(text.prefix(charactersMax)))
        return .all(parser.sequence())
    }

    /// True when a text holds more than is read of it.
    package static func isCut(_ text: String) -> Bool {
        var parser = QueryParser(text: Array(text.prefix(charactersMax)))
        _ = parser.sequence()
        while let item = parser.item() { if case .node = item { return true } }
        return text.dropFirst(charactersMax).contains { !$0.isWhitespace }
    }

    /// The characters of each word that is asked for, and is no phrase, operator or exclusion.
    package static func wordRanges(in text: String) -> [Range<Int>] {
        var parser = QueryParser(text: Array(text.prefix(charactersMax)))
        _ = parser.sequence()
        return parser.wordRanges
    }

    private init(text: [Character]) { self.text = text }

    private enum Item {
        case node(QueryNode)
        case or
    }

    private mutating func sequence() -> [QueryNode] {
        var nodes: [QueryNode] = []
        var joins = false
        var isLast = false
        var count = 0
        while count < Self.itemsMax, let item = item() {
            guard case .node(let node) = item else {
                joins = !nodes.isEmpty
                isLast = false
                continue
            }
            count += 1
            isLast = true
            if joins, let left = nodes.popLast() {
                if case .any(let parts) = left {
                    nodes.append(.any(parts + [node]))
                } else {
                    nodes.append(.any([left, node]))
                }
                joins = false
            } else {
                nodes.append(node)
            }
        }
        let isOpen = at == text.count && text.last?.isWhitespace == false
        if nodes.isEmpty, !text.allSatisfy(\.isWhitespace) {
            return [.word("OR", isUnfinished: isOpen)]
        }
        return Self.unfinished(nodes, isOpen: isOpen && isLast)
    }

    /// Marks the last word or phrase when the text ends with it, or when only conditions and
    /// exclusions stand behind it: whoever adds those has not finished it.
    private static func unfinished(_ nodes: [QueryNode], isOpen: Bool) -> [QueryNode] {
        var nodes = nodes
        for index in nodes.indices.reversed() {
            let mayGoOn = isOpen || index < nodes.count - 1
            switch nodes[index] {
            case .condition, .not: continue
            case .word(let word, _): nodes[index] = .word(word, isUnfinished: mayGoOn)
            case .phrase(let phrase, let isUnfinished):
                nodes[index] = .phrase(phrase, isUnfinished: isUnfinished && mayGoOn)
            case .any(let parts):
                nodes[index] = .any(unfinished(parts, isOpen: mayGoOn))
            case .all: break
            }
            return nodes
        }
        return nodes
    }

    private mutating func item() -> Item? {
        while at < text.count, text[at].isWhitespace { at += 1 }
        guard at < text.count else { return nil }
        var isNegated = false
        if text[at] == "-", at + 1 < text.count, !text[at + 1].isWhitespace {
            isNegated = true
            at += 1
        }
        let node: QueryNode
        if Self.quotes.contains(text[at]) {
            let inside = quoted()
            node = .phrase(inside.text, isUnfinished: inside.isUnfinished && !isNegated)
        } else {
            let start = at
            while at < text.count, !text[at].isWhitespace, !Self.quotes.contains(text[at]) {
                at += 1
            }
            let word = String(text[start..<at])
            if !isNegated, word == "OR" { return .or }
            node = condition(word, from: start) ?? .word(word, isUnfinished: false)
            if case .word = node, !isNegated { wordRanges.append(start..<(start + word.count)) }
        }
        return .node(isNegated ? .not(node) : node)
    }

    /// What stands between the quote at `at` and the next, or the end.
    private mutating func quoted() -> (text: String, isUnfinished: Bool) {
        at += 1
        let start = at
        while at < text.count, !Self.quotes.contains(text[at]) { at += 1 }
        let inside = String(text[start..<at])
        if at == text.count { return (inside, inside.last?.isWhitespace == false) }
        at += 1
        return (inside, false)
    }

    /// The operator that a word is, if it has a value; that may be quoted: from:"Ann Lee".
    private mutating func condition(_ word: String, from start: Int) -> QueryNode? {
        guard let colon = word.firstIndex(where: { $0 == ":" || $0 == "\u{FF1A}" }),
            let name = QueryCondition.names[word[..<colon].lowercased()]
        else { return nil }
        var value = String(word[colon...].dropFirst())
        if value.isEmpty, at < text.count, Self.quotes.contains(text[at]) { value = quoted().text }
        let isLoose = value.isEmpty && at < text.count && text[at].isWhitespace
        if isLoose { value = nextWord() }
        if value.isEmpty { return nil }
        var condition = QueryCondition(name, value, written: String(text[start..<at]))
        condition.isLoose = isLoose
        return .condition(condition)
    }

    /// What stands behind some blanks, up to the next; empty at the end and before a quote.
    private mutating func nextWord() -> String {
        let start = text[at...].firstIndex { !$0.isWhitespace } ?? text.count
        let end = text[start...].firstIndex { $0.isWhitespace || Self.quotes.contains($0) }
        let word = String(text[start..<(end ?? text.count)])
        if !word.isEmpty { at = end ?? text.count }
        return word
    }
}
