import ChatEngine
import ChatModel
import Testing

extension World {
    /// Sends a call that asks to ring, and gives its seq.
    fileprivate mutating func ring(by user: UserID, in conversation: ConversationID) throws
        -> EntrySequence
    {
        let content = MessageContent(text: "Call", call: VoiceCall(rings: true, hasVideo: true))
        guard case .sent(let sent) = try submit(.send(content), by: user, in: conversation) else {
            throw Stop()
        }
        return sent.seq
    }

    fileprivate func shown(_ seq: EntrySequence, in conversation: ConversationID, to user: UserID)
        throws -> Entry?
    {
        try ask.page(of: conversation, asker: user, anchor: .newest, limit: 50)?.entries
            .first { $0.seq == seq }
    }

    /// Whether a new call rings.
    fileprivate mutating func rings(by user: UserID, in conversation: ConversationID) throws -> Bool
    {
        let seq = try ring(by: user, in: conversation)
        return try #require(try shown(seq, in: conversation, to: user)?.liveContent?.call).rings
    }
}

@Suite struct VoiceCallTests {
    private var world = World()
    private let ann = Make.user(1)
    private let bob = Make.user(2)
    private let eve = Make.user(3)
    private let talk = VoiceCallEnd(lengthMs: 61_000, participants: Make.users(2))

    private func call(_ seq: EntrySequence, in id: ConversationID) throws -> VoiceCall? {
        try world.shown(seq, in: id, to: bob)?.liveContent?.call
    }

    @Test("Below level 5 there are no calls")
    mutating func level() throws {
        world.level = .previous
        let group = try world.group([ann, bob])
        let seq = try world.write(by: ann, to: group)
        let content = MessageContent(text: "Call", call: VoiceCall(rings: false, hasVideo: false))
        for change in [MessageChange.send(content), .annotate(seq, .callEnd(talk))] {
            #expect(try world.submit(change, by: ann, in: group) == .refused(.olderNodes))
        }
    }

    @Test("A direct call rings once the callee has taken part or is a friend")
    mutating func direct() throws {
        let (first, second) = (try world.direct(ann, bob), try world.direct(ann, eve, number: 3))
        #expect(try !world.rings(by: ann, in: first))
        try world.write(by: bob, to: first)
        #expect(try world.rings(by: ann, in: first))
        try world.run(.people(.relate(pair: second, by: ann, peer: eve, .friend(true))))
        #expect(try !world.rings(by: ann, in: second))
        try world.run(.people(.relate(pair: second, by: eve, peer: ann, .friend(true))))
        #expect(try world.rings(by: ann, in: second))
    }

    @Test("A group rings up to 16 members, and never for a bot")
    mutating func groups() throws {
        let (full, large) = (
            try world.group(Make.users(16)), try world.group(Make.users(17), number: 2)
        )
        #expect(try world.rings(by: ann, in: full))
        #expect(try !world.rings(by: ann, in: large))
        let (small, bot) = (try world.group([ann, bob], number: 3), try world.bot(30))
        try world.add(bot, to: small)
        #expect(try !world.rings(by: bot, in: small))
        let end = MessageChange.annotate(try world.ring(by: ann, in: small), .callEnd(talk))
        #expect(try world.submit(end, by: bot, in: small).code == .permissionDenied)
    }

    @Test("Only the first end counts, names only members, and is nothing to read")
    mutating func ending() throws {
        let group = try world.group([ann, bob])
        let seq = try world.ring(by: ann, in: group)
        let asked = VoiceCallEnd(lengthMs: talk.lengthMs, participants: [ann, eve, bob, ann])
        for end in [asked, VoiceCallEnd()] {
            #expect(try world.submit(.annotate(seq, .callEnd(end)), by: ann, in: group).code == nil)
        }
        #expect(try call(seq, in: group)?.end == talk)
        let told = try world.shown(seq + 1, in: group, to: bob)
        #expect(told?.body == .annotation(target: seq, .callEnd(talk)))
        let view = try #require(try world.ask.conversation(group, asker: bob))
        #expect(view.state.head == seq + 1)
        #expect(view.state.unread == 1)
    }

