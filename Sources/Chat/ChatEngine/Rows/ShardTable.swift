import Bytes
import ChatModel
import LSMTree

/// Sorted lists that belong to a shard as a whole, in the keyspace `meta`. A command writes them
/// together with its partition, so they never lag; a reader merges the lists of all shards.
///
/// The comments give the rest of the key, and the value after an arrow.
enum ShardTable: UInt8 {
    /// Time, user: whose name or picture changed.
    case changedProfiles = 3
    /// Name, 0, user.
    case usernames = 4
    /// Term, 0, user.
    case userTerms = 5
    /// Title, 0, open group.
    case groupTitles = 6
    /// Term, 0, open group.
    case groupTerms = 7
    /// User, other → pair.
    case friends = 8
    /// User, other → pair.
    case blocks = 9
    /// User, other → pair: direct conversations in which the user has not taken part.
    case unanswered = 10
    /// Time, user.
    case chores = 11
    /// Time, user.
    case grants = 12
    /// Time of their end, user.
    case guests = 21
    /// User → bytes of their blobs in this shard.
    case usage = 22
    /// One row → ``PushCursor``.
    case pushCursor = 23
    /// Conversation: those that have chosen a retention, or are being deleted.
    case retained = 24
    /// Conversation: those that are exempt from it.
    case exempt = 25
    /// User, conversation: those that are in the user's list, or on their way there.
    case joined = 28
    /// Name, 0, bot.
    case bots = 29
    /// Bot, kind, conversation: where bots are members.
    case botSeats = 30
    /// Group, webhook.
    case webhooks = 31
    /// One row → ``MentionCursor``.
    case mentionCursor = 32
    /// One row → ``SplitsRow``.
    case splits = 35

    // Only in the meta shard:

    /// Invitation → ``Invitation``.
    case invitations = 13
    /// Maker, invitation.
    case invitationMakers = 14
    /// Time, invitation.
    case invitationEnds = 15
    /// Invitation, user.
    case invitationUses = 16
    /// Report → ``Report``.
    case reports = 17
    /// One row, while they may.
    case membersMayInvite = 18
    /// Group.
    case defaultGroups = 19
    /// Subject → user.
    case subjects = 20
    /// One row → ``RetentionPolicy``.
    case retentionPolicy = 26
    /// One row → ``RetentionDelay``.
    case retentionDelay = 27
    /// Inner time of its end, report: those that have a copy.
    case reportCopies = 33
    /// One row, while newcomers need one.
    case invitationRequired = 34

    func key(_ rest: [UInt8] = [], in shard: UInt16 = 0) -> [UInt8] {
        KeySchema.own(shard, field: rawValue) + rest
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
