import Bytes
import TestSupport
import Testing

@testable import SearchIndex

@Suite("Query parser")
struct QueryParserTests {
    private static func word(_ text: String, _ isUnfinished: Bool = false) -> QueryNode {
        .word(text, isUnfinished: isUnfinished)
    }

    private static func condition(
        _ name: QueryCondition.Name, _ value: String, _ written: String, isLoose: Bool = false
    ) -> QueryNode {
        var condition = QueryCondition(name, value, written: written)
        condition.isLoose = isLoose
        return .condition(condition)
    }

    private static let rows: [(String, [QueryNode])] = [
        ("", []),
        ("  ", []),
        ("hello", [word("hello", true)]),
        ("hello ", [word("hello")]),
        ("hello world", [word("hello"), word("world", true)]),
        ("\"hello world\"", [.phrase("hello world", isUnfinished: false)]),
        ("\"hello wor", [.phrase("hello wor", isUnfinished: true)]),
        ("\"hello ", [.phrase("hello ", isUnfinished: false)]),
        ("say\"hello\"", [word("say"), .phrase("hello", isUnfinished: false)]),
        ("\u{201C}a b\u{201D} c", [.phrase("a b", isUnfinished: false), word("c", true)]),
        ("-spam ham", [.not(word("spam")), word("ham", true)]),
        ("ham -spam", [word("ham", true), .not(word("spam"))]),
        ("ham has:link ", [word("ham", true), condition(.has, "link", "has:link")]),
        ("- x", [word("-"), word("x", true)]),
        ("-\"a b\"", [.not(.phrase("a b", isUnfinished: false))]),
        ("x -\"a b", [word("x", true), .not(.phrase("a b", isUnfinished: false))]),
        ("--x", [.not(word("-x"))]),
        ("cat OR dog", [.any([word("cat"), word("dog", true)])]),
        ("a OR b OR c d", [.any([word("a"), word("b"), word("c")]), word("d", true)]),
        ("OR", [word("OR", true)]),
        ("a OR", [word("a")]),
        ("OR a", [word("a", true)]),
        ("OR ", [word("OR")]),
        ("a OR OR b", [.any([word("a"), word("b", true)])]),
        ("a OR OR", [word("a")]),
        ("a or b", [word("a"), word("or"), word("b", true)]),
        ("from:ann hi", [condition(.from, "ann", "from:ann"), word("hi", true)]),
        ("FROM:ann", [condition(.from, "ann", "FROM:ann")]),
        (
            "from:\"Ann Lee\" x",
            [condition(.from, "Ann Lee", "from:\"Ann Lee\""), word("x", true)]
        ),
        ("from:", [word("from:", true)]),
        ("from: ann x", [condition(.from, "ann", "from: ann", isLoose: true), word("x", true)]),
        ("from:  ", [word("from:")]),
        ("from: \"ann\"", [word("from:"), .phrase("ann", isUnfinished: false)]),
        ("-in:general", [.not(condition(.inside, "general", "in:general"))]),
        ("has\u{FF1A}link", [condition(.has, "link", "has\u{FF1A}link")]),
        ("from:\"\"", [word("from:", true)]),
        (
            "during:today has:soul",
            [condition(.on, "today", "during:today"), condition(.has, "soul", "has:soul")]
        ),
        ("x:y http://a.b/c", [word("x:y"), word("http://a.b/c", true)]),
        ("before:soon", [condition(.before, "soon", "before:soon")]),
    ]

    @Test("reads what users write", arguments: rows.indices)
    func reads(row: Int) {
        let (text, expected) = Self.rows[row]
        #expect(QueryParser.parse(text) == .all(expected), "\(text)")
    }

    private static var compiler: QueryCompiler {
        QueryCompiler(
            senders: { $0 == "ann" ? [MessageMaker.id(1)] : [] },
            conversations: { $0 == "general" ? [MessageMaker.id(2)] : [] }, offset: 0,
            now: 1_700_000_000_000)
    }

    private static func meaning(_ text: String) -> QueryMeaning {
        var compiler = compiler
        return compiler.meaning(of: text)
    }

