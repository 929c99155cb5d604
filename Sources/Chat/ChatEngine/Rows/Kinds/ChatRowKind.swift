import ChatModel
import LSMTree

/// The kinds of rows, except those of a ``ShardTable``. ``KeySchema`` makes keys only from these
/// two types, so a new kind does not compile until it has a ``RowDefinition``.
///
/// The high byte of a raw value is the keyspace. The low byte is the field, which follows the
/// partition in a key; `entries` and `dedup` have none. Numbers are never reused.
enum ChatRowKind: UInt16, CaseIterable {
    case entry = 0x0100

    case head = 0x0200
    case member = 0x0201
    case marks = 0x0202
    case formerTitle = 0x0203
    case erased = 0x0204
    case reactions = 0x0205
    case ownReactions = 0x0206
    case pin = 0x0207
    case relation = 0x0208
    case ownSettings = 0x0209
    case erasedUpTo = 0x020A
    case groupProfile = 0x020B
    case retention = 0x020C
    case drift = 0x020D
    case imported = 0x020E
    case imports = 0x020F
    case history = 0x0210
    case straggler = 0x0211
    case fileStraggler = 0x0212
    case keyEpoch = 0x0213
    case wrappedKeys = 0x0214
    case program = 0x0215
    case mention = 0x0216
    case deletion = 0x0217
    case dropped = 0x0218
    case thread = 0x0219
    case reply = 0x021A
    case activeThread = 0x021B
    case shownReply = 0x021C
    case newestRun = 0x021D
    case run = 0x021E
    case threadMark = 0x021F
    case followed = 0x0220
    case indexStart = 0x0221
    case notice = 0x0222
    case tally = 0x0223
    case shownTally = 0x0224
    case reacted = 0x0225

    case profile = 0x0300
    case credential = 0x0301
    case device = 0x0302
    case account = 0x0303
    case grant = 0x0304
    case subscriptions = 0x0305
    case identities = 0x0306
    case botSettings = 0x0307
    case secondFactor = 0x0308
    case availability = 0x0309

    case feedHead = 0x0400
    case feed = 0x0401
    case feedIndex = 0x0402
    case largeIndex = 0x0403

    case dedup = 0x0500

    case blob = 0x0600
    case shown = 0x0601
    case retired = 0x0602
    case fate = 0x0603

    case lastSeen = 0x0700

    case feedWork = 0x0801

    case stamp = 0x0900
    case clusterMap = 0x0901
    case clusterKey = 0x0902
    case nodeSettings = 0x0903

    var keyspace: Keyspace { Keyspace(rawValue: UInt8(truncatingIfNeeded: rawValue >> 8)) }
    var field: UInt8 { UInt8(truncatingIfNeeded: rawValue) }

