import Bytes
import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

/// The answers where histories are longer than a walk, and partly older than their indexes.
@Suite struct LongHistoryTests {
    private let users = Make.users(4)
    private let group = Make.conversation(1)
    private var world = World()
    private var random = SplitMix64(seed: 0)
    private var living: [EntrySequence] = []

    private mutating func number(_ range: Range<Int>) -> Int {
        Int.random(in: range, using: &random)
    }

    /// A few hundred entries of one kind, or a single notice.
    private mutating func burst() throws {
        let (count, users, living) = (2 * number(1..<120), users, living)
        let target = living[number(0..<living.count)]
        switch number(0..<8) {
        case 0: self.living += try world.submit(count, in: group) { (users[$0 % 3], .text()) }
        case 1:
            self.living += try world.submit(count, in: group) {
                (users[$0 % 2], .reply(to: target))
            }
        case 2, 3: try world.submit(2 * count, in: group) { (users[1], .toggle(target, $0)) }
        case 4:
            try world.submit(2 * count, in: group) {
                (users[1], $0 % 2 == 0 ? .reply(to: target) : .toggle(target, $0 / 2))
            }
        case 5:
            let gone = Array(living.dropFirst().shuffled(using: &random).prefix(count))
            try world.submit(gone.count, in: group) { (users[0], .erase(gone[$0])) }
            self.living.removeAll(where: Set(gone).contains)
        case 6:
            let role: Role? = try world.ask.isMember(users[3], of: group) ? nil : .member
            try world.run(
                .conversation(
                    .changeMembers(conversation: group, by: users[0], users: [users[3]], role: role)
                ))
        default:
            let messages = (0..<count / 2).prefix(60).map {
                let cid = ClientMessageID(high: world.nowMs, low: UInt64($0))
                return ImportedMessage(
                    author: Author(user: users[$0 % 3], cid: cid), atMs: 5,
                    content: MessageContent(text: "old"))
            }
            world.nowMs += 1
            try world.run(.imported(group, .messages(messages)))
        }
    }

    private func check(_ hint: Comment) throws {
        let all = try world.entries(of: group)
        for user in users.prefix(3) {
            let state = try #require(try world.ask.changed(group, asker: user))
            let unread = all.filter {
                $0.seq > state.read && $0.from != user && $0.livingMessage != nil && $0.atMs > 5
            }
            #expect(Int(state.unread) == unread.count, hint)
            #expect(
                Int(state.threads?.unread ?? state.unread)
                    == unread.count { !$0.body.isHiddenReply }, hint)
        }
        for (place, user) in [users[0], users[3]].enumerated() {
            guard let state = try world.ask.changed(group, asker: user) else { continue }
            let roots = try world.walk(
                group, as: user, EntryFilter(hasReplies: false), isReversed: true, limit: 200)
            let filter = EntryFilter(hasReplies: false, hasChanges: false)
            for isReversed in [false, true] {
                let found = try world.walk(
                    group, as: user, filter, isReversed: isReversed, limit: 20 + 70 * place)
                #expect(found.map(\.seq) == roots.filter { !$0.isChange }.map(\.seq), hint)
            }
            let newest = roots.filter { $0.body.isMessage && !$0.body.isHiddenReply }.suffix(64)
                .last { $0.livingMessage != nil }
            if newest?.seq != state.head { #expect(state.lastMessage?.seq == newest?.seq, hint) }
        }
        let filter = EntryFilter(hasChanges: false)
        let found = try world.walk(group, as: users[0], filter, isReversed: true, limit: 150)
        #expect(found.map(\.seq) == all.filter { !$0.isChange }.map(\.seq), hint)
    }

    /// The first third of each history is written by the last release.
    @Test(arguments: 1...2 as ClosedRange<UInt64>)
    mutating func countsAndPagesAreThoseOfAScan(seed: UInt64) throws {
        random = SplitMix64(seed: seed)
        world.level = .previous
        _ = try world.group(Array(users.prefix(3)))
        living = [try world.write(by: users[1], to: group)]
        for step in 0..<45 {
            if step == 15 {
                #expect(try shortcuts().isEmpty)
                world.level = .newest
            }
            if step == 30 {
                let head = try #require(try world.rows.head(group))
                try world.mark(
                    .conversation(delivered: 0, read: head.seq - 900), by: users[2], in: group)
            }
            try burst()
        }
        try check("seed \(seed)")
        #expect(try !shortcuts().isEmpty)
    }

    private func shortcuts() throws -> [[UInt8]] {
        world.rows.keyspaces[Int(Keyspace.conversations.rawValue)].map(\.key).filter {
            KeySchema.shortcuts(group).contains(where: $0.starts)
        }
    }

