import Bytes
import ChatEngine
import ChatModel
import Testing

/// The cache against the plain scan, on a follower whose shards lag apart, that installs snapshots
/// and restarts, and whose readers may hold old rows.
@Suite struct ListCacheModelTests {
    @Test("Lists and resumes are those of a plain scan", arguments: 1...8 as ClosedRange<UInt64>)
    func random(seed: UInt64) throws {
        var story = Story(seed: seed)
        var (snapshots, positions) = ([story.follower], [FeedPosition.start])
        var passedOver = 0
        for round in 0..<600 {
            story.level = round < 40 ? .first : round < 200 ? .second : .third
            try story.lead()
            story.follow()
            snapshots = snapshots.suffix(3) + [story.follower]
            let source = story.oneIn(8) ? story.leader : story.follower
            positions = try positions.suffix(20) + [story.ask(source).feeds.feedPosition()]
            let rows = story.oneIn(4) ? story.pick(snapshots) : story.follower
            let (user, since) = (story.pick(story.users), story.pick(positions))
            let (ask, hint) = (story.ask(rows, story.lists), "seed \(seed), round \(round)")
            try #require(try ask.feeds.cacheProblem(of: user, since: since) == nil, "\(hint)")
            if ask.feeds.passesOverRows(of: user, since: since) { passedOver += 1 }
            if story.oneIn(3) { try checkPages(ask, of: user, haveLeft: story.oneIn(4), hint) }
        }
        #expect(passedOver > 100, "the cache was hardly used")
    }

    /// The pages together are all conversations, each looked up by itself, and then sorted.
    private func checkPages(
        _ ask: ChatQueries<MemoryRows>, of user: UserID, haveLeft: Bool, _ hint: String
    ) throws {
        var pages = [try ask.list.conversations(of: user, limit: 3, haveLeft: haveLeft)]
        while let cursor = pages.last?.cursor {
            pages.append(
                try ask.list.conversations(of: user, cursor: cursor, limit: 3, haveLeft: haveLeft))
        }
        let due = try ask.exports.conversations(ever: user)
            .compactMap { try ask.conversation($0, asker: user) }
            .filter { $0.state.hasLeft == haveLeft }
            .map { ($0.activeAtMs, $0.state.conversation) }.sorted(by: >).map(\.1)
        try #require(pages.flatMap(\.items).map(\.state.conversation) == due, "\(hint)")
    }
}

/// A leader that applies random commands to groups in three shards, and its follower.
private struct Story {
    let users = Make.users(4)
    var level = ShardLevel.first
    private(set) var leader = MemoryRows()
    private(set) var follower = MemoryRows()
    private(set) var lists: ListCache
    private let map = ShardMap(dataShards: 3)
    private var limits = Limits()
    private var random: SplitMix64
    private var nowMs: Milliseconds = 1_000_000_000
    /// What the follower has still to apply, by shard.
    private var backlog: [[Applied]] = [[], [], [], []]

    init(seed: UInt64) {
        random = SplitMix64(seed: seed)
        lists = ListCache(shards: map, bytesMax: 1 << 16)
        (limits.smallGroupMembers, limits.changedMax) = (2, 3)
    }

    func ask(_ rows: MemoryRows, _ lists: ListCache? = nil) -> ChatQueries<MemoryRows> {
        ChatQueries(rows, limits: limits, lists: lists, shards: map)
    }

    mutating func oneIn(_ count: UInt64) -> Bool { random.next() % count == 0 }
    mutating func pick<Item>(_ items: [Item]) -> Item {
        items[Int.random(in: items.indices, using: &random)]
    }

    mutating func lead() throws {
        nowMs = oneIn(40) ? pick([nowMs - 3_600_000, nowMs + 3_600_000]) : nowMs + pick([0, 1, 9])
        try apply(try command(in: Make.conversation(1 + random.next() % 16)))
        let id = Make.conversation(1 + random.next() % 16)
        guard let work = try ask(leader).feeds.feedWork(of: id) else { return }
        for one in work.touches { try apply(.feed(.touchFeed(user: one.user, touch: one.touch))) }
        try apply(.feed(.clearWork(conversation: id, work: .feeds, change: work.change)))
    }

    mutating func follow() {
        // The small cache has collisions, and room for about two lists.
        if oneIn(100) { lists = ListCache(shards: map, bytesMax: pick([1 << 12, 1 << 16])) }
        for shard in 1...3 where oneIn(2) {
            let isSnapshot = oneIn(20)
            for applied in backlog[shard] {
                if !isSnapshot { lists.note(applied, of: UInt32(shard)) }
                follower.apply(applied.batch)
            }
            backlog[shard] = []
        }
    }

    private mutating func apply(_ command: Command) throws {
        let shard = map.shard(of: command)
        var engine = ChatEngine(shard: UInt16(shard), limits: limits)
        let batch = CommandBatch(stampMs: nowMs, level: level, [command])
        let applied = try engine.apply(batch, view: leader)
        leader.apply(applied.batch)
        backlog[Int(shard)].append(applied)
    }

    private mutating func command(in id: ConversationID) throws -> Command {
        let (owner, user, other) = (users[0], pick(users), pick(Array(users[1...])))
        guard let head = try ask(leader).changed(id, asker: owner)?.head else {
            return .conversation(
                .createGroup(
                    NewGroup(conversation: id, creator: owner, members: [other], title: "")))
        }
        let (seq, cid) = (1 + random.next() % head, Make.cid(random.next()))
        let (author, content) = (Author(user: user, cid: cid), MessageContent(text: "x"))
        var own = OwnSettings()
        own.isPinned = oneIn(2)
        let old = ImportedMessage(author: author, atMs: nowMs - 500, content: content)
        return pick([
            .message(in: id, peer: nil, by: author, .send(content)),
            .message(in: id, peer: nil, by: Author(user: owner, cid: cid), .send(content)),
            .message(in: id, peer: nil, by: Author(user: owner, cid: cid), .erase(seq)),
            .conversation(
                .changeMembers(conversation: id, by: owner, users: [other], role: .member)),
            .conversation(.changeMembers(conversation: id, by: owner, users: [other], role: nil)),
            .conversation(.setTitle(conversation: id, by: owner, title: "\(seq)")),
            .mark(conversation: id, user: user, delivered: head, read: seq),
            .people(.setOwn(id, user, own)),
            .imported(id, .messages([old])),
            .retention(id, .expire(Expiry(upTo: seq, isOfFiles: false), revision: 0, dueMs: 0)),
        ])
    }
}
