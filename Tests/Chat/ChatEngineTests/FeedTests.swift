import ChatEngine
import ChatModel
import LSMTree
import Testing

@Suite struct FeedTests {
    let users = Make.users(5)

    private func changed(
        _ world: World, for user: UserID, since: FeedPosition
    ) throws -> [ChangedView] {
        let changes = try world.ask.feeds.changes(for: user, since: since)
        #expect(changes.isComplete)
        return changes.changed
    }

    @Test("A message writes nothing for the members, and all find it", arguments: [2, 256])
    func messages(smallMax: Int) throws {
        var world = World { $0.smallGroupMembers = smallMax }
        let group = try world.group(Array(users[..<3]))
        _ = try world.group(Array(users[..<3]), number: 2)
        try world.workOff()
        let (before, lists) = (try world.ask.feeds.feedPosition(), world.rows.keyspaces[4].count)
        try world.send("x", by: users[0], to: group)
        #expect(try world.ask.feeds.feedWork(of: group) == nil && world.events.count == 1)
        #expect(world.rows.keyspaces[4].count == lists)
        let found = try changed(world, for: users[1], since: before)
        #expect(found.map(\.conversation) == [group] && found.map(\.unread) == [1])
        #expect(try changed(world, for: users[1], since: world.ask.feeds.feedPosition()).isEmpty)
        #expect(try changed(world, for: users[4], since: before).isEmpty)
    }

    @Test("Marks are news to all of a small group, and to their owner alone in a large one")
    func marks() throws {
        for (smallMax, hearing) in [(256, 3), (2, 1)] {
            var world = World { $0.smallGroupMembers = smallMax }
            let group = try world.group(Array(users[..<3]))
            try world.workOff()
            let before = try world.ask.feeds.feedPosition()
            try world.run(.mark(conversation: group, user: users[0], delivered: 3, read: 3))
            let told = try users.filter { try !changed(world, for: $0, since: before).isEmpty }
            #expect(told == Array(users[..<hearing]))
        }
    }

