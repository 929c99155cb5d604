import Bytes
import ChatEngine
import ChatModel
import Testing

@Suite struct InboxTests {
    private let users = Make.users(3)
    private var world = World()

    init() { world.lists = ListCache(shards: ShardMap(only: 3), bytesMax: 1 << 20) }

    private func inbox(of user: UserID, limit: Int, areUnread: Bool = false) throws -> [[InboxItem]]
    {
        var (parts, cursor) = ([[InboxItem]](), String?.none)
        repeat {
            let part = try world.ask.inbox.items(
                of: user, cursor: cursor, limit: limit, areUnread: areUnread)
            (parts, cursor) = (parts + [part.items], part.cursor)
        } while cursor != nil
        return parts
    }

    /// What the calls for single conversations give, for each in the list.
    private func askingEach(for user: UserID) throws -> [InboxItem] {
        let ask = ChatQueries(world.rows, shards: ShardMap(only: 3))
        return try ask.list.conversations(of: user).items.map(\.state.conversation).compactMap {
            let mentions = try ask.mentions.mentions(
                in: $0, asker: user, limit: 30, areUnread: true)
            let threads = try ask.threads.unreadThreads(in: $0, asker: user)
            let item = InboxItem(
                mentions: try #require(mentions),
                threads: threads?.threads.isEmpty == false ? threads : nil)
            return item.mentions.entries.isEmpty && item.threads == nil ? nil : item
        }
    }

    @Test(
        "The inbox is what asking each conversation gives", arguments: 1...3 as ClosedRange<UInt64>)
    mutating func againstEachConversation(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        func pick<Item>(_ items: [Item]) -> Item { items[Int(random.next() % UInt64(items.count))] }
        let groups = try (1...5).map { try world.group(users, number: $0) }
        var (counts, threadCount) = (Set<Int>(), 0)
        for step in 0..<250 {
            let (group, user, names) = (pick(groups), pick(users), pick([[], [pick(users)]]))
            let head = try #require(try world.ask.changed(group, asker: users[0])).head
            let seq = 1 + random.next() % head
            let link = ThreadLink(root: seq, isAlsoInConversation: pick([false, false, true]))
            let plain = MessageContent(text: "x", mentions: names)
            let reply = MessageContent(text: "x", mentions: names, thread: link)
            switch random.next() % 10 {
            case 0...3:
                try world.submit(.send(pick([plain, reply])), by: user, in: group)
            case 4: try world.submit(pick([.edit(seq, plain), .erase(seq)]), by: user, in: group)
            case 5: try world.run(.mark(conversation: group, user: user, delivered: 0, read: head))
            case 6: try world.mark(.conversation(delivered: 0, read: head), by: user, in: group)
            case 7: try world.mark(.mention(seq), by: user, in: group)
            case 8:
                let change = MarkChange.thread(
                    seq, read: head, isFollowing: pick([nil, true, false]))
                try world.mark(change, by: user, in: group)
            default:
                let role: Role? = pick([.member, .member, nil])
                try world.run(
                    .conversation(
                        .changeMembers(
                            conversation: group, by: users[0], users: [users[1]], role: role)))
            }
            let asker = pick(users)
            let (due, hint) = (try askingEach(for: asker), "seed \(seed), step \(step)")
            let unread = try inbox(of: asker, limit: 2, areUnread: true).flatMap(\.self)
            try #require(unread == due, "\(hint)")
            let all = try inbox(of: asker, limit: 50).flatMap(\.self)
            try #require(all.map(\.mentions.unread) == due.map(\.mentions.unread), "\(hint)")
            counts.insert(due.count)
            threadCount += due.count { $0.threads != nil }
        }
        #expect(counts.count > 3 && threadCount > 20, "seed \(seed)")
    }

    @Test("Mentions in threads below the read mark come first, and leave no hole when they are cut")
    mutating func belowTheMark() throws {
        let (ann, bob) = (users[0], users[1])
        let group = try world.group(users)
        let root = try world.write(by: ann, to: group)
        var hidden = try (0..<2).map { _ in
            try world.reply(to: root, by: ann, in: group, naming: [bob])
        }
        let read = try world.write(by: ann, to: group, naming: [bob])
        try world.mark(.conversation(delivered: 0, read: read), by: bob, in: group)
        let (done, last) = (
            try world.write(by: ann, to: group, naming: [bob]),
            try world.write(by: ann, to: group, naming: [bob])
        )
        try world.mark(.mention(done), by: bob, in: group)
        var page = try world.ask.inbox.items(of: bob).items[0].mentions
        #expect(page.entries.map(\.seq) == hidden + [done, last] && page.unread == hidden + [last])

        hidden += try (0..<30).map { _ in
            try world.reply(to: root, by: ann, in: group, naming: [bob])
        }
        try world.mark(.conversation(delivered: 0, read: hidden[31]), by: bob, in: group)
        try world.write(by: ann, to: group, naming: [bob])
        page = try world.ask.inbox.items(of: bob).items[0].mentions
        #expect(page.entries.map(\.seq) == Array(hidden.prefix(30)) && page.hasMoreAfter)
    }

    @Test("A part ends at the size of a page, and the next goes on from there")
    mutating func bytes() throws {
        let groups = try (1...12).map { try world.group(users, number: $0) }
        let long = MessageContent(text: String(repeating: "x", count: 4_000), mentions: [users[1]])
        for group in groups {
            for _ in 0..<15 { try world.submit(.send(long), by: users[0], in: group) }
        }
        let parts = try inbox(of: users[1], limit: 50)
        #expect(parts.count > 1)
        #expect(parts.joined().map(\.mentions.conversation) == groups.reversed())
        for part in parts {
            #expect(part.map(\.estimatedBytes).reduce(0, +) <= Limits.pageBytesMax)
        }
        #expect(try refusal { try world.ask.inbox.items(of: users[1], cursor: "!") } != nil)
    }

    @Test("The inbox reads as many rows among 200 conversations as among 10")
    func rowsRead() throws {
        func rowsRead(conversations: UInt64) throws -> Int {
            var world = World()
            world.lists = ListCache(shards: ShardMap(only: 3), bytesMax: 1 << 20)
            let groups = try (1...conversations).map { try world.group(users, number: $0) }
            for group in groups { try world.write(by: users[0], to: group) }
            try world.write(by: users[0], to: groups[1], naming: [users[1]])
            try world.workOff()
            #expect(try world.ask.inbox.items(of: users[1]).items.count == 1)
            try world.write(by: users[0], to: groups[0], naming: [users[1]])
            let rows = CountedRows(world.rows)
            let ask = ChatQueries(rows, lists: world.lists, shards: ShardMap(only: 3))
            let items = try ask.inbox.items(of: users[1]).items
            #expect(items.map(\.mentions.conversation) == [groups[0], groups[1]])
            return rows.count
        }
        #expect(try rowsRead(conversations: 200) == rowsRead(conversations: 10))
    }
}
