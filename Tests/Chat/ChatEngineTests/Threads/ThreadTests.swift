import ChatModel
import LSMTree
import Simulation
import Testing

@testable import ChatEngine

@Suite("Threads") struct ThreadTests {
    private let ann = Make.user(1)
    private let ben = Make.user(2)
    private let cleo = Make.user(3)
    private let dan = Make.user(4)
    private var world = World()
    private let group: ConversationID
    private let root: EntrySequence

    init() throws {
        group = try world.group([ann, ben, cleo])
        root = try world.write(by: ann, to: group)
    }

    private func message(_ seq: EntrySequence) throws -> Message {
        guard case .message(let message) = try world.entries(of: group)[Int(seq) - 1].body else {
            throw Stop()
        }
        return message
    }

    @Test("A reply to a reply joins its root, quotes the root for older clients, and stays there")
    mutating func link() throws {
        let first = try world.reply(to: root, by: ben, in: group)
        let second = try world.reply(to: first, by: cleo, in: group)
        let link = ThreadLink(root: root)
        #expect(
            try message(second).content
                == MessageContent(text: "reply", replyTo: root, thread: link))
        try world.submit(.edit(second, MessageContent(text: "other")), by: cleo, in: group)
        #expect(try message(second).content.thread == link)
        try world.submit(.erase(second), by: cleo, in: group)
        #expect(try message(second).content == MessageContent(text: "", thread: link))
    }

    @Test("A quote of a reply joins its thread, and a quote of the root stays a quote")
    mutating func olderClient() throws {
        let reply = try world.reply(to: root, by: ben, in: group)
        let quotes = try [reply, root].map { try world.write(by: cleo, to: group, answering: $0) }
        let joined = try message(quotes[0])
        #expect(joined.content.thread == ThreadLink(root: root, isAlsoInConversation: true))
        #expect(joined.replyToUser == ben)
        #expect(
            try message(quotes[1]).content.thread == nil)
    }

    @Test("Who asks in a thread hears the answer, also after reading the conversation")
    mutating func answer() throws {
        try world.reply(to: root, by: ben, in: group, "which pod?")
        let answer = try world.reply(to: root, by: ann, in: group)
        for user in [ben, cleo] {
            try world.mark(.conversation(delivered: 0, read: .max), by: user, in: group)
        }
        #expect(try world.counts(of: ben, in: group) == [0, 0, 1, 0])
        #expect(try world.counts(of: cleo, in: group) == [0, 0, 0, 0])
        #expect(
            try world.ask.threads.threads(of: [root], in: group, asker: cleo).map(\.unread) == [2])
        try world.mark(.thread(root, read: answer, isFollowing: nil), by: ben, in: group)
        #expect(
            world.events.contains {
                if case .own(ben, group, let own) = $0 { own.marksRevision == 1 } else { false }
            })
        #expect(try world.counts(of: ben, in: group) == [0, 0, 0, 0])
    }

    @Test("@everybody is a mention for all, and makes nobody follow")
    mutating func everybody() throws {
        try world.reply(to: root, by: ann, in: group, "look, @Everybody", naming: [ben, cleo])
        try world.reply(to: root, by: ann, in: group, "and @cleo", naming: [cleo])
        #expect(try world.counts(of: ben, in: group) == [1, 0, 0, 1])
        #expect(try world.counts(of: cleo, in: group) == [1, 0, 1, 2])
    }

    @Test("Followed replies count among more threads than are looked at one by one")
    mutating func manyThreads() throws {
        for number in 0..<80 {
            let root = try world.write(by: number % 8 == 0 ? cleo : ann, to: group)
            try world.reply(to: root, by: ben, in: group)
        }
        #expect(try world.counts(of: cleo, in: group) == [71, 0, 10, 0])
        try world.mark(.conversation(delivered: 0, read: .max), by: cleo, in: group)
        #expect(try world.counts(of: cleo, in: group) == [0, 0, 10, 0])
    }

    @Test("A newcomer writes in a thread whose root they cannot read, once they can read a reply")
    mutating func newcomer() throws {
        try world.reply(to: root, by: ben, in: group)
        try world.run(
            .conversation(.changeMembers(conversation: group, by: ann, users: [dan], role: .member))
        )
        #expect(throws: Stop.self) { try world.reply(to: root, by: dan, in: group) }
        #expect(
            try refusal { try world.ask.threads.thread(root, in: group, asker: dan) } == .notFound)
        let seen = try world.reply(to: root, by: cleo, in: group)
        let own = try world.reply(to: root, by: dan, in: group)
        let page = try #require(try world.ask.threads.thread(root, in: group, asker: dan))
        #expect(page.root == nil && page.entries.map(\.seq) == [seen, own])
        #expect(page.threads.map(\.writers) == [[dan, cleo]])
    }

    @Test("A thread of 10,000 replies opens, and is passed over, with few more rows than one of 30")
    mutating func longThread() throws {
        func rowsRead(afterMore count: Int) throws -> Int {
            for start in stride(from: 0, to: count, by: 500) {
                world.nowMs += 1_000
                let content = MessageContent(text: "x", thread: ThreadLink(root: root))
                _ = try world.run(
                    (start..<min(count, start + 500)).map {
                        let author = Author(
                            user: [ann, ben, cleo][$0 % 3],
                            cid: Make.cid(world.nowMs + UInt64($0 - start)))
                        return .message(in: group, peer: nil, by: author, .send(content))
                    })
            }
            try world.mark(.thread(root, read: .max, isFollowing: nil), by: ben, in: group)
            let ask = ChatQueries(CountedRows(world.rows))
            #expect(
                try ask.threads.thread(root, in: group, asker: ben, limit: 5)?.entries.count == 5)
            #expect(
                try ask.page(of: group, asker: ben, filter: EntryFilter(hasReplies: false))?.entries
                    .last?.seq == root)
            return ask.view.count
        }
        #expect(try rowsRead(afterMore: 30) + 20 >= rowsRead(afterMore: 9_970))
    }

    @Test("A mark that passes no reply reads as many rows as in a group without threads")
    mutating func usualMark() throws {
        func rowsRead() throws -> Int {
            let change = MarkChange.conversation(delivered: 0, read: .max)
            try world.mark(change, by: cleo, in: group)
            _ = try world.write(by: ann, to: group)
            let (rows, mark) = (
                CountedRows(world.rows), Command.markPart(conversation: group, user: cleo, change)
            )
            var engine = ChatEngine(shard: 3, limits: world.limits)
            _ = try engine.apply(
                CommandBatch(stampMs: world.nowMs, level: .newest, [mark]), view: rows)
            return rows.count
        }
        let without = try rowsRead()
        for _ in 0..<3 {
            let other = try world.write(by: ann, to: group)
            try world.reply(to: other, by: ben, in: group)
        }
        #expect(try rowsRead() == without)
    }

    @Test("A reply writes as many rows for 50 followers as for two")
    mutating func followers() throws {
        func writes() throws -> Int {
            let content = MessageContent(text: "x", thread: ThreadLink(root: root))
            let send = Command.message(
                in: group, peer: nil, by: Author(user: ben, cid: Make.cid(1)), .send(content))
            var engine = ChatEngine(shard: 3, limits: world.limits)
            return try engine.apply(
                CommandBatch(stampMs: world.nowMs, level: .newest, [send]), view: world.rows
            ).batch.count
        }
        try world.reply(to: root, by: ben, in: group)
        let (few, others) = (try writes(), (10..<60).map(Make.user))
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: ann, users: others, role: .member)))
        try world.reply(to: root, by: ben, in: group, naming: others)
        #expect(try writes() == few)
    }

    @Test("The rows of a thread go with its conversation, and come back from its entries")
    mutating func rows() throws {
        for user in [ben, cleo] {
            try world.reply(to: root, by: user, in: group, also: user == cleo)
        }
        let prefixes = KeySchema.threadIndexes(group)
        func rows(_ view: some RowView, _ prefixes: [[UInt8]]) throws -> [[UInt8]] {
            var found: [[UInt8]] = []
            for prefix in prefixes {
                try view.scan(.conversations, prefix: prefix) {
                    found.append(prefix + $0 + $1)
                    return true
                }
            }
            return found
        }
        let whole = try rows(world.rows, prefixes)
        var damaged = world
        for row in world.rows.keyspaces[Int(Keyspace.conversations.rawValue)]
        where prefixes.contains(where: row.key.starts) {
            damaged.rows.put(.conversations, row.key, nil)
        }
        try damaged.offline { offline in
            var mending = ConversationMending(group, in: offline, atMs: world.nowMs)
            _ = try mending.run(isTouched: true, hasAllEntries: true, listers: [])
            #expect(try rows(offline.queries.view, prefixes) == whole && whole.count == 6)
        }
        try world.run(.people(.delete(group, by: ann)))
        while let step = try world.ask.retention.duePurge(of: group) { try world.run(step.command) }
        let marks = [KeySchema.threadMarks(group, root), KeySchema.followed(group, ben)]
        // The newest run holds nothing but seqs, and stays like the head.
        #expect(try rows(world.rows, prefixes + marks).count == 1)
    }

    @Test("Imported replies form a thread that is read, and whose writers follow it")
    mutating func imported() throws {
        let said: [(UserID, UInt64?)] = [(ann, nil), (ben, 1), (cleo, 2)]
        let messages = said.enumerated().map { place, said in
            var message = ImportedMessage(
                author: Author(user: said.0, cid: Make.cid(UInt64(place + 1))), atMs: 5,
                content: MessageContent(text: "old"))
            (message.replyTo, message.isInThread) = (said.1.map(Make.cid), said.1 != nil)
            return message
        }
        for _ in 0..<2 { try world.run(.imported(group, .messages(messages))) }
        #expect(
            try world.ask.threads.threads(of: [root + 1], in: group, asker: ben).map(\.replyCount)
                == [2])
        #expect(try world.counts(of: ben, in: group) == [1, 0, 0, 0])
        try world.reply(to: root + 1, by: ann, in: group)
        #expect(try world.counts(of: ben, in: group) == [1, 0, 1, 0])
    }

    @Test("An owner opens the past to present members, and to those who come or return later")
    mutating func openPast() throws {
        let late = Make.user(5)
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: ann, users: [dan, late], role: .member)))
        try world.run(
            .conversation(.changeMembers(conversation: group, by: late, users: [late], role: nil)))
        #expect(
            try world.run(.conversation(.setRule(conversation: group, by: ben, .openPast))).code
                == .permissionDenied)
        #expect(try world.text(group, root, asker: dan) == nil)
        try world.run(.conversation(.setRule(conversation: group, by: ann, .openPast)))
        #expect(world.told.map(\.entry.body) == [.settings(title: nil, rule: .openPast)])
        #expect(try world.text(group, root, asker: dan) == "hello")
        #expect(try world.text(group, root, asker: late) == nil)
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: ann, users: [late], role: .member)))
        #expect(try world.text(group, root, asker: late) == "hello")
        #expect(try world.counts(of: dan, in: group) == [0, 0, 0, 0])
    }

    @Test("Where only admins write, a switch lets members write in threads and nowhere else")
    mutating func announcements() throws {
        func set(_ rule: GroupRule, by user: UserID) -> Command {
            .conversation(.setRule(conversation: group, by: user, rule))
        }
        let (on, off) = (set(.membersReply(true), by: ann), set(.membersReply(false), by: ann))
        let (bens, quiet) = (set(.membersReply(true), by: ben), set(.adminsOnly(true), by: ann))
        let (earlier, text) = (try world.write(by: ben, to: group), MessageContent(text: "other"))
        try world.run(quiet)
        #expect(try world.submit(.reply(to: root), by: ben, in: group).code == .permissionDenied)
        #expect(try world.run(bens).code == .permissionDenied)
        #expect(on.terms.level == .newest)
        try world.run(on)
        let reply = try world.reply(to: root, by: ben, in: group)
        #expect(try world.submit(.edit(reply, text), by: ben, in: group).code == nil)
        let outside: [MessageChange] = [
            .send(text), .reply(to: root, also: true), .edit(earlier, text),
            .send(MessageContent(text: "a quote is also in the conversation", replyTo: reply)),
        ]
        for change in outside {
            #expect(try world.submit(change, by: ben, in: group).code == .permissionDenied)
        }
        #expect(try world.ask.mayType(ben, in: group, isReply: true))
        #expect(try !world.ask.mayType(ben, in: group))
        try world.run(off)
        #expect(try world.submit(.edit(reply, text), by: ben, in: group).code == .permissionDenied)
    }

    @Test("A thread is named by its root only to those who read it, and until it is erased")
    mutating func naming() throws {
        try world.run(
            .conversation(.changeMembers(conversation: group, by: ann, users: [dan], role: .member))
        )
        let seq = try world.reply(to: root, by: ben, in: group)
        let reply = try world.entries(of: group)[Int(seq) - 1]
        #expect(try world.ask.root(of: reply, asker: cleo)?.seq == root)
        #expect(try world.ask.root(of: reply, asker: dan) == nil)
        try world.submit(.erase(root), by: ann, in: group)
        #expect(try world.ask.root(of: reply, asker: cleo) == nil)
    }

    @Test("A list shows the newest message of the conversation, not a reaction or a hidden reply")
    mutating func lastMessage() throws {
        let newest = try world.write(by: ben, to: group)
        #expect(try world.ask.changed(group, asker: cleo)?.lastMessage == nil)
        try world.submit(.annotate(root, .reaction("👍", isRemoved: false)), by: ben, in: group)
        for _ in 0..<70 { try world.reply(to: root, by: ben, in: group) }
        #expect(try world.ask.changed(group, asker: cleo)?.lastMessage?.seq == newest)
        try world.submit(.erase(newest), by: ben, in: group)
        #expect(try world.ask.changed(group, asker: cleo)?.lastMessage?.seq == root)
    }

    @Test("Below level 4, nothing that came with threads is applied")
    func olderNodes() throws {
        var world = World()
        world.level = .third
        let group = try world.group([ann, ben])
        let root = try world.write(by: ann, to: group)
        let reply = MessageContent(text: "x", thread: ThreadLink(root: root))
        var (own, open) = (
            OwnSettings(),
            ImportedConversation(
                kind: .group, title: "x", description: "", owner: ann, members: [], atMs: 1)
        )
        (own.unreadFrom, open.isOpen) = (root, true)
        let commands: [Command] = [
            .message(in: group, peer: nil, by: Author(user: ben, cid: Make.cid(1)), .send(reply)),
            .markPart(conversation: group, user: ben, .mention(root)),
            .conversation(.setRule(conversation: group, by: ann, .openPast)),
            .people(.setOwn(group, ben, own)), .imported(Make.conversation(9), .open(open)),
        ]
        #expect(commands.allSatisfy { $0.terms.level == .previous })
        #expect(try world.run(commands).allSatisfy { $0 == .refused(.olderNodes) })
    }
}
