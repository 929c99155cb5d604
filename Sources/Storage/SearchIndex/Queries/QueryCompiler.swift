/// What a text in the search box asks for.
package struct QueryMeaning: Equatable, Sendable {
    /// What its words and operators say.
    package var expression: SearchExpression
    /// What a message is like that holds the whole text as it stands, when `expression` may not
    /// find it: it has these words in a row, and the text itself is to be looked at. Nil: it is
    /// found.
    package var copy: SearchExpression?
    /// Operators whose value makes no sense, as they were written; they count as words.
    package var notUnderstood: [String] = []
}

/// Makes an expression of what a user wrote: words by the tokenizer, names by the caller.
package struct QueryCompiler {
    /// Words of a copied text that are looked for before the text itself is.
    private static let copiedWordsMax = 64

    private let senders: (String) -> [SearchID]
    private let conversations: (String) -> [SearchID]
    private let offset: Int
    private let today: Int
    private let loose: LooseWords
    private var notUnderstood: [String] = []
    /// True when a message that holds the text may not be like the expression.
    private var hasConditions = false

    /// A compiler. `senders` and `conversations` give whom and what a name means, nothing when it
    /// is unknown; `offset` is how far the user's clock is ahead of UTC, in milliseconds, at most a
    /// day; `now` is the time, in milliseconds since 1970. Words outside quotes also find their
    /// other spellings, and their other forms in the `languages`.
    package init(
        senders: @escaping (String) -> [SearchID],
        conversations: @escaping (String) -> [SearchID], offset: Int, now: UInt64,
        languages: [String] = []
    ) {
        loose = LooseWords(codes: languages)
        self.senders = senders
        self.conversations = conversations
        self.offset = min(max(offset, -86_400_000), 86_400_000)
        today = max(0, Int(min(now, 1 << 48)) + self.offset) / 86_400_000
    }

    /// What a text asks for. Of no text everything is a hit; of text without words (a lone dash)
    /// nothing, unless something else is asked too. A text that is longer than the parser reads was
    /// copied, and is looked for as it stands.
    package mutating func meaning(of text: String) -> QueryMeaning {
        notUnderstood = []
        let isCut = QueryParser.isCut(text)
        hasConditions = isCut
        var meaning = QueryMeaning(
            expression: isCut ? .any([]) : part(QueryParser.parse(text)) ?? .all([]))
        if hasConditions {
            var terms = Self.terms(
                String(text.prefix(QueryParser.charactersMax)), isUnfinished: true)[...]
            // A beginning costs more to look up than it is worth.
            if terms.count > 2, terms.last?.isPrefix == true { terms.removeLast() }
            meaning.copy = Self.expression(terms.prefix(Self.copiedWordsMax))
        }
        meaning.notUnderstood = notUnderstood
        return meaning
    }

    private mutating func part(_ node: QueryNode) -> SearchExpression? {
        switch node {
        case .word(let text, let isUnfinished):
            return loose.expression(text, isUnfinished: isUnfinished)
        case .phrase(let text, let isUnfinished):
            return Self.exact(text, isUnfinished: isUnfinished)
        case .condition(let condition): return part(condition)
        case .not(let inner):
            hasConditions = true
            return part(inner).map { .not($0) }
        case .any(let nodes):
            let parts = nodes.compactMap { part($0) }
            return parts.isEmpty ? nil : .any(parts)
        case .all(let nodes): return .all(all(nodes))
        }
    }

    /// A message has one sender and one conversation: of several `from:` or `in:`, one is enough.
    private mutating func all(_ nodes: [QueryNode]) -> [SearchExpression] {
        var parts: [SearchExpression] = []
        var from: [SearchID]?
        var inside: [SearchID]?
        var rest = nodes[...]
        while let node = rest.first {
            let part = number(&rest) ?? part(rest.removeFirst())
            if case .condition(let condition) = node, case .matching(let filter)? = part {
                switch condition.name {
                case .from: from = (from ?? []) + (filter.senders ?? [])
                case .inside: inside = (inside ?? []) + (filter.conversations ?? [])
                case .before, .after, .on, .has: parts.append(.matching(filter))
                }
            } else if let part {
                parts.append(part)
            }
        }
        if parts.isEmpty, from == nil, inside == nil, nodes.contains(where: Self.isText) {
            return [.any([])]
        }
        if let from { parts.append(.matching(SearchFilter(senders: from))) }
        if let inside { parts.append(.matching(SearchFilter(conversations: inside))) }
        return parts
    }

    /// Takes several groups of digits that may be one number, as 1 000.
    private mutating func number(_ nodes: inout ArraySlice<QueryNode>) -> SearchExpression? {
        var (groups, isOpen): ([String], Bool) = ([], false)
        for node in nodes {
            guard case .word(let text, let isUnfinished) = node, text.allSatisfy(\.isWholeNumber)
            else { break }
            (groups, isOpen) = (groups + [text], isUnfinished)
        }
        guard groups.count > 1, let whole = loose.number(groups, isUnfinished: isOpen) else {
            return nil
        }
        defer { nodes.removeFirst(groups.count) }
        return .any([.all(nodes.prefix(groups.count).compactMap { part($0) }), whole])
    }

    private static func isText(_ node: QueryNode) -> Bool {
        switch node {
        case .word, .phrase, .any: true
        case .condition, .not, .all: false
        }
    }

    // MARK: Words

    /// What asks for exactly the words of a text, in their order.
    static func exact(_ text: String, isUnfinished: Bool) -> SearchExpression? {
        expression(terms(text, isUnfinished: isUnfinished)[...])
    }

    /// The terms of one word or of what stood between quotes; the tokenizer says which may go on.
    private static func terms(_ text: String, isUnfinished: Bool) -> [QueryWord.Term] {
        var tokenizer = Tokenizer()
        var text = text
        return text.withUTF8 {
            tokenizer.query(UnsafeRawBufferPointer($0), isLastPrefix: isUnfinished).terms
        }
    }

    private static func expression(_ terms: ArraySlice<QueryWord.Term>) -> SearchExpression? {
        guard let first = terms.first else { return nil }
        if terms.count == 1 { return first.isPrefix ? .prefix(first.bytes) : .word(first.bytes) }
        return .phrase(
            terms.map { PhraseWord($0.bytes, offset: $0.offset, isPrefix: $0.isPrefix) })
    }

    // MARK: Operators

    /// What an operator asks for; when that makes no sense, its words.
    private mutating func part(_ condition: QueryCondition) -> SearchExpression? {
        hasConditions = true
        if let understood = understood(condition) { return understood }
        if condition.isLoose {
            let words = condition.written.split(whereSeparator: \.isWhitespace)
            let parts = words.compactMap {
                Self.exact(String($0), isUnfinished: false)
            }
            return parts.isEmpty ? nil : .all(parts)
        }
        notUnderstood.append(condition.written)
        return Self.exact(condition.written, isUnfinished: false)
    }

    private func understood(_ condition: QueryCondition) -> SearchExpression? {
        switch condition.name {
        case .from:
            let found = senders(condition.value)
            return found.isEmpty ? nil : .matching(SearchFilter(senders: found))
        case .inside:
            let found = conversations(condition.value)
            return found.isEmpty ? nil : .matching(SearchFilter(conversations: found))
        case .has:
            let flags = Self.flags[condition.value.lowercased()]
            return flags.map { .matching(SearchFilter(flags: $0)) }
        case .before, .after, .on:
            guard let days = CalendarDays(condition.value, today: today) else { return nil }
            let times = days.times(offset: offset)
            switch condition.name {
            case .before where times.lowerBound > 0:
                return .matching(SearchFilter(times: 0...(times.lowerBound - 1)))
            case .after: return .matching(SearchFilter(times: times.upperBound...UInt64.max))
            case .on where !times.isEmpty:
                return .matching(SearchFilter(times: times.lowerBound...(times.upperBound - 1)))
            default: return .any([])
            }
        }
    }

    private static let flags: [String: DocumentFlags] = {
        let words: [(DocumentFlags, String)] = [
            (.image, "image images picture pictures photo photos pic pics"),
            (.video, "video videos film films movie movies clip clips"),
            (.audio, "audio sound sounds music voice recording recordings"),
            (.document, "document documents doc docs"),
            (.file, "file files attachment attachments"),
            (.link, "link links url urls"), (.mention, "mention mentions"),
        ]
        let pairs = words.flatMap { flag, names in
            names.split(separator: " ").map { (String($0), flag) }
        }
        return Dictionary(uniqueKeysWithValues: pairs)
    }()
}
