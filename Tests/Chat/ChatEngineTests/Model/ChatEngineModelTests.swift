import Bytes
import ChatEngine
import ChatModel
import Foundation
import Testing

/// The engine against ``DumbChat`` over random commands: the same answers, and after every few
/// batches the same conversations, seen by everyone.
@Suite struct ChatEngineModelTests {
    private static let seedCount: UInt64 =
        ProcessInfo.processInfo.environment["MAGPIE_LONG"] == "1" ? 300 : 6

    /// An account is deleted only once, so it takes several seeds to reach every situation.
    @Test(
        "Any commands leave what a dumb model leaves",
        arguments: Array(stride(from: 1, through: seedCount, by: 6)))
    func random(firstSeed: UInt64) throws {
        let reached = try (firstSeed..<firstSeed + 6).flatMap { try run(seed: $0) }
        #expect(Set(Situation.allCases).subtracting(reached + Situation.ofEncryption) == [])
    }

    /// Encryption cannot be turned off and ends much else, so it has runs of its own.
    @Test(
        "So do they where conversations become encrypted",
        arguments: Array(stride(from: 1, through: seedCount, by: 6)))
    func encrypted(firstSeed: UInt64) throws {
        let reached = try (firstSeed..<firstSeed + 3).flatMap { try run(seed: $0, encrypts: true) }
        #expect(Set(Situation.ofEncryption).subtracting(reached) == [])
    }

    private func run(seed: UInt64, encrypts: Bool = false) throws -> Set<Situation> {
        var world = World { limits in
            limits.smallGroupMembers = 4
            limits.members = 6
            limits.textBytes = 16
            limits.dedupMs = 400
        }
        world.lists = ListCache(shards: ShardMap(only: 3), bytesMax: 1 << 16)
        for file in CommandSource.files {
            let record = BlobRecord(
                blob: file.blob, contentHash: [1], uploader: Make.user(99), type: "a/b", size: 1)
            try world.run(.blob(.registerBlob(record)))
        }
        var model = DumbChat(limits: world.limits)
        var source = CommandSource(random: SplitMix64(seed: seed))
        var encryption = EncryptionSource(seed: seed)
        for round in 0..<300 {
            world.nowMs += source.number(0...9) == 0 ? 500 : source.number(0...20)
            model.stampMs = world.nowMs
            let hint: Comment = "seed \(seed), round \(round)"
            var commands = (0...source.number(0...11)).map { _ in source.command(model) }
            if encrypts { commands = commands.map { encryption.vary($0, model) } }
            let (position, asker) = (try world.ask.feeds.feedPosition(), Make.users(7)[round % 7])
            try step(commands, &world, &model, hint)
            #expect(try world.ask.feeds.cacheProblem(of: asker, since: position) == nil, hint)
            guard round % 10 == 9 else { continue }
            try world.workOff()
            for user in model.people.keys.sorted() { try doChores(of: user, &world, &model, hint) }
            try compare(world, model, hint)
            try world.workOff()
            try compareUsers(world, model, hint)
            try compareKeyEpochs(world, model, hint)
            try comparePeople(world, model, hint)
        }
        let entries = model.conversations.values.map(\.entries.count).reduce(0, +)
        #expect(entries > 100, "seed \(seed) wrote too little to mean anything")
        return model.reached
    }

    /// Gives both the same batch; true if any command was applied.
    @discardableResult
    func step(
        _ commands: [Command], _ world: inout World, _ model: inout DumbChat, _ hint: Comment
    ) throws -> Bool {
        let before = model.conversations
        model.events = []
        var states: [DumbChat] = []
        let answers = commands.map { command in
            defer { states.append(model) }
            return model.apply(command)
        }
        let results = try world.run(commands)
        for (index, command) in commands.enumerated() {
            try check(command, results[index], answers[index], hint)
        }
        try compare(world.events, model, states, hint)
        let told = world.told.map(\.entry)
        for (id, room) in model.conversations {
            let new = room.entries.dropFirst(before[id]?.entries.count ?? 0)
            #expect(told.filter { $0.conversation == id }.map(\.seq) == new.map(\.seq), hint)
            let wentBack = before[id]?.members.contains { user, old in
                guard let now = room.members[user] else { return true }
                return now.delivered < old.delivered || now.read < old.read
            }
            #expect(wentBack != true, hint)
        }
        return results.contains { $0.code == nil }
    }

