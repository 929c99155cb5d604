import Bytes
import ChatModel
import Testing

@testable import ChatEngine

/// Compares all counts and pages of threads with a scan of the entries.
@Suite struct ThreadModelTests {
    private let users = Make.users(4)
    private var world = World()
    private var random = SplitMix64(seed: 0)
    private var model = DumbThreads([], isDirect: false)
    private var room = Make.conversation(1)

    /// Every third conversation is a direct one. In every second, what all have read expires. The
    /// last release writes the first steps. Later, backlogs also move by tiny steps.
    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    mutating func countsAndPagesAreThoseOfAScan(seed: UInt64) throws {
        random = SplitMix64(seed: seed)
        let isDirect = seed % 3 == 0
        world.level = .previous
        room = try isDirect ? world.direct(users[0], users[1]) : world.group(Array(users.prefix(3)))
        model = DumbThreads(isDirect ? Array(users.prefix(2)) : [], isDirect: isDirect)
        let lifetime = seed % 2 == 0 ? Lifetime(endsWhenReceived: true) : Lifetime(ms: 7_200_000)
        try world.run(.retention(room, .choose(by: users[0], Retention(text: lifetime))))
        world.nowMs += 2 * 86_400_000
        model.take(try world.entries(of: room))
        var sums: [UInt64] = [0, 0, 0, 0]
        for step in 0..<450 {
            if step == 100 { world.level = .newest }
            try change()
            if step >= 100, step % 3 == 0 { try settle(users[number(0...3)]) }
            model.take(try world.entries(of: room))
            let hint: Comment = "seed \(seed), step \(step)"
            for user in users where model.members[user] != nil {
                let (due, state) = (
                    model.due(user), try #require(try world.ask.changed(room, asker: user))
                )
                try #require(try world.counts(of: user, in: room) == due.counts, hint)
                try #require((Int(state.unread), Int(state.unreadMentions)) == due.older, hint)
                sums = zip(sums, due.counts).map(+)
            }
            guard step % 5 == 0, case let user = users[number(0...3)], model.members[user] != nil
            else { continue }
            try checkThatCountsLeadSomewhere(user, hint)
            try checkPages(user, hint)
            try checkWhatIsRead(user, hint)
        }
        #expect(sums.allSatisfy { $0 > 50 }, "seed \(seed): \(sums)")
    }

    private mutating func number(_ range: ClosedRange<Int>) -> Int {
        Int.random(in: range, using: &random)
    }

    /// Many of these are refused, which must change nothing either.
    private mutating func change() throws {
        let (user, head) = (users[number(0...(model.isDirect ? 1 : 3))], model.entries.count)
        let entry = model.entries[number(max(1, head - 20)...head) - 1]
        let names = number(0...2) == 0 ? [users[number(0...3)]] : []
        let quote = number(0...3) == 0 ? EntrySequence(number(max(1, head - 10)...head)) : nil
        switch number(0...29) {
        case 0...3:
            try world.submit(
                .send(MessageContent(text: "x", replyTo: quote, mentions: names)), by: user,
                in: room)
        case 4...14:
            // Some name the root, which may be long out of sight.
            let root = number(0...1) == 0 ? entry.body.thread?.root ?? entry.seq : entry.seq
            let link = ThreadLink(root: root, isAlsoInConversation: number(0...4) == 0)
            let content = MessageContent(text: "x", replyTo: quote, mentions: names, thread: link)
            try world.submit(.send(content), by: user, in: room)
        case 15, 16:
            try world.submit(
                .edit(entry.seq, MessageContent(text: "y", mentions: names)), by: entry.from,
                in: room)
        case 17: try world.submit(.erase(entry.seq), by: entry.from, in: room)
        case 18...25: try mark(entry, by: user)
        case 26 where user != users[0] && number(0...1) == 0:
            try world.run(
                .conversation(
                    .changeMembers(conversation: room, by: user, users: [user], role: nil)))
        case 26, 27:
            try world.run(
                .conversation(
                    .changeMembers(conversation: room, by: users[0], users: [user], role: .member)))
        case 28: try expire()
        default:
            try world.run(
                .conversation(
                    .setRule(conversation: room, by: users[0], .openHistory(number(0...2) == 0))))
            world.engine = ChatEngine(shard: world.engine.shard, limits: world.limits)
        }
    }

    private mutating func mark(_ entry: Entry, by user: UserID) throws {
        guard var member = model.members[user], member.isPresent else { return }
        let (seq, head) = (entry.seq, EntrySequence(model.entries.count))
        let root = entry.body.thread?.root ?? seq
        switch number(0...9) {
        case 0:
            // An older client.
            try world.run(.mark(conversation: room, user: user, delivered: 0, read: seq))
            (member.read, member.threadsRead) = (
                max(member.read, seq), max(member.threadsRead, seq)
            )
        case 1...4:
            try world.mark(.conversation(delivered: 0, read: seq), by: user, in: room)
            member.read = max(member.read, seq)
        case 5:
            try world.mark(.mention(seq), by: user, in: room)
            if model.called(by: entry).contains(user) { member.done.insert(seq) }
        default:
            let isFollowing = [nil, nil, true, false][number(0...3)]
            let change = MarkChange.thread(root, read: seq, isFollowing: isFollowing)
            guard try world.mark(change, by: user, in: room) == .done else { return }
            member.readIn[root] = max(member.readIn[root] ?? 0, isFollowing == false ? head : seq)
            if let isFollowing {
                member.follows[root] = .some(
                    isFollowing ? model.followsAfter(user, root) ?? head : nil)
            }
        }
        model.members[user] = member
    }

