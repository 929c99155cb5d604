import Bytes
import ChatModel
import LSMTree
import TestSupport
import Testing

@testable import ChatEngine

@Suite struct RowFormatTests {
    private static func id<Kind>(_ number: UInt64) -> Identifier<Kind> {
        Identifier(high: 0x0123_4567_89AB_8000 | number, low: 0x8000_0000_0000_0000 | number)
    }

    private static let stamp: Milliseconds = 1_760_000_000_000

    private static let samples: [(name: String, row: any StoredRow)] = {
        var head = HeadRow(kind: .group, createdBy: id(1), lastAtMs: stamp, title: "Vögel")
        (head.seq, head.m, head.change) = (300, 200, 500)
        (head.memberCount, head.ownerCount) = (3, 1)
        let left = MemberRow.LeftMark(seq: 300, m: 200)
        var open = head
        open.openSince = 300
        var healed = head
        healed.eras.goOn(after: 200, falls: 2)
        var back = MemberRow(role: .member, joinedSeq: 9, floor: 8, joinedM: 5)
        back.earlier.append(2, through: 4)
        back.earlier.append(6, through: 6)
        var marks = MarkRow(delivered: 5, read: 3, readM: 2)
        marks.own = 4
        var profile = ProfileRow(name: "anna", displayName: "Anna")
        profile.changedMs = stamp
        var time = StampRow()
        for ms in [stamp, stamp - 1_000_000] {
            time = time.after(CommandBatch(stampMs: ms, level: .second, commands: []))
        }
        var reactions = ReactionsRow()
        for _ in 1...300 { reactions.change("❤️", isRemoved: false, at: 25) }
        var own = OwnReactionsRow()
        own.emoji = ["❤️"]
        return [
            ("head", head),
            ("member", MemberRow(role: .owner, joinedSeq: 9, floor: 8, joinedM: 5)),
            (
                "member left",
                MemberRow(role: .member, joinedSeq: 9, floor: 8, joinedM: 5, left: left)
            ),
            ("marks", MarkRow(delivered: 5, read: 3, readM: 2)),
            ("profile", ProfileRow(name: "anna", displayName: "Anna")),
            ("device", DeviceRow(createdAtMs: stamp, name: "phone")),
            (
                "feed",
                FeedRow(
                    position: 4, head: 300, m: 200, change: 500, leftSeq: 300, isLarge: false)
            ),
            (
                "feed large",
                FeedRow(position: 4, head: 300, m: 200, change: 500, leftSeq: nil, isLarge: true)
            ),
            (
                "dedup",
                DedupRow(
                    expiryMs: 1_762_592_000_000, seq: 300, m: 200, atMs: stamp,
                    contentHash: 0x0123_4567_89AB_CDEF)
            ),
            (
                "dedup short",
                DedupRow(
                    expiryMs: 1_762_592_000_007, seq: 300, m: 200, atMs: stamp,
                    contentHash: 0x89AB_CDEF, isShort: true)
            ),
            ("feed with turn", FeedRow(head: 300, m: 200, change: 500, leftSeq: nil, turn: 9)),
            ("marks with turn", MarkRow(delivered: 5, read: 3, readM: 2, turn: 9)),
            (
                "head with turn",
                HeadRow(
                    kind: .direct, seq: 3, m: 3, change: 4, turn: 9, hasOnlyShortDedup: true,
                    memberCount: 2, createdBy: Make.user(1), lastAtMs: stamp, title: "")
            ),
            ("number", UInt64(500)),
            (
                "cluster map",
                ClusterMap(
                    epoch: 300,
                    nodes: [
                        .init(number: 1, peerAddress: "a:1", url: "https://a"),
                        .init(number: 300, peerAddress: "c:1", url: ""),
                    ])
            ),
            ("head open", open), ("head healed", healed), ("member back", back),
            ("marks own", marks),
            ("erased", id(1) as UserID), ("profile changed", profile),
            ("device used", DeviceRow(createdAtMs: stamp, name: "phone", usedAtMs: 1760000118784)),
            (
                "device with a secret",
                DeviceRow(
                    createdAtMs: stamp, name: "phone", needsSecret: true,
                    secretHashes: [Array(0...15)])
            ),
            ("stamp", time), ("reactions", reactions), ("own reactions", own),
        ]
    }()

