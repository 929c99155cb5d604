import ChatEngine
import ChatModel
import Testing

/// The order of a user's conversations, and their counts.
@Suite struct ListTests {
    @Test("The newest message comes first, whatever the size", arguments: [3, 256, 257, 300])
    func order(size: UInt64) throws {
        var world = World()
        let users = Make.users(size)
        let group = try world.group(users)
        let pair = try world.direct(users[0], users[1])
        for (newer, older) in [(pair, group), (group, pair), (pair, group)] {
            try world.send("hello", by: users[0], to: newer)
            try world.workOff()
            for user in users[..<2] {
                let listed = try world.ask.list.conversations(of: user).items.map(
                    \.state.conversation)
                #expect(listed == [newer, older])
            }
        }
    }

    @Test("Neither an own answer nor an erased message is unread", arguments: [2, 3, 256, 300])
    func unread(size: UInt64) throws {
        var world = World()
        let users = Make.users(size)
        let group = try world.group(users)
        let first = try world.send("one", by: users[0], to: group)
        try world.send("two", by: users[0], to: group)
        try world.send("an answer", by: users[1], to: group)
        #expect(try world.ask.changed(group, asker: users[1])?.unread == 2)
        let author = Author(user: users[0], cid: Make.cid(1))
        try world.run(.message(in: group, peer: nil, by: author, .erase(first.seq)))
        #expect(try world.ask.changed(group, asker: users[1])?.unread == 1)
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [users[1]], role: nil)))
        #expect(try world.ask.changed(group, asker: users[1])?.unread == 0)
    }

    @Test("A list has each conversation once, whether or not the user's shard has heard of it")
    func ownWrites() throws {
        var world = World { $0.changedMax = 70 }
        let users = Make.users(2)
        world.level = .second
        var all = try (1...5).map { try world.group(users, number: $0) }
        world.level = .third
        all += try (6...10).map { try world.group(users, number: $0) }
        try world.workOff()
        all += try (11...300).map { try world.group(users, number: $0) }
        #expect(try world.ask.exports.conversations(ever: users[1]) == all.sorted())
        var parts = [try world.ask.feeds.changes(for: users[1], since: .start)]
        while let last = parts.last?.last {
            parts.append(try world.ask.feeds.changes(for: users[1], since: .start, after: last))
        }
        #expect(parts.flatMap(\.changed).map(\.conversation) == all.sorted())
    }

    @Test("No number of other entries lifts a conversation", arguments: [1, 2, 3] as [UInt8])
    func quietEntries(level: UInt8) throws {
        var world = World()
        world.level = ShardLevel(rawValue: level)
        let users = Make.users(2)
        let group = try world.group(users)
        var activeAtMs = world.nowMs
        for round in 0..<60 {
            if round % 20 == 5 { activeAtMs = try world.send("x", by: users[0], to: group).atMs }
            world.nowMs += 10
            try world.run(
                .conversation(.setTitle(conversation: group, by: users[0], title: "\(round)")))
            let view = try #require(try world.ask.conversation(group, asker: users[1]))
            #expect(view.activeAtMs == activeAtMs && view.lastAtMs == world.nowMs)
        }
    }
}
