import Bytes
import ChatModel
import LSMTree
import SimulatedPlatform
import TestSupport
import Testing

@testable import ChatEngine
@testable import MagpieDump

/// A sample of every kind of row. The switches are exhaustive, so a new kind needs one too.
@Suite struct RowKindTests {
    private typealias Row = (key: [UInt8], value: [UInt8])

    private let user: UserID = UserID(high: 1, low: 1)
    private let other: UserID = UserID(high: 2, low: 2)
    private let group: ConversationID = ConversationID(high: 3, low: 3)
    private let blob: BlobID = BlobID(high: 4, low: 4)
    private let device: DeviceID = DeviceID(high: 5, low: 5)
    private let cid: ClientMessageID = ClientMessageID(high: 6, low: 6)
    private let code: InvitationID = InvitationID(high: .max, low: .max)
    private let secret: [UInt8] = Array(repeating: 0xFF, count: 32)
    private let text: String = "lantern"
    private let ms: Milliseconds = 1_760_000_000_000
    private let number: [UInt8] = UInt64(9).encoded()

    private var availability: AvailabilityRow {
        var row = AvailabilityRow(changedMs: ms, availability: Availability())
        row.availability.status = UserStatus(emoji: "", text: text, untilMs: nil)
        return row
    }

    private var all: [(definition: RowDefinition, row: Row)] {
        ChatRowKind.allCases.map { ($0.definition, sample($0)) }
            + ShardTable.allCases.map {
                ($0.definition, ($0.key(sample($0).key), sample($0).value))
            }
    }

    private func line(_ definition: RowDefinition, _ row: Row, showsText: Bool) -> RowLine {
        let text = showsText ? ChatText(around: "/", places: Places(SimulatedFileSystem())) : nil
        return RowLine(
            keys: KeyText(text: text), keyspace: definition.keyspace.rawValue, key: row.key,
            sequence: 1, value: row.value)
    }

    @Test func everyKindKeepsItsFieldsAndItsRuleForRestores() throws {
        let lines = try all.map { definition, row in
            let key = try #require(DecodedKey(definition.keyspace, row.key), "\(definition.kind)")
            #expect(key.kind == definition.kind)
            var rule = "\(definition.restore)"
            if case .newer(let closure) = definition.restore { rule = "newer \(closure)" }
            let shown = FieldText(text: nil)
            let fields = shown.json(try key.fields(of: row.value))
            return "\(key.kind), \(rule): \(shown.json(key).jsonText) \(fields.jsonText)"
        }
        try Golden.check("row-kinds.txt", lines: lines)
    }

    @Test(arguments: [false, true]) func textNeedsItsOptionAndSecretsNeverShow(showsText: Bool) {
        for (definition, row) in all {
            let line = line(definition, row, showsText: showsText)
            let decoded = line.json.members.filter { $0.0 != "key" && $0.0 != "value" }
            let hasText = Hex.encode(row.key + row.value).contains(Hex.encode(Array(text.utf8)))
            for output in [line.words, JSONObject(members: decoded).jsonText] {
                #expect(output.contains(text) == (showsText && hasText), "\(output)")
                #expect(!output.contains("ffff") && !output.contains("sesame"), "\(output)")
            }
            let secrets: [[UInt8]] = [code.bytes, Array("sesame".utf8)]
            for bytes in secrets + (showsText ? [] : [Array(text.utf8)]) {
                #expect(!line.json.jsonText.contains(Hex.encode(bytes)), "\(line.json.jsonText)")
            }
        }
    }

    @Test func shortenedKeysAndValuesShowNoTextEither() {
        for (definition, row) in all {
            let rows: [Row] =
                row.key.indices.map { (Array(row.key[..<$0]), row.value) }
                + row.value.indices.map { (row.key, Array(row.value[..<$0])) }
            #expect(!rows.contains { line(definition, $0, showsText: false).words.contains(text) })
            let hasTerm = definition.keys.joined().contains { $0.isTerm }
            #expect((DecodedKey(definition.keyspace, row.key + [0]) != nil) == hasTerm)
        }
    }

