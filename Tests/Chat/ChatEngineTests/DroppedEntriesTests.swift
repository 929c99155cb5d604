import Bytes
import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

@Suite("Dropping the tombstones of expired messages")
struct DroppedEntriesTests {
    private let ann = Make.user(1)
    private let bob = Make.user(2)
    private let cat = Make.user(3)
    private var world = World()
    private let group: ConversationID

    init() throws { group = try world.group([ann, bob]) }

    /// Messages that expire after a minute, among edits, erasures, reactions and a newcomer.
    private mutating func fill(_ count: UInt64 = 700) throws {
        for number in 1...count {
            let user = number % 3 == 0 ? bob : ann
            let seq = try world.send("canary \(number)", by: user, to: group, cid: number).seq
            let change: MessageChange? =
                switch number % 50 {
                case 7: .edit(seq, MessageContent(text: "canary"))
                case 8: .erase(seq)
                case 9: .annotate(seq, .reaction("👍", isRemoved: false))
                default: nil
                }
            if let change {
                try world.run(
                    .message(
                        in: group, peer: nil, by: Author(user: user, cid: Make.cid(number << 32)),
                        change))
            }
            if number == 300 {
                try world.run(
                    .conversation(
                        .changeMembers(conversation: group, by: ann, users: [cat], role: .member)))
            }
        }
        try world.run(.retention(group, .choose(by: ann, Retention(text: Lifetime(ms: 60_000)))))
        world.nowMs += 120_000
        _ = try world.run([])
    }

    private mutating func sweep() throws {
        var last: [Command] = []
        for _ in 0..<50 {
            let due = try world.ask.retention.dueRanges(in: group, received: 0, wallMs: world.nowMs)
            // An old level keeps its tombstones, so the request to drop them never ends.
            if due.isEmpty || world.level < .previous && due.map(\.command) == last { return }
            last = due.map(\.command)
            try #require(try world.run(due.map(\.command)).allSatisfy { $0 == .done })
        }
        Issue.record("expiry does not end")
    }

    private func entries() throws -> [Entry] {
        var entries: [Entry] = []
        while let page = try world.ask.page(
            of: group, asker: bob, anchor: .after(entries.last?.seq ?? 0)), !page.entries.isEmpty
        {
            entries += page.entries
        }
        return entries
    }

    private var rowCount: Int {
        [Keyspace.entries, .conversations].reduce(0) {
            $0 + world.rows.keyspaces[Int($1.rawValue)].count
        }
    }

