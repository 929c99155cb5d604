import ChatEngine
import ChatModel
import Testing

/// The rules of level 3 about groups, beside those of level 2, and what operators count.
@Suite struct ModerationTests {
    private let users = Make.users(4)
    private let group: ConversationID
    private var world: World

    init() throws {
        world = World()
        world.level = .second
        _ = try world.run((1...4).map { .user(.createAccount(Make.account($0))) })
        group = try world.group(users)
    }

    private func leave(_ user: UserID) -> Command {
        .conversation(.changeMembers(conversation: group, by: user, users: [user], role: nil))
    }

    private func owners() throws -> [String] {
        try world.ask.inventory.summary(of: group).people.map(\.username)
    }

    @Test("Level 2 refuses the new commands, and the erasure of somebody who has left")
    mutating func refused() throws {
        let seq = try world.send("mine", by: users[3], to: group).seq
        try world.run(leave(users[3]))
        let people: [PeopleCommand] = [
            .nameOwner(group, users[2]), .leave(group, users[0], heirs: []),
            .eraseReported(group, seq, of: users[3]),
        ]
        let erase = Command.message(
            in: group, peer: nil, by: Author(user: users[3], cid: Make.cid(1)), .erase(seq))
        let commands = [erase] + people.map(Command.people)
        #expect(
            try world.run(commands).map(\.code) == [.notFound] + people.map { _ in .unavailable })
        world.level = .third
        #expect(try world.run(commands).allSatisfy { $0.code == nil })
    }

    @Test("An admin inherits first from level 3 on", arguments: [ShardLevel.second, .third])
    mutating func adminsFirst(level: ShardLevel) throws {
        world.level = level
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [users[3]], role: .admin)))
        try world.run(leave(users[0]))
        #expect(try owners() == [level == .third ? "user4" : "user2"])
    }

    @Test("An heir who leaves between the look-up and the command is passed over")
    mutating func lateHeir() throws {
        world.level = .third
        try world.change(users[2], .setDisabled(true))
        let heirs = try world.ask.deletion.heirs(of: users[0], in: group)
        try world.run(leave(users[1]))
        try world.run(.people(.leave(group, users[0], heirs: heirs)))
        #expect(try owners() == ["user4"])
    }

    @Test("An imported account without owner inherits after those who can sign in")
    mutating func unclaimed() throws {
        var imported = Make.account(5)
        imported.credential = []
        try world.run(.people(.admit(imported, Account())))
        let other = try world.group([users[0], imported.user, users[1]], number: 2)
        #expect(try world.ask.deletion.heirs(of: users[0], in: other) == [users[1], imported.user])
    }

    @Test("The parts of a deletion's preview add up to what is erased")
    mutating func preview() throws {
        let other = try world.group([users[1], users[0]], number: 2)
        let sends = (0..<21_000).map { (number: UInt64) in
            let author = Author(user: users[number % 3 == 0 ? 0 : 1], cid: Make.cid(number))
            return Command.message(
                in: number % 50 == 0 ? other : group, peer: nil, by: author,
                .send(MessageContent(text: "x")))
        }
        _ = try world.run(sends)
        try world.run(.retention(other, .exempt(true)))
        try world.workOff()
        var (sum, parts) = (DeletionPreview(), 0)
        repeat {
            sum.add(
                try world.ask.deletion.deletionPreview(
                    of: users[0], erasesMessages: true, cursor: sum.cursor)
            )
            parts += 1
        } while sum.cursor != nil
        #expect(parts == 2 && sum.groups == 2 && sum.messages == 7_000)
        #expect(sum.exempt == [other.description: 140])
    }
}
