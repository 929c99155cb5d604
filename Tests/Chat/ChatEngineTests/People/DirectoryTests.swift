import ChatEngine
import ChatModel
import LSMTree
import Testing

/// Lists that are merged from the tables of several shards.
@Suite struct DirectoryTests {
    /// The rows of 16 shards, and how many were read.
    private final class Shards: RowView {
        private let map = ShardMap(dataShards: 16)
        private var rows = MemoryRows()
        var reads = 0

        init(accounts count: UInt64) throws {
            try run((1...count).map { .user(.createAccount(Make.account($0, shownAs: "A"))) })
        }

        var ask: ChatQueries<Shards> { ChatQueries(self, shards: map) }

        func run(_ commands: [Command]) throws {
            let batches = Dictionary(grouping: commands) { map.shard(of: $0) }
            for (shard, own) in batches.sorted(by: { $0.key < $1.key }) {
                var engine = ChatEngine(shard: UInt16(shard))
                let batch = CommandBatch(stampMs: 1, level: .newest, own)
                rows.apply(try engine.apply(batch, view: rows).batch)
            }
        }

        func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
            reads += 1
            return try rows.get(keyspace, key)
        }

        func scan(
            _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
            _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) throws -> Bool
        ) throws {
            try rows.scan(keyspace, from: lower, to: upper, isReversed: isReversed) {
                reads += 1
                return try body($0, $1)
            }
        }
    }

    private let asker = Make.user(1)

    private func parts<Item>(
        of limit: Int, _ list: (Listing) throws -> ListView<Item>
    ) throws -> [[Item]] {
        var parts = [try list(Listing(limit: limit))]
        while let cursor = parts.last?.cursor, parts.count < 100 {
            parts.append(try list(Listing(cursor: cursor, limit: limit)))
        }
        return parts.map(\.items)
    }

    @Test("Parts have every item once and in order", arguments: [1, 7, 30, 60, 61])
    func paging(limit: Int) throws {
        let shards = try Shards(accounts: 60)
        let others = (2...60).map(Make.user)
        for (number, user) in zip(10..., others) {
            let (pair, id) = (Make.names.newPair(user, asker), Make.conversation(UInt64(number)))
            try shards.run([
                .people(.relate(pair: pair, by: user, peer: asker, .friend(true))),
                .conversation(
                    .createGroup(
                        NewGroup(conversation: id, creator: user, members: [], title: "Same"))),
                .conversation(.setRule(conversation: id, by: user, .open(true))),
            ])
        }
        let accounts = try parts(of: limit, shards.ask.accounts)
        #expect(accounts.joined().map(\.user.username) == (1...60).map { "user\($0)" }.sorted())
        #expect(accounts.count == (59 + limit) / limit)
        let friends = try parts(of: limit) { try shards.ask.relations.friends(of: asker, $0) }
        #expect(friends.joined().map(\.user) == others.sorted())
        let groups = try parts(of: limit) { try shards.ask.groups($0, asker: asker) }
        #expect(groups.joined().map(\.id) == (10...68).map(Make.conversation).sorted())
    }

    @Test(
        "Mueller and Müller find each other, but Joe does not find John",
        arguments: [
            ("Mueller", ["Eva Mueller", "Manuel Müller"]), ("manuel muel", ["Manuel Müller"]),
            ("müll", ["Manuel Müller", "Tom Muller", "Eva Mueller"]), ("Joe", ["Jörg A\u{30A}s"]),
            ("joerg aas", ["Jörg A\u{30A}s"]), ("ae ae ae ae ae ae", []),
        ] as [(String, [String])])
    func umlauts(query: String, expected: [String]) throws {
        let shards = try Shards(accounts: 1)
        let names = ["Manuel Müller", "Eva Mueller", "Tom Muller", "John", "Jörg A\u{30A}s"]
        for (number, name) in zip(UInt64(2)..., names) {
            try shards.run([.user(.createAccount(Make.account(number, shownAs: name)))])
        }
        let found = try shards.ask.users(Listing(query: query), asker: asker, Make.names)
        #expect(found.items.map(\.displayName).sorted() == expected.sorted())
    }

    @Test("A part ends early among many hidden accounts, and the next goes on")
    func hidden() throws {
        let shards = try Shards(accounts: 60)
        try shards.run((10...60).map { .people(.account(Make.user($0), .setDisabled(true))) })
        try shards.run((1...8).map { .people(.account(Make.user($0), .setDisabled(true))) })
        let found = try parts(of: 1) { try shards.ask.users($0, asker: asker, Make.names) }
        #expect(found.map { $0.map(\.username) } == [[], ["user9"]])
    }

    @Test("A cursor does not lead into the list of somebody else", arguments: ["?", "", "AAAA"])
    func foreignCursor(cursor: String) throws {
        let code = try refusal {
            try World().ask.relations.blocks(of: asker, Listing(cursor: cursor))
        }
        #expect(code == .invalidArgument)
    }

    @Test("Among 10,000 accounts, a list or a search reads one page of each shard at most")
    func bounded() throws {
        let shards = try Shards(accounts: 10_000)
        let cursor = try shards.ask.accounts(Listing(limit: 200)).cursor
        let searches = [("", 10), ("a", 10), ("user9", 10), ("user9999", 1), ("z", 0), ("-", 0)]
        let listings =
            searches.map { (Listing(query: $0, limit: 10), $1) }
            + [(Listing(cursor: cursor, limit: 10), 10)]
        for (listing, count) in listings {
            shards.reads = 0
            #expect(try shards.ask.accounts(listing).items.count == count)
            #expect(try shards.ask.users(listing, asker: asker, Make.names).items.count == count)
            // Two questions; besides the tables, a few rows for each item.
            #expect(shards.reads <= 2 * (16 * (count + 1) + 8 * count), "\(listing)")
        }
    }
}
