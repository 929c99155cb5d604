import ChatEngine
import ChatModel
import Testing

@Suite struct ImportTests {
    private let ann = Make.user(1)
    private let bob = Make.user(2)
    private let group = Make.conversation(1)
    private var world = World()

    init() throws { try open(members: [bob]) }

    private mutating func open(members: [UserID]) throws {
        let imported = ImportedConversation(
            kind: .group, title: "Hut", description: "", owner: ann, members: members, atMs: 100)
        #expect(try world.run(.imported(group, .open(imported))) == .done)
    }

    private func message(_ number: UInt64, _ text: String) -> ImportedMessage {
        ImportedMessage(
            author: Author(user: bob, cid: Make.cid(number)), atMs: 100 * number,
            content: MessageContent(text: text))
    }

    private var entries: [Entry] {
        get throws { try #require(try world.ask.page(of: group, asker: ann)).entries }
    }

    @Test mutating func historyKeepsItsTimesRepliesAndReactions() throws {
        var reply = message(2, "answer")
        (reply.replyTo, reply.editedAtMs, reply.isPinned) = (Make.cid(1), 250, true)
        reply.reactions = [.init(emoji: "👍", user: ann), .init(emoji: "👍", user: ann)]
        try world.run(.imported(group, .messages([message(1, "question"), reply])))
        #expect(world.told.isEmpty)
        #expect(try entries.map(\.atMs) == [100, 100, 100, 200])
        guard case .message(let shown) = try entries[3].body else { throw Stop() }
        #expect(shown.content.replyTo == 3 && shown.editedAtMs == 250)
        #expect(shown.reactions == [Reaction(emoji: "👍", count: 1, isMine: true)])
        #expect(try world.ask.conversation(group, asker: bob)?.pins == [4])
        #expect(try world.ask.conversation(group, asker: bob)?.state.unread == 0)
    }

    @Test mutating func aSecondImportBringsBackNeitherTheErasedNorThoseWhoLeft() throws {
        let command = Command.imported(group, .messages([message(1, "canary")]))
        try world.run(command)
        try world.run(
            .message(in: group, peer: nil, by: Author(user: ann, cid: Make.cid(9)), .erase(3)))
        try world.run(
            .conversation(.changeMembers(conversation: group, by: bob, users: [bob], role: nil)))
        let before = try entries
        try open(members: [bob])
        try world.run(command)
        #expect(try entries == before && !world.holds("canary".utf8))
    }

    @Test mutating func aFormerMemberReadsUpToTheirLastMessage() throws {
        var (last, later) = (message(1, "bye"), message(2, "secret"))
        (last.isFarewell, later.author) = (true, Author(user: ann, cid: Make.cid(2)))
        for one in [last, later] { try world.run(.imported(group, .messages([one]))) }
        #expect(try entries.map(\.atMs) == [100, 100, 100, 100, 200])
        #expect(try world.ask.page(of: group, asker: bob)?.entries.last?.seq == 4)
        try world.run(
            .conversation(.changeMembers(conversation: group, by: ann, users: [bob], role: .member))
        )
        let before = try entries
        try world.run(.imported(group, .messages([last])))
        #expect(try entries == before)
    }

    @Test mutating func oneBadMessageRefusesItsBatchWhole() throws {
        let result = try world.run(
            .imported(group, .messages([message(1, "good"), message(2, "")])))
        #expect(try result.code == .invalidArgument && entries.count == 2)
    }

    @Test mutating func anImportedAccountIsTakenOverOnce() throws {
        var new = Make.account(2)
        new.credential = []
        try world.run(.people(.admit(new, Account())))
        #expect(try world.ask.devices(bob).isEmpty && world.ask.credential(bob) == nil)
        #expect(try world.run(.people(.account(bob, .takeOver(credential: [1])))) == .done)
        #expect(try world.run(.people(.account(bob, .takeOver(credential: [2])))).code == .notFound)
        #expect(try world.ask.credential(bob) == [1])
    }

    @Test mutating func olderHistoryMovesAConversationNeitherUpNorDown() throws {
        let sent = try world.send("today", by: ann, to: group)
        for number: UInt64 in [2, 1] {
            let rename = Command.conversation(
                .setTitle(conversation: group, by: ann, title: "\(number)"))
            for command in [rename, .imported(group, .messages([message(number, "old")]))] {
                world.nowMs += 10
                try world.run(command)
                #expect(try world.ask.conversation(group, asker: bob)?.activeAtMs == sent.atMs)
            }
        }
    }
}