    @Test("A row that reaches a list after its cause is a change of its own")
    func lateRow() throws {
        var world = World()
        world.level = .second
        let group = try world.group(Array(users[..<2]))
        let early = try world.ask.feeds.changes(for: users[1], since: .start)
        #expect(early.changed.isEmpty)
        try world.workOff()
        #expect(
            try changed(world, for: users[1], since: early.position).map(\.conversation) == [group])
    }

    @Test("A return to a group is a change before the row in the list has heard of it")
    func returning() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [users[1]], role: nil)))
        try world.workOff()
        let away = try world.ask.feeds.feedPosition()
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [users[1]], role: .member))
        )
        #expect(try changed(world, for: users[1], since: away).map(\.hasLeft) == [false])
    }

    @Test("A removal is listed although the position already covers the row in the list")
    func earlyRow() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        try world.workOff()
        // The user's shard is applied first.
        let touch = FeedTouch(conversation: group, change: 2, head: 3, m: 0, leftSeq: 3)
        try world.run(.feed(.touchFeed(user: users[1], touch: touch)))
        let early = try world.ask.feeds.feedPosition()
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [users[1]], role: nil)))
        #expect(try changed(world, for: users[1], since: early).map(\.hasLeft) == [true])
    }

    @Test("A direct conversation enters the other's list with its first message")
    func direct() throws {
        var world = World()
        let pair = try world.direct(users[0], users[1])
        try world.workOff()
        #expect(try world.ask.exports.conversations(ever: users[1]).isEmpty)
        try world.send("x", by: users[0], to: pair)
        try world.workOff()
        #expect(try changed(world, for: users[1], since: .start).map(\.head) == [1])
        try world.send("y", by: users[0], to: pair)
        #expect(try world.ask.feeds.feedWork(of: pair) == nil)
    }

    @Test("What level 1 wrote is listed until a position of level 2 covers it")
    func upgrade() throws {
        var world = World()
        world.level = .first
        let group = try world.group(Array(users[..<2]))
        try world.workOff()
        let old = try world.ask.feeds.feedPosition()
        let first = try world.send("x", by: users[0], to: group, cid: 1)
        world.level = .newest
        _ = try world.run([])
        #expect(try changed(world, for: users[1], since: old).map(\.head) == [first.seq])
        let new = try world.ask.feeds.feedPosition()
        #expect(try changed(world, for: users[1], since: new).isEmpty)
        let second = try world.send("y", by: users[0], to: group, cid: 2)
        #expect(try changed(world, for: users[1], since: new).map(\.head) == [second.seq])
        for (text, cid, sent) in [("x", UInt64(1), first), ("y", 2, second)] {
            let again = try world.send(text, by: users[0], to: group, cid: cid)
            #expect(again.isDuplicate && again.seq == sent.seq && again.atMs == sent.atMs)
        }
    }

    @Test(
        "A position that the rows never had gets the whole list",
        arguments: ["", "zzzzzz", "1.1", "-1", "1.", "é", String(repeating: "z", count: 99)])
    func strangePosition(token: String) throws {
        var world = World()
        _ = try world.group(Array(users[..<2]))
        try world.workOff()
        #expect(try changed(world, for: users[1], since: FeedPosition(token: token)).count == 1)
    }

    @Test("An old touch changes nothing")
    func touches() throws {
        var world = World()
        func touch(_ change: UInt64) -> Command {
            let touch = FeedTouch(conversation: Make.conversation(1), change: change, head: 1, m: 1)
            return .feed(.touchFeed(user: users[0], touch: touch))
        }
        try world.run(touch(5))
        let before = world.rows
        try world.run(touch(5))
        try world.run(touch(4))
        #expect(world.rows == before && world.events.isEmpty)
        try world.run(touch(6))
        guard case .listed(users[0], Make.conversation(1), 1)? = world.events.first else {
            throw Stop()
        }
        #expect(world.rows.keyspaces[4].count == 1)
    }

    @Test("Work is cleared only up to the change that was worked off")
    func clear() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        let early = try #require(try world.ask.feeds.feedWork(of: group))
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [users[2]], role: .member))
        )
        try world.run(.feed(.clearWork(conversation: group, work: .feeds, change: early.change)))
        let late = try #require(try world.ask.feeds.feedWork(of: group))
        #expect(late.touches.map(\.user) == [users[2]])
        try world.run(.feed(.clearWork(conversation: group, work: .feeds, change: late.change)))
        #expect(try world.ask.feeds.feedWork(of: group) == nil)
    }

    @Test("One who left hears of it once, and no more of the conversation")
    func left() throws {
        var world = World()
        let group = try world.group(Array(users[..<3]))
        try world.workOff()
        let before = try world.ask.feeds.feedPosition()
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [users[2]], role: nil)))
        try world.send("x", by: users[0], to: group)
        try world.workOff()
        let after = try world.ask.feeds.feedPosition()
        try world.send("y", by: users[0], to: group)
        #expect(try changed(world, for: users[2], since: after).isEmpty)
        let state = try #require(try changed(world, for: users[2], since: before).first)
        #expect(state.hasLeft && state.head == 4 && state.m == 0)
        #expect(try world.ask.list.conversations(of: users[2]).items.isEmpty)
        #expect(try world.ask.list.conversations(of: users[0]).items.count == 1)
    }

    @Test("Conversations come newest first in pages, and changes by id in parts")
    func pages() throws {
        var world = World { $0.changedMax = 4 }
        let count: UInt64 = 11
        for number in 1...count {
            world.nowMs += 1
            _ = try world.direct(users[0], Make.user(100 + number), number: 100 + number)
            try world.workOff()
        }
        var seen: [ConversationID] = []
        var cursor: String?
        repeat {
            let part = try world.ask.list.conversations(of: users[0], cursor: cursor, limit: 4)
            seen += part.items.map(\.state.conversation)
            cursor = part.cursor
        } while cursor != nil
        #expect(seen == (1...count).reversed().map { Make.conversation(100 + $0) })
        var parts = [try world.ask.feeds.changes(for: users[0], since: .start)]
        while let last = parts.last?.last {
            parts.append(try world.ask.feeds.changes(for: users[0], since: .start, after: last))
        }
        #expect(parts.map(\.isComplete) == [false, false, true])
        #expect(parts.flatMap(\.changed).map(\.conversation) == seen.sorted())
        #expect(throws: ServiceError.self) {
            try world.ask.list.conversations(of: users[0], cursor: "!")
        }
    }

    @Test("Contacts share a direct conversation or a small group, and have said something there")
    func contacts() throws {
        var world = World { $0.smallGroupMembers = 3 }
        let pair = try world.direct(users[0], users[1], number: 10)
        let small = try world.group(Array(users[1...3]), number: 11)
        let large = try world.group(users, number: 12)
        try world.workOff()
        let all = Set(users)
        #expect(try world.ask.relations.contacts(of: users[0], among: all) == [users[0]])
        #expect(try world.ask.relations.contacts(of: users[3], among: all) == [users[1]])
        for (user, place) in [(1, pair), (2, small), (3, small), (4, large)] {
            try world.send("here", by: users[user], to: place)
        }
        #expect(try world.ask.relations.contacts(of: users[0], among: all) == Set(users[0...1]))
        #expect(try world.ask.relations.contacts(of: users[3], among: all) == Set(users[1...3]))
        #expect(
            try world.ask.relations.contacts(of: users[4], among: all.subtracting([users[4]]))
                .isEmpty)
    }

    @Test("Asking for many strangers goes through one's conversations once")
    func manyStrangers() throws {
        var world = World()
        for number in 100..<150 as Range<UInt64> {
            _ = try world.group([users[0], users[1]], number: number)
        }
        try world.workOff()
        let one = try reads(of: world, strangers: 1)
        #expect(try reads(of: world, strangers: 200) <= one + 200)
    }

    private func reads(of world: World, strangers: UInt64) throws -> Int {
        let rows = CountedRows(world.rows)
        let asked = Set((0..<strangers).map { Make.user(1_000 + $0) })
        #expect(try ChatQueries(rows).relations.contacts(of: users[0], among: asked).isEmpty)
        return rows.count
    }

    @Test("Work is found by slot, from where the last look ended")
    func dirty() throws {
        var world = World()
        var conversations: [ConversationID] = []
        for number in 1...9 as ClosedRange<UInt64> {
            conversations.append(try world.direct(users[0], users[1], number: number))
        }
        conversations.sort()
        let all = Slot(rawValue: 0)...Slot(rawValue: 0x3FFF)
        let first = try world.ask.feeds.conversationsWithWork(slots: all, limit: 4)
        let rest = try world.ask.feeds.conversationsWithWork(
            slots: all, after: first.last, limit: 9)
        #expect(first + rest == conversations)
        let slot = conversations[3].slot
        let one = try world.ask.feeds.conversationsWithWork(slots: slot...slot, limit: 9)
        #expect(one == conversations.filter { $0.slot == slot })
    }
}