    private static var peopleSamples: [(name: String, row: any StoredRow)] {
        var open = HeadRow(kind: .group, createdBy: id(1), lastAtMs: stamp, title: "Vögel")
        var quiet = open
        (open.isOpen, quiet.isAdminsOnly) = (true, true)
        var guest = MemberRow(role: .member, joinedSeq: 9, floor: 8, joinedM: 5)
        var barred = guest
        guest.isGuest = true
        (barred.isBarred, barred.left) = (true, MemberRow.LeftMark(seq: 300, m: 200))
        let relation = RelationRow(
            own: .init(user: id(1), wantsFriend: true, writers: .friends),
            other: .init(user: id(2), blocks: true))
        var own = OwnSettings()
        (own.isArchived, own.revision) = (true, 300)
        var account = Account()
        (account.status, account.choreDueMs) = (.erased, stamp)
        var subscription = PushSubscription(
            endpoint: "e", publicKey: [4, 5], secret: [6], page: "p", expiresAtMs: 300)
        (subscription.keyNumber, subscription.wantsOnlyMentions) = (2, true)
        var drifted = quiet
        drifted.driftMs = 7_200_000
        let month = Retention(text: Lifetime(ms: 30 * 86_400_000))
        return [
            ("head of open group", open), ("head admins only", quiet), ("member guest", guest),
            ("relation", relation), ("own settings", own), ("account", account),
            ("grant", Grant(token: "t.k", dueMs: stamp)),
            ("invitation", Invitation(id: id(8), maker: id(1), key: 2, terms: Invitation.Terms())),
            ("report", Report(reporter: id(1), user: id(2), reason: "spam")),
            ("member barred", barred),
            ("push subscriptions", SubscriptionsRow(byDevice: [id(2): subscription])),
            ("push cursor", PushCursor(index: 9, ms: 300)),
            ("group profile", GroupProfile(avatar: "", description: "hi")),
            ("head drifted", drifted),
            (
                "retention",
                RetentionRow(choice: month, revision: 2, textSeq: 9, textM: 7, filesSeq: 12)
            ),
            ("retention delay", RetentionDelay(meanwhile: RetentionPolicy(), untilMs: 300)),
            ("imports", ImportsRow(lastSeq: 9, count: 7, indexedSeq: 5, newestMs: 300)),
            ("retention policy", RetentionPolicy(maximum: month)),
        ]
    }

    private static var encryptionSamples: [(name: String, row: any StoredRow)] {
        let hash = [UInt8](repeating: 0xBB, count: 32)
        var head = HeadRow(kind: .group, createdBy: id(1), lastAtMs: stamp, title: "")
        (head.turn, head.keyEpoch) = (9, NewestKeyEpoch(number: 300, hash: hash, isStale: true))
        let identity = OwnIdentity(version: 300, identity: [4, 5], backup: [6])
        return [
            ("head encrypted", head),
            ("identities", IdentitiesRow(items: [.init(identity: identity, addedAtMs: stamp)])),
            ("key epoch", KeyEpochRow(hash: hash, record: [1, 2])),
            (
                "wrapped keys",
                WrappedKeysRow(first: [4], shared: [.init(giver: id(2), key: [4, 7])])
            ),
        ]
    }

    private static var catchingUpSamples: [(name: String, row: any StoredRow)] {
        var own = OwnSettings()
        (own.section, own.saved) = ("Work", [9, 300])
        var report = Report(reporter: id(1), user: id(2), reason: "spam")
        report.copy = Report.Copy(text: "buy", isQuoted: false)
        report.copy?.endMs = 300
        return [
            ("own settings sorted", own), ("report with copy", report),
            ("mention cursor", MentionCursor.within(id(5), after: 300)),
            ("deletion", DeletionRow(seq: 300, m: 200, nextMember: id(2), purgedSeq: 9)),
        ]
    }

