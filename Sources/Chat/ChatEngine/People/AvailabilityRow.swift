import Bytes
package import ChatModel
import LSMTree

/// A user's status and quiet hours.
struct AvailabilityRow: StoredRow, PortableRecord {
    /// The user's place in ``ShardTable/changedAvailabilities``.
    var changedMs: Milliseconds
    var availability: Availability

    static func key(_ user: UserID) -> [UInt8] { KeySchema.key(user, .availability) }

    static func read(_ view: some RowView, _ user: UserID) throws -> AvailabilityRow? {
        try view.row(.accounts, key(user))
    }

    static var blank: Self { Self(changedMs: 0, availability: Availability()) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("changedMs", &changedMs, shown: \.asTime)
        try coder.field("availability", &availability)
    }
}

/// Stores an availability, and never evaluates it.
struct AvailabilityRules: Rules {
    let applier: Applier

    func change(_ user: UserID, _ change: Availability) throws {
        _ = try applier.profile(user)
        guard try rows.account(user).status == .active else { throw ServiceError.accountClosed }
        let before = try AvailabilityRow.read(rows, user)?.availability ?? Availability()
        let after = before.merging(change)
        if after == before { return }
        try forget(user)
        let row = AvailabilityRow(changedMs: stampMs, availability: after)
        rows.put(.accounts, AvailabilityRow.key(user), row)
        rows.put(.meta, place(of: user, row), [])
        applier.events.append(.profile(user: user))
    }

    /// Writes nothing for a user without the row, so earlier levels keep their bytes.
    func forget(_ user: UserID) throws {
        guard let row = try AvailabilityRow.read(rows, user) else { return }
        rows.delete(.meta, place(of: user, row))
        rows.delete(.accounts, AvailabilityRow.key(user))
    }

    private func place(of user: UserID, _ row: AvailabilityRow) -> [UInt8] {
        ShardTable.changedAvailabilities.key(at: row.changedMs, user.bytes, in: shard)
    }
}

extension Difference<AvailabilityRow> {
    /// Words that their owner has removed or replaced do not come back.
    func keepStatus() throws {
        guard let status = older.availability.status, status != newer.availability.status else {
            return
        }
        var row = older
        row.availability.status = newer.availability.status
        try keep("removed or replaced statuses", .erasure) { $0.rows.put(.accounts, key, row) }
    }
}

/// Who sees what of an availability. It follows presence.
extension RelationQueries {
    /// All of a user's availability, for the server's own decisions.
    package func availability(of user: UserID) throws -> Availability {
        try AvailabilityRow.read(view, user)?.availability ?? Availability()
    }

    /// These users, each with what the asker may see of their availability.
    package func addingAvailability(
        to users: [UserView], asker: UserID, _ names: Names, nowMs: Milliseconds
    ) throws -> [UserView] {
        let roles = try roles(of: asker, towards: users.map(\.id), names)
        return try users.map { user in
            guard let role = roles[user.id] else { return user }
            var shown = user
            shown.availability = try availability(of: user.id).shown(to: role, atMs: nowMs)
            return shown
        }
    }

    /// What the asker is to those of `users` who have ever set an availability, unless a stranger.
    package func roles(
        of asker: UserID, towards users: [UserID], likely: ConversationID? = nil, _ names: Names
    ) throws -> [UserID: Availability.Onlooker] {
        let owners = try users.filter { try view.get(.accounts, AvailabilityRow.key($0)) != nil }
        var roles: [UserID: Availability.Onlooker] = [:]
        for user in try showingPresence(to: asker, among: owners, likely: likely, names) {
            let exceptions = try availability(of: user).exceptions
            let isNamed = names.pairs(asker, user).contains {
                exceptions?.include(asker, in: $0) == true
            }
            roles[user] = user == asker ? .owner : isNamed ? .exception : .contact
        }
        return roles
    }

