import Bytes
import ChatModel
import LSMTree

/// Sorted lists that belong to a shard as a whole, in the keyspace `meta`. A command writes them
/// together with its partition, so they never lag; a reader merges the lists of all shards.
enum ShardTable: UInt8, CaseIterable {
    /// Users whose name or picture has changed.
    case changedProfiles = 3
    /// Users whose status or quiet hours have changed. Above, they would crowd out names.
    case changedAvailabilities = 37
    case usernames = 4
    case userTerms = 5
    /// This table and the next list only open groups.
    case groupTitles = 6
    case groupTerms = 7
    case friends = 8
    case blocks = 9
    /// Direct conversations in which the user has not taken part.
    case unanswered = 10
    case chores = 11
    case grants = 12
    case guests = 21
    /// The bytes of each user's blobs in this shard.
    case usage = 22
    case pushCursor = 23
    /// Conversations that have chosen a retention, or are being deleted.
    case retained = 24
    /// Conversations that are exempt from retention.
    case exempt = 25
    /// Conversations that are in the user's list, or on their way there.
    case joined = 28
    case bots = 29
    /// Where bots are members.
    case botSeats = 30
    case webhooks = 31
    case mentionCursor = 32
    case splits = 35

    // Only in the meta shard:

    case invitations = 13
    case invitationMakers = 14
    case invitationEnds = 15
    case invitationUses = 16
    case reports = 17
    /// One row, while they may.
    case membersMayInvite = 18
    case defaultGroups = 19
    case subjects = 20
    case retentionPolicy = 26
    case retentionDelay = 27
    /// Reports that have a copy, by the inner time of its end.
    case reportCopies = 33
    /// One row, while newcomers need one.
    case invitationRequired = 34
    case secondFactorRequired = 36

    /// Which shard has a row, also after a split.
    enum Home {
        /// The shard of the user or conversation that the key names at that end, or the value.
        case lastUser, lastConversation, firstConversation, conversationInValue
        /// Each of these shards has its own. Usage counts only as a wrapping sum over all of them,
        /// so a child may go below zero.
        case shardsOfConversations, allShards
        case meta
    }

    private var declaration: (Home, key: [KeyPart], ValueLayout, RestoreRule) {
        switch self {
        case .changedProfiles, .changedAvailabilities:
            (.lastUser, [.time("atMs"), .id("user")], .empty, .older)
        case .usernames, .bots: (.lastUser, [.term("name"), .id("user")], .empty, .older)
        case .userTerms: (.lastUser, [.term("term"), .id("user")], .empty, .older)
        case .groupTitles, .groupTerms:
            (.lastConversation, [.term("term"), .id("conversation")], .empty, .older)
        case .friends, .blocks, .unanswered:
            (.conversationInValue, [.id("user"), .id("other")], .id("conversation"), .older)
        case .chores, .grants: (.lastUser, [.time("dueMs"), .id("user")], .empty, .older)
        case .guests: (.lastUser, [.time("untilMs"), .id("user")], .empty, .older)
        case .usage: (.shardsOfConversations, [.id("user")], .signed("bytes"), .older)
        case .pushCursor: (.shardsOfConversations, [], .row(PushCursor.self), .dropped)
        case .retained, .exempt: (.lastConversation, [.id("conversation")], .empty, .older)
        case .defaultGroups: (.meta, [.id("conversation")], .empty, .newer(.defaultGroup))
        case .joined: (.lastConversation, [.id("user"), .id("conversation")], .empty, .older)
        case .botSeats:
            (
                .lastConversation, [.id("user"), .conversationKind, .id("conversation")], .empty,
                .older
            )
        case .webhooks: (.firstConversation, [.id("conversation"), .id("user")], .empty, .older)
        case .mentionCursor: (.shardsOfConversations, [], .row(MentionCursor.self), .older)
        case .splits: (.allShards, [], .row(SplitsRow.self), .droppedInMetaShard)
        case .invitations:
            (.meta, [.secret("invitation")], .row(Invitation.self), .newer(.invitation))
        case .invitationMakers: (.meta, [.id("maker"), .secret("invitation")], .empty, .older)
        case .invitationEnds: (.meta, [.time("expiresMs"), .secret("invitation")], .empty, .older)
        case .invitationUses: (.meta, [.secret("invitation"), .id("user")], .empty, .older)
        case .reports: (.meta, [.id("report")], .row(Report.self), .newer(.report))
        case .membersMayInvite: (.meta, [], .empty, .newer(.membersMayInvite))
        case .subjects: (.meta, [.id("subject")], .id("user"), .older)
        case .retentionPolicy: (.meta, [], .row(RetentionPolicy.self), .newer(.retentionPolicy))
        case .retentionDelay: (.meta, [], .row(RetentionDelay.self), .newer(.retentionDelay))
        case .reportCopies: (.meta, [.time("endMs"), .id("report")], .empty, .older)
        case .invitationRequired: (.meta, [], .empty, .newer(.needForInvitation))
        case .secondFactorRequired: (.meta, [], .number("ofWhom"), .newer(.needForSecondFactor))
        }
    }

