import ChatEngine
import ChatModel
import Testing

@Suite struct RetentionTests {
    private static let minute: Milliseconds = 60_000
    private let ann = Make.user(1)
    private let bob = Make.user(2)
    private var world = World()
    private let group: ConversationID

    init() throws { group = try world.group([ann, bob]) }

    private mutating func choose(text: Lifetime? = nil, files: Lifetime? = nil) throws {
        let choice = Retention(text: text, files: files)
        #expect(try world.run(.retention(group, .choose(by: ann, choice))) == .done)
    }

    private mutating func pass(minutes: Int) throws {
        for _ in 0..<minutes {
            world.nowMs += Self.minute
            _ = try world.run([])
        }
    }

    private func due(received: EntrySequence = 0) throws -> [Command] {
        try world.ask.retention.dueRanges(in: group, received: received, wallMs: world.nowMs).map(
            \.command)
    }

    private mutating func sweep(received: EntrySequence = 0) throws {
        while case let commands = try due(received: received), !commands.isEmpty {
            try #require(try world.run(commands).allSatisfy { $0 == .done })
        }
    }

    private var state: ConversationView {
        get throws { try #require(try world.ask.conversation(group, asker: bob)) }
    }

    @Test mutating func messagesExpireByTheirAgeAndLeaveNoTrace() throws {
        let old = try world.send("old canary", by: ann, to: group)
        try world.run(
            .message(
                in: group, peer: nil, by: Author(user: ann, cid: Make.cid(1)),
                .edit(old.seq, MessageContent(text: "edited canary"))))
        try choose(text: Lifetime(ms: 10 * Self.minute))
        try pass(minutes: 6)
        let new = try world.send("new", by: ann, to: group)
        try pass(minutes: 3)
        #expect(try due().isEmpty)
        try pass(minutes: 1)
        try sweep()
        #expect(!world.holds("canary".utf8))
        #expect(try world.text(group, new.seq, asker: bob) == "new")
        #expect(try state.retention.expiredSeq == new.seq - 1)
        #expect(try state.state.unread == 1)
        #expect(try state.lastAtMs == new.atMs)
    }

    @Test mutating func expiryEntriesBegetNoOthers() throws {
        try choose(text: Lifetime(ms: Self.minute))
        for _ in 0..<600 { try world.send("hi", by: ann, to: group) }
        try pass(minutes: 2)
        try sweep()
        let head = try state.state.head
        try pass(minutes: 5)
        try sweep()
        #expect(try state.state.head == head && head == 3 + 600 + 3)
        #expect(try state.state.unread == 0)
    }

    @Test mutating func filesExpireWithoutTheirText() throws {
        let file = [MediaReference(blob: Make.blob(1), name: "canary.pdf")]
        let captioned = try world.send("caption", by: ann, to: group, media: file)
        try world.send("", by: ann, to: group, media: file)
        try choose(files: Lifetime(ms: Self.minute))
        try pass(minutes: 2)
        try sweep()
        #expect(!world.holds("canary".utf8))
        #expect(try world.ask.blobs.shownBlobs().isEmpty)
        #expect(try state.state.unread == 1)
        let edit = MessageChange.edit(captioned.seq, MessageContent(text: "still mine"))
        try world.run(.message(in: group, peer: nil, by: Author(user: ann, cid: Make.cid(1)), edit))
        #expect(try world.text(group, captioned.seq, asker: bob) == "still mine")
    }

    @Test(arguments: [10 * 365 * 86_400_000, -900_000] as [Int64])
    mutating func aClockThatLeapsChangesNoAge(by leapMs: Int64) throws {
        try choose(text: Lifetime(ms: 60 * Self.minute))
        let before = try world.send("before", by: ann, to: group)
        world.nowMs = Milliseconds(Int64(world.nowMs) + leapMs)
        let during = try world.send("during", by: ann, to: group)
        world.nowMs = Milliseconds(Int64(world.nowMs) - leapMs)
        try pass(minutes: 39)
        try sweep()
        #expect(try world.text(group, before.seq, asker: bob) == "before")
        try pass(minutes: 22)
        try sweep()
        #expect(try state.retention.expiredSeq >= during.seq)
    }

    @Test mutating func aRangeIsRefusedBeforeItsTimeAndAfterAnotherChoice() throws {
        try world.send("kept", by: ann, to: group)
        try choose(text: Lifetime(ms: 10 * Self.minute))
        let early = try world.ask.retention.dueRanges(in: group, received: 0, wallMs: .max / 2)
        #expect(try world.run(early.map(\.command)).map(\.code) == [.conflict])
        try pass(minutes: 11)
        let planned = try due()
        try choose(text: .unlimited)
        #expect(try world.run(planned).map(\.code) == [.conflict])
        #expect(world.holds("kept".utf8))
    }

    @Test mutating func whatIsReceivedGoesOnlyAsFarAsAllHaveRead() throws {
        try choose(text: Lifetime(endsWhenReceived: true))
        let first = try world.send("first", by: ann, to: group)
        try world.send("second", by: ann, to: group)
        #expect(try world.ask.retention.readByAll(in: group) == nil)
        try world.run(.mark(conversation: group, user: bob, delivered: .max, read: first.seq))
        try sweep(received: #require(try world.ask.retention.readByAll(in: group)))
        #expect(!world.holds("first".utf8) && world.holds("second".utf8))
    }

    @Test mutating func theMaximumBindsAllButTheExempt() throws {
        try world.send("held", by: ann, to: group)
        let minute = Retention(text: Lifetime(ms: Self.minute))
        try world.run(.people(.server(.setRetention(RetentionPolicy(maximum: minute)))))
        try choose(text: .unlimited)
        #expect(try state.retention.inForce == minute)
        try pass(minutes: 2)
        let planned = try due()
        try world.run(.retention(group, .exempt(true)))
        try choose(text: Lifetime(ms: 1_000))
        #expect(try world.run(planned).map(\.code) == [.conflict])
        #expect(try due().isEmpty && state.retention.inForce.isExempt)
        try world.run(.retention(group, .exempt(false)))
        try sweep()
        #expect(!world.holds("held".utf8))
    }

    @Test mutating func aChoiceInADirectConversationSparesTheHistoryForADay() throws {
        let pair = try world.direct(ann, bob)
        try world.send("from bob", by: bob, to: pair)
        try world.run(.retention(pair, .choose(by: ann, Retention(text: Lifetime(ms: 1_000)))))
        for (minutes, count) in [(23 * 60, 0), (61, 1)] {
            try pass(minutes: minutes)
            #expect(
                try world.ask.retention.dueRanges(in: pair, received: 0, wallMs: world.nowMs).count
                    == count)
        }
    }

    @Test mutating func aLeapUnderTheFirstReleaseMakesNoMessageOld() throws {
        world = World()
        world.level = .first
        _ = try world.group([ann, bob])
        try world.send("last week", by: ann, to: group)
        world.nowMs += 3_650 * 86_400_000
        _ = try world.run([])
        (world.nowMs, world.level) = (2_000_000, .newest)
        try choose(text: Lifetime(ms: 365 * 86_400_000))
        #expect(try due().isEmpty)
    }

    @Test mutating func onlyAdminsOfAGroupChoose() throws {
        let choice = Retention(text: Lifetime(ms: 1_000))
        #expect(
            try world.run(.retention(group, .choose(by: bob, choice))).code == .permissionDenied)
        #expect(
            try world.run(.retention(group, .choose(by: Make.user(9), choice))).code == .notFound)
        let pair = try world.direct(ann, bob)
        #expect(try world.run(.retention(pair, .choose(by: bob, choice))) == .done)
    }
}
