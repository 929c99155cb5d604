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
        let tallies = KeySchema.shortcuts(group)[2]
        #expect(try shortcuts().contains { $0.starts(with: tallies) })
        try world.run(.people(.delete(group, by: users[0])))
        while let step = try world.ask.retention.duePurge(of: group) { try world.run(step.command) }
        #expect(try !shortcuts().contains { $0.starts(with: tallies) })
    }

    @Test("One reply behind thousands that are read is not lost, and marks catch up with them")
    mutating func heldBack() throws {
        let (ann, ben) = (users[0], users[1])
        _ = try world.group([ann, ben])
        let roots = try world.submit(1_200, in: group) { _ in (ann, .text()) }
        try world.submit(1_200, in: group) { (ben, .reply(to: roots[$0], naming: [ann])) }
        try world.mark(.conversation(delivered: 0, read: .max), by: ann, in: group)
        func read(_ root: EntrySequence) -> Command {
            .markPart(conversation: group, user: ann, .thread(root, read: .max, isFollowing: nil))
        }
        for start in stride(from: 1, to: 1_200, by: 20) {
            _ = try world.run(roots[start...].prefix(20).map(read))
        }
        #expect(try world.counts(of: ann, in: group) == [0, 0, 100, 100])
        let listed = try world.ask.threads.unreadThreads(in: group, asker: ann)
        #expect(listed?.threads.map(\.root) == [roots[0]])
        let empty = try #require(
            try world.ask.mentions.mentions(in: group, asker: ann, anchor: .newest, areUnread: true)
        )
        #expect(empty.entries.isEmpty && empty.hasMore)
        let edge = try #require(empty.covered).lowerBound
        let next = try world.ask.mentions.mentions(
            in: group, asker: ann, anchor: .before(edge), areUnread: true)
        #expect(next?.entries.map(\.body.thread?.root) == [roots[0]])
        try world.run(read(roots[0]))
        #expect(try world.counts(of: ann, in: group) == [0, 0, 0, 0])
    }
}