    @Test("An edit neither makes a call nor changes one")
    mutating func edits() throws {
        let group = try world.group([ann, bob])
        let (plain, seq) = (try world.write(by: ann, to: group), try world.ring(by: ann, in: group))
        try world.submit(.annotate(seq, .callEnd(talk)), by: bob, in: group)
        let before = try call(seq, in: group)
        let content = MessageContent(text: "New", call: VoiceCall(rings: true, hasVideo: false))
        for target in [plain, seq] {
            #expect(try world.submit(.edit(target, content), by: ann, in: group).code == nil)
        }
        #expect(try call(plain, in: group) == nil)
        #expect(try call(seq, in: group) == before)
        let end = MessageChange.annotate(plain, .callEnd(talk))
        #expect(try world.submit(end, by: ann, in: group).code == .invalidArgument)
    }

    @Test("An erasure and an expiry remove the call and its end", arguments: [false, true])
    mutating func removal(isExpiry: Bool) throws {
        let group = try world.group([ann, bob])
        try world.run(.retention(group, .choose(by: ann, Retention(text: Lifetime(ms: 600_000)))))
        let seq = try world.ring(by: ann, in: group)
        func pass(minutes: Int) throws {
            for _ in 0..<minutes {
                world.nowMs += 60_000
                _ = try world.run([])
            }
        }
        try pass(minutes: 8)
        try world.submit(.annotate(seq, .callEnd(talk)), by: bob, in: group)
        // The length as a varint, and the number of participants.
        let trace: [UInt8] = [0xC8, 0xDC, 0x03, 2]
        #expect(world.holds(trace))
        if isExpiry {
            try pass(minutes: 5)
            let due = try world.ask.retention.dueRanges(in: group, received: 0, wallMs: world.nowMs)
            _ = try world.run(due.map(\.command))
        } else {
            try world.submit(.erase(seq), by: ann, in: group)
        }
        #expect(try call(seq, in: group) == nil)
        #expect(!world.holds(trace))
    }

    @Test("Whoever has left does not learn how a call ended")
    mutating func formerMember() throws {
        let group = try world.group([ann, bob])
        let seq = try world.ring(by: ann, in: group)
        try world.run(
            .conversation(.changeMembers(conversation: group, by: ann, users: [bob], role: nil)))
        try world.submit(.annotate(seq, .callEnd(talk)), by: ann, in: group)
        #expect(try call(seq, in: group) == VoiceCall(rings: true, hasVideo: true))
    }

    @Test("No import brings a call")
    mutating func imports() throws {
        let group = try world.group([ann, bob])
        let message = ImportedMessage(
            author: Author(user: ann, cid: Make.cid(1)), atMs: world.nowMs,
            content: MessageContent(text: "Call", call: VoiceCall(rings: true, hasVideo: false)))
        #expect(try world.run(.imported(group, .messages([message]))).code == .invalidArgument)
    }

    @Test("A ring is pushed only as one, for 45 s, and until its end")
    mutating func pushes() throws {
        world = try World(accounts: 3)
        let (group, device) = (try world.group([ann, bob]), Make.device(2))
        let subscription = PushSubscription(endpoint: "e", publicKey: [], secret: [], page: "")
        try world.run(.push(.subscribe(bob, device, subscription)))
        let seq = try world.ring(by: ann, in: group)
        let atMs = try #require(world.told.last).entry.atMs
        func push(afterMs: Milliseconds, isRing: Bool = true) throws -> Push? {
            try world.ask.push.push(
                of: group, seq...seq, to: bob, device, Make.names, isRing: isRing,
                nowMs: atMs + afterMs)
        }
        #expect(try push(afterMs: 0)?.ringsForMs == 45_000)
        #expect(try push(afterMs: 44_000)?.ringsForMs == 1_000)
        #expect(try push(afterMs: 45_001) == nil)
        #expect(try push(afterMs: 3_000, isRing: false) == nil)
        try world.submit(.annotate(seq, .callEnd(VoiceCallEnd())), by: ann, in: group)
        #expect(try push(afterMs: 1_000) == nil)
    }
}
