import Bytes
import ChatEngine
import ChatModel
import LSMTree
import TestSupport

/// A log with every kind of command of levels 1 to 4, in the bytes that release 0.5.0 gave them.
///
/// ``LevelTests`` pins what each level writes for it. So neither `Golden/released-commands.hex` nor
/// the ways to play it may change, and the commands of a later level need a file of their own.
struct ReleasedCommands {
    /// A line of the file is `STAMP KIND: BYTES`.
    struct Line {
        let stampMs: Milliseconds
        let bytes: [UInt8]
        let command: Command

        var isMeta: Bool { command.terms.partitions.first == nil }
    }

    /// The meta shard and the only data shard of a node.
    struct Replica {
        private var engines: [ChatEngine]
        private var rows = MemoryRows()
        /// The bytes of all batches so far, as a chain.
        private(set) var written: UInt64 = 0

        init(smallGroupMembers: Int = 256) {
            var limits = Limits()
            limits.smallGroupMembers = smallGroupMembers
            engines = (0...1).map {
                ChatEngine(shard: $0, in: ShardMap(dataShards: 1), limits: limits)
            }
        }

        /// A copy that can go on without changing this replica.
        func withoutCaches() -> Replica {
            var copy = self
            for shard in engines.indices { copy.engines[shard].forgetCaches() }
            return copy
        }

        /// Applies the lines of each shard as one batch.
        mutating func apply(_ lines: [Line], at level: ShardLevel) throws {
            for shard in engines.indices {
                let own = lines.filter { $0.isMeta == (shard == 0) }
                guard let last = own.last else { continue }
                for line in own { try wait(for: line, at: level) }
                _ = try apply(own.map(\.bytes), to: shard, stampMs: last.stampMs, level)
            }
        }

        /// Applies a line, and tells whether it wrote more than the time and the level.
        mutating func writesRows(for line: Line, at level: ShardLevel) throws -> Bool {
            let shard = line.isMeta ? 0 : 1
            try wait(for: line, at: level)
            _ = try apply([], to: shard, stampMs: line.stampMs, level)
            return try apply([line.bytes], to: shard, stampMs: line.stampMs, level)
        }

        /// Copies in reports end after 30 days of inner time, which no leap of the clock shortens.
        private mutating func wait(for line: Line, at level: ShardLevel) throws {
            guard line.command == .people(.server(.expireReportCopies)) else { return }
            let startMs = line.stampMs - 31 * 86_400_000
            for stampMs in stride(from: startMs, to: line.stampMs, by: 20 * 60_000) {
                _ = try apply([], to: 0, stampMs: stampMs, level)
            }
        }

        private mutating func apply(
            _ commands: [[UInt8]], to shard: Int, stampMs: Milliseconds, _ level: ShardLevel
        ) throws -> Bool {
            let batch = CommandBatch(
                stampMs: stampMs, level: level, commands: CommandList(commands))
            let applied = try engines[shard].apply(batch, view: rows)
            rows.apply(applied.batch)
            written = Checksum.xxh3(applied.batch.withBytes { [UInt8]($0) }, seed: written)
            return !applied.batch.isEmpty
        }
    }

    /// The kinds that each level has added, by the names of docs/formats/commands.md.
    private static let added: [String] = [
        """
        createAccount openDevice revokeDevice updateProfile createDirect createGroup message.send
        message.edit message.erase changeMembers setTitle mark touchFeed clearWork registerBlob
        setLastSeen setMap held
        """,
        """
        setKey useDevice retireBlob setFate setGroupProfile
        setRule.openHistory setRule.open setRule.adminsOnly
        message.annotate.reaction message.annotate.pin
        people.admit people.join people.setOwn people.eraseMessages
        people.relate.friend people.relate.block people.relate.setWriters
        people.account.setPassword people.account.signOut people.account.setDisabled
        people.account.setOperator people.account.setWriters people.account.setAdders
        people.account.delete people.account.endGuest people.account.list
        people.account.finishChores people.account.signIn people.account.renewGrant
        people.account.takeOver
        people.server.invite people.server.useInvitation people.server.revokeInvitation
        people.server.revokeInvitations people.server.report people.server.closeReport
        people.server.letMembersInvite people.server.setDefaultGroup people.server.bind
        people.server.setRetention
        push.subscribe push.unsubscribe push.moveCursor
        retention.choose retention.chooseUnder retention.exempt retention.expire
        imported.open imported.messages
        """,
        """
        setLastSeenBatch withBots
        people.leave people.nameOwner people.eraseReported people.indexMentions
        people.moveMentionCursor people.delete people.purge
        people.server.delayRetention people.server.expireReportCopies
        people.server.requireInvitation
        retention.indexImports retention.expireImports
        encryption.addIdentity encryption.beginKeyEpoch encryption.shareKeys encryption.addMember
        program.admitBot program.admitWebhook program.changeBot program.renewToken
        program.claimSocket program.addWebhook program.removeWebhook program.moveCursor
        split.reserve split.begin split.moveRows split.finish
        """,
        """
        setRule.openPast markPart.conversation markPart.thread markPart.mention
        people.account.setEncryptionOffered people.server.requireSecondFactor
        people.secondFactor.turnOn people.secondFactor.signIn people.secondFactor.turnOff
        people.secondFactor.remove
        """,
    ]

