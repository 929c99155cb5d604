import TestSupport
import Testing

@testable import SearchIndex

/// Searches in a segment of many conversations, by members of most of them and by sender.
@Suite("Searches in many conversations")
struct WideSearchTests {
    private static let conversations = 600
    private static let common = (0..<20).map { "common\($0)" }

    /// Conversations of 1 to 39 messages, each at a time of its own and between two of 60 senders.
    /// A message has each common word with a chance of one in ten.
    private static let messages: [Message] = {
        var maker = MessageMaker(seed: 1)
        return (0..<conversations).flatMap { conversation in
            let start = 1_700_000_000_000 + UInt64(conversation) * 100_000
            let senders = [maker.below(60), maker.below(60)]
            return (0..<(1 + maker.below(39))).map { number in
                var words = common.filter { _ in maker.below(10) == 0 }
                if maker.below(2) == 0 { words.append("half") }
                if maker.below(1_500) == 0 { words.append("rare") }
                return Message(
                    document: SearchDocument(
                        key: DocumentKey(
                            conversation: MessageMaker.id(conversation),
                            seq: UInt64(3 + 2 * number)),
                        time: start + UInt64(number / 2) * 1_000,
                        sender: MessageMaker.id(1_000 + senders[maker.below(2)]), flags: []),
                    words: words)
            }
        }.sorted { $0.key < $1.key }
    }()

    private static let segment = Result { try Segments.reader(messages) }

    private static func word(_ text: String) -> SearchExpression { .word(Array(text.utf8)) }

    /// One or two stretches in each of most conversations, and in some that are not there.
    private static func spans(_ maker: inout MessageMaker) -> [SearchSpan] {
        let ids = (0..<(conversations + 50)).filter { _ in maker.below(10) < 8 }
        return ids.map(MessageMaker.id).sorted().flatMap { id -> [SearchSpan] in
            let first = UInt64(maker.below(2) * maker.below(20))
            let last = first + UInt64(maker.below(20))
            let seqs =
                [[first...UInt64.max], [first...last], [first...last, (last + 9)...UInt64.max]]
            return seqs[maker.below(3)].map { SearchSpan(conversation: id, seqs: $0) }
        }
    }

    @Test("single documents are admitted as by a scan, in any order", arguments: Long.seeds(0, 2))
    func admitted(seed: UInt64) throws {
        var maker = MessageMaker(seed: seed)
        let (reader, spans) = (try Self.segment.get(), Self.spans(&maker))
        let own = Dictionary(grouping: spans, by: \.conversation)
        let expected = Self.messages.map { BruteForce.isIn(own[$0.key.conversation] ?? [], $0.key) }
        var cursor = SpanCursor(spans)
        var document = 0
        for _ in 0..<5_000 {
            document += maker.below(maker.below(20) == 0 ? expected.count : 12)
            document %= expected.count
            let isAdmitted = cursor.admits(UInt32(document), in: reader)
            #expect(isAdmitted == expected[document], "seed \(seed), document \(document)")
            #expect(!cursor.refused.contains { expected[Int($0)] }, "seed \(seed)")
        }
    }

    @Test("a member of most conversations finds what a scan finds", arguments: Long.seeds(10, 2))
    func members(seed: UInt64) throws {
        var maker = MessageMaker(seed: seed)
        let snapshot = try Self.segment.get().snapshot
        var filter = SearchFilter()
        filter.spans = Self.spans(&maker)
        let own = Dictionary(grouping: filter.spans ?? [], by: \.conversation)
        let readable = Self.messages.filter {
            BruteForce.isIn(own[$0.key.conversation] ?? [], $0.key)
        }.sorted(by: BruteForce.isNewer)
        for expression in [
            Self.word("rare"), Self.word("half"), .all([Self.word("half"), Self.word("common1")]),
            .all([Self.word("half"), .not(Self.word("common2"))]), .prefix(Array("common".utf8)),
        ] {
            let expected = readable.filter { BruteForce.matches($0, expression) }.map(\.document)
            var request = SearchRequest(expression, filter: filter, limit: 1 + maker.below(40))
            for page in 0..<3 {
                let rest = expected.dropFirst(page * request.limit)
                let answer = try snapshot.search(request)
                let found = answer.hits.map(\.document)
                #expect(found == Array(rest.prefix(request.limit)), "seed \(seed), \(expression)")
                #expect(answer.atLeast <= rest.count, "seed \(seed), \(expression)")
                request.after = answer.hits.last?.position ?? request.after
            }
            let counted = try snapshot.search(SearchRequest(expression, filter: filter, limit: 0))
            #expect(counted.atLeast == expected.count && counted.isExact, "seed \(seed)")
        }
    }

