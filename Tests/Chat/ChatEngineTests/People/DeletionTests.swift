import ChatEngine
import ChatModel
import Testing

/// What the model's runs are too small for, or do not look at.
@Suite struct DeletionTests {
    private let anna = Make.user(1)
    private let bert = Make.user(2)
    private let group: ConversationID
    private var world: World

    init() throws {
        world = try World(accounts: 2)
        group = try world.group([anna, bert])
    }

    private mutating func deleteAnna() throws {
        try world.change(anna, .delete(erasesMessages: true))
        try world.doChores(of: anna, besides: [group])
    }

    @Test("No row keeps a name, a draft or a message, though the group had not reached the list")
    mutating func nothingLeft() throws {
        try world.run(
            .user(.updateProfile(user: anna, change: ProfileChange(displayName: "A canary"))))
        try world.run(.user(.openDevice(user: anna, device: Make.device(5), name: "canary")))
        try world.send("canary", by: anna, to: group)
        var own = OwnSettings()
        own.draft = "canary"
        try world.run(.people(.setOwn(group, anna, own)))
        try deleteAnna()
        #expect(["canary", "user1", "user2"].filter { world.holds($0.utf8) } == ["user2"])
    }

    @Test("One command erases at most 100 messages and looks at no more than 1,000 entries")
    mutating func longConversation() throws {
        let sends = (1...1_200 as ClosedRange<UInt64>).map { number in
            let user = number <= 150 || number == 1_200 ? anna : bert
            let author = Author(user: user, cid: Make.cid(number))
            return Command.message(
                in: group, peer: nil, by: author, .send(MessageContent(text: "x")))
        }
        _ = try world.run(sends)
        try world.change(anna, .delete(erasesMessages: true))
        for count in [100, 50, 1] {
            _ = try world.run(world.ask.chores.chores(of: anna, besides: [group]))
            #expect(world.told.compactMap(\.entry.body.target).count == count)
        }
        #expect(try world.ask.chores.chores(of: anna, besides: [group]) == [])
        // Somebody who came late, even twice, needs only one.
        let late = Make.user(3)
        for _ in 1...2 {
            try world.run(
                .people(.join(late, Admission(group, .invitation(by: nil)), isGuest: false)))
            try world.send("x", by: late, to: group)
            try world.run(
                .conversation(
                    .changeMembers(conversation: group, by: late, users: [late], role: nil)))
        }
        try world.run(.people(.eraseMessages(group, of: late)))
        #expect(world.told.count == 2)
    }

    @Test("Many groups are left in several rounds")
    mutating func manyGroups() throws {
        let groups = try (2...70).map { try world.group([anna], number: $0) }
        try world.workOff()
        try world.change(anna, .delete(erasesMessages: false))
        #expect(try world.doChores(of: anna) == 2)
        #expect(try groups.filter { try world.ask.isMember(anna, of: $0) } == [])
    }

    @Test("Finishing earlier chores leaves those of a deletion due")
    mutating func overtaken() throws {
        try world.change(anna, .setWriters(.nobody))
        world.nowMs = try #require(try world.ask.account(anna).choreDueMs)
        try deleteAnna()
        try world.change(anna, .finishChores(dueMs: world.nowMs))
        #expect(try world.ask.chores.usersWithChores(in: 3, nowMs: .max).users == [anna])
    }

    @Test("Chores wait for their time, unless a clock that was far ahead has set it")
    mutating func clockAhead() throws {
        let nowMs = world.nowMs
        try world.change(bert, .setWriters(.nobody))
        world.nowMs += 86_400_000
        try deleteAnna()
        #expect(try world.ask.chores.usersWithChores(in: 3, nowMs: nowMs).users == [anna])
    }

    @Test("Chores that stay due do not hold up those behind them")
    func stuckChores() throws {
        var crowd = try World(accounts: 70)
        let users = (1...70).map { Make.user($0) }
        for user in users { try crowd.change(user, .setWriters(.nobody)) }
        // At time 0, they are due because they lie too far ahead.
        for nowMs in [0, crowd.nowMs + 60_000] {
            let first = try crowd.ask.chores.usersWithChores(in: 3, nowMs: nowMs)
            let second = try crowd.ask.chores.usersWithChores(
                in: 3, nowMs: nowMs, after: first.last)
            #expect(first.users.count == 64 && second.last == nil)
            #expect((first.users + second.users).sorted() == users.sorted())
        }
    }

    @Test("Members who were away hear of a deleted account, though it has left their group")
    mutating func formerMember() throws {
        try world.run(
            .conversation(.changeMembers(conversation: group, by: anna, users: [anna], role: nil)))
        try world.workOff()
        #expect(try world.ask.relations.acquaintances(of: bert, among: [anna]) == [])
        try deleteAnna()
        #expect(try world.ask.relations.acquaintances(of: bert, among: [anna]) == [anna])
    }

    @Test("The link that an uploader was given ends with their account")
    mutating func uploads() throws {
        let record = BlobRecord(
            blob: Make.blob(1), contentHash: [1], uploader: anna, type: "a/b", size: 1)
        try world.run(.blob(.registerBlob(record)))
        #expect(try world.ask.blobs.mayLoad(nil, record.blob))
        try deleteAnna()
        #expect(try !world.ask.blobs.mayLoad(nil, record.blob))
    }
}
