import Bytes
import ChatModel
import Fuzz
import Testing

@testable import ChatEngine

/// By which rules a shard is applied.
@Suite struct LevelTests {
    private let users = Make.users(3)

    private func edit(
        _ group: ConversationID, _ target: EntrySequence, _ text: String, cid: UInt64
    ) -> Command {
        .message(
            in: group, peer: nil, by: Author(user: users[0], cid: Make.cid(cid)),
            .edit(target, MessageContent(text: text)))
    }

    /// A message, two edits of it, and its erasure; calls `look` after each.
    private func live(
        _ world: inout World, _ look: (World) throws -> Void = { _ in }
    ) throws -> ConversationID {
        let group = try world.group(users)
        let plan = MediaReference(blob: Make.blob(1), name: "plan.pdf", type: "", size: 1)
        let sent = try world.send("canary", by: users[0], to: group, cid: 1, media: [plan])
        try look(world)
        for (place, text) in ["sparrow", "wren"].enumerated() {
            world.nowMs += 1
            _ = try world.run(edit(group, sent.seq, text, cid: UInt64(place + 2)))
            try look(world)
        }
        world.nowMs += 1
        let author = Author(user: users[0], cid: Make.cid(4))
        _ = try world.run(.message(in: group, peer: nil, by: author, .erase(sent.seq)))
        try look(world)
        return group
    }

    @Test("A shard of the first level is written as the first release wrote it")
    func first() throws {
        var world = World()
        world.level = .first
        let group = try live(&world)
        try world.run(.conversation(.setTitle(conversation: group, by: users[0], title: "birds")))
        try world.workOff()
        #expect(world.written == 12_108_459_542_936_066_621)
    }

    @Test(
        "Random commands at a released level write what its release writes",
        arguments: [
            (.first, 2_216_387_867_057_945_496), (.second, 15_722_553_568_817_045_618),
            (.third, 11_951_062_622_685_189_212),
        ] as [(ShardLevel, UInt64)])
    func releasedAtRandom(level: ShardLevel, written: UInt64) throws {
        var world = World { $0.smallGroupMembers = 3 }
        world.level = level
        var commands = FirstReleaseCommands()
        for step in 0..<5_000 as Range<UInt64> {
            world.nowMs = 1_000_000 + step * 100 + commands.number(100_000)
            try world.run(commands.next())
        }
        #expect(world.written == written)
    }

    @Test(
        "Every kind of command at a released level writes what release 0.5.0 writes there",
        arguments: [
            (.first, 7_476_579_085_326_500_601), (.second, 9_287_796_936_017_816_941),
            (.third, 10_256_249_697_814_865_885), (.previous, 6_316_275_718_228_304_856),
        ] as [(ShardLevel, UInt64)])
    func pinned(level: ShardLevel, written: UInt64) throws {
        #expect(try ReleasedCommands().written(at: level) == written)
    }

    @Test(
        "The pinned commands write rows for every kind of their level, and for no other",
        arguments: ReleasedCommands.levels)
    func pinnedKinds(level: ShardLevel) throws {
        let lines = try ReleasedCommands().lines
        var found: Set<String> = []
        // Some commands have work only in the rows of an earlier level.
        for rise in [0, lines.count / 2] {
            var replica = ReleasedCommands.Replica()
            for (place, line) in lines.enumerated()
            where try replica.writesRows(for: line, at: place < rise ? .first : level) {
                found.insert(line.command.kindName)
            }
        }
        let missing = ReleasedCommands.kinds(of: level).subtracting(found)
        let surplus = found.subtracting(ReleasedCommands.kinds(of: level))
        #expect(missing.isEmpty && surplus.isEmpty, "missing \(missing), surplus \(surplus)")
    }

    @Test("A kind of command that is not pinned writes nothing at a released level")
    func unpinnedKinds() throws {
        // The log makes the accounts and the group that the samples name. Its splits come last, and
        // give these away.
        let lines = try ReleasedCommands().lines.prefix { !$0.command.kindName.hasPrefix("split") }
        let stampMs = try #require(lines.last).stampMs
        var replica = ReleasedCommands.Replica()
        for line in lines { try replica.apply([line], at: .previous) }
        var writing: Set<String> = []
        for command in Samples.commands {
            let line = ReleasedCommands.Line(
                stampMs: stampMs, bytes: CommandCodec.encode(command), command: command)
            var copy = replica.withoutCaches()
            if try copy.writesRows(for: line, at: .previous) { writing.insert(command.kindName) }
        }
        #expect(writing.isSuperset(of: ["setTitle", "people.account.signOut"]))
        #expect(writing.subtracting(ReleasedCommands.kinds(of: .previous)).isEmpty)
    }

