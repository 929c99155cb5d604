import ChatEngine
import ChatModel
import Testing

/// People in shards that the first release wrote.
@Suite struct PeopleLevelTests {
    private let users = Make.users(150)
    private var world = World()

    init() throws {
        world.level = .first
        _ = try world.run((1...150).map { .user(.createAccount(Make.account($0))) })
    }

    @Test("The first level refuses every kind of new command and writes nothing")
    mutating func refused() throws {
        let (user, group) = (users[0], try world.group([users[0]]))
        let people: [PeopleCommand] = [
            .admit(Make.account(200), Account()), .account(user, .signOut),
            .relate(pair: Make.conversation(2), by: user, peer: users[1], .block(true)),
            .join(users[1], Admission(group, .invitation(by: nil)), isGuest: false),
            .setOwn(group, user, nil), .eraseMessages(group, of: user),
            .server(.letMembersInvite(true)),
        ]
        let rules = [GroupRule.open(true), .adminsOnly(true)]
        let commands =
            people.map(Command.people)
            + rules.map { .conversation(.setRule(conversation: group, by: user, $0)) }
        let before = world.rows
        #expect(try world.run(commands).allSatisfy { $0 == .refused(.olderNodes) })
        #expect(world.rows == before)
        world.level = .second
        #expect(try world.run(commands).allSatisfy { $0 == .done })
    }

    @Test("An answered offer needs level 4, and shares a byte with the operator's right")
    mutating func offer() throws {
        let answer = Command.people(.account(users[0], .setEncryptionOffered(true)))
        world.level = .third
        #expect(try world.run(answer) == .refused(.olderNodes))
        world.level = .previous
        #expect(try world.run(answer) == .done)
        for isOperator in [true, false] {
            try world.change(users[0], .setOperator(isOperator))
            let account = try world.ask.account(users[0])
            #expect(account.wasOfferedEncryption && account.isOperator == isOperator)
        }
    }

    @Test("A restriction needs level 5, and no operator has one")
    mutating func restriction() throws {
        var restricted = Account()
        restricted.restriction = .imposed
        let commands: [Command] = [
            .people(.account(users[0], .setRestricted(true))),
            .people(.admit(Make.account(9), restricted)),
        ]
        world.level = .previous
        #expect(try world.run(commands).allSatisfy { $0 == .refused(.olderNodes) })
        world.level = .newest
        #expect(try world.run(commands).allSatisfy { $0 == .done })
        #expect(try world.change(users[0], .setOperator(true)).code == .conflict)
        try world.change(users[0], .setRestricted(false))
        try world.change(users[0], .setOperator(true))
        #expect(try world.change(users[0], .setRestricted(true)).code == .conflict)
        let account = try world.ask.account(users[0])
        #expect(account.restriction == .lifted && account.isOperator)
    }

    @Test("Earlier accounts enter the directory part by part, but deleted ones do not")
    mutating func listed() throws {
        #expect(try world.ask.accounts(Listing()).items == [])
        world.level = .second
        try world.change(users[0], .delete(erasesMessages: false))
        try world.run(
            .user(.updateProfile(user: users[1], change: ProfileChange(displayName: "Some"))))
        let slots = Slot(rawValue: 0)...Slot(rawValue: .max)
        var next: [UInt8]?
        for count in [64, 64, 20] {
            let found = try world.ask.oldData.unlistedUsers(slots: slots, from: next)
            #expect(found.users.count == count)
            _ = try world.run(found.users.map { .people(.account($0, .list)) })
            next = found.next
        }
        #expect(next == nil)
        #expect(try world.ask.oldData.unlistedUsers(slots: slots, from: nil).users == [])
        for query in ["", "some"] {
            let found = try world.ask.accounts(Listing(query: query, limit: 200))
            #expect(found.items.map(\.user.id).sorted() == users[1...].sorted())
        }
    }
}