    private static var threadSamples: [(name: String, row: any StoredRow)] {
        var own = OwnSettings()
        (own.unreadFrom, own.marksRevision) = (9, 300)
        return [
            ("thread", ThreadRow(replyCount: 2, lastSeq: 300)),
            (
                "reply",
                ReplyRow(sender: id(1), atMs: 300, isAlsoInConversation: true, isImported: false)
            ),
            ("run", ReplyRun(seqs: 9..<12, countBefore: 300, oldestRoot: 7)),
            ("thread mark", ThreadMarkRow(read: 9, followsAfter: 7)),
            (
                "mention in a thread",
                MentionRow(sinceSeq: 9, thread: ThreadLink(root: 7), isDone: true)
            ),
            (
                "marks with threads",
                MarkRow(delivered: 5, read: 3, readM: 2, threads: .init(read: 1, settled: 2))
            ),
            ("own settings with marks", own),
            ("index start", IndexStartRow(noticesAfter: 300, talliesAfter: 256)),
            ("tally", Tally(all: 300, hidden: 7)),
            ("shown tally", ShownTally(count: 3, parts: [.init(root: 7, sender: .zero, count: 2)])),
        ]
    }

    /// Their end says what did not exist at first.
    private static let withOptionalEnd: Set = [
        "head open", "head healed", "member back", "marks own", "profile changed", "device used",
        "stamp", "feed with turn", "marks with turn", "own settings sorted", "report with copy",
        "mention in a thread", "marks with threads", "own settings with marks",
        "device with a secret",
    ]

    private func check<Row: StoredRow>(_ row: Row, _ golden: [UInt8], _ name: String) throws {
        #expect(row.encoded() == golden, "\(name)")
        #expect(try Row(decoding: golden) == row, "\(name)")
        let parts = (0..<golden.count).filter { length in
            (try? Row(decoding: Array(golden[..<length]))) != nil
        }
        #expect(parts.count == (Self.withOptionalEnd.contains(name) ? 1 : 0), "\(name)")
        #expect(throws: DecodeError.self, "\(name)") { try Row(decoding: golden + [0]) }
        var random = SplitMix64(seed: 5)
        for _ in 0..<300 {
            var wrong = golden
            wrong[Int.random(in: 0..<wrong.count, using: &random)] =
                UInt8.random(in: 0...255, using: &random)
            guard let decoded = try? Row(decoding: wrong) else { continue }
            #expect(try Row(decoding: decoded.encoded()) == decoded, "seed 5: \(name)")
        }
    }

    @Test("Rows are the bytes of the golden file, and other bytes throw or are another row")
    func golden() throws {
        let lines = try Golden.samples("rows.hex")
        let samples =
            Self.samples + Self.peopleSamples + Self.encryptionSamples + Self.catchingUpSamples
            + Self.threadSamples
        #expect(lines.count == samples.count)
        for (line, sample) in zip(lines, samples) {
            #expect(line.name == sample.name)
            try check(sample.row, line.bytes, sample.name)
        }
    }

    @Test("Marks have their backlogs at the end, unless those say no more than `settled`")
    func backlogs() throws {
        var marks = MarkRow(delivered: 9, read: 8, readM: 7, threads: .init(read: 1, settled: 6))
        let plain: [UInt8] = [1, 9, 8, 7, 0, 0, 0, 1, 6]
        #expect(throws: DecodeError.self) { try MarkRow(decoding: plain + [0, 6, 0]) }
        marks.threads?.followed.left = [2]
        marks.threads?.mentions = Backlog(settled: 5, left: [3, 4])
        let bytes = plain + [1, 2, 5, 2, 3, 4]
        #expect(marks.encoded() == bytes)
        #expect(try MarkRow(decoding: bytes) == marks)
    }