    @Test("words become words, several in one become a phrase, the last a prefix")
    func compiles() {
        func compile(_ text: String) -> SearchExpression { Self.meaning(text).expression.asTyped }
        func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }
        #expect(compile("") == .all([]))
        #expect(compile("--- !") == .all([.any([])]))
        #expect(compile("C++") == .all([.word(bytes("c"))]))
        #expect(compile("Hi ") == .all([.word(bytes("hi"))]))
        #expect(compile("hi yo") == .all([.word(bytes("hi")), .prefix(bytes("yo"))]))
        #expect(
            compile("foo.bar")
                == .all([
                    .phrase([
                        PhraseWord(bytes("foo"), offset: 0),
                        PhraseWord(bytes("bar"), offset: 1, isPrefix: true),
                    ])
                ]))
        #expect(
            compile("from:ann from:ann -in:general ")
                == .all([
                    .not(.matching(SearchFilter(conversations: [MessageMaker.id(2)]))),
                    .matching(SearchFilter(senders: [MessageMaker.id(1)])),
                ]))
        #expect(
            compile("on:1970-01-02 ")
                == .all([.matching(SearchFilter(times: 86_400_000...172_799_999))]))
        #expect(compile("before:1970-01-01 ") == .all([.any([])]))
        #expect(
            compile("after:1970-01-01 ")
                == .all([.matching(SearchFilter(times: 86_400_000...UInt64.max))]))
    }

    @Test(
        "what makes no sense is told as it was written, and searched for as words",
        arguments: [
            "from:nobody-here", "in:\"No Where\"", "has:blurb", "on:tomorow", "before:03/04/2026",
            "AFTER:2024-02-30", "during:soon",
        ])
    func misread(operator written: String) throws {
        let meaning = Self.meaning("plan \(written) from:ann ")
        #expect(meaning.notUnderstood == [written])
        guard case .all(let parts) = meaning.expression, case .phrase(let words) = parts[1] else {
            Issue.record("\(meaning.expression)")
            return
        }
        #expect(words.map(\.bytes) == tokens(written).map(\.bytes))
    }

    @Test("a text without conditions finds its copies by itself; a long one is a copy")
    func copies() {
        for text in ["two words", "\"quoted\" x", "a OR b", "from: ", "x:y"] {
            #expect(Self.meaning(text).copy == nil, "\(text)")
        }
        for text in [
            "run --rm -it", "from:ann plan", "from: Anna to: Bob", "has:blurb -x", "on:today",
        ] {
            #expect(Self.meaning(text).copy != nil, "\(text)")
        }
        let long = Self.meaning(String(repeating: "word -and ", count: 1_600))
        guard case .phrase(let words)? = long.copy else {
            Issue.record("\(long)")
            return
        }
        #expect(long.expression == .any([]) && words.count == 64)
    }

    @Test("any text is a search", arguments: Long.seeds(0, 10))
    func fuzz(seed: UInt64) throws {
        var maker = MessageMaker(seed: seed)
        let pieces = [
            "\"", "-", "OR", " ", " ", "from:", "in:", "has:", "before:", "2024-05-06", "a", "b",
            "\u{201D}", ":", "link", "é", "🦜", "\u{0}", "\n", "(", ")", "*", "\\", "aa",
        ]
        let reader = try Segments.reader(maker.messages(50))
        let snapshot = reader.snapshot
        for _ in 0..<100 {
            let text = (0..<maker.below(80)).map { _ in pieces[maker.below(pieces.count)] }.joined()
            let node = QueryParser.parse(text)
            #expect(node == QueryParser.parse(text))
            let meaning = Self.meaning(text)
            for expression in [meaning.expression, meaning.copy].compactMap({ $0 }) {
                let answer = try snapshot.search(SearchRequest(expression, limit: 5))
                #expect(answer.hits.count <= 5, "seed \(seed), \(text)")
            }
            #expect(meaning.notUnderstood.allSatisfy(text.contains), "seed \(seed), \(text)")
        }
        let long = String(repeating: "-\"x ", count: 10_000)
        guard case .all(let nodes) = QueryParser.parse(long) else {
            Issue.record("not all")
            return
        }
        #expect(nodes.count <= QueryParser.itemsMax && QueryParser.isCut(long))
        // The words of one OR are one node.
        let many = String(repeating: "x OR ", count: QueryParser.itemsMax)
        #expect(!QueryParser.isCut(many) && QueryParser.isCut(many + "x"))
        #expect(QueryParser.isCut("x" + String(repeating: " ", count: 2_048) + "x"))
    }
}
