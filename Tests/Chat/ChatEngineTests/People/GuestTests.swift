import ChatEngine
import ChatModel
import Testing

@Suite struct GuestTests {
    private let users = Make.users(3)
    private let guest = Make.user(9)
    private let untilMs: Milliseconds = 2_000_000
    private let group: ConversationID
    private var world: World

    init() throws {
        world = try World(accounts: 3)
        group = try world.group([users[0]])
        var new = Make.account(9, shownAs: "Gus")
        new.credential = []
        var account = Account()
        account.kind = .guest(group, untilMs: untilMs)
        account.admissions = [Admission(group, .invitation(by: users[0]))]
        try world.run(.people(.admit(new, account)))
        try world.doChores(of: guest)
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [users[1]], role: .member))
        )
        try world.workOff()
    }

    @Test("A guest has no password and knows only the people of their conversation")
    func reach() throws {
        #expect(try world.ask.credential(guest) == nil)
        let known = try (users + [guest]).compactMap { try world.ask.user($0, asker: guest)?.id }
        #expect(known == [users[0], users[1], guest])
    }

    @Test("A guest's end stays due after their first chores, and their messages keep the name")
    mutating func end() throws {
        let sent = try world.send("hello", by: guest, to: group)
        try world.change(guest, .finishChores(dueMs: 1_030_000))
        for nowMs in [world.nowMs, untilMs - 1] {
            #expect(try world.ask.chores.usersWithChores(in: 3, nowMs: nowMs).users == [])
        }
        #expect(try world.ask.chores.usersWithChores(in: 3, nowMs: untilMs + 1).users == [guest])
        world.nowMs = untilMs - 1
        #expect(try world.change(guest, .endGuest).code == .conflict)
        world.nowMs = untilMs
        try world.change(guest, .endGuest)
        try world.doChores(of: guest)
        #expect(try world.ask.devices(guest).isEmpty && !world.ask.isMember(guest, of: group))
        #expect(try world.ask.user(guest)?.displayName == "Gus")
        #expect(try world.text(group, sent.seq, asker: users[0]) == "hello")
        try world.change(guest, .finishChores(dueMs: untilMs + 30_000))
        #expect(try world.ask.chores.usersWithChores(in: 3, nowMs: .max).users == [])
    }

    @Test("A guest inherits a group last, and cannot open it")
    mutating func heir() throws {
        for (user, role) in zip(users, [Role.member, .owner]) {
            try world.run(
                .conversation(
                    .changeMembers(conversation: group, by: user, users: [user], role: nil)))
            #expect(try world.ask.conversation(group, asker: guest)?.role == role)
        }
        let opened = try world.run(
            .conversation(.setRule(conversation: group, by: guest, .open(true))))
        #expect(opened.code == .permissionDenied)
    }
}