    @Test("Rows that contradict themselves are corrupt")
    func contradictions() {
        #expect(throws: DecodeError.self) { try MarkRow(decoding: [1, 3, 5, 2]) }
        #expect(throws: DecodeError.self) { try MarkRow(decoding: [1, 5, 3, 4]) }
        #expect(throws: DecodeError.self) { try MemberRow(decoding: [1, 1, 9, 0, 0, 0]) }
        #expect(throws: DecodeError.self) { try MemberRow(decoding: [1, 1, 8, 9, 0, 0]) }
    }

    @Test("A corrupt row stops the batch with its key, and nothing is half cached")
    func corrupt() throws {
        var world = World()
        let users = Make.users(2)
        let group = try world.group(users)
        let key = KeySchema.head(group)
        let good = try #require(try world.rows.get(.conversations, key))
        world.rows.put(.conversations, key, [1, 9])
        let command = Command.conversation(.setTitle(conversation: group, by: users[0], title: "x"))
        #expect {
            try world.run(command)
        } throws: { error in
            guard case EngineError.corruptRow(2, key, _) = error else { return false }
            return true
        }
        world.rows.put(.conversations, key, good)
        #expect(try world.run(command) == .done)
        let unknown = CommandBatch(stampMs: 1, commands: [[99, 1]])
        #expect(throws: EngineError.self) { try world.engine.apply(unknown, view: world.rows) }
    }
}

@Suite struct KeySchemaTests {
    private let conversation = Make.conversation(1)
    private let user = Make.user(2)

    @Test("Every key begins with its partition, sorts inside its slot, and is recognized")
    func describe() {
        let author = Author(user: user, cid: Make.cid(3))
        let device = Make.device(4)
        let blob = Make.blob(5)
        let rows: [(Keyspace, [UInt8], String)] = [
            (.entries, KeySchema.entry(conversation, 7), "entry"),
            (.conversations, KeySchema.head(conversation), "head"),
            (.conversations, KeySchema.member(conversation, user), "member"),
            (.conversations, KeySchema.marks(conversation, user), "marks"),
            (.accounts, KeySchema.profile(user), "profile"),
            (.accounts, KeySchema.credential(user), "credential"),
            (.accounts, KeySchema.device(user, device), "device"),
            (.feeds, KeySchema.feedHead(user), "feed head"),
            (.feeds, KeySchema.feed(user, conversation), "feed"),
            (
                .feeds, KeySchema.feedIndex(user, 9, conversation),
                "feed index"
            ),
            (
                .feeds, KeySchema.largeIndex(user, conversation),
                "large index"
            ),
            (
                .dedup, KeySchema.dedup(conversation, author),
                "dedup"
            ),
            (.media, KeySchema.blob(blob), "blob"),
            (
                .media, KeySchema.shown(conversation, blob, at: 6),
                "shown"
            ),
            (.presence, KeySchema.lastSeen(user), "last seen"),
            (.work, KeySchema.work(conversation, .feeds), "work kind 1"),
            (.work, KeySchema.work(conversation, .feeds, user), "work kind 1"),
            (.meta, KeySchema.stamp(shard: 3), "stamp"),
        ]
        for (keyspace, key, name) in rows {
            #expect(DecodedKey(keyspace, key)?.name == name)
            let slot = Slot(rawValue: UInt16(key[0]) << 8 | UInt16(key[1]))
            guard keyspace != .meta else { continue }
            let bounds = KeySchema.bounds(slots: slot...slot)
            #expect(bounds.lower.lexicographicallyPrecedes(key))
            #expect(key.lexicographicallyPrecedes(bounds.upper))
        }
        let bounds = KeySchema.bounds(shard: 3)
        let stamp = KeySchema.stamp(shard: 3)
        #expect(bounds.lower.lexicographicallyPrecedes(stamp))
        #expect(stamp.lexicographicallyPrecedes(bounds.upper))
        #expect(KeySchema.bounds(shard: 2).upper == bounds.lower)
    }