    @Test("A level never falls, and a later release's is refused")
    func rising() throws {
        var world = World()
        let stamp = KeySchema.stamp(shard: 3)
        func level() throws -> ShardLevel? {
            try world.rows.row(.meta, stamp, StampRow.self)?.level
        }
        world.level = .first
        let group = try world.group(users)
        #expect(try level() == .first)
        world.level = .newest
        _ = try world.run([])
        #expect(try level() == .newest)
        world.level = .first
        try world.send("one", by: users[0], to: group)
        #expect(try level() == .newest)
        let later = CommandBatch(stampMs: 1, level: ShardLevel(rawValue: 99), commands: [])
        #expect(throws: LaterRelease.self) { try world.engine.apply(later, view: world.rows) }
        var older = ChatEngine(shard: 3, newest: .first)
        let plain = CommandBatch(stampMs: 1, commands: [])
        #expect(throws: LaterRelease.self) { try older.apply(plain, view: world.rows) }
    }

    @Test("What was edited away or erased is in no row, nor is a hash of it")
    func forgetting() throws {
        var world = World()
        var seen: [[String]] = []
        let texts = ["canary", "sparrow", "wren"]
        let group = try live(&world) { world in seen.append(texts.filter { world.holds($0.utf8) }) }
        #expect(seen == [["canary"], ["sparrow"], ["wren"], []])
        for number in 1...3 as ClosedRange<UInt64> {
            let key = KeySchema.dedup(
                group, Author(user: users[0], cid: Make.cid(number)), isShort: true)
            let row = try #require(try world.rows.row(.dedup, key, DedupRow.self))
            #expect(row.contentHash == DedupRow.forgotten)
        }
        // A repeat is still known as one.
        let plan = MediaReference(blob: Make.blob(1), name: "plan.pdf", type: "", size: 1)
        let again = try world.send("canary", by: users[0], to: group, cid: 1, media: [plan])
        #expect(again.isDuplicate)
    }

    @Test("Who has left sees the title of their time, whenever the group was made")
    func titles() throws {
        var world = World()
        world.level = .first
        let group = try world.group(users)
        func leave(_ user: UserID) throws {
            _ = try world.run(
                .conversation(
                    .changeMembers(conversation: group, by: user, users: [user], role: nil)))
        }
        try leave(users[1])
        world.level = .newest
        for title in ["canary", "sparrow"] {
            _ = try world.run(
                .conversation(.setTitle(conversation: group, by: users[0], title: title)))
            if title == "canary" { try leave(users[2]) }
        }
        func title(_ user: UserID) throws -> String? {
            try world.ask.conversation(group, asker: user)?.title
        }
        #expect(try users.map(title) == ["sparrow", "group", "canary"])
        #expect(try world.ask.conversation(group, asker: users[2])?.memberCount == 2)
    }

    @Test("Texts of the time before are forgotten with the first edit that comes after")
    func older() throws {
        var world = World()
        world.level = .first
        let group = try world.group(users)
        let sent = try world.send("canary", by: users[0], to: group, cid: 1)
        for (place, text) in ["sparrow", "wren"].enumerated() {
            _ = try world.run(edit(group, sent.seq, text, cid: UInt64(place + 2)))
        }
        #expect(world.holds("sparrow".utf8))
        world.level = .newest
        _ = try world.run(edit(group, sent.seq, "robin", cid: 9))
        #expect(
            !world.holds("sparrow".utf8) && !world.holds("wren".utf8) && world.holds("robin".utf8))
        let page = try #require(try world.ask.page(of: group, asker: users[1]))
        let edits = page.entries.compactMap { entry -> String? in
            guard case .edit(sent.seq, let content) = entry.body else { return nil }
            return content.text
        }
        #expect(edits == ["robin", "robin", "robin"])
        #expect(try world.ask.changed(group, asker: users[1])?.last == page.entries.last)
        // Who is there is told the text at once.
        #expect(world.told.last?.entry == page.entries.last)
    }
}
