import ChatEngine
import ChatModel
import Testing

/// What keeps a block, a wrong limit or a wrong clock from costing anything.
@Suite struct RetentionSlipTests {
    private static let minute: Milliseconds = 60_000
    private static let day: Milliseconds = 86_400_000
    private let ann = Make.user(1)
    private let bob = Make.user(2)
    private var world = World()

    /// Lets time pass in the conversations' shard and in the meta shard.
    private mutating func pass(minutes: Int) throws {
        for _ in 0..<minutes {
            world.nowMs += Self.minute
            _ = try world.run([])
            try applyToMeta([])
        }
    }

    private mutating func applyToMeta(_ changes: [ServerChange]) throws {
        var engine = ChatEngine(shard: 0)
        let commands = changes.map { Command.people(.server($0)) }
        let batch = CommandBatch(stampMs: world.nowMs, level: world.level, commands)
        let applied = try engine.apply(batch, view: world.rows)
        try #require(applied.results.allSatisfy { $0 == .done })
        world.rows.apply(applied.batch)
    }

    private func policy(minutes: Milliseconds) -> RetentionPolicy {
        RetentionPolicy(maximum: Retention(text: Lifetime(ms: minutes * Self.minute)))
    }

    private func isDue(in conversation: ConversationID) throws -> Bool {
        try !world.ask.retention.dueRanges(in: conversation, received: 0, wallMs: world.nowMs)
            .isEmpty
    }

    @Test mutating func aStricterPolicyWaitsWhileTheEarlierOneGoesOn() throws {
        let (old, new) = (try world.group([ann]), try world.group([ann], number: 2))
        try applyToMeta([.setRetention(policy(minutes: 60))])
        try world.send("old", by: ann, to: old)
        try pass(minutes: 55)
        try world.send("new", by: ann, to: new)
        try applyToMeta([.delayRetention(policy(minutes: 1), byMs: 30 * Self.minute)])
        try applyToMeta([.delayRetention(policy(minutes: 2), byMs: 10 * Self.minute)])
        try pass(minutes: 29)
        #expect(try isDue(in: old) && !isDue(in: new))
        #expect(try world.ask.retention.dueRanges(in: new, received: 0, wallMs: .max / 2).isEmpty)
        try pass(minutes: 1)
        #expect(try isDue(in: new))
    }

    @Test mutating func onlyADelayOfZeroEndsOneThatIsRunning() throws {
        let group = try world.group([ann])
        try world.send("kept", by: ann, to: group)
        try applyToMeta([.delayRetention(policy(minutes: 1), byMs: Self.day)])
        try applyToMeta([.setRetention(policy(minutes: 1))])
        try pass(minutes: 2)
        #expect(try !isDue(in: group))
        try applyToMeta([.delayRetention(policy(minutes: 1), byMs: 0)])
        #expect(try isDue(in: group))
    }

    @Test mutating func aPolicyThatIsTakenBackInTimeErasesNothing() throws {
        let group = try world.group([ann])
        try world.send("kept", by: ann, to: group)
        for policy in [policy(minutes: 1), RetentionPolicy()] {
            try applyToMeta([.delayRetention(policy, byMs: 10 * Self.minute)])
            try pass(minutes: 9)
            #expect(try !isDue(in: group))
        }
        try pass(minutes: 10)
        #expect(try !isDue(in: group))
    }

    @Test mutating func aBlockedPersonLengthensWhatIsInForce() throws {
        let pair = try world.direct(ann, bob)
        let month = Lifetime(ms: 30 * Self.day)
        let policy = RetentionPolicy(standard: Retention(text: month, files: month))
        try world.run(.retention(pair, .choose(by: ann, Retention(text: .unlimited))))
        try world.run(.people(.relate(pair: pair, by: ann, peer: bob, .block(true))))
        try applyToMeta([.setRetention(policy)])
        let tries: [(Retention, ErrorCode?)] = [
            (Retention(), .permissionDenied), (Retention(text: .unlimited, files: month), nil),
        ]
        for (choice, code) in tries {
            let change = RetentionChange.chooseUnder(
                try world.ask.retention.retentionPolicy(), by: bob, choice)
            #expect(try world.run(.retention(pair, change)).code == code)
        }
    }

    @Test mutating func levelTwoKeepsItsRules() throws {
        world.level = .second
        let pair = try world.direct(ann, bob)
        try world.run(.retention(pair, .choose(by: ann, Retention(text: Lifetime(ms: 1_000)))))
        try world.run(.people(.relate(pair: pair, by: ann, peer: bob, .block(true))))
        let results = try world.run([
            .retention(pair, .choose(by: bob, Retention())), .retention(pair, .indexImports),
            .people(.server(.delayRetention(policy(minutes: 1), byMs: 1))),
        ])
        #expect(results.map(\.code) == [.permissionDenied, .unavailable, .unavailable])
    }

    @Test mutating func aGuestEndsWhenTheirStayHasPassedByBothTimes() throws {
        let (group, guest) = (try world.group([ann]), Make.user(9))
        var account = Account()
        account.kind = .guest(group, untilMs: world.nowMs + 60 * Self.minute)
        account.admissions = [Admission(group, .invitation(by: nil))]
        try world.run(.people(.admit(Make.account(9), account)))
        #expect(try !world.ask.chores.isOver(guest, nowMs: .max / 2))
        try world.doChores(of: guest)
        world.nowMs += 700 * Self.day
        try pass(minutes: 40)
        #expect(try !world.ask.chores.isOver(guest, nowMs: world.nowMs))
        try pass(minutes: 1)
        #expect(try world.ask.chores.isOver(guest, nowMs: world.nowMs))
    }

    @Test mutating func anInvitationOutlastsAClockThatWasAhead() throws {
        func invite(_ number: UInt64) throws -> InvitationID {
            var terms = Invitation.Terms()
            terms.expiresMs = world.nowMs + Self.day
            let id = InvitationID(high: 1, low: number)
            try world.change(.invite(Invitation(id: id, maker: nil, key: 0, terms: terms)))
            return id
        }
        let (first, rightMs) = (try invite(1), world.nowMs)
        world.nowMs += 700 * Self.day
        _ = try invite(2)
        #expect(try world.ask.admission.validInvitation(first, nowMs: rightMs) != nil)
    }
}