    @Test("Rows about people have the field numbers of the format page, and names")
    func people() {
        let (c, u) = (conversation, user)
        let rows: [(Keyspace, [UInt8], UInt8, String)] = [
            (.conversations, KeySchema.relation(c), 8, "relation"),
            (.conversations, KeySchema.ownSettings(c, u), 9, "own settings"),
            (.conversations, KeySchema.erasedUpTo(c, u), 10, "erased up to"),
            (.accounts, KeySchema.account(u), 3, "account"),
            (.accounts, KeySchema.grant(u), 4, "grant"),
        ]
        for (keyspace, key, field, name) in rows {
            #expect(key[KeySchema.partitionBytes] == field)
            #expect(DecodedKey(keyspace, key)?.name == name)
        }
        let tables: [ShardTable] = [
            .usernames, .userTerms, .groupTitles, .groupTerms, .friends, .blocks, .unanswered,
            .chores, .grants, .invitations, .invitationMakers, .invitationEnds, .invitationUses,
            .reports, .membersMayInvite, .defaultGroups, .subjects, .guests,
        ]
        #expect(tables.map(\.rawValue) == Array(4...21))
        let key = ShardTable.chores.key(at: 0x102, [0xAB], in: 3)
        #expect(
            Hex.encode(key) == "4003" + String(repeating: "00", count: 16) + "0b0000000000000102ab")
    }

    @Test("The keyspaces are numbered 1…9 and only dedup expires")
    func keyspaces() {
        #expect(KeySchema.all.map(\.keyspace.rawValue) == Array(1...9))
        #expect(KeySchema.all.filter(\.isExpiring).map(\.name) == ["dedup"])
    }
}

@Suite struct RowTransactionTests {
    @Test("Reads and scans see the batch's own writes, both ways", arguments: [1, 2, 3, 4])
    func overlay(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let prefix = [UInt8](repeating: 7, count: KeySchema.partitionBytes)
        func key(_ number: Int) -> [UInt8] { prefix + [UInt8(number)] }
        var base = MemoryRows()
        for number in 0..<40 where Bool.random(using: &random) {
            base.put(.entries, key(number), [UInt8(number)])
        }
        let transaction = RowTransaction(over: base)
        var model = base
        for round in 0..<60 {
            let number = Int.random(in: 0..<40, using: &random)
            if Bool.random(using: &random) {
                transaction.put(.entries, key(number), [UInt8(round)])
                model.put(.entries, key(number), [UInt8(round)])
            } else {
                transaction.delete(.entries, key(number))
                model.put(.entries, key(number), nil)
            }
            let low = Int.random(in: 0..<40, using: &random)
            let high = Int.random(in: low...40, using: &random)
            let limit = Int.random(in: 1...40, using: &random)
            for isReversed in [false, true] {
                func rows(_ view: some RowView) throws -> [[UInt8]] {
                    var rows: [[UInt8]] = []
                    try view.scan(
                        .entries, from: key(low), to: key(high), isReversed: isReversed
                    ) { key, value in
                        rows.append([UInt8](key) + [UInt8](value))
                        return rows.count < limit
                    }
                    return rows
                }
                #expect(try rows(transaction) == rows(model), "seed")
            }
        }
        var applied = base
        applied.apply(transaction.batch())
        #expect(applied == model, "seed")
    }
}

@Suite struct ConversationCacheTests {
    @Test("The cache stays within its budget and keeps what is used")
    func budget() {
        var cache = ConversationCache<Audience>(budget: 400) { $0.members.count + 8 }
        let hot = Make.conversation(0)
        cache.set(hot, Audience(ascending: [Make.user(1)]))
        var kept = 0
        for number in 1...500 as ClosedRange<UInt64> {
            cache.set(Make.conversation(number), Audience(ascending: []))
            #expect(cache.get(hot) != nil)
        }
        for number in 1...500 as ClosedRange<UInt64>
        where cache.get(Make.conversation(number)) != nil {
            kept += 1
        }
        #expect(kept > 10 && kept <= 50)
    }
}