    @Test func aRestoreDropsWhatIsAboutTheOldCluster() throws {
        let tree = try Tree.open(
            fileSystem: SimulatedFileSystem(), directory: "/tree",
            options: TreeOptions(keyspaces: KeySchema.all), scheduler: SimulatedScheduler(seed: 1),
            onFailure: { Issue.record("the tree failed: \($0)") })
        defer { tree.close() }
        let rows =
            all + [ShardTable.pushCursor, .splits].map { ($0.definition, ($0.key(in: 1), [1])) }
        var batch = WriteBatch()
        for (definition, row) in rows {
            batch.put(definition.keyspace, key: row.key, value: row.value)
        }
        tree.apply(batch)
        OfflineRows(tree, shards: ShardMap(dataShards: 1)).forgetCluster()
        let gone = try rows.filter {
            try tree.snapshot().get($0.definition.keyspace, $0.row.key) == nil
        }
        #expect(
            gone.map(\.definition.kind) == [
                "clusterMap", "nodeSettings", "pushCursor", "splits", "pushCursor",
            ])
    }

    private var secondFactor: SecondFactorRow {
        SecondFactorRow(
            secretNumber: 1, secret: secret, spareHashes: [secret], usedSteps: [9],
            wrong: WrongCodes(count: 2, lastMs: ms),
            wrongToTurnOff: WrongCodes(count: 1, lastMs: ms))
    }

    private func threadSample(_ kind: ChatRowKind) -> Row {
        let run = ReplyRun(seqs: 8..<10, countBefore: 3, oldestRoot: 7).encoded()
        let reply = ReplyRow(sender: user, atMs: ms, isAlsoInConversation: true, isImported: false)
        return switch kind {
        case .thread: (KeySchema.thread(group, 7), ThreadRow(replyCount: 2, lastSeq: 9).encoded())
        case .reply: (KeySchema.reply(group, 7, 9), reply.encoded())
        case .activeThread: (KeySchema.activeThread(group, at: 9), number)
        case .shownReply: (KeySchema.shownReply(group, 9), number)
        case .newestRun: (KeySchema.newestRun(group), run)
        case .run: (KeySchema.run(group, upTo: 9), run)
        case .threadMark:
            (
                KeySchema.threadMark(group, 7, user),
                ThreadMarkRow(read: 8, followsAfter: 7).encoded()
            )
        default: (KeySchema.followed(group, user, 7), [])
        }
    }

    private func shortcutSample(_ kind: ChatRowKind) -> Row {
        let start = IndexStartRow(noticesAfter: 300, talliesAfter: 256)
        let tally = KeySchema.tallies(group, size: 256, after: 512) + user.bytes
        return switch kind {
        case .indexStart: (KeySchema.indexStart(group), start.encoded())
        case .notice: (KeySchema.notice(group, 301), [])
        case .shownTally:
            (
                KeySchema.shownTally(group, size: 256, after: 512),
                ShownTally(count: 3, parts: [.init(root: 7, sender: user, count: 2)]).encoded()
            )
        default: (tally, Tally(all: 9, hidden: 7).encoded())
        }
    }

    private var reacted: ReactedRow {
        ReactedRow(notes: [ReactedRow.Note(target: 7, user: user, seq: 9, atMs: ms)])
    }

    private func sample(_ kind: ChatRowKind) -> Row {
        switch kind {
        case .entry: (KeySchema.entry(group, 7), EntryCodec.encode(entry))
        case .head: (KeySchema.head(group), head.encoded())
        case .member: (KeySchema.member(group, user), member.encoded())
        case .marks:
            (KeySchema.marks(group, user), MarkRow(delivered: 5, read: 3, readM: 2).encoded())
        case .formerTitle: (KeySchema.formerTitle(group, until: 7), text.encoded())
        case .erased: (KeySchema.erased(group, 7), user.encoded())
        case .reactions: (KeySchema.reactions(group, to: 7), reactions.encoded())
        case .ownReactions:
            (
                KeySchema.ownReactions(group, by: user, to: 7),
                OwnReactionsRow(emoji: [text]).encoded()
            )
        case .reacted: (KeySchema.reacted(group, user), reacted.encoded())
        case .pin: (KeySchema.pin(group, 7), [])
        case .relation: (KeySchema.relation(group), relation.encoded())
        case .ownSettings: (KeySchema.ownSettings(group, user), settings.encoded())
        case .erasedUpTo: (KeySchema.erasedUpTo(group, user), number)
        case .groupProfile:
            (KeySchema.groupProfile(group), GroupProfile(avatar: "", description: text).encoded())
        case .retention: (KeySchema.retention(group), RetentionRow(choice: hour).encoded())
        case .drift: (KeySchema.drift(group, from: 7), UInt64.max.encoded())
        case .imported: (KeySchema.imported(group, cid), number)
        case .imports: (KeySchema.imports(group), ImportsRow(lastSeq: 9, count: 7).encoded())
        case .history: (KeySchema.history(group, 7), user.encoded())
        case .straggler: (KeySchema.straggler(group, ofFiles: false, straggler), [])
        case .fileStraggler: (KeySchema.straggler(group, ofFiles: true, straggler), [])
        case .keyEpoch:
            (KeySchema.keyEpoch(group, 1), KeyEpochRow(hash: hash, record: [1]).encoded())
        case .wrappedKeys: (KeySchema.wrappedKeys(group, user, 1), wrapped.encoded())
        case .program: (KeySchema.program(group, user), number)
        case .mention: (KeySchema.mention(group, user, at: 7), number)
        case .dropped: (KeySchema.dropped(group, from: 257), DroppedRow().encoded())
        case .deletion: (KeySchema.deletion(group), DeletionRow(seq: 7, m: 5).encoded())
        case .thread, .reply, .activeThread, .shownReply, .newestRun, .run, .threadMark, .followed:
            threadSample(kind)
        case .indexStart, .notice, .tally, .shownTally: shortcutSample(kind)
        case .profile:
            (KeySchema.profile(user), ProfileRow(name: text, displayName: text).encoded())
        case .credential: (KeySchema.credential(user), secret)
        case .device:
            (KeySchema.device(user, device), DeviceRow(createdAtMs: ms, name: text).encoded())
        case .account: (KeySchema.account(user), Account().encoded())
        case .grant: (KeySchema.grant(user), Grant(token: "sesame", dueMs: ms).encoded())
        case .subscriptions: (KeySchema.subscriptions(user), subscriptions.encoded())
        case .identities: (KeySchema.identities(user), identities.encoded())
        case .botSettings: (KeySchema.botSettings(user), bot.encoded())
        case .secondFactor: (SecondFactorRow.key(user), secondFactor.encoded())
        case .availability: (AvailabilityRow.key(user), availability.encoded())
        case .feedHead: (KeySchema.feedHead(user), number)
        case .feed: (KeySchema.feed(user, group), FeedRow(head: 7, m: 5, change: 9).encoded())
        case .feedIndex: (KeySchema.feedIndex(user, 9, group), [])
        case .largeIndex: (KeySchema.largeIndex(user, group), [])
        case .dedup: (KeySchema.dedup(group, Author(user: user, cid: cid)), dedup.encoded())
        case .blob: (KeySchema.blob(blob), record.encoded())
        case .shown: (KeySchema.shown(group, blob, at: 7), [])
        case .retired: (KeySchema.retired(blob), [])
        case .fate: (KeySchema.fate(blob), BlobFate(step: 2, .kept(sinceMs: ms)).encoded())
        case .lastSeen: (KeySchema.lastSeen(user), ms.encoded())
        case .feedWork: (KeySchema.work(group, .feeds, user), number)
        case .stamp: (KeySchema.stamp(shard: 3), StampRow().encoded())
        case .clusterMap: (KeySchema.clusterMap, map.encoded())
        case .clusterKey: (KeySchema.clusterKey, ClusterKey(number: 2, bytes: secret).encoded())
        case .nodeSettings: (KeySchema.nodeSettings, RowKindTests.nodeSettings(named: text))
        }
    }

    /// The key is only what follows the table's number.
    private func sample(_ table: ShardTable) -> Row {
        let (time, term) = (
            withUnsafeBytes(of: ms.bigEndian) { [UInt8]($0) }, Array(text.utf8) + [0]
        )
        return switch table {
        case .changedProfiles, .changedAvailabilities, .chores, .grants, .guests, .reportCopies:
            (time + user.bytes, [])
        case .usernames, .userTerms, .bots: (term + user.bytes, [])
        case .groupTitles, .groupTerms: (term + group.bytes, [])
        case .friends, .blocks, .unanswered: (user.bytes + other.bytes, group.encoded())
        case .usage: (user.bytes, number)
        case .pushCursor: ([], PushCursor(index: 9, ms: ms).encoded())
        case .retained, .exempt, .defaultGroups: (group.bytes, [])
        case .joined: (user.bytes + group.bytes, [])
        case .botSeats: (user.bytes + [2] + group.bytes, [])
        case .webhooks: (group.bytes + user.bytes, [])
        case .mentionCursor: ([], MentionCursor.within(group, after: 7).encoded())
        case .splits: ([], SplitsRow().encoded())
        case .invitations:
            (code.bytes, Invitation(id: code, maker: user, key: 2, terms: .init()).encoded())
        case .invitationMakers: (user.bytes + code.bytes, [])
        case .invitationEnds: (time + code.bytes, [])
        case .invitationUses: (code.bytes + user.bytes, [])
        case .reports: (cid.bytes, report.encoded())
        case .membersMayInvite, .invitationRequired: ([], [])
        case .secondFactorRequired: ([], UInt64(2).encoded())
        case .subjects: (other.bytes, user.encoded())
        case .retentionPolicy: ([], RetentionPolicy(maximum: hour).encoded())
        case .retentionDelay: ([], RetentionDelay(meanwhile: .init(), untilMs: ms).encoded())
        }
    }

    private var hash: [UInt8] { Array(repeating: 0xAB, count: 32) }
    private var hour: Retention { Retention(text: Lifetime(ms: 3_600_000)) }
    private var straggler: Straggler { Straggler(sentMs: ms, seq: 7) }
    private var head: HeadRow { HeadRow(kind: .group, createdBy: user, lastAtMs: ms, title: text) }
    private var member: MemberRow { MemberRow(role: .owner, joinedSeq: 9, floor: 8, joinedM: 5) }
    private var reactions: ReactionsRow { .init(reactions: [Reaction(emoji: text, count: 2)]) }
    private var relation: RelationRow { .init(own: .init(user: user), other: .init(user: other)) }
    private var bot: BotSettings { BotSettings(eventsURL: "sesame", commands: [text]) }
    private var dedup: DedupRow { DedupRow(expiryMs: ms, seq: 7, m: 5, atMs: ms, contentHash: 1) }
    private var entry: Entry {
        let message = Message(content: MessageContent(text: text), isErased: false, revision: 7)
        return Entry(
            conversation: group, seq: 7, m: 5, cid: cid, from: user, atMs: ms,
            body: .message(message))
    }
    private var settings: OwnSettings {
        var settings = OwnSettings()
        (settings.draft, settings.section) = (text, text)
        return settings
    }
    private var report: ChatModel.Report {
        var report = ChatModel.Report(reporter: user, user: other, reason: text)
        report.copy = .init(text: text, isQuoted: false)
        return report
    }
    private var wrapped: WrappedKeysRow {
        WrappedKeysRow(first: secret, shared: [.init(giver: other, key: secret)])
    }
    private var subscriptions: SubscriptionsRow {
        let one = PushSubscription(
            endpoint: "sesame", publicKey: secret, secret: secret, page: text, expiresAtMs: ms)
        return SubscriptionsRow(byDevice: [device: one])
    }
    private var identities: IdentitiesRow {
        let identity = OwnIdentity(version: 1, identity: hash, backup: secret)
        return IdentitiesRow(items: [.init(identity: identity, addedAtMs: ms)])
    }
    private var record: BlobRecord {
        BlobRecord(blob: blob, contentHash: hash, uploader: user, type: text, size: 9)
    }
    private var map: ClusterMap {
        ClusterMap(
            epoch: 2, nodes: [.init(number: 1, peerAddress: "a:1", url: "https://a")],
            layout: ShardLayout(voters: [1], leaders: [.init(node: 1, isPinned: true)]))
    }
}

extension RowKindTests {
    fileprivate static func nodeSettings(named name: String) -> [UInt8] {
        let node = NodeSettings(node: 2, rules: PeopleRules(), values: ["oidcName": [name]])
        return NodeSettingsRow(nodes: [node]).encoded()
    }
}
