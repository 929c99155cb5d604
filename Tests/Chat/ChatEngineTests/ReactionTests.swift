import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

@Suite struct ReactionTests {
    let users = Make.users(3)

    private func react(
        _ emoji: String, by user: UserID, to seq: EntrySequence, in group: ConversationID,
        isRemoved: Bool = false, _ world: inout World
    ) throws -> ErrorCode? {
        world.nowMs += 1
        return try world.run(
            .message(
                in: group, peer: nil, by: Author(user: user, cid: Make.cid(world.nowMs)),
                .annotate(seq, .reaction(emoji, isRemoved: isRemoved)))
        ).code
    }

    private func reactions(
        _ seq: EntrySequence, in group: ConversationID, for user: UserID, _ world: World
    ) throws -> [Reaction] {
        let page = try world.ask.page(of: group, asker: user, anchor: .around(seq), limit: 1)
        guard case .message(let message)? = page?.entries.first?.body else { throw Stop() }
        return message.reactions
    }

    @Test("A message counts its reactions and tells each reader which are theirs")
    func counts() throws {
        var world = World()
        let group = try world.group(users)
        let seq = try world.send("lunch?", by: users[0], to: group).seq
        #expect(try react("👍", by: users[1], to: seq, in: group, &world) == nil)
        #expect(world.told.map(\.audience) == [users.sorted()])
        #expect(
            world.told.first?.entry.body
                == .annotation(target: seq, .reaction("👍", isRemoved: false)))
        #expect(try react("👍", by: users[2], to: seq, in: group, &world) == nil)
        #expect(try react("🎉", by: users[2], to: seq, in: group, &world) == nil)
        #expect(
            try reactions(seq, in: group, for: users[1], world) == [
                Reaction(emoji: "👍", count: 2, isMine: true), Reaction(emoji: "🎉", count: 1),
            ])
        #expect(
            try react("👍", by: users[1], to: seq, in: group, isRemoved: true, &world) == nil)
        #expect(
            try react("🎉", by: users[2], to: seq, in: group, isRemoved: true, &world) == nil)
        #expect(
            try reactions(seq, in: group, for: users[1], world) == [Reaction(emoji: "👍", count: 1)])
        #expect(try world.text(group, seq, asker: users[1]) == "lunch?")
    }

    @Test("The same reaction twice and one that is not there are refused")
    func refusals() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        let seq = try world.send("hi", by: users[0], to: group).seq
        for emoji in ["👍", "🎉"] {
            #expect(try react(emoji, by: users[1], to: seq, in: group, &world) == nil)
        }
        #expect(try react("👍", by: users[1], to: seq, in: group, &world) == .conflict)
        #expect(
            try react("👍", by: users[0], to: seq, in: group, isRemoved: true, &world) == .conflict)
        #expect(try react("👍", by: users[0], to: 1, in: group, &world) == .invalidArgument)
        #expect(try react("👍", by: users[2], to: seq, in: group, &world) == .notFound)
        #expect(try react("👍", by: users[0], to: seq, in: group, &world) == nil)
        #expect(try reactions(seq, in: group, for: users[0], world).map(\.count) == [2, 1])
    }

    @Test("A member puts ten emoji on a message, and all together fifty")
    func limits() throws {
        var world = World()
        let users = Make.users(6)
        let group = try world.group(users)
        let seq = try world.send("hi", by: users[0], to: group).seq
        let faces = (0x1F600..<0x1F632 as Range<UInt32>).compactMap { Unicode.Scalar($0) }
        for (place, face) in faces.enumerated() {
            #expect(try react("\(face)", by: users[place / 10], to: seq, in: group, &world) == nil)
        }
        #expect(try react("😀", by: users[1], to: seq, in: group, &world) == .conflict)
        #expect(try react("👍", by: users[5], to: seq, in: group, &world) == .conflict)
        #expect(try react("😀", by: users[5], to: seq, in: group, &world) == nil)
    }

    @Test("Those who left see no reaction from later, and those who came back see all")
    func left() throws {
        var world = World()
        let group = try world.group(users)
        let seq = try world.send("hi", by: users[0], to: group).seq
        #expect(try react("👍", by: users[2], to: seq, in: group, &world) == nil)
        func change(_ role: Role?) throws {
            try world.run(
                .conversation(
                    .changeMembers(
                        conversation: group, by: users[0], users: [users[2]], role: role)))
        }
        try change(nil)
        #expect(try reactions(seq, in: group, for: users[2], world).map(\.count) == [1])
        #expect(try react("👍", by: users[1], to: seq, in: group, &world) == nil)
        #expect(try reactions(seq, in: group, for: users[2], world).isEmpty)
        try change(.member)
        let all = [Reaction(emoji: "👍", count: 2, isMine: true)]
        #expect(try reactions(seq, in: group, for: users[2], world) == all)
    }

    @Test("An edit keeps reactions; erasing a message takes them with it")
    func changes() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        let seq = try world.send("hi", by: users[0], to: group).seq
        #expect(try react("👍", by: users[1], to: seq, in: group, &world) == nil)
        let author = { Author(user: users[0], cid: Make.cid($0)) }
        try world.run(
            .message(
                in: group, peer: nil, by: author(1), .edit(seq, MessageContent(text: "hello"))))
        #expect(try reactions(seq, in: group, for: users[0], world).map(\.emoji) == ["👍"])
        try world.run(.message(in: group, peer: nil, by: author(2), .erase(seq)))
        #expect(try reactions(seq, in: group, for: users[0], world).isEmpty)
        let key = KeySchema.reactions(group, to: seq)
        #expect(try world.rows.get(.conversations, key) == nil)
        let own = KeySchema.ownReactions(group, by: users[1], to: seq)
        #expect(try world.rows.get(.conversations, own) == nil)
        #expect(try react("👍", by: users[1], to: seq, in: group, &world) == .gone)
    }
}
