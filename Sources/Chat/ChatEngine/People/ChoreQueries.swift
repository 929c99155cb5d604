package import ChatModel
import LSMTree

/// Chores: what the state of an account still asks of other partitions. They follow from the rows
/// alone, so any node can do them, any number of times.
package struct ChoreQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// About so many commands are found at once.
    static var choresMax: Int { 64 }

    /// The next commands for an account; none when all is done. `unlisted` are conversations that
    /// may not have reached the user's list yet. Shards that are down are passed over, so nothing
    /// counts as done after ``hasMetSilence``.
    ///
    /// - Parameter wasOperator: it has just lost an operator's rights, which rows below
    ///   ``ShardLevel/tracesSecrets`` do not tell.
    package func chores(
        of user: UserID, besides unlisted: [ConversationID] = [], wasOperator: Bool = false
    ) throws -> [Command] {
        var account = try chat.account(user)
        if wasOperator { account.wasOperator = true }
        var chores = try chat.collect(account.admissions) { admission -> Command? in
            try view.anyMember(admission.conversation, user) == nil
                ? .people(.join(user, admission, isGuest: account.isGuest)) : nil
        }.values
        chores += try chat.inventory.endings(ofSecretsKnownTo: user, account).prefix(Self.choresMax)
        for table in account.isDeleted ? [ShardTable.unanswered, .friends] : [.unanswered] {
            try add(to: &chores, for: pairs(of: user, in: table)) {
                try self.chores(of: user, account, with: $0.peer, in: $0.pair)
            }
        }
        guard account.isDeleted else { return chores }
        let listed = try chat.narrowedToAnswering().exports.conversations(ever: user)
        try add(to: &chores, for: listed + Set(unlisted).subtracting(listed).sorted()) {
            try farewell(of: user, account, in: $0)
        }
        return chores
    }

    /// Adds the chores of items until there are enough. Each prefetch takes twice as many items.
    private func add<Item>(
        to chores: inout [Command], for items: [Item], _ find: (Item) throws -> [Command]
    ) throws {
        var (rest, count) = (items[...], Self.choresMax)
        while !rest.isEmpty, chores.count < Self.choresMax {
            try chat.prefetch(rest.prefix(count), find)
            for item in rest.prefix(count) where chores.count < Self.choresMax {
                chores += try chat.unlessSilent { try find(item) } ?? []
            }
            (rest, count) = (rest.dropFirst(count), 2 * count)
        }
    }

    private func pairs(of user: UserID, in table: ShardTable) throws -> [(
        peer: UserID, pair: ConversationID
    )] {
        var found: [(peer: UserID, pair: ConversationID)] = []
        _ = try chat.collect(table.prefixes(in: shards)) { shard in
            try view.scan(.meta, prefix: table.key(user.bytes, in: shard)) { rest, value in
                guard let peer = UserID(bytes: rest) else { return true }
                found.append((peer, try view.row(.meta, rest, value: value)))
                return true
            }
        }
        return found
    }

    /// The command that brings a user's setting to one pair, if it matters there and is missing.
    package func chore(
        of user: UserID, ifUnansweredIn pair: ConversationID, with peer: UserID
    ) throws -> PeopleCommand? {
        guard try view.member(pair, user)?.hasTakenPart == false,
            case .people(let chore)? = try chores(
                of: user, chat.account(user), with: peer, in: pair
            )
            .first
        else { return nil }
        return chore
    }

    /// A deleted account blocks its peers, which ends friendships and direct conversations.
    private func chores(
        of user: UserID, _ account: Account, with peer: UserID, in pair: ConversationID
    ) throws -> [Command] {
        let own = try view.relation(pair, of: user)?.own ?? RelationRow.Side(user: user)
        if account.isDeleted ? own.blocks : own.writers == account.writers { return [] }
        let change: RelationChange = account.isDeleted ? .block(true) : .setWriters(account.writers)
        return [.people(.relate(pair: pair, by: user, peer: peer, change))]
    }

    /// What a deleted account has left to do in a conversation.
    private func farewell(
        of user: UserID, _ account: Account, in conversation: ConversationID
    ) throws -> [Command] {
        guard let (head, member) = try chat.place(of: user, in: conversation) else { return [] }
        var chores: [Command] = []
        if head.kind == .direct {
            for peer in try view.audience(conversation).members where peer != user {
                chores += try self.chores(of: user, account, with: peer, in: conversation)
            }
        } else if member.left == nil {
            let heirs = try chat.deletion.heirs(of: user, in: conversation)
            chores.append(.people(.leave(conversation, user, heirs: heirs)))
        }
        if try chat.ownSettings(of: user, in: conversation) != nil {
            chores.append(.people(.setOwn(conversation, user, nil)))
        }
        let areNotes = head.kind == .direct && head.memberCount == 1
        let erased = try view.row(
            .conversations, KeySchema.erasedUpTo(conversation, user), UInt64.self)
        if account.status == .erased || areNotes, erased ?? 0 < member.left?.seq ?? head.seq {
            chores.append(.people(.eraseMessages(conversation, of: user)))
        }
        return chores
    }

    /// The next users of a shard whose chores are due, and the first whose time as a guest is over;
    /// and the place after which to go on, if more may be due.
    package func usersWithChores(in shard: UInt16, nowMs: Milliseconds, after last: [UInt8]? = nil)
        throws -> (users: [UserID], last: [UInt8]?)
    {
        // Guests whose time is over only by the clock must not hold up those behind them.
        let late = try shards.tablePrefixes(of: UInt32(shard)).flatMap { prefix -> [UserID] in
            try view.due(.guests, in: prefix, before: nowMs, limit: 4_096)
        }
        let rows = try due(.chores, in: shard, nowMs: nowMs, waitMaxMs: 600_000, after: last)
            .sorted { $0.place.lexicographicallyPrecedes($1.place) }.prefix(Self.choresMax)
        var users = Set(rows.map(\.id))
        try chat.prefetch(late) { try isOver($0, nowMs: nowMs) }
        for guest in late where try users.count < 2 * Self.choresMax && isOver(guest, nowMs: nowMs)
        {
            users.insert(guest)
        }
        let next = rows.count == Self.choresMax ? rows.last.map { Array($0.place) } : nil
        return (users.sorted(), next)
    }

    /// Whether an account is a guest's and is to be deleted. That cannot be undone, so the clock is
    /// not enough: their stay must also have passed in inner time since they joined their group.
    /// That is not known while the group's shard is down.
    package func isOver(_ guest: UserID, nowMs: Milliseconds) throws -> Bool {
        let account = try chat.account(guest)
        guard case .guest(let group, let untilMs) = account.kind, untilMs <= nowMs,
            !account.isDeleted
        else { return false }
        guard try chat.unlessSilent({ try chat.isMember(guest, of: group) }) != nil else {
            return false
        }
        guard let seq = try view.anyMember(group, guest)?.joinedSeq,
            let time = try ShardTime(of: chat.shard(group.slot), view, wallMs: nowMs)
        else { return account.admissions.isEmpty }
        let joined = try view.existingEntry(group, seq).entry
        let joinedMs = try time.sendingTimes(of: seq...seq, in: group, view).innerMs(of: joined)
        return time.hasPassed(untilMs - min(joined.atMs, untilMs), since: joinedMs)
    }

    /// A time that lies further ahead than anything waits was set by a wrong clock. It counts as
    /// due, or the work might rest for years.
    private func due(
        _ table: ShardTable, in shard: UInt16, nowMs: Milliseconds, waitMaxMs: Milliseconds,
        after last: [UInt8]? = nil
    ) throws -> [TableRow<UserKind>] {
        let horizonMs = min(nowMs, .max - waitMaxMs) + waitMaxMs
        var found: [TableRow<UserKind>] = []
        for prefix in shards.tablePrefixes(of: UInt32(shard)) {
            let resumed = last.map { table.key($0, in: prefix) + [0] } ?? []
            for span in [0..<nowMs, horizonMs..<Milliseconds.max] {
                let first = table.key(at: span.lowerBound, in: prefix)
                let lower = first.precedes(resumed) ? resumed : first
                let upper = table.key(at: span.upperBound, in: prefix)
                guard lower.precedes(upper) else { continue }
                found += try view.rows(from: lower, to: upper, limit: Self.choresMax)
            }
        }
        return found
    }

    /// The grant of a provider's account; nil while it is signed out.
    package func grant(of user: UserID) throws -> Grant? { try view.grant(user) }

    /// The first grants of a shard about which the provider is to be asked.
    package func dueGrants(
        in shard: UInt16, nowMs: Milliseconds
    ) throws -> [(user: UserID, grant: Grant)] {
        // No grant is given more than an hour.
        let users = try due(.grants, in: shard, nowMs: nowMs, waitMaxMs: 2 * 3_600_000).map(\.id)
        return try users.compactMap { user in try view.grant(user).map { (user, $0) } }
    }
}
