import Bytes
import ChatEngine
import ChatModel
import LSMTree
import Platform
import SearchIndex
import Simulation
import Testing

@testable import ChatSearch

/// Three shards with two groups each. The reader has left the last group, and never was in "g0",
/// "g2" or "g4".
private final class ThreeShards {
    let reader = UserID(high: 1, low: 1)
    var silent: UInt32?
    private(set) var exchanges: [(kind: QuestionKind, question: [UInt8], reply: [UInt8])] = []
    private let owner = UserID(high: 2, low: 2)
    private let map = ShardMap(dataShards: 3)
    private let tree: Tree
    private var views: [UInt32: SearchShardView] = [:]
    private var entries: [UInt32: [ChatModel.Entry]] = [:]
    private var nowMs: Milliseconds = 1_000_000

    static func group(_ number: Int) -> ConversationID {
        ConversationID(high: .max / 6 * UInt64(number) + 1 << 58, low: 1)
    }

    init() throws {
        tree = try Tree.open(
            fileSystem: SimulatedFileSystem(), directory: "/tree",
            options: TreeOptions(keyspaces: KeySchema.all), scheduler: SimulatedScheduler(seed: 1),
            onFailure: { Issue.record("the tree failed: \($0)") })
        for number in 0..<6 {
            let group = NewGroup(
                conversation: Self.group(number), creator: owner,
                members: number % 2 == 1 ? [reader] : [], title: "g\(number)")
            try apply(.conversation(.createGroup(group)))
        }
        var random = SplitMix64(seed: 47)
        for number in 0..<90 {
            // Each shard has other frequencies.
            let words = (0...random.next() % 5).map { _ in
                Int(random.next() % 7) > number % 6 ? "gold" : "silver"
            }
            try say(number == 9 ? "gold -silver" : words.joined(separator: " "), in: number % 6)
        }
        try apply(
            .conversation(
                .changeMembers(conversation: Self.group(5), by: owner, users: [reader], role: nil)))
        try say("gold", in: 5)
        views = entries.mapValues { entries in
            var tail = SegmentBuilder(memoryMax: .max)
            var tokenizer = Tokenizer()
            for (document, content) in entries.compactMap(SearchDocuments.document) {
                tail.put(document, content, &tokenizer)
            }
            return SearchShardView(
                stage: SearchStage(above: SearchStage(.empty), tail), isWhole: true)
        }
    }

    deinit { tree.close() }

    private func say(_ text: String, in number: Int) throws {
        let author = Author(user: owner, cid: ClientMessageID(high: 1, low: nowMs))
        try apply(
            .message(
                in: Self.group(number), peer: nil, by: author, .send(MessageContent(text: text))))
    }

    private func apply(_ command: Command) throws {
        nowMs += 1_000
        let shard = map.shard(of: command)
        var engine = ChatEngine(shard: UInt16(shard))
        let applied = try engine.apply(
            CommandBatch(stampMs: nowMs, level: .newest, [command]), view: tree.snapshot())
        tree.apply(applied.batch)
        for case .entry(let entry, _) in applied.events {
            entries[shard, default: []].append(entry)
        }
    }

    /// All pages, from a node that has a source for each of the `remote` shards.
    func pages(_ query: SearchQuery, remote: Set<UInt32>) throws -> [SearchView] {
        var pages = [try page(query, nil, remote)]
        while let cursor = pages.last?.cursor, pages.count < 50 {
            pages.append(try page(query, SearchCursor(cursor, query.sort), remote))
        }
        return pages
    }

    private func page(_ query: SearchQuery, _ cursor: SearchCursor?, _ remote: Set<UInt32>) throws
        -> SearchView
    {
        let rows = ClusterRows(tree.snapshot(), remote: remote, in: map)
        let whole = ChatQueries(ClusterRows(tree.snapshot(), in: map), shards: map)
        while true {
            do {
                return try searcher().search(
                    query, cursor, for: reader, in: ChatQueries(rows, shards: map))
            } catch RemoteError.pending {
                var request = try #require(rows.remote?.takeRequests().first)
                guard case .question(let kind, let bytes) = request.body else {
                    throw RemoteError.pending
                }
                for version in request.shards {
                    request.shards = [version]
                    let reply = try searcher().answer(
                        kind, bytes, in: whole.narrowed(to: [version.shard]))
                    exchanges.append((kind, bytes, reply))
                    try rows.remote?.take(version.shard == silent ? nil : reply, to: request)
                }
            }
        }
    }

