import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

@Suite struct ConversationDeletionTests {
    private let ann = Make.user(1)
    private let bob = Make.user(2)
    private let cleo = Make.user(3)
    private var world: World
    private let group: ConversationID

    init() throws {
        world = try World(accounts: 3)
        group = try world.group([ann, bob, cleo])
    }

    /// Does the steps that retention would, and gives their number.
    @discardableResult
    private mutating func purge() throws -> Int {
        var steps = 0
        let all = Slot(rawValue: 0)...Slot(rawValue: 0x3FFF)
        while let id = try world.ask.retention.retained(in: all, after: nil, limit: 1).first {
            let step = try #require(try world.ask.retention.duePurge(of: id))
            try #require(try world.run(step.command) == .done)
            steps += 1
        }
        return steps
    }

    @Test mutating func nothingThatAnybodyWroteStays() throws {
        for title in ["canary one", "canary two"] {
            try world.run(.conversation(.setTitle(conversation: group, by: ann, title: title)))
        }
        try world.run(.conversation(.setRule(conversation: group, by: ann, .open(true))))
        let profile = GroupProfile(description: "canary")
        try world.run(.conversation(.setGroupProfile(conversation: group, by: ann, profile)))
        var draft = OwnSettings()
        draft.draft = "canary"
        try world.run(.people(.setOwn(group, bob, draft)))
        for _ in 0..<300 { try world.send("canary", by: bob, to: group) }
        try world.submit(.edit(10, MessageContent(text: "canary too")), by: bob, in: group)
        try world.run(
            .conversation(.changeMembers(conversation: group, by: cleo, users: [cleo], role: nil)))
        try world.workOff()
        let position = try world.ask.feeds.feedPosition()
        #expect(try world.run(.people(.delete(group, by: ann))) == .done)
        #expect(world.told.map(\.audience) == [[ann, bob].sorted()])
        for user in [ann, bob, cleo] {
            #expect(try world.ask.page(of: group, asker: user)?.entries.count == 1)
            #expect(try world.ask.list.conversations(of: user).items.isEmpty)
            #expect(try world.ask.list.conversations(of: user, haveLeft: true).items.isEmpty)
            let changed = try world.ask.feeds.changes(for: user, since: position).changed
            #expect(changed.map(\.isDeleted) == [true] && changed.map(\.hasLeft) == [true])
        }
        #expect(try purge() == 2 && !world.holds("canary".utf8))
        try world.workOff()
        #expect(try [ann, bob, cleo].compactMap(world.ask.feeds.feedProblem) == [])
    }

    @Test mutating func aRepeatedStepBlanksNothingMore() throws {
        for _ in 0..<300 { try world.send("canary", by: bob, to: group) }
        try world.run(.people(.delete(group, by: ann)))
        let step = try #require(try world.ask.retention.duePurge(of: group))
        #expect(try world.run(step.command) == .done)
        #expect(try world.run(step.command).code == .conflict)
        #expect(try purge() == 1)
    }

    @Test mutating func onlyAnOwnerMayAndNotAgainstAnExemption() throws {
        try world.run(
            .conversation(.changeMembers(conversation: group, by: ann, users: [bob], role: .admin)))
        #expect(try world.run(.people(.delete(group, by: bob))).code == .permissionDenied)
        #expect(try world.run(.people(.delete(group, by: Make.user(9)))).code == .notFound)
        #expect(try world.run(.people(.purge(group, upTo: 0))).code == .conflict)
        try world.run(.retention(group, .exempt(true)))
        #expect(try world.run(.people(.delete(group, by: ann))).code == .conflict)
    }

    @Test mutating func accessEndsBeforeTheRowsOfALargeGroupHaveFollowed() throws {
        let many = Array(Make.users(1_200).dropFirst(3))
        for part in [many.prefix(600), many.dropFirst(600)] {
            try world.run(
                .conversation(
                    .changeMembers(conversation: group, by: ann, users: Array(part), role: .member))
            )
        }
        let last = try #require(many.max())
        let seq = try world.send("canary", by: last, to: group).seq
        let webhook = UserID(high: .max, low: 1)
        try world.run(
            .conversation(.changeMembers(conversation: group, by: ann, users: [last], role: .admin))
        )
        #expect(try world.run(.program(.addWebhook(group, webhook, by: last))) == .done)
        try world.workOff()
        try world.run(.people(.delete(group, by: ann)))
        #expect(try world.run(.program(.removeWebhook(group, webhook, by: last))).code == .notFound)
        let second = try #require(many.filter { $0 != last }.max())
        #expect(try world.ask.relations.contacts(of: second, among: [last]).isEmpty)
        #expect(try world.text(group, seq, asker: last) == nil)
        #expect(try world.ask.search.readable(group, by: last)?.stretches.contains(seq) != true)
        #expect(try world.ask.members(of: group, asker: last) == nil)
        #expect(
            try world.submit(.send(MessageContent(text: "x")), by: last, in: group).code
                == .notFound)
        #expect(try world.submit(.erase(seq), by: last, in: group).code == .notFound)
        #expect(try world.run(.people(.nameOwner(group, last))).code == .conflict)
        #expect(try world.run(.retention(group, .exempt(true))).code == .notFound)
        try purge()
        #expect(!world.holds("canary".utf8))
    }
}
