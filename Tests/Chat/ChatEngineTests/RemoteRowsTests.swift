import Bytes
import ChatModel
import LSMTree
import Platform
import Simulation
import Testing

@testable import ChatEngine

/// A node that lacks two of three shards of conversations, beside one that has all rows.
@Suite final class RemoteRowsTests {
    private static let remote: Set<UInt32> = [1, 4]
    private let users = Make.users(4)
    private let groups = (1...24).map { Make.conversation($0) }
    private let whole: Tree
    private let own: Tree
    private var map = ShardMap(dataShards: 1)
    private var nowMs: Milliseconds = 1_000_000
    private var random = SplitMix64(seed: 47)
    private var down: Set<UInt32> = []
    private var roundTrips = 0

    private var all: ChatQueries<Snapshot> { ChatQueries(whole.snapshot(), shards: map) }

    init() throws {
        func open() throws -> Tree {
            try Tree.open(
                fileSystem: SimulatedFileSystem(), directory: "/tree",
                options: TreeOptions(keyspaces: KeySchema.all),
                scheduler: SimulatedScheduler(seed: 1),
                onFailure: { Issue.record("the tree failed: \($0)") })
        }
        let trees = (try open(), try open())
        whole = trees.0
        own = trees.1
        for slot in [0, 5_000, 11_000].map({ Slot(rawValue: $0) }) {
            let split = Split(
                parent: map.shard(of: slot), child: map.nextShard, slot: slot,
                isByKind: slot.rawValue == 0)
            try run(.cluster(.split(.reserve, split)))
            while let (step, next) = try all.cluster.nextSplitStep() {
                try run(.cluster(.split(step, next)))
            }
        }
        try #require(map.owners(of: .conversations) == [1, 3, 4])
        for number in 1...4 as ClosedRange<UInt64> {
            try run(.user(.createAccount(Make.account(number))))
        }
        for group in groups {
            let new = NewGroup(
                conversation: group, creator: users[0], members: Array(users[1...]), title: "t")
            try run(.conversation(.createGroup(new)))
            for _ in 0...random.next() % 4 { try write(.send(text()), in: group) }
        }
    }

    deinit {
        whole.close()
        own.close()
    }

    @discardableResult
    private func run(_ command: Command) throws -> CommandResult {
        let shard = map.shard(of: command)
        var engine = ChatEngine(shard: UInt16(shard))
        nowMs += 1
        let applied = try engine.apply(
            CommandBatch(stampMs: nowMs, level: .newest, [command]), view: whole.snapshot())
        whole.apply(applied.batch)
        if !Self.remote.contains(shard) || applied.splits != nil { own.apply(applied.batch) }
        map = try map.read(in: whole.snapshot())
        let result = applied.results[0]
        try #require(result.code == nil)
        return result
    }

    private func text() -> MessageContent {
        MessageContent(text: String(repeating: "x", count: 1 + Int(random.next() % 4_000)))
    }

    @discardableResult
    private func write(_ change: MessageChange, by user: UserID? = nil, in group: ConversationID)
        throws -> EntrySequence
    {
        let author = Author(user: user ?? users[0], cid: Make.cid(nowMs))
        try run(.message(in: group, peer: nil, by: author, change))
        return try all.view.head(group)?.seq ?? 0
    }

    private func group(in shard: UInt32) throws -> ConversationID {
        let found = groups.first { map.shard(of: $0.slot) == shard }
        return try #require(found)
    }

    /// Runs a query as a node does, with a source for each remote shard.
    private func ask<Value>(_ query: (ChatQueries<ClusterRows>) throws -> Value) throws -> Value {
        let rows = ClusterRows(own.snapshot(), remote: Self.remote, in: map)
        let remote = try #require(rows.remote)
        for count in 0..<100 {
            roundTrips = count
            do { return try query(ChatQueries(rows, shards: map)) } catch RemoteError.pending {}
            for request in remote.takeRequests() {
                for version in request.shards {
                    var part = try SourceRequest(unpacking: request.packed)
                    part.shards = [version]
                    try remote.take(down.contains(version.shard) ? nil : reply(to: part), to: part)
                }
            }
        }
        throw Stop()
    }

    private func reply(to request: SourceRequest) throws -> [UInt8] {
        let source = try all.narrowed(toAnswerFor: request.shards)
        switch request.body {
        case .question(let kind, let bytes): return try source.answer(kind, bytes)
        case .rows(let wanted, _):
            let splits = map.splits(of: request.shards[0].shard)
            return RowsReply(splits: splits, spans: try source.view.spans(for: wanted)).packed
        }
    }