    /// No list has heard of the groups, so each searcher finds them by their marks.
    private func searcher() -> Searcher {
        Searcher(
            views: views, unconfirmed: [], unlisted: UnlistedConversations().look(), founders: map,
            names: Names(secret: [1], key: [2]), clock: SimulatedClock())
    }
}

@Suite struct SearcherTests {
    @Test("Merged parts give the pages of one search over all", arguments: SearchSort.allCases)
    func merges(sort: SearchSort) throws {
        let world = try ThreeShards()
        let texts = ["gold", "gold OR silver", "silver in:g3", "gold -in:g1", "gold -silver"]
        let within = SearchQuery(
            text: "gold", conversation: ThreeShards.group(3), sort: sort, limit: 4)
        for query in texts.map({ SearchQuery(text: $0, sort: sort, limit: 7) }) + [within] {
            let whole = try world.pages(query, remote: [])
            let merged = try world.pages(query, remote: [2, 3])
            let hits = whole.flatMap(\.hits).map(\.entry)
            #expect(!hits.isEmpty && merged.flatMap(\.hits).map(\.entry) == hits, "\(query)")
            #expect(merged.allSatisfy { !$0.isPartial && $0.notUnderstood.isEmpty })
            #expect(merged[0].hits.count <= merged[0].atLeast && merged[0].atLeast <= hits.count)
            // A last page may be empty where something only looks like a copy.
            if query.text != texts.last { #expect(merged.map(\.cursor) == whole.map(\.cursor)) }
        }
    }

    @Test("Sources stem with the asker's languages, and make the suggestion")
    func looseWords() throws {
        let world = try ThreeShards()
        for text in ["golds", "glod in:g3", "silvre"] {
            var query = SearchQuery(text: text, limit: 100)
            query.languages = ["en"]
            let whole = try world.pages(query, remote: [])[0]
            let merged = try world.pages(query, remote: [1, 2, 3])[0]
            #expect(merged.hits == whole.hits && merged.suggestion == whole.suggestion)
            #expect(whole.hits.isEmpty == (whole.suggestion != nil), "\(text)")
        }
    }

    @Test("A silent shard makes a search partial, and one within it is refused")
    func silence() throws {
        let world = try ThreeShards()
        world.silent = 2
        let found = try world.pages(SearchQuery(text: "gold", limit: 100), remote: [2, 3])[0]
        #expect(found.isPartial)
        #expect(Set(found.hits.map(\.entry.conversation)) == Set([1, 5].map(ThreeShards.group)))
        #expect(throws: RemoteError.silent) {
            try world.pages(
                SearchQuery(text: "gold", conversation: ThreeShards.group(3)), remote: [2])
        }
    }

    @Test(
        "Mutated questions and parts are refused, or decode to something that encodes again",
        arguments: [UInt64(47)])
    func mutations(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        func mutate<Value: Portable>(_ bytes: [UInt8], as: Value.Type) throws {
            #expect(try Value(unpacking: bytes).packed == bytes)
            for round in 0..<100 {
                var bytes = bytes
                let place = Int.random(in: bytes.indices, using: &random)
                bytes[place] = .random(in: 0...255, using: &random)
                if round % 4 == 0 { bytes.removeSubrange(place...) }
                if round % 4 == 1 {
                    bytes.insert(contentsOf: repeatElement(0xFF, count: 8), at: place)
                }
                guard let again = try? Value(unpacking: bytes).packed else { continue }
                #expect(try Value(unpacking: again).packed == again)
            }
        }
        let world = try ThreeShards()
        _ = try world.pages(
            SearchQuery(text: "gold in:g3", sort: .relevance, limit: 4), remote: [2])
        for (kind, question, reply) in world.exchanges {
            try mutate(question, as: SearchQuestion.self)
            if kind == .search { try mutate(reply, as: SearchPart.self) }
            if kind == .searchTerms { try mutate(reply, as: SearchTerms.self) }
        }
    }
}
