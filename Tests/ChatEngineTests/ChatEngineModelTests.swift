import Bytes
import ChatEngine
import ChatModel
import Foundation
import Testing

/// The engine against ``DumbChat`` over random commands: the same answers, and after every few
/// batches the same conversations, seen by everyone.
@Suite struct ChatEngineModelTests {
    private static let seeds: ClosedRange<UInt64> =
        ProcessInfo.processInfo.environment["MAGPIE_LONG"] == "1" ? 1...300 : 1...6

    private static let files = (1...8).map { MediaReference(blob: Make.blob($0), name: "\($0)") }

    /// Draws commands that hit and miss.
    private struct Source {
        var random: SplitMix64
        let users = Make.users(7)
        var past: [Command] = []
        var cid: UInt64 = 0

        mutating func number(_ range: ClosedRange<UInt64>) -> UInt64 {
            UInt64.random(in: range, using: &random)
        }
        mutating func user() -> UserID { users[Int(number(0...6))] }
        mutating func role() -> Role { [.member, .member, .admin, .owner][Int(number(0...3))] }

        mutating func author(_ user: UserID) -> Author {
            cid += 1
            // A few client ids come twice, for other content.
            return Author(user: user, cid: Make.cid(number(0...19) == 0 ? cid / 2 : cid))
        }

        mutating func content() -> MessageContent {
            let length = Int(number(0...24))
            return MessageContent(
                text: String(repeating: "x", count: length > 17 ? 3 : length),
                mentions: number(0...3) == 0 ? [user()] : [])
        }

        mutating func command(_ heads: [ConversationID: UInt64]) -> Command {
            if let old = past.randomElement(using: &random), number(0...9) == 0 { return old }
            let command = fresh(heads)
            past.append(command)
            return command
        }

        private mutating func fresh(_ heads: [ConversationID: UInt64]) -> Command {
            let place = number(1...4)
            let id = Make.conversation(place)
            let head = heads[id] ?? 0
            let user = user()
            switch number(0...20) {
            case 0:
                let group = NewGroup(
                    conversation: Make.conversation(place > 2 ? place : place + 2), creator: user,
                    members: users.filter { $0 != user && number(0...1) == 0 }, title: "t")
                return .createGroup(group)
            case 1...6:
                let peer = place <= 2 ? self.user() : nil
                var content = content()
                if content.text.count == 5 { content.media = [files[Int(cid) % files.count]] }
                return .message(in: id, peer: peer, by: author(user), .send(content))
            case 7...8:
                return .message(
                    in: id, peer: nil, by: author(user), .edit(number(0...head + 1), content()))
            case 9:
                return .message(in: id, peer: nil, by: author(user), .erase(number(0...head + 1)))
            case 10...11:
                let added = [self.user(), self.user()]
                return .changeMembers(conversation: id, by: user, users: added, role: role())
            case 12:
                return .changeMembers(
                    conversation: id, by: user, users: [number(0...1) == 0 ? user : self.user()],
                    role: nil)
            case 13 where number(0...2) == 0:
                return .setRule(conversation: id, by: user, .openHistory(number(0...2) > 0))
            case 13:
                return .setTitle(conversation: id, by: user, title: "title \(number(0...9))")
            case 16...18:
                let emoji = ["👍", "❤️", "🎉"][Int(number(0...2))]
                let change = MessageChange.annotate(
                    number(0...head + 1), .reaction(emoji, isRemoved: number(0...2) == 0))
                return .message(in: id, peer: nil, by: author(user), change)
            case 19...20:
                let change = MessageChange.annotate(
                    number(0...head + 1), .pin(isRemoved: number(0...2) == 0))
                return .message(in: id, peer: nil, by: author(user), change)
            default:
                return .mark(
                    conversation: id, user: user, delivered: number(0...head + 2),
                    read: number(0...head + 2))
            }
        }
    }

    @Test("Any commands leave what a dumb model leaves", arguments: seeds)
    func random(seed: UInt64) throws {
        var world = World { limits in
            limits.smallGroupMembers = 4
            limits.members = 6
            limits.textBytes = 16
            limits.dedupMs = 400
        }
        for file in Self.files {
            let record = BlobRecord(
                blob: file.blob, contentHash: [1], uploader: Make.user(99), type: "a/b", size: 1)
            try world.run(.registerBlob(record))
        }
        var model = DumbChat(limits: world.limits)
        var source = Source(random: SplitMix64(seed: seed))
        for round in 0..<300 {
            world.nowMs += source.number(0...9) == 0 ? 500 : source.number(0...20)
            model.stampMs = world.nowMs
            let heads = model.conversations.mapValues(\.head)
            let commands = (0...source.number(0...7)).map { _ in source.command(heads) }
            let before = marks(model)
            let answers = commands.map { model.apply($0) }
            let results = try world.run(commands)
            for (index, command) in commands.enumerated() {
                check(command, results[index], answers[index], "seed \(seed), round \(round)")
            }
            try compare(world.events, model, "seed \(seed), round \(round)")
            let after = marks(model)
            let wentBack = before.filter { key, mark in
                guard let now = after[key] else { return true }
                return now[0] < mark[0] || now[1] < mark[1]
            }
            #expect(wentBack.isEmpty, "marks went back, seed \(seed)")
            guard round % 10 == 9 else { continue }
            try compare(world, model, "seed \(seed), round \(round)")
            try world.workOff()
            try compareUsers(world, model, "seed \(seed), round \(round)")
        }
        let entries = model.conversations.values.map(\.entries.count).reduce(0, +)
        #expect(entries > 100, "seed \(seed) wrote too little to mean anything")
    }