    var definition: RowDefinition {
        switch self {
        case .entry: define("entry", .conversation, [.number("seq")], .entry, .newer(.entry))
        case .head: define("head", .conversation, [], .row(HeadRow.self), .newer(.head))
        case .member:
            define(
                "member", .conversation, [.id("user")], .row(MemberRow.self), .newer(.membership))
        case .marks: define("marks", .conversation, [.id("user")], .row(MarkRow.self), .older)
        case .formerTitle:
            define("former title", .conversation, [.number("until seq")], .text("title"), .older)
        case .erased: define("erased", .conversation, [.number("seq")], .id("sender"), .older)
        case .reactions:
            define("reactions", .conversation, [.number("to seq")], .row(ReactionsRow.self), .older)
        case .ownReactions:
            define(
                "own reactions", .conversation, [.number("to seq"), .id("user")],
                .row(OwnReactionsRow.self), .older)
        case .pin: define("pin", .conversation, [.number("seq")], .empty, .older)
        case .relation:
            define("relation", .conversation, [], .row(RelationRow.self), .newer(.relation))
        case .ownSettings:
            define("own settings", .conversation, [.id("user")], .row(OwnSettings.self), .older)
        case .erasedUpTo:
            define("erased up to", .conversation, [.id("user")], .number("seq"), .older)
        case .groupProfile:
            define(
                "group profile", .conversation, [], .row(GroupProfile.self), .newer(.groupProfile))
        case .retention:
            define("retention", .conversation, [], .row(RetentionRow.self), .newer(.retention))
        case .drift:
            define("drift", .conversation, [.number("from seq")], .signed("driftMs"), .older)
        case .imported: define("imported", .conversation, [.id("cid")], .number("seq"), .older)
        case .imports: define("imports", .conversation, [], .row(ImportsRow.self), .older)
        case .history: define("history", .conversation, [.number("seq")], .id("sender"), .older)
        case .straggler:
            define("straggler", .conversation, [.number("sent"), .number("seq")], .empty, .older)
        case .fileStraggler:
            define(
                "straggler with files", .conversation, [.number("sent"), .number("seq")], .empty,
                .older)
        case .keyEpoch:
            define(
                "key epoch", .conversation, [.number("number")], .row(KeyEpochRow.self),
                .newer(.keyEpoch))
        case .wrappedKeys:
            define(
                "wrapped keys", .conversation, [.id("user"), .number("key epoch")],
                .row(WrappedKeysRow.self), .newer(.wrappedKeys))
        case .program:
            define("program", .conversation, [.id("user")], .number("eventsUpToSeq"), .older)
        case .mention:
            define(
                "mention", .conversation, [.id("user"), .number("seq")], .row(MentionRow.self),
                .older
            )
        case .deletion:
            define("deletion", .conversation, [], .row(DeletionRow.self), .newer(.deletion))
        case .dropped:
            define(
                "dropped", .conversation, [.number("from seq")], .row(DroppedRow.self),
                .newer(.droppedEntries))
        case .thread:
            define("thread", .conversation, [.number("root")], .row(ThreadRow.self), .older)
        case .reply:
            define(
                "reply", .conversation, [.number("root"), .number("seq")], .row(ReplyRow.self),
                .older)
        case .activeThread:
            define("active thread", .conversation, [.number("last seq")], .number("root"), .older)
        case .shownReply:
            define("shown reply", .conversation, [.number("seq")], .number("root"), .older)
        case .newestRun: define("newest run", .conversation, [], .row(ReplyRun.self), .older)
        case .run: define("run", .conversation, [.number("last seq")], .row(ReplyRun.self), .older)
        case .threadMark:
            define(
                "thread mark", .conversation, [.number("root"), .id("user")],
                .row(ThreadMarkRow.self), .older)
        case .followed:
            define("followed", .conversation, [.id("user"), .number("root")], .empty, .older)
        case .indexStart: define("index start", .conversation, [], .row(IndexStartRow.self), .older)
        case .notice: define("notice", .conversation, [.number("seq")], .empty, .older)
        case .tally:
            define(
                "tally", .conversation, [.number("size"), .number("after seq"), .id("sender")],
                .row(Tally.self), .older)
        case .shownTally:
            define(
                "shown tally", .conversation, [.number("size"), .number("after seq")],
                .row(ShownTally.self), .older)
        case .reacted:
            define("reacted", .conversation, [.id("author")], .row(ReactedRow.self), .older)
        case .profile: define("profile", .user, [], .row(ProfileRow.self), .newer(.profile))
        case .credential:
            define("credential", .user, [], .secret("passwordHash"), .newer(.password))
        case .device:
            define("device", .user, [.id("device")], .row(DeviceRow.self), .newer(.device))
        case .account: define("account", .user, [], .row(Account.self), .newer(.account))
        case .grant: define("grant", .user, [], .row(Grant.self), .older)
        case .subscriptions:
            define(
                "push subscriptions", .user, [], .row(SubscriptionsRow.self), .newer(.subscriptions)
            )
        case .identities:
            define("identities", .user, [], .row(IdentitiesRow.self), .newer(.identities))
        case .botSettings:
            define("bot settings", .user, [], .row(BotSettings.self), .newer(.botSettings))
        case .secondFactor:
            define("second factor", .user, [], .row(SecondFactorRow.self), .newer(.secondFactor))
        case .availability:
            define("availability", .user, [], .row(AvailabilityRow.self), .newer(.availability))
        case .feedHead: define("feed head", .user, [], .number("position"), .older)
        case .feed: define("feed", .user, [.id("conversation")], .row(FeedRow.self), .older)
        case .feedIndex:
            define("feed index", .user, [.number("position"), .id("conversation")], .empty, .older)
        case .largeIndex: define("large index", .user, [.id("conversation")], .empty, .older)
        case .dedup:
            define(
                "dedup", .conversation, [.id("user"), .id("cid")],
                or: [.number("end of user"), .number("hash of cid")], .row(DedupRow.self), .older)
        case .blob: define("blob", .blob, [], .row(BlobRecord.self), .older)
        case .shown: define("shown", .conversation, [.id("blob"), .number("seq")], .empty, .older)
        case .retired: define("retired blob", .blob, [], .empty, .newer(.retiredBlob))
        case .fate: define("fate of blob", .blob, [], .row(BlobFate.self), .older)
        case .lastSeen: define("last seen", .user, [], .time("atMs"), .older)
        case .feedWork:
            define("work kind 1", .conversation, [.id("user")], or: [], .number("change"), .older)
        case .stamp: define("stamp", .shard, [], .row(StampRow.self), .older)
        case .clusterMap:
            define("map of the cluster", .cluster, [], .row(ClusterMap.self), .droppedInMetaShard)
        case .clusterKey:
            define("key of the cluster", .cluster, [], .row(ClusterKey.self), .newer(.clusterKey))
        case .nodeSettings:
            define(
                "settings of the nodes", .cluster, [], .row(NodeSettingsRow.self),
                .droppedInMetaShard)
        }
    }

    private func define(
        _ name: String, _ owner: RowDefinition.Owner, _ key: [KeyPart], or other: [KeyPart]? = nil,
        _ value: ValueLayout, _ restore: RestoreRule
    ) -> RowDefinition {
        RowDefinition(
            kind: "\(self)", name: name, keyspace: keyspace,
            field: self == .entry || self == .dedup ? nil : field, owner: owner,
            keys: [key, other].compactMap(\.self), value: value, restore: restore)
    }
}