    private mutating func expire() throws {
        world.nowMs += 15 * 60_000
        let read = try world.ask.retention.readByAll(in: room) ?? 0
        for due in users.map(model.due) {
            try #require((due.messages + due.replies + due.replyMentions).allSatisfy { $0 > read })
        }
        _ = try world.run(
            world.ask.retention.dueRanges(in: room, received: read, wallMs: world.nowMs).map(
                \.command))
    }

    private func checkThatCountsLeadSomewhere(_ user: UserID, _ hint: Comment) throws {
        let due = model.due(user)
        let listed = try #require(try world.ask.threads.unreadThreads(in: room, asker: user))
            .threads
        let seqs = due.replies + due.replyMentions
        #expect(
            Set(listed.map(\.root))
                == Set(seqs.compactMap { model.entries[Int($0) - 1].body.thread?.root }), hint)
        #expect(
            listed.reduce(0) { $0 + ($1.isFollowing ? Int($1.unread) : 0) } == due.replies.count,
            hint)
        for seq in seqs {
            let page = try world.ask.threads.thread(
                seq, in: room, asker: user, anchor: .around(seq), limit: 1)
            #expect(page?.entries.map(\.seq) == [seq], hint)
        }
        let mentions = try world.ask.mentions.mentions(
            in: room, asker: user, limit: 200, areUnread: true)
        #expect(mentions?.unread == (due.mentions + due.replyMentions).sorted(), hint)
        var cleared = world
        cleared.engine = ChatEngine(shard: world.engine.shard, limits: world.limits)
        try cleared.run(.mark(conversation: room, user: user, delivered: 0, read: .max))
        #expect(try cleared.counts(of: user, in: room) == [0, 0, 0, 0], hint)
    }

    private mutating func settle(_ user: UserID) throws {
        let bounds = SettlingBounds(
            lagMin: 1, looksMax: number(1...4), entriesMax: number(1...30), leftMax: number(1...4))
        try world.settle(for: user, in: room, bounds)
    }

    private func checkWhatIsRead(_ user: UserID, _ hint: Comment) throws {
        guard let (seq, marks) = try world.readWithThreads(by: user, in: room) else { return }
        let due = model.due(user)
        let first = (due.replies + due.replyMentions).min() ?? .max
        #expect(seq == min(first - 1, marks.read), hint)
        guard world.level == .previous, let threads = marks.threads else { return }
        // The last release must be able to use this row.
        #expect(threads == .init(read: threads.read, settled: threads.followed.settled), hint)
        #expect(threads.followed.settled <= seq, hint)
    }

    private func checkPages(_ user: UserID, _ hint: Comment) throws {
        let readable = try walk {
            try world.ask.page(of: room, asker: user, anchor: $0, limit: 200)
        }
        let expiredSeq = try #require(try world.ask.conversation(room, asker: user)).retention
            .expiredSeq
        let seqs = Set(readable.map(\.seq))
        func replies(to root: EntrySequence) -> [EntrySequence] {
            model.replies(to: root).map(\.seq).filter(seqs.contains)
        }
        let due = readable.filter { entry in
            guard entry.body.isHiddenReply, let root = entry.body.thread?.root else { return true }
            return (root <= expiredSeq || !seqs.contains(root))
                && replies(to: root).first == entry.seq
        }
        var threads: [ThreadView] = []
        for isReversed in [false, true] {
            let found = try walk(isReversed: isReversed) {
                let page = try world.ask.page(
                    of: room, asker: user, anchor: $0, limit: 7,
                    filter: EntryFilter(hasReplies: false))
                threads += page?.threads ?? []
                return page
            }
            // A hidden reply that was dropped may stand in the page as an expired message.
            #expect(
                found.filter { $0.seq > expiredSeq } == due.filter { $0.seq > expiredSeq }, hint)
        }
        let roots = Set(readable.compactMap(\.body.thread?.root)).filter {
            !replies(to: $0).isEmpty
        }
        #expect(Set(threads.map(\.root)) == roots, hint)
        for thread in threads {
            let all = replies(to: thread.root)
            #expect((Int(thread.replyCount), thread.lastSeq) == (all.count, all.last), hint)
        }
        for root in roots.sorted().suffix(3) {
            let found = try walk(isReversed: root % 2 == 0) {
                try world.ask.threads.thread(root, in: room, asker: user, anchor: $0, limit: 2)
            }
            #expect(found.map(\.seq) == replies(to: root), hint)
        }
    }

    /// The entries of all pages, ascending.
    private func walk(isReversed: Bool = false, _ ask: (PageAnchor) throws -> PageView?) throws
        -> [Entry]
    {
        var (all, anchor): ([Entry], PageAnchor) = ([], isReversed ? .newest : .after(0))
        while let page = try ask(anchor) {
            all = isReversed ? page.entries + all : all + page.entries
            guard page.hasMore else { break }
            let edge =
                isReversed
                ? page.covered?.lowerBound ?? all.first?.seq
                : page.covered?.upperBound ?? all.last?.seq
            anchor = try isReversed ? .before(#require(edge)) : .after(#require(edge))
        }
        return all
    }
}