    private func check(
        _ command: Command, _ result: CommandResult, _ answer: DumbChat.Answer, _ hint: String
    ) {
        let isExpected =
            switch (result, answer) {
            case (.refused(let error), .refused(let code)): error.code == code
            case (.sent(let sent), .sent(let seq, let isDuplicate)):
                sent.seq == seq && sent.isDuplicate == isDuplicate
            case (.done, .done), (.conversation, .done): true
            default: false
            }
        #expect(isExpected, "\(hint): \(command) gave \(result), not \(answer)")
    }

    private func marks(_ model: DumbChat) -> [String: [UInt64]] {
        var marks: [String: [UInt64]] = [:]
        for (id, conversation) in model.conversations {
            for (user, member) in conversation.members {
                marks["\(id) \(user)"] = [member.delivered, member.read]
            }
        }
        return marks
    }

    /// Live events reach only those who may read them, and tell of a message only to its readers.
    private func compare(_ events: [Event], _ model: DumbChat, _ comment: Comment) throws {
        for case .entry(let entry, let audience) in events {
            let expected = try #require(model.conversations[entry.conversation], comment)
            let readable = expected.members.mapValues(expected.readable)
            func readers(of seq: EntrySequence) -> [UserID] {
                audience.members.filter { readable[$0]?.contains(seq) ?? false }
            }
            #expect(audience.members == readers(of: entry.seq), comment)
            let present = expected.present.filter { $0.value.floor <= entry.seq }
            #expect(present.keys.allSatisfy(audience.contains), comment)
            guard let target = entry.body.target else { continue }
            #expect(audience.split(at: target).readers == readers(of: target), comment)
        }
    }

    /// The answers that span a user's conversations: lists, presence and files.
    private func compareUsers(_ world: World, _ model: DumbChat, _ comment: Comment) throws {
        for user in Make.users(7) {
            var lists: [Bool: Set<ConversationID>] = [true: [], false: []]
            var contacts: Set<UserID> = []
            var shown: Set<BlobID> = []
            for (id, room) in model.conversations {
                guard let member = room.members[user] else { continue }
                lists[member.leftAt != nil]?.insert(id)
                if member.leftAt == nil, room.present.count <= world.limits.smallGroupMembers {
                    contacts.formUnion(room.present.filter(\.value.hasTakenPart).keys)
                }
                for seq in room.readable(member) {
                    guard case .message(let message) = room.entries[Int(seq) - 1].body else {
                        continue
                    }
                    shown.formUnion(message.content.media.map(\.blob))
                }
            }
            for (haveLeft, ids) in lists {
                let list = try world.ask.conversations(of: user, haveLeft: haveLeft)
                #expect(Set(list.items.map(\.state.conversation)) == ids, comment)
            }
            #expect(
                try world.ask.contacts(of: user, among: Set(Make.users(7))) == contacts, comment)
            let attachable = try Self.files.map(\.blob).filter { try world.ask.mayAttach(user, $0) }
            #expect(Set(attachable) == shown, comment)
        }
    }

    private func compare(_ world: World, _ model: DumbChat, _ hint: String) throws {
        let comment = Comment(rawValue: hint)
        for (id, expected) in model.conversations {
            #expect(
                try world.ask.audience(of: id)?.members == expected.present.keys.sorted(), comment)
            for user in Make.users(7) {
                let state = try world.ask.changed(id, asker: user)
                guard let member = expected.members[user] else {
                    #expect(state == nil, comment)
                    #expect(try world.ask.page(of: id, asker: user) == nil, comment)
                    continue
                }
                let last = member.leftAt ?? expected.head
                let found = try #require(state, comment)
                #expect(found.head == last && found.m == expected.count(last), comment)
                #expect(found.floor == member.floor, comment)
                #expect(found.delivered == member.delivered, comment)
                #expect(found.read == member.read, comment)
                #expect(found.unread == UInt64(expected.unread(user, member)), comment)
                #expect(found.read <= found.delivered && found.delivered <= last, comment)
                let whole = try #require(
                    try world.ask.page(of: id, asker: user, anchor: .after(0), limit: 200), comment)
                let readable = expected.readable(member)
                let searched = try #require(try world.ask.readable(id, by: user), comment)
                #expect(Set(searched.stretches.ranges.joined()) == readable, comment)
                let entries = expected.entries.filter { readable.contains($0.seq) }
                    .map { expected.shown($0, to: readable, for: user) }
                #expect(whole.entries == Array(entries.prefix(200)), comment)
                let middle = entries.count / 2
                if middle < entries.count {
                    let part = try world.ask.page(
                        of: id, asker: user, anchor: .before(entries[middle].seq), limit: 7)
                    #expect(part?.entries == Array(entries[..<middle].suffix(7)), comment)
                    #expect(part?.hasMoreBefore == (middle > 7), comment)
                    #expect(part?.hasMoreAfter == true, comment)
                }
                let view = try #require(try world.ask.conversation(id, asker: user), comment)
                let pins = entries.filter { entry in
                    guard case .message(let message) = entry.body else { return false }
                    return !message.isErased && expected.pins.contains(entry.seq)
                }
                #expect(view.pins == (member.leftAt == nil ? pins.map(\.seq) : []), comment)
                #expect(view.title == member.titleAtEnd ?? expected.title, comment)
                #expect(
                    view.memberCount == member.countAtEnd ?? UInt64(expected.present.count),
                    comment)
                #expect(view.members.count == (member.leftAt == nil ? expected.present.count : 0))
                let isContact = member.leftAt == nil && member.hasTakenPart
                #expect(try world.ask.isContact(user, in: id) == isContact, comment)
            }
        }
    }
}