    private static let homes: [ShardTable: Home] = Dictionary(
        uniqueKeysWithValues: allCases.map { ($0, $0.declaration.0) })

    var home: Home { Self.homes[self] ?? .meta }

    var definition: RowDefinition {
        let (_, key, value, restore) = declaration
        return RowDefinition(
            kind: "\(self)", name: "\(self)", keyspace: .meta, field: rawValue, owner: .shard,
            keys: [key], value: value, restore: restore)
    }

    func key(_ rest: [UInt8] = [], in shard: UInt16 = 0) -> [UInt8] {
        KeySchema.prefix(of: self, in: shard) + rest
    }

    func key(at ms: Milliseconds, _ rest: [UInt8] = [], in shard: UInt16 = 0) -> [UInt8] {
        key(withUnsafeBytes(of: ms.bigEndian) { [UInt8]($0) } + rest, in: shard)
    }
}

/// A row of a ``ShardTable``.
struct TableRow<Kind> {
    var key: [UInt8]
    /// The identifier with which the key ends.
    var id: Identifier<Kind>

    /// The key without shard and table: it orders rows across shards.
    var place: ArraySlice<UInt8> { key.dropFirst(KeySchema.partitionBytes + 1) }
}

extension RowView {
    /// The first `limit` rows of a table whose places begin with `prefix` and lie above `last`.
    func rows<Kind>(
        of table: ShardTable, in shards: [UInt16] = [0], prefix: [UInt8] = [],
        after last: [UInt8]? = nil, limit: Int
    ) throws -> [TableRow<Kind>] {
        var found: [TableRow<Kind>] = []
        for shard in shards {
            let first = table.key(prefix, in: shard)
            let lower = last.map { table.key($0, in: shard) + [0] } ?? first
            // With a full page, only rows below its end can still get in.
            let end = found.count == limit ? found.last : nil
            guard
                let upper = end.map({ table.key([UInt8]($0.place), in: shard) })
                    ?? OrderedKey.successor(ofPrefix: first)
            else { continue }
            found += try rows(from: lower, to: upper, limit: limit)
            found.sort { $0.place.lexicographicallyPrecedes($1.place) }
            found.removeLast(max(0, found.count - limit))
        }
        return found
    }

    /// The first ids of a table that is sorted by time, before some time.
    func due<Kind>(
        _ table: ShardTable, in shard: UInt16 = 0, before ms: Milliseconds, limit: Int
    ) throws -> [Identifier<Kind>] {
        let found: [TableRow<Kind>] = try rows(
            from: table.key(at: 0, in: shard), to: table.key(at: ms, in: shard), limit: limit)
        return found.map(\.id)
    }

    func rows<Kind>(
        from lower: [UInt8], to upper: [UInt8], limit: Int
    ) throws -> [TableRow<Kind>] {
        var found: [TableRow<Kind>] = []
        try scan(.meta, from: lower, to: upper, isReversed: false) { key, _ in
            if let id = Identifier<Kind>(bytes: key.suffix(16)) {
                found.append(TableRow(key: [UInt8](key), id: id))
            }
            return found.count < limit
        }
        return found
    }
}
