import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

@Suite struct MentionTests {
    private let ann = Make.user(1)
    private let bob = Make.user(2)
    private let cleo = Make.user(3)
    private var world: World
    private let group: ConversationID

    init() throws {
        world = try World(accounts: 3)
        group = try world.group([ann, bob])
    }

    private func count(of user: UserID) throws -> UInt64? {
        try world.ask.changed(group, asker: user)?.unreadMentions
    }

    private var rowCount: Int { world.rows.keyspaces.joined().count }

    @Test mutating func aMentionCountsHoweverManyMessagesFollow() throws {
        let seq = try world.write(by: bob, to: group, naming: [ann, ann, bob, cleo])
        for _ in 0..<101 { try world.send("more", by: bob, to: group) }
        #expect(try count(of: ann) == 1 && count(of: bob) == 0)
        #expect(try world.unreadMentions(of: ann, in: group) == [seq])
        #expect(try world.ask.mentions.mentions(in: group, asker: cleo) == nil)
    }

    @Test mutating func aMessageThatABackupHasLostMentionsNobody() throws {
        let lost = try world.write(by: bob, to: group, naming: [ann])
        let kept = try world.write(by: bob, to: group, naming: [ann])
        world.rows.put(.entries, KeySchema.entry(group, lost), nil)
        try world.mend(group)
        #expect(try world.unreadMentions(of: ann, in: group) == [kept])
    }

    @Test mutating func aReplyMentionsTheSenderOfItsOriginalOnce() throws {
        let question = try world.write(by: ann, to: group)
        let answer = try world.write(by: bob, to: group, naming: [ann], answering: question)
        guard case .message(let told) = world.told.first?.entry.body else { throw Stop() }
        #expect(try told.replyToUser == ann && count(of: ann) == 1)
        try world.submit(.edit(answer, MessageContent(text: "no name")), by: bob, in: group)
        #expect(try count(of: ann) == 1)
        try world.submit(.erase(answer), by: bob, in: group)
        #expect(try count(of: ann) == 0)
    }

    @Test mutating func aPlainMessageWritesOnlyItsEntryAndItsClientID() throws {
        try world.send("first", by: bob, to: group)
        let before = rowCount
        try world.send("second", by: bob, to: group)
        #expect(rowCount == before + 2)
        try world.write(by: bob, to: group, naming: [ann])
        #expect(rowCount == before + 5)
    }

    @Test mutating func pagesGoBothWaysAndKeepWhatIsRead() throws {
        let seqs = try (0..<5).map { _ in try world.write(by: bob, to: group, naming: [ann]) }
        try world.run(.mark(conversation: group, user: ann, delivered: 0, read: seqs[2]))
        func page(_ anchor: PageAnchor?) throws -> ([EntrySequence], Bool, Bool) {
            let page = try world.ask.mentions.mentions(
                in: group, asker: ann, anchor: anchor, limit: 2)
            guard let page else { throw Stop() }
            return (page.entries.map(\.seq), page.hasMoreBefore, page.hasMoreAfter)
        }
        #expect(try page(nil) == ([seqs[3], seqs[4]], true, false))
        #expect(try page(.after(0)) == ([seqs[0], seqs[1]], false, true))
        #expect(try page(.before(seqs[3])) == ([seqs[1], seqs[2]], true, true))
        #expect(try page(.before(.max)) == ([seqs[3], seqs[4]], true, false))
        #expect(try page(.after(.max)) == ([], true, false))
        #expect(try page(.before(0)) == ([], false, true))
    }

    @Test mutating func mentionsOfAnEarlierLevelAreIndexedInSteps() throws {
        world = World()
        world.level = .second
        _ = try world.group([ann, bob])
        let question = try world.write(by: ann, to: group)
        let read = try world.write(by: bob, to: group, naming: [ann])
        try world.run(.mark(conversation: group, user: ann, delivered: 0, read: read))
        let content = MessageContent(text: "x", replyTo: question)
        let replies = (1...2_100).map {
            let author = Author(user: bob, cid: Make.cid(UInt64($0)))
            return Command.message(in: group, peer: nil, by: author, .send(content))
        }
        _ = try world.run(replies)
        #expect(try count(of: ann) == 0)
        world.level = .third
        let position = try world.ask.feeds.feedPosition()
        while try world.searchEarlierMentions() {}
        #expect(try count(of: ann) == 100)
        #expect(try world.unreadMentions(of: ann, in: group).count == 2_100)
        try world.workOff()
        #expect(try world.ask.feeds.changes(for: ann, since: position).changed.count == 1)
        #expect(try !world.searchEarlierMentions())
    }

    @Test mutating func aPushIsOutdatedWithoutItsRootOrItsReaction() throws {
        let device = Make.device(1)
        let subscription = PushSubscription(endpoint: "e", publicKey: [], secret: [], page: "")
        try world.run(.push(.subscribe(ann, device, subscription)))
        func expectOutdated(by change: MessageChange, in id: ConversationID) throws {
            let seq = try #require(world.told.last).entry.seq
            let (earlier, nowMs) = (world.ask, world.nowMs)
            let found = try earlier.push.push(
                of: id, seq...seq, to: ann, device, Make.names, nowMs: nowMs)
            let push = try #require(found)
            func isCurrent() throws -> Bool {
                try world.ask.push.isCurrent(push, for: device, madeFrom: earlier, nowMs: nowMs)
            }
            #expect(try isCurrent())
            try #require(try world.submit(change, by: bob, in: id).code == nil)
            #expect(try !isCurrent())
        }
        let root = try world.write(by: bob, to: group)
        _ = try world.reply(to: root, by: bob, in: group, naming: [ann])
        try expectOutdated(by: .erase(root), in: group)
        let direct = try world.direct(ann, bob, number: 95)
        let own = try world.write(by: ann, to: direct)
        try world.submit(.annotate(own, .reaction("👍", isRemoved: false)), by: bob, in: direct)
        try expectOutdated(by: .annotate(own, .reaction("👍", isRemoved: true)), in: direct)
    }

    @Test mutating func aMutedGroupPushesRepliesAndAddedNames() throws {
        var muted = OwnSettings()
        muted.mutedUntilMs = .max
        try world.run(.people(.setOwn(group, ann, muted)))
        let subscription = PushSubscription(endpoint: "e", publicKey: [], secret: [], page: "")
        try world.run(.push(.subscribe(ann, Make.device(1), subscription)))
        func pushed() throws -> EntrySequence? {
            let seq = try #require(world.told.last).entry.seq
            let push = try world.ask.push.push(
                of: group, seq...seq, to: ann, Make.device(1), Make.names, nowMs: world.nowMs)
            guard case .message(let entry, _, _, _) = push?.content else { return nil }
            return entry.seq
        }
        let question = try world.write(by: ann, to: group)
        let plain = try world.write(by: bob, to: group)
        #expect(try pushed() == nil)
        let answer = try world.write(by: bob, to: group, answering: question)
        #expect(try pushed() == answer)
        try world.submit(
            .edit(plain, MessageContent(text: "a", mentions: [ann])), by: bob, in: group)
        #expect(try pushed() == plain)
        try world.submit(
            .edit(plain, MessageContent(text: "b", mentions: [ann])), by: bob, in: group)
        #expect(try pushed() == nil)
    }
}