    /// What those of `others` who are no strangers are to a user.
    package func roles(
        of others: Set<UserID>, towards user: UserID, _ names: Names
    ) throws -> [UserID: Availability.Onlooker] {
        guard try view.get(.accounts, AvailabilityRow.key(user)) != nil else { return [:] }
        let (friends, all) = try known(to: user, among: others)
        var acquainted = all
        var likely: [UserID: ConversationID] = [:]
        // Each question walks the other's list, so a crowd from a large group is left out first.
        if acquainted.count > Self.askedOneByOneMax {
            let own = try chat.narrowedToAnswering().exports.conversations(ever: user)
            let small = try chat.collect(own) { id in
                try chat.smallAudience(of: id, asker: user).map { (id: id, members: $0.members) }
            }
            for (id, members) in small.values {
                for member in members { likely[member] = id }
            }
            acquainted.formIntersection(likely.keys)
        }
        let found = try chat.collect(friends.union(acquainted).sorted()) { other in
            try roles(of: other, towards: [user], likely: likely[other], names)[user]
                .map { (other, $0) }
        }
        return Dictionary(uniqueKeysWithValues: found.values).merging([user: .owner]) { $1 }
    }

    private static var askedOneByOneMax: Int { 8 }

    /// A user's friends among `others`, and the acquaintances among the rest. It reads nothing if
    /// there is nobody but the user.
    private func known(
        to user: UserID, among others: Set<UserID>
    ) throws -> (friends: Set<UserID>, acquainted: Set<UserID>) {
        let others = others.subtracting([user])
        if others.isEmpty { return ([], []) }
        var found: Set<UserID> = []
        var listing = Listing(cursor: nil, limit: limits.pageMax)
        repeat {
            let page = try friends(of: user, listing)
            found.formUnion(page.items.map(\.user).filter(others.contains))
            listing.cursor = page.cursor
        } while listing.cursor != nil
        return (found, try acquaintances(of: user, among: others.subtracting(found)))
    }

    /// Whether a user's name and picture are older than their availability by more than `slackMs`.
    /// Then news of their profile is only about the availability.
    package func hasOnlyNewAvailability(_ user: UserID, slackMs: Milliseconds) throws -> Bool {
        let profile: ProfileRow? = try view.row(.accounts, KeySchema.profile(user))
        let changedMs = try AvailabilityRow.read(view, user)?.changedMs ?? 0
        return changedMs > (profile?.changedMs ?? 0) &+ slackMs
    }

    /// The user, their friends and their acquaintances among the last `limit` or so who have
    /// changed their availability since a time. The latest comes first.
    package func changedAvailabilities(
        since ms: Milliseconds, limit: Int, knownTo user: UserID
    ) throws -> [UserID] {
        let changed = try latest(in: .changedAvailabilities, since: ms, limit: limit)
        let (friends, acquainted) = try known(to: user, among: Set(changed))
        return changed.filter { $0 == user || friends.contains($0) || acquainted.contains($0) }
    }
}

extension Availability {
    /// The command that makes this change.
    func define(_ visitor: inout CommandVisitor, kind: UInt8, for user: UserID) throws {
        visitor.fields(kind: kind, user, self)
        try visitor.rule(in: .of(user), since: 5, .routine) {
            try AvailabilityRules($0).change(user, self)
        }
    }

    /// The lines of an export.
    var exported: [JSONObject] {
        func time(_ ms: Milliseconds?) -> String? { ms.map { UTCTime(ms: $0).iso } }
        var lines: [JSONObject] = []
        if let status {
            lines.append([
                "type": "status", "emoji": status.emoji, "text": status.text,
                "until": time(status.untilMs),
            ])
        }
        guard pausedUntilMs != nil || plan != nil || exceptions != nil else { return lines }
        let periods = plan?.periods.map { period -> JSONObject in
            ["days": period.days, "startMinute": period.startMinute, "endMinute": period.endMinute]
        }
        lines.append([
            "type": "quietHours", "pausedUntil": time(pausedUntilMs), "zone": plan?.zone,
            "periods": periods, "people": exceptions?.people.map(\.description),
            "conversations": exceptions?.conversations.map(\.description),
        ])
        return lines
    }
}