    @Test("Gets and scans in both directions find the same rows, however their fetches overlap")
    func rows() throws {
        for _ in 0..<100 { try write(.send(text()), in: group(in: 4)) }
        for keyspace in [Keyspace.entries, .conversations, .meta, .accounts] {
            var keys: [[UInt8]] = []
            try all.view.scan(keyspace, from: [], to: [0xFF], isReversed: false) { key, _ in
                keys += [[UInt8](key), [UInt8](key) + [7]]
                return true
            }
            func pick() -> [UInt8] { keys[Int(random.next() % UInt64(keys.count))] }
            for round in 0..<6 {
                let ranges = (0..<round / 2).map { _ in [pick(), pick()].sorted { $0.precedes($1) }
                }
                let wanted = (0..<round / 2).map { _ in pick() }
                func read(_ view: some RowView) throws -> [[UInt8]?] {
                    var found = try wanted.map { try view.get(keyspace, $0) }
                    for (place, ends) in (ranges + [[[], [0xFE]]]).enumerated() {
                        try view.scan(
                            keyspace, from: ends[0], to: ends[1] + [0],
                            isReversed: (round + place) % 2 == 1
                        ) {
                            found += [[UInt8]($0), [UInt8]($1)]
                            return true
                        }
                    }
                    return found
                }
                let isSame = try ask { try read($0.view) } == read(all.view)
                #expect(isSame, "\(keyspace), round \(round)")
            }
        }
    }

    @Test("Pages, lists and changes are the same, and their round trips do not grow with them")
    func queries() throws {
        let (far, user, before) = (try group(in: 1), users[1], try all.feeds.feedPosition())
        let seqs = try (0..<40).map { _ in try write(.send(text()), in: far) }
        for seq in seqs { try write(.edit(seq, MessageContent(text: "new")), in: far) }
        for anchor in [PageAnchor.newest, .before(20), .after(20), .around(45)] {
            let page = try ask { try $0.page(of: far, asker: user, anchor: anchor, limit: 40) }
            #expect(try page == all.page(of: far, asker: user, anchor: anchor, limit: 40))
            #expect((1...5).contains(roundTrips))
        }
        var cursor: String?
        repeat {
            let list = try ask { try $0.list.conversations(of: user, cursor: cursor, limit: 20) }
            #expect(try list == all.list.conversations(of: user, cursor: cursor, limit: 20))
            #expect((1...8).contains(roundTrips))
            cursor = list.cursor
        } while cursor != nil
        for since in [FeedPosition.start, before] {
            let changes = try ask { try $0.feeds.changes(for: user, since: since) }
            #expect(try changes == all.feeds.changes(for: user, since: since))
        }
    }

    @Test("Reactions in the inbox are the same in few round trips, and partial without a shard")
    func reactions() throws {
        for group in groups {
            let seq = try write(.send(MessageContent(text: "x")), in: group)
            let reaction = MessageChange.annotate(seq, .reaction("👍", isRemoved: false))
            try write(reaction, by: users[1], in: group)
        }
        let list = try ask { try $0.inbox.reactions(to: self.users[0], Make.names) }
        #expect(try list == all.inbox.reactions(to: users[0], Make.names))
        #expect(list.items.count == ReactedMessage.countMax && (1...10).contains(roundTrips))

        down = [4]
        let rest = try ask { try $0.inbox.reactions(to: self.users[0], Make.names) }
        #expect(rest.isPartial)
        #expect(rest.items.allSatisfy { map.shard(of: $0.message.conversation.slot) != 4 })
    }

    @Test("The inbox is the same in few round trips, and partial without a shard")
    func inbox() throws {
        let user = users[1]
        for group in groups {
            let root = try write(.send(MessageContent(text: "x", mentions: [user])), in: group)
            guard random.next() % 2 == 0 else { continue }
            let link = ThreadLink(root: root, isAlsoInConversation: false)
            try write(.send(MessageContent(text: "x", mentions: [user], thread: link)), in: group)
        }
        var (cursor, count) = (String?.none, 0)
        repeat {
            let list = try ask { try $0.inbox.items(of: user, cursor: cursor, limit: 20) }
            #expect(try list == all.inbox.items(of: user, cursor: cursor, limit: 20))
            #expect((1...8).contains(roundTrips))
            (cursor, count) = (list.cursor, count + list.items.count)
        } while cursor != nil
        #expect(count == groups.count)

        down = [4]
        let list = try ask { try $0.inbox.items(of: user) }
        let others = groups.filter { map.shard(of: $0.slot) != 4 }
        #expect(list.isPartial && list.items.map(\.mentions.conversation) == others.reversed())
    }

    @Test("A shard that is down throws or makes an answer partial, and the others go on")
    func silence() throws {
        down = [4]
        let (lost, user) = (try group(in: 4), users[1])
        let others = groups.filter { map.shard(of: $0.slot) != 4 }.sorted()
        #expect(throws: RemoteError.silent) { try self.ask { try $0.isMember(user, of: lost) } }
        #expect(throws: RemoteError.silent) {
            try self.ask { try $0.exports.conversations(ever: user) }
        }
        let list = try ask { try $0.list.conversations(of: user, limit: 50) }
        #expect(list.isPartial && list.items.map(\.state.conversation).sorted() == others)
        let changes = try ask { try $0.feeds.changes(for: user, since: .start) }
        #expect(changes.isPartial && changes.position == .start)
        let inventory = try ask { try $0.inventory.conversationList(of: nil, Listing(limit: 50)) }
        #expect(inventory.partial == true && inventory.conversations.count == others.count)

        // The user's own list has heard of none of the groups.
        try run(.people(.account(user, .delete(erasesMessages: false))))
        let (chores, isPartial) = try ask { (try $0.chores.chores(of: user), $0.hasMetSilence) }
        #expect(isPartial && chores.map(\.terms.partitions.first) == others.map(\.slot))
    }
}