    @Test("long lists of conversations are not turned into ranges, unless they leave few hits")
    func ranges() throws {
        let reader = try Self.segment.get()
        func findsRanges(_ word: String, members: Int) throws -> Bool {
            var budget = SegmentMatcher.Budget(left: .max)
            let filter = SearchFilter(conversations: (0..<members).map(MessageMaker.id))
            let matcher = try SegmentPlanner.matcher(
                reader.snapshot.parts()[0], Self.word(word), filter, nil, &budget)
            return matcher.filter.span < reader.documentCount
        }
        #expect(try !findsRanges("rare", members: 550))
        #expect(try !findsRanges("half", members: 550))
        #expect(try !findsRanges("rare", members: 150))
        #expect(try findsRanges("half", members: 150))
    }

    @Test("the best of some conversations or senders are those of the best of all")
    func best() throws {
        let snapshot = try Self.segment.get().snapshot
        let (one, three) = ([1_007], [1_001, 1_002, 1_003])
        for words in [["rare"], ["half"], ["common3", "rare"], Self.common] {
            let expression = SearchExpression.any(words.map(Self.word))
            let scorer = BruteForce(messages: Self.messages)
                .scorer(of: words.map { Array($0.utf8) })
            for filter in [
                SearchFilter(conversations: (0..<550).map(MessageMaker.id)),
                SearchFilter(senders: one.map(MessageMaker.id)),
                SearchFilter(
                    conversations: (0..<550).map(MessageMaker.id),
                    senders: three.map(MessageMaker.id)),
            ] where filter.senders != nil || words.count < 3 {
                let (own, senders) = (filter.conversations.map(Set.init), filter.senders)
                let matches = Self.messages.filter {
                    own?.contains($0.key.conversation) ?? true
                        && senders?.contains($0.document.sender) ?? true
                        && $0.words.contains(where: words.contains)
                }
                let scores = Dictionary(uniqueKeysWithValues: matches.map { ($0.key, scorer($0)) })
                let expected = scores.values.sorted(by: >).prefix(10)
                let hits = try snapshot.search(
                    SearchRequest(expression, filter: filter, order: .relevance, limit: 10)
                ).hits
                #expect(Set(hits.map(\.document.key)).count == expected.count, "\(words)")
                for (hit, score) in zip(hits, expected) {
                    #expect(abs(Double(bitPattern: hit.position.score) - score) < 1e-9, "\(words)")
                    #expect(abs(scores[hit.document.key, default: 0] - score) < 1e-9, "\(words)")
                }
            }
        }
    }

    @Test("a search by sender, or for the newest of many words, does not read the words' lists")
    func work() throws {
        // Ten conversations of 2,000 messages, one after the other. Each has a sender of its own,
        // but 100 messages of the oldest are a guest's.
        let guest = MessageMaker.id(99)
        let messages = (0..<20_000).map { number in
            Message(
                document: SearchDocument(
                    key: DocumentKey(
                        conversation: MessageMaker.id(number / 2_000), seq: UInt64(number)),
                    time: UInt64(1 + number),
                    sender: number < 100 ? guest : MessageMaker.id(number / 2_000), flags: []),
                words: (0..<4).map { Self.common[(number + 5 * $0) % 20] })
        }
        let snapshot = try Segments.reader(messages).snapshot
        func work(_ words: [String], _ sender: SearchID?, _ order: SearchOrder) throws -> Int {
            let answer = try snapshot.search(
                SearchRequest(
                    words.count == 1 ? Self.word(words[0]) : .any(words.map(Self.word)),
                    filter: SearchFilter(senders: sender.map { [$0] }), order: order, limit: 10))
            #expect(answer.hits.count == 10)
            return answer.work
        }
        // The twenty lists have 80,000 postings, and each has 4,000.
        #expect(try work(Self.common, nil, .newest) < 30_000)
        #expect(try work(Self.common, guest, .newest) < 30_000)
        #expect(try work(Self.common, guest, .relevance) < 10_000)
        #expect(try work(Self.common, MessageMaker.id(3), .relevance) < 20_000)
        #expect(try work(["common0"], MessageMaker.id(3), .relevance) < 4_000)
    }
}