    @Test(
        "Pages keep every seq and count, and the entries about members",
        arguments: [ShardLevel.previous, .third])
    mutating func pages(expiredAt level: ShardLevel) throws {
        world = World()
        world.level = level
        _ = try world.group([ann, bob])
        try fill(2_000)
        let before = try entries()
        try sweep()
        #expect((rowCount > 4_000) == (level == .third))
        world.level = .previous
        _ = try world.run([])
        try sweep()
        #expect(rowCount < 250 && !world.holds("canary".utf8))
        let after = try entries()
        #expect(after.map(\.seq) == Array(1...UInt64(after.count)))
        for (old, new) in zip(before, after) {
            #expect(old.m == new.m && old.body.isMessage == new.body.isMessage)
            if case .membership = old.body { #expect(old == new) }
            if case .message(let message) = new.body { #expect(message.isErased) }
        }
    }

    @Test("A retry and a repeated import revive nothing, and a dropped message can be answered")
    mutating func repeats() throws {
        let old = ImportedMessage(
            author: Author(user: ann, cid: Make.cid(9_999)), atMs: 5,
            content: MessageContent(text: "canary"))
        try world.run(.imported(group, .messages([old])))
        try fill()
        try sweep()
        let count = try entries().count
        try world.run(.imported(group, .messages([old])))
        let again = try world.send("canary 1", by: ann, to: group, cid: 1)
        #expect(try again.isDuplicate && entries().count == count && !world.holds("canary".utf8))
        let author = Author(user: ann, cid: Make.cid(10_000))
        #expect(
            try world.run(.message(in: group, peer: nil, by: author, .erase(again.seq))).code
                == .gone)
        let reply = MessageContent(text: "late", replyTo: again.seq)
        #expect(try world.run(.message(in: group, peer: nil, by: author, .send(reply))).code == nil)
    }

    @Test(
        "The unread count is right wherever a mark goes", arguments: [0, 100, 513, 760] as [UInt64])
    mutating func unread(read: UInt64) throws {
        try fill()
        try sweep()
        for number in 0..<1_500 {
            try world.send("new", by: number % 3 == 0 ? bob : ann, to: group)
        }
        try world.run(.mark(conversation: group, user: bob, delivered: 0, read: read))
        let head = try #require(try entries().last).seq
        try world.run(.mark(conversation: group, user: bob, delivered: 0, read: head - 1_200))
        #expect(try world.ask.conversation(group, asker: bob)?.state.unread == 800)
    }

    @Test("A restore erases dropped messages in older rows, but not later ones with their seqs")
    mutating func restores() throws {
        try fill()
        let (older, first) = (world, try #require(try entries().first(where: \.body.isMessage)))
        try sweep()
        var (noted, erasures, writer) = (Erasures(), Erasures(), ByteWriter())
        try world.offline { try $0.noteErasures(in: &noted) }
        noted.write(to: &writer)
        noted.writeDropped(to: &writer)
        try ByteReader.readAll(writer.bytes) {
            try erasures.add(from: &$0)
            try erasures.addDropped(from: &$0)
        }
        #expect(erasures == noted && writer.count < 2_500)
        #expect(try older.offline { try ($0.enforce(erasures), $0.erasedCount()) } == (686, 700))
        #expect(try world.offline { try $0.erasedCount() } == 700)
        var later = first
        later.atMs = world.nowMs
        #expect(erasures.wouldChange(first) && !erasures.wouldChange(later))
    }

    @Test("A repair takes dropped entries for no loss, but notices a lost one among them")
    mutating func repairs() throws {
        try fill()
        try sweep()
        func mend() throws -> ConversationMending.Result {
            try world.offline {
                var mending = ConversationMending(group, in: $0, atMs: world.nowMs)
                return try mending.run(isTouched: true, hasAllEntries: false, listers: [])
            }
        }
        #expect(try !mend().isInconsistent)
        let joined = try #require(
            try entries().last { if case .membership = $0.body { true } else { false } })
        world.rows.put(.entries, KeySchema.entry(group, joined.seq), nil)
        #expect(try mend().isInconsistent && mend().lostMessageCount == 0)
    }

    @Test("A repair keeps the members when the rows of dropped entries are lost with theirs")
    mutating func lostRows() throws {
        try fill()
        try sweep()
        let before = try #require(try world.ask.view.head(group))
        world.rows.put(.conversations, KeySchema.dropped(group, from: 257), nil)
        world.rows.put(.conversations, KeySchema.member(group, ann), nil)
        try world.offline { rows in
            var mending = ConversationMending(group, in: rows, atMs: world.nowMs)
            let result = try mending.run(isTouched: true, hasAllEntries: true, listers: [])
            let view = rows.queries.view
            #expect(result.lostMessageCount == 0 && result.isRebuilt)
            #expect(try view.member(group, ann)?.role == .owner)
            #expect(try view.head(group)?.memberCount == before.memberCount)
            #expect(try view.existingEntry(group, 300).entry.seq == 300)
        }
    }

    @Test("A deleted conversation drops its tombstones too")
    mutating func deletion() throws {
        try fill(1_000)
        try world.run(.people(.delete(group, by: ann)))
        while let step = try world.ask.retention.duePurge(of: group) { try world.run(step.command) }
        #expect(rowCount < 120 && !world.holds("canary".utf8))
    }
}
