import Bytes
import ChatEngine
import ChatModel
import Testing

/// Compares the index of mentions with a scan of all entries.
@Suite struct MentionModelTests {
    private let users = Make.users(5)
    private var world = World()
    private var random = SplitMix64(seed: 0)

    /// The first hundred steps run at level 2. Their mentions are indexed while the others go on.
    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    mutating func countsAreThoseOfAScan(seed: UInt64) throws {
        random = SplitMix64(seed: seed)
        world.level = .second
        let groups = try [1, 2].map { try world.group(Array(users.prefix(4)), number: $0) }
        let hour = Retention(text: Lifetime(ms: 3_600_000))
        try world.run(.retention(groups[0], .choose(by: users[0], hour)))
        var (isIndexed, found) = (false, 0)
        for step in 0..<500 {
            if step == 100 { world.level = .third }
            try change(groups[number(0...1)])
            if step > 100, !isIndexed, step % 15 == 0 {
                // A leader's commands are applied some time after it has read the rows.
                let all = Slot(rawValue: 0)...Slot(rawValue: 0x3FFF)
                let commands = try world.ask.oldData.nextMentionStep(in: all)
                for _ in 0..<5 { try change(groups[number(0...1)]) }
                _ = try world.run(commands)
                isIndexed = commands.isEmpty
            }
            guard isIndexed else { continue }
            for group in groups {
                for user in users {
                    let due = try scan(group, for: user)
                    let count = try world.ask.changed(group, asker: user)?.unreadMentions ?? 0
                    let paged = try world.unreadMentions(of: user, in: group)
                    try #require(count == due.count && paged == due, "seed \(seed), step \(step)")
                    found += due.count
                }
            }
        }
        #expect(found > 500, "seed \(seed)")
    }

    private mutating func number(_ range: ClosedRange<Int>) -> Int {
        Int.random(in: range, using: &random)
    }

    /// Many of these are refused, which must change nothing either.
    private mutating func change(_ group: ConversationID) throws {
        let (user, head) = (users[number(0...4)], Int(try entries(group).count))
        let seq = EntrySequence(number(max(1, head - 25)...head))
        let names = (0..<number(0...2)).map { _ in users[number(0...4)] }
        let sender = try entries(group)[Int(seq) - 1].from
        switch number(0...19) {
        case 0...7:
            let content = MessageContent(
                text: "x", replyTo: number(0...1) == 0 ? seq : nil, mentions: names)
            try world.submit(.send(content), by: user, in: group)
        case 8...11:
            try world.submit(
                .edit(seq, MessageContent(text: "y", mentions: names)), by: sender, in: group)
        case 12: try world.submit(.erase(seq), by: sender, in: group)
        case 13: try world.run(.mark(conversation: group, user: user, delivered: 0, read: seq))
        case 14 where user != users[0]:
            try world.run(
                .conversation(
                    .changeMembers(conversation: group, by: user, users: [user], role: nil)))
        case 14, 15, 16:
            try world.run(
                .conversation(
                    .changeMembers(conversation: group, by: users[0], users: [user], role: .member))
            )
        case 17:
            world.nowMs += 15 * 60_000
            let due = try world.ask.retention.dueRanges(in: group, received: 0, wallMs: world.nowMs)
            _ = try world.run(due.map(\.command))
        case 18:
            try world.run(
                .conversation(
                    .setRule(conversation: group, by: users[0], .openHistory(seq % 2 == 0))))
        default: world.engine = ChatEngine(shard: world.engine.shard, limits: world.limits)
        }
    }

    private func entries(_ group: ConversationID) throws -> [Entry] {
        var all: [Entry] = []
        while let page = try world.ask.page(of: group, after: EntrySequence(all.count)) {
            all += page.entries
            if !page.hasMore { break }
        }
        return all
    }

    private func scan(_ group: ConversationID, for user: UserID) throws -> [EntrySequence] {
        guard let state = try world.ask.changed(group, asker: user), !state.hasLeft else {
            return []
        }
        let all = try entries(group)
        return all.filter { entry in
            guard case .message(let message) = entry.body, !message.isErased,
                entry.seq > state.read, entry.from != user
            else { return false }
            if message.content.mentions.contains(user) { return true }
            guard let original = message.content.replyTo.map({ all[Int($0) - 1] }),
                case .message = original.body
            else { return false }
            return original.from == user
        }.map(\.seq)
    }
}
