import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

@Suite struct ReactedTests {
    private let users = Make.users(6)
    private var world = World()
    private var ann: UserID { users[0] }
    private var bob: UserID { users[1] }
    private var cy: UserID { users[2] }

    init() { world.lists = ListCache(shards: ShardMap(only: 3), bytesMax: 1 << 20) }

    private mutating func react(
        _ emoji: String = "👍", by user: UserID, to seq: EntrySequence, in id: ConversationID,
        isRemoved: Bool = false
    ) throws {
        let change = MessageChange.annotate(seq, .reaction(emoji, isRemoved: isRemoved))
        try #require(try world.submit(change, by: user, in: id).code == nil)
    }

    private func reacted() throws -> [ReactedMessage] {
        try world.ask.inbox.reactions(to: ann, Make.names).items
    }

    private mutating func annBlocks(_ user: UserID) throws {
        let pair = Make.names.newPair(ann, user)
        try world.run(.people(.relate(pair: pair, by: ann, peer: user, .block(true))))
    }

    @Test("Reactions are folded by message, the newest first, and count as nothing")
    mutating func folded() throws {
        let (one, two) = (try world.group(users), try world.group(users, number: 2))
        let (first, second) = (try world.write(by: ann, to: one), try world.write(by: ann, to: two))
        let others = try world.write(by: bob, to: one)
        try react(by: ann, to: first, in: one)
        try react(by: cy, to: others, in: one)
        #expect(try reacted().isEmpty)
        try react(by: bob, to: first, in: one)
        try react(by: bob, to: second, in: two)
        #expect(try reacted().map(\.message.conversation) == [two, one])
        for user in users[2...] { try react(by: user, to: first, in: one) }
        try react("🎉", by: cy, to: first, in: one)
        let found = try reacted()
        #expect(found.map(\.message.conversation) == [one, two])
        #expect(found[0].reactors.map(\.user) == [cy, users[5], users[4]])
        #expect(found[0].reactors[0].emoji == ["👍", "🎉"])
        #expect(found.map(\.moreCount) == [2, 0])
        #expect(try world.ask.changed(two, asker: ann)?.unread == 0)
        #expect(try world.ask.inbox.items(of: ann).items.isEmpty)
    }

    @Test("Removing, erasing and leaving take them out")
    mutating func gone() throws {
        let group = try world.group([bob, ann])
        let seq = try world.write(by: ann, to: group)
        let key = KeySchema.reacted(group, ann)
        for emoji in ["👍", "🎉"] { try react(emoji, by: bob, to: seq, in: group) }
        try react("🎉", by: bob, to: seq, in: group, isRemoved: true)
        #expect(try reacted().map(\.reactors) == [[ReactorView(user: bob, emoji: ["👍"])]])
        try react(by: bob, to: seq, in: group, isRemoved: true)
        #expect(try reacted().isEmpty && world.rows.get(.conversations, key) == nil)
        try react(by: bob, to: seq, in: group)
        try world.submit(.erase(seq), by: ann, in: group)
        #expect(try reacted().isEmpty && world.rows.get(.conversations, key) == nil)
        let next = try world.write(by: ann, to: group)
        try react(by: bob, to: next, in: group)
        #expect(try reacted().count == 1)
        try world.run(
            .conversation(.changeMembers(conversation: group, by: bob, users: [ann], role: nil)))
        #expect(try reacted().isEmpty)
    }

    @Test("A reaction that stands is listed again when all later ones are taken back")
    mutating func refilled() throws {
        let group = try world.group(users)
        let seq = try world.write(by: ann, to: group)
        for user in users[...4] { try react(by: user, to: seq, in: group) }
        for user in users[2...4] { try react(by: user, to: seq, in: group, isRemoved: true) }
        #expect(try reacted().map(\.reactors) == [[ReactorView(user: bob, emoji: ["👍"])]])
        try react(by: bob, to: seq, in: group, isRemoved: true)
        #expect(try world.rows.get(.conversations, KeySchema.reacted(group, ann)) == nil)
    }

    @Test("A blocked person neither shows nor pushes the others out")
    mutating func blocked() throws {
        let group = try world.group(users)
        let seqs = try (0..<40).map { _ in try world.write(by: ann, to: group) }
        try react(by: bob, to: seqs[0], in: group)
        let before = try reacted().map(\.atMs)
        for seq in seqs.reversed() { try react(by: cy, to: seq, in: group) }
        #expect(try reacted().count == ReactedMessage.countMax)
        try annBlocks(cy)
        let found = try reacted()
        #expect(found.map(\.reactors) == [[ReactorView(user: bob, emoji: ["👍"])]])
        #expect(found.map(\.atMs) == before && found.map(\.moreCount) == [0])
    }

    @Test("Level 4 notes none, and its reactions can be removed later")
    mutating func earlierLevel() throws {
        world.level = .previous
        let group = try world.group(users)
        let seq = try world.write(by: ann, to: group)
        try react(by: bob, to: seq, in: group)
        #expect(try world.rows.get(.conversations, KeySchema.reacted(group, ann)) == nil)
        world.level = .newest
        try react(by: cy, to: seq, in: group)
        #expect(try reacted().map(\.moreCount) == [1])
        try react(by: bob, to: seq, in: group, isRemoved: true)
        #expect(try reacted().map(\.moreCount) == [0])
    }

    @Test("As many rows are read after 300 conversations with reactions as after 30")
    func rowsRead() throws {
        func rowsRead(conversations: UInt64) throws -> Int {
            var test = Self()
            for number in 1...conversations {
                let group = try test.world.group(users, number: number)
                let seq = try test.world.write(by: ann, to: group)
                try test.react(by: bob, to: seq, in: group)
            }
            try test.world.workOff()
            #expect(try test.reacted().count == ReactedMessage.countMax)
            let rows = CountedRows(test.world.rows)
            let ask = ChatQueries(rows, lists: test.world.lists, shards: ShardMap(only: 3))
            #expect(try ask.inbox.reactions(to: ann, Make.names).items == test.reacted())
            return rows.count
        }
        #expect(try rowsRead(conversations: 300) == rowsRead(conversations: 30))
    }
}