    private func check(
        _ command: Command, _ result: CommandResult, _ answer: DumbChat.Answer, _ hint: Comment
    ) throws {
        let isExpected =
            switch (result, answer) {
            case (.refused(let error), .refused(let code)): error.code == code
            case (.sent(let sent), .sent(let seq, let isDuplicate)):
                sent.seq == seq && sent.isDuplicate == isDuplicate
            case (.done, .done), (.conversation, .done): true
            default: false
            }
        try #require(isExpected, "\(hint): \(command) gave \(result), not \(answer)")
    }

    /// Live events reach only those who may read them, and tell of a message only to its readers.
    /// `states` has the model after each command, since a later one may open the past to a member.
    private func compare(
        _ events: [Event], _ model: DumbChat, _ states: [DumbChat], _ comment: Comment
    ) throws {
        let personal = events.filter { event in
            switch event {
            case .entry, .mark, .unlisted: false
            default: true
            }
        }
        #expect(personal.map { "\($0)" } == model.events.map { "\($0)" }, comment)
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
            let rooms = states.compactMap { $0.conversations[entry.conversation] }
            let then = try #require(rooms.first { $0.head >= entry.seq }, comment)
            let readersThen = audience.members.filter {
                then.members[$0].map(then.readable)?.contains(target) ?? false
            }
            #expect(audience.split(at: target).readers == readersThen, comment)
        }
    }

    private func compareKeyEpochs(_ world: World, _ model: DumbChat, _ comment: Comment) throws {
        for (id, room) in model.conversations {
            for user in Make.users(7) {
                let all = room.members[user].map { _ in room.keyEpochs(for: user) }
                let expected = all.map {
                    KeyEpochPage(keyEpochs: Array($0.prefix(25)), hasMore: $0.count > 25)
                }
                #expect(
                    try world.ask.encryption.keyEpochs(of: id, asker: user, after: 0) == expected,
                    comment)
                let newest = all?.last.flatMap { KeyEpochRecord($0.record)?.number }
                #expect(try world.ask.conversation(id, asker: user)?.keyEpoch == newest, comment)
            }
        }
    }

    /// The answers that span a user's conversations: lists, presence and files.
    private func compareUsers(_ world: World, _ model: DumbChat, _ comment: Comment) throws {
        for user in Make.users(7) {
            var lists: [Bool: Set<ConversationID>] = [true: [], false: []]
            var contacts: Set<UserID> = []
            var shown: Set<BlobID> = []
            for (id, room) in model.conversations {
                guard let member = room.members[user], room.head > 0 || member.hasTakenPart else {
                    continue
                }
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
                let list = try world.ask.list.conversations(of: user, haveLeft: haveLeft)
                #expect(Set(list.items.map(\.state.conversation)) == ids, comment)
            }
            #expect(
                try world.ask.relations.contacts(of: user, among: Set(Make.users(7))) == contacts,
                comment)
            let attachable = try CommandSource.files.map(\.blob).filter {
                try world.ask.blobs.mayAttach(user, $0)
            }
            #expect(Set(attachable) == shown, comment)
        }
    }

    private func compare(_ world: World, _ model: DumbChat, _ comment: Comment) throws {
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
                #expect(found.own == expected.own[user], comment)
                #expect(found.floor == member.floor, comment)
                #expect(found.delivered == member.delivered, comment)
                #expect(found.read == member.read, comment)
                #expect(found.unread == UInt64(expected.unread(user, member)), comment)
                #expect(found.read <= found.delivered && found.delivered <= last, comment)
                let whole = try #require(
                    try world.ask.page(of: id, asker: user, anchor: .after(0), limit: 200), comment)
                let readable = expected.readable(member)
                let searched = try world.ask.search.readable(id, by: user)?.stretches ?? Stretches()
                #expect(Set(searched.ranges.joined()) == readable, comment)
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
                let isPresent = member.leftAt == nil
                #expect(view.isOpen == (isPresent && expected.isOpen), comment)
                #expect(view.isAdminsOnly == (isPresent && expected.isAdminsOnly), comment)
                let isContact = isPresent && member.hasTakenPart
                #expect(try world.ask.relations.isContact(user, in: id) == isContact, comment)
            }
        }
    }
}
