import Bytes
package import ChatModel
import LSMTree

/// Makes rows of which some are missing fit together again, so that a node can serve the rest.
///
/// Much is stored twice: entries tell of members, rules and files, the directory of user names. The
/// rest is lost. Where it is unknown who may read or sign in, nobody may.
package struct RowMending {
    /// A line for each thing that stays lost. The lines hold users' text.
    package private(set) var losses: [String] = []
    /// Those of the losses that deny somebody access, with numbers in the place of names.
    package private(set) var denials: [String] = []
    /// Whether the cluster's key may be one that was replaced. The caller must replace it then.
    package private(set) var isKeyInDoubt: Bool = false
    /// Messages that stand as erased ones, because they are missing.
    package private(set) var lostMessageCount: UInt64 = 0
    /// Whether the rows themselves show that some are missing.
    package private(set) var isInconsistent: Bool = false
    private let rows: OfflineRows
    private let gaps: RowGaps
    private let atMs: Milliseconds

    /// Mends the rows of a backup that was made at `atMs`.
    ///
    /// - Parameter secret: 32 random bytes.
    package init(_ rows: OfflineRows, gaps: RowGaps, atMs: Milliseconds, secret: [UInt8]) throws {
        (self.rows, self.gaps, self.atMs) = (rows, gaps, atMs)
        let level = try mendStamps()
        try mendShardTables()
        try mendAccounts()
        try deny(at: level, secret: secret)
        try mendConversations()
        try mendRelations()
        let choices = [ShardTable.invitations, .reports, .defaultGroups, .retentionPolicy]
        if choices.contains(where: { gaps.touch(.meta, $0.key()) }) {
            losses.append(
                "perhaps invitations, reports, and the choices of 'magpie admin settings' and "
                    + "'magpie admin retention'")
        }
        isKeyInDoubt = gaps.haveLost(.meta, KeySchema.clusterKey) != false
    }

    /// Has each ``Guard`` that denies in doubt look at the rows of its kind that may be lost.
    private mutating func deny(at level: ShardLevel, secret: [UInt8]) throws {
        let (rows, gaps) = (rows, gaps)
        if gaps.isEmpty { return }
        var bound: Set<UserID> = []
        try rows.queries.view.scan(.meta, prefix: ShardTable.subjects.key()) { _, value in
            bound.insert(try UserID(decoding: Array(value)))
            return true
        }
        for closure in RestoreRule.Closure.allCases {
            guard case .denied(let deny) = closure.guard.ifLost else { continue }
            let definition = RowDefinition.of(closure)
            var names: [String: [String]] = [:]
            func examine(_ key: [UInt8], of name: String) throws {
                let keyspace = definition.keyspace
                let isAbsent = try rows.queries.view.get(keyspace, key) == nil
                let isLost =
                    isAbsent && gaps.haveDropped(keyspace, key)
                    ? true : gaps.haveLost(keyspace, key)
                if isLost == false { return }
                let loss = Loss(
                    key: key, isAbsent: isAbsent, isLikely: isLost == true, bound: bound,
                    rows: rows, old: OldRules(level), secret: secret)
                if let what = try deny(loss) { names[what, default: []].append(name) }
            }
            if let key = KeySchema.onlyKey(of: definition, in: UInt16(ShardMap.meta)) {
                try examine(key, of: "")
            } else {
                precondition(definition.owner == .user, "a repair denies by server or by account")
                try rows.scanPartitions(.accounts) { (user: UserID) in
                    guard let shown = try rows.queries.user(user), !shown.isDeleted else { return }
                    let key = KeySchema.partition(user).bytes + [definition.field ?? 0]
                    try examine(key, of: shown.username.isEmpty ? "\(user)" : shown.username)
                }
            }
            for (what, names) in names.sorted(by: { $0.key < $1.key }) {
                let hasNames = definition.owner == .user
                losses.append(hasNames ? "\(what): \(names.joined(separator: ", "))" : what)
                denials.append(hasNames ? "\(what): \(names.count), named in LOSSES" : what)
            }
        }
    }

    /// Inner time is set no later than it was, so nothing expires early.
    ///
    /// - Returns: the level that the rows may have had, which is any if no stamp is left.
    private func mendStamps() throws -> ShardLevel {
        let view = rows.queries.view
        let hasStamp = try rows.shards.all.contains {
            try view.get(.meta, KeySchema.stamp(shard: UInt16($0))) != nil
        }
        var innerTimes: [UInt32: Milliseconds] = [:]
        try rows.scanHeads { id, head in
            let shard = rows.shard(of: id)
            innerTimes[shard] = max(innerTimes[shard] ?? 0, head.lastAtMs &- head.driftMs)
        }
        for shard in rows.shards.all {
            let key = KeySchema.stamp(shard: UInt16(shard))
            guard gaps.touch(.meta, key) else { continue }
            var stamp = try view.row(.meta, key, StampRow.self) ?? StampRow()
            if stamp.ms == 0 {
                let innerMs = min(innerTimes[shard] ?? atMs, atMs)
                stamp = StampRow().after(CommandBatch(stampMs: innerMs, level: .previous, []))
            }
            // No shard has taken a turn in each millisecond since 1970.
            stamp.turn = max(stamp.turn, atMs)
            try rows.change(shard) { $0.rows.put(.meta, key, stamp) }
        }
        return hasStamp ? try rows.storedLevel() : .newest
    }

    /// A split whose row is lost is undone, so its child's tables return to the owners of the
    /// slots.
    private func mendShardTables() throws {
        let known = rows.shards.all
        for orphan in 1...ShardMap.dataShardsMax where !known.contains(orphan) {
            let prefix = KeySchema.bounds(shard: UInt16(orphan)).lower
            try rows.queries.view.scan(.meta, prefix: prefix) { rest, bytes in
                let (key, value) = (prefix + rest, [UInt8](bytes))
                let slot = ShardTable.slot(of: key, value: value)
                try rows.change(rows.shards.shard(of: slot ?? .last)) {
                    $0.rows.delete(.meta, key)
                    if slot != nil {
                        $0.rows.put(.meta, ShardTable.key(key, movedTo: $0.shard), value)
                    }
                }
                return true
            }
        }
        try mendUsage()
    }

    /// The shares of a user's usage are right only together, so all are counted anew.
    private func mendUsage() throws {
        let queries = rows.queries
        var usage: [[UInt8]: UInt64] = [:]
        for shard in queries.dataShards {
            let prefix = ShardTable.usage.key(in: shard)
            try queries.view.scan(.meta, prefix: prefix) { user, _ in
                usage[prefix + user] = 0
                return true
            }
        }
        try queries.blobs.visitBlobs { record in
            guard try queries.blobs.fate(record.blob) != nil else { return }
            let key = ShardTable.usage.key(
                record.uploader.bytes, in: queries.shard(record.blob.slot))
            usage[key, default: 0] &+= record.size
        }
        try rows.change(ShardMap.meta) { applier in
            for (key, bytes) in usage {
                if bytes == 0 {
                    applier.rows.delete(.meta, key)
                } else {
                    applier.rows.put(.meta, key, bytes)
                }
            }
        }
    }

    // MARK: Accounts

    private mutating func mendAccounts() throws {
        let (rows, view) = (rows, rows.queries.view)
        try rows.scanPartitions(.accounts) { (user: UserID) in
            try rows.change(rows.shard(of: user)) { try $0.listAgain(user) }
            if case .provider(let subject) = try view.account(user).kind {
                try rows.apply(.people(.server(.bind(subject, to: user))))
            }
        }
        let renewed = try renewProfiles()
        if !renewed.isEmpty {
            isInconsistent = true
            losses.append(
                "the accounts of \(renewed.joined(separator: ", ")): they keep their names and "
                    + "conversations, and need 'magpie admin user reset-password'")
        }
    }

    /// Makes a profile for each name in the directory that has none, and returns these names.
    private func renewProfiles() throws -> [String] {
        let view = rows.queries.view
        var names: [String] = []
        for shard in rows.shards.all {
            try view.scan(.meta, prefix: ShardTable.usernames.key(in: UInt16(shard))) { rest, _ in
                guard let user = UserID(bytes: rest.suffix(16)),
                    try view.get(.accounts, KeySchema.profile(user)) == nil
                else { return true }
                let name = String(decoding: rest.dropLast(17), as: UTF8.self)
                names.append(name)
                try rows.change(shard) {
                    let profile = ProfileRow(
                        name: name, displayName: name, isLastSeenVisible: false)
                    $0.rows.put(.accounts, KeySchema.profile(user), profile)
                }
                return true
            }
        }
        return names
    }

    /// Anybody could else register the name of an unknown member, and get their conversations.
    /// The account is not marked as deleted, which a later restore would take for its owner's wish.
    private func closeIfUnknown(_ user: UserID) throws {
        guard try rows.queries.user(user) == nil else { return }
        var account = Account()
        account.status = .disabled
        try rows.change(rows.shard(of: user)) {
            let profile = ProfileRow(
                name: "", displayName: "Deleted account", isLastSeenVisible: false)
            $0.rows.put(.accounts, KeySchema.profile(user), profile)
            $0.rows.put(.accounts, KeySchema.account(user), account)
            try DeviceRow.all($0.rows, user).forEach { [rows = $0.rows] device, _ in
                rows.delete(.accounts, KeySchema.device(user, device))
            }
        }
    }

    // MARK: Conversations

    private mutating func mendConversations() throws {
        let (rows, gaps, view) = (rows, gaps, rows.queries.view)
        func isTouched(_ id: ConversationID) -> Bool {
            gaps.touch(.conversations, KeySchema.partition(id).bytes)
        }
        // No entry names the two members of a direct conversation, but their lists name it.
        var listers: [ConversationID: [UserID]] = [:]
        try rows.scan(.feeds) { key, _ in
            guard let user = UserID(bytes: key.dropFirst(2).prefix(16)),
                let id = ConversationID(bytes: key.suffix(16)),
                key.elementsEqual(KeySchema.feed(user, id)), isTouched(id)
            else { return }
            listers[id, default: []].append(user)
        }
        var results: [ConversationMending.Result] = []
        func mend(_ id: ConversationID) throws {
            var mending = ConversationMending(id, in: rows, atMs: atMs)
            let result = try mending.run(
                isTouched: isTouched(id),
                hasAllEntries: !gaps.touch(.entries, KeySchema.partition(id).bytes),
                listers: listers[id] ?? [])
            if result.isInconsistent || result.isRebuilt { results.append(result) }
            try rows.queries.view.scanMembers(id) { user, _ in
                try closeIfUnknown(user)
                return true
            }
        }
        try rows.scanHeads { id, _ in try mend(id) }
        try rows.scanPartitions(.entries) { if try view.head($0) == nil { try mend($0) } }
        if !results.isEmpty { isInconsistent = true }
        for result in results {
            let name = "\(try rows.title(of: result.conversation)) (\(result.conversation))"
            lostMessageCount += result.lostMessageCount
            if result.lostMessageCount > 0 {
                losses.append("\(result.lostMessageCount) of the messages in \(name)")
            }
            if result.isRebuilt {
                losses.append("perhaps title, pins, reactions and read marks of \(name)")
            }
        }
    }

    /// The tables of blocks and of unanswered conversations repeat what relations withhold.
    private func mendRelations() throws {
        for shard in rows.shards.all.map({ UInt16($0) }) {
            try relate(allIn: .blocks, of: shard) { _ in .block(true) }
            try relate(allIn: .unanswered, of: shard) { .setWriters($0.writers) }
        }
    }

    private func relate(
        allIn table: ShardTable, of shard: UInt16, as change: (Account) -> RelationChange
    ) throws {
        let view = rows.queries.view
        try view.scan(.meta, prefix: table.key(in: shard)) { rest, value in
            guard let user = UserID(bytes: rest.prefix(16)),
                let peer = UserID(bytes: rest.suffix(16))
            else { return true }
            let pair: ConversationID = try view.row(.meta, rest, value: value)
            let change = change(try view.account(user))
            try rows.apply(.people(.relate(pair: pair, by: user, peer: peer, change)))
            return true
        }
    }
}

extension Applier {
    /// Enters an account in the tables that list it, or make the server check or end it in time.
    fileprivate func listAgain(_ user: UserID) throws {
        if let grant = try rows.grant(user) {
            set(ShardTable.grants.key(at: grant.dueMs, user.bytes, in: shard), true)
        }
        let account = try rows.account(user)
        if let untilMs = account.guestUntilMs, !account.isDeleted {
            set(ShardTable.guests.key(at: untilMs, user.bytes, in: shard), true)
        }
        if account.program == .bot, !account.isDeleted, let name = try? profile(user).name {
            let settings = try ProgramRules.botSettings(rows, user) ?? BotSettings()
            rows.put(.accounts, KeySchema.botSettings(user), settings)
            set(ProgramRules(self).botKey(user, name: name), true)
        }
        if let dueMs = account.choreDueMs {
            set(ShardTable.chores.key(at: dueMs, user.bytes, in: shard), true)
        }
    }
}