    static let levels: [ShardLevel] = [.first, .second, .third, .previous]

    let lines: [Line]

    init() throws {
        lines = try Golden.samples("released-commands.hex").map { name, bytes in
            guard let stampMs = Milliseconds(name.prefix { $0 != " " }) else { throw Stop() }
            return Line(stampMs: stampMs, bytes: bytes, command: try CommandCodec.decode(bytes))
        }
    }

    /// All kinds of commands that a level carries out.
    static func kinds(of level: ShardLevel) -> Set<String> {
        let known = added.prefix(Int(level.rawValue)).joined(separator: " ")
        return Set(known.split(whereSeparator: \.isWhitespace).map { String($0) })
    }

    /// A hash of all that is written when the log is played in several ways that end at a level.
    func written(at level: ShardLevel) throws -> UInt64 {
        var hashes = [try play(from: level, to: level, at: 0)]
        // The rules also meet the rows of earlier levels. The log's topics are interleaved, so
        // every topic is under way when the level rises.
        for earlier in Self.levels where earlier < level {
            for quarter in 1...3 {
                hashes.append(try play(from: earlier, to: level, at: lines.count * quarter / 4))
            }
        }
        for seed in 1...3 as ClosedRange<UInt64> { hashes.append(try jumble(seed, at: level)) }
        return Checksum.xxh3(Array(hashes.map(Hex.encode(word:)).joined().utf8), seed: 0)
    }

    private func play(from earlier: ShardLevel, to level: ShardLevel, at rise: Int) throws -> UInt64
    {
        var replica = Replica()
        for (place, line) in lines.enumerated() {
            try replica.apply([line], at: place < rise ? earlier : level)
        }
        return replica.written
    }

    /// Commands get lost, come again much later, and share batches. Nearly all groups are large.
    private func jumble(_ seed: UInt64, at level: ShardLevel) throws -> UInt64 {
        var (random, replica) = (SplitMix64(seed: seed), Replica(smallGroupMembers: 3))
        var batch: [Line] = []
        for (place, line) in lines.enumerated() {
            if random.next() % 4 == 0 {
                batch.append(lines[Int(random.next() % UInt64(place + 1))])
            }
            if random.next() % 30 != 0 { batch.append(line) }
            guard random.next() % 3 == 0 else { continue }
            try replica.apply(batch, at: level)
            batch = []
        }
        try replica.apply(batch, at: level)
        return replica.written
    }
}

extension Command {
    /// The names of its nested cases, such as "people.account.signOut".
    var kindName: String {
        switch self {
        case .held: "held"
        case .withBots: "withBots"
        case .user, .conversation, .feed, .blob, .cluster:
            Self.names(of: self).dropFirst().joined(separator: ".")
        default: Self.names(of: self).joined(separator: ".")
        }
    }

    private static func names(of value: Any) -> [String] {
        guard let chosen = Mirror(reflecting: value).children.first, let name = chosen.label else {
            return ["\(value)"]
        }
        let payload = Mirror(reflecting: chosen.value)
        let parts = payload.displayStyle == .tuple ? payload.children.map(\.value) : [chosen.value]
        let family = parts.first { part in
            let typeName = "\(type(of: part))"
            return Mirror(reflecting: part).displayStyle == .enum
                && ["Command", "Change", "Annotation", "Rule", "Step"].contains {
                    typeName.hasSuffix($0)
                }
        }
        return [name] + (family.map { names(of: $0) } ?? [])
    }
}