    @Test("Tallies go with the entries that are dropped")
    mutating func dropping() throws {
        _ = try world.group(Array(users.prefix(3)))
        let users = users
        let seqs = try world.submit(600, in: group) { (users[$0 % 2], .text()) }
        try world.submit(600, in: group) { (users[0], .erase(seqs[$0])) }
        let root = try world.write(by: users[0], to: group)
        try world.submit(3, in: group) { _ in (users[1], .reply(to: root, also: true)) }
        let tallies = KeySchema.shortcuts(group)[2...]
        for prefix in tallies { #expect(try shortcuts().contains { $0.starts(with: prefix) }) }
        try world.run(.people(.delete(group, by: users[0])))
        while let step = try world.ask.retention.duePurge(of: group) { try world.run(step.command) }
        for prefix in tallies { #expect(try !shortcuts().contains { $0.starts(with: prefix) }) }
    }

    @Test("One reply behind many that the last release has seen read counts once")
    mutating func heldBack() throws {
        let (ann, ben) = (users[0], users[1])
        world.level = .previous
        _ = try world.group([ann, ben])
        let roots = try world.submit(1_100, in: group) { _ in (ann, .text()) }
        try world.submit(1_100, in: group) { (ben, .reply(to: roots[$0], naming: [ann])) }
        try world.read(threads: roots[1...], by: ann, in: group)
        try world.mark(.conversation(delivered: 0, read: .max), by: ann, in: group)
        world.level = .newest
        #expect(try world.counts(of: ann, in: group) == [0, 0, 1, 1])
        let listed = try world.ask.threads.unreadThreads(in: group, asker: ann)
        #expect(listed?.threads.map(\.root) == [roots[0]] && listed?.hasMore == false)
        let page = try world.ask.mentions.mentions(
            in: group, asker: ann, anchor: .newest, areUnread: true)
        #expect(page?.entries.map(\.body.thread?.root) == [roots[0]])
        try world.read(threads: roots[...0], by: ann, in: group)
        #expect(try world.counts(of: ann, in: group) == [0, 0, 0, 0])
    }

    @Test("Own messages do not count, however far a mark jumps", arguments: [10, 2_050, 4_190])
    mutating func ownMessages(passed: Int) throws {
        let (ann, ben) = (users[0], users[1])
        _ = try world.group([ann, ben])
        let seqs = try world.submit(4_200, in: group) { ($0 % 10 == 9 ? ann : ben, .text()) }
        try world.mark(.conversation(delivered: 0, read: seqs[passed - 1]), by: ann, in: group)
        #expect(try world.counts(of: ann, in: group) == [UInt64(4_200 - passed) / 10 * 9, 0, 0, 0])
    }

    @Test("Own messages that have expired are not taken off the count")
    mutating func expiredOwnMessages() throws {
        let (ann, ben) = (users[0], users[1])
        _ = try world.group([ann, ben])
        try world.run(.retention(group, .choose(by: ann, Retention(text: Lifetime(ms: 600_000)))))
        func pass(minutes: Int) throws {
            for _ in 0..<minutes {
                world.nowMs += 60_000
                _ = try world.run([])
            }
        }
        try world.submit(600, in: group) { ($0 % 10 == 9 ? ann : ben, .text()) }
        try pass(minutes: 6)
        let seqs = try world.submit(2_100, in: group) { ($0 % 10 == 9 ? ann : ben, .text()) }
        try pass(minutes: 6)
        for _ in 0..<10 {
            let due = try world.ask.retention.dueRanges(in: group, received: 0, wallMs: world.nowMs)
            if !due.isEmpty { _ = try world.run(due.map(\.command)) }
        }
        #expect(try world.counts(of: ann, in: group) == [1_890, 0, 0, 0])
        try world.mark(.conversation(delivered: 0, read: seqs[9]), by: ann, in: group)
        #expect(try world.counts(of: ann, in: group) == [1_881, 0, 0, 0])
    }

    /// The last release writes the first of them. Some blocks mix more threads than a tally lists.
    @Test("Replies that are also in the conversation count as in a scan")
    mutating func shownReplies() throws {
        let users = Array(users.prefix(3))
        world.level = .previous
        _ = try world.group(users)
        let roots = try world.submit(20, in: group) { (users[$0 % 2], .text()) }
        var all: [(seq: EntrySequence, root: EntrySequence, sender: UserID)] = []
        for (round, threadCount) in [2, 1, 20, 3, 1, 2].enumerated() {
            if round == 1 { world.level = .newest }
            func reply(_ number: Int) -> (root: EntrySequence, sender: UserID) {
                (roots[number % threadCount], users[number % 50 == 7 ? 0 : 1])
            }
            let seqs = try world.submit(800, in: group) {
                (reply($0).sender, .reply(to: reply($0).root, also: true))
            }
            all += seqs.enumerated().map { ($1, reply($0).root, reply($0).sender) }
            if round == 3 {
                let change = MarkChange.thread(roots[1], read: seqs[100], isFollowing: true)
                try world.mark(change, by: users[2], in: group)
            }
        }
        let gone = all.shuffled(using: &random).prefix(200).map(\.seq)
        try world.submit(gone.count, in: group) { (users[0], .erase(gone[$0])) }
        all.removeAll { gone.contains($0.seq) }
        for read in [roots[19], all[1_000].seq, all[3_900].seq] {
            for user in users {
                try world.mark(.conversation(delivered: 0, read: read), by: user, in: group)
                let state = try #require(try world.ask.changed(group, asker: user))
                let unread = try all.count { reply in
                    let mark = try ThreadMarkRow.read(
                        world.rows, of: user, inThread: reply.root, group, .group)
                    return reply.sender != user && reply.seq > max(state.read, mark.read)
                        && reply.seq <= mark.followsAfter ?? .max
                }
                #expect(state.threads?.unread ?? 0 == UInt64(unread))
            }
        }
    }
}
