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
    /// Messages that stand as erased ones, because they are missing.
    package private(set) var lostMessageCount: UInt64 = 0
    /// Whether the rows themselves show that some are missing.
    package private(set) var isInconsistent: Bool = false
    private let rows: OfflineRows
    private let gaps: RowGaps
    private let atMs: Milliseconds

    /// Mends the rows of a backup that was made at `atMs`.
    package init(_ rows: OfflineRows, gaps: RowGaps, atMs: Milliseconds) throws {
        (self.rows, self.gaps, self.atMs) = (rows, gaps, atMs)
        try mendStamps()
        try mendShardTables()
        try mendAccounts()
        try noteLostSecondFactors()
        try mendConversations()
        try mendBlocks()
        let choices = [ShardTable.invitations, .reports, .defaultGroups, .retentionPolicy]
        if choices.contains(where: { gaps.touch(.meta, $0.key()) }) {
            losses.append(
                "perhaps invitations, reports, and the choices of 'magpie admin settings' and "
                    + "'magpie admin retention'")
        }
        if gaps.touch(.meta, KeySchema.clusterKey), try rows.queries.clusterKey() == nil {
            losses.append(
                "perhaps a newer key: if 'magpie admin new-key' was ever run, run it again")
        }
    }

    /// Inner time is set no later than it was, so nothing expires early.
    private func mendStamps() throws {
        let view = rows.queries.view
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
                stamp = StampRow().after(CommandBatch(stampMs: innerMs, level: .discreet, []))
            }
            // No shard has taken a turn in each millisecond since 1970.
            stamp.turn = max(stamp.turn, atMs)
            try rows.change(shard) { $0.rows.put(.meta, key, stamp) }
        }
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
        try queries.visitBlobs { record in
            guard try queries.fate(record.blob) != nil else { return }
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
        let (rows, gaps, view) = (rows, gaps, rows.queries.view)
        var disabled: [String] = []
        try rows.scanPartitions(.accounts) { (user: UserID) in
            try rows.change(rows.shard(of: user)) { try $0.listAgain(user) }
            if case .provider(let subject) = try view.account(user).kind {
                try rows.apply(.people(.server(.bind(subject, to: user))))
            }
            // Without its row, a disabled account or a guest would pass for an ordinary one.
            guard gaps.touch(.accounts, KeySchema.account(user)),
                try view.get(.accounts, KeySchema.account(user)) == nil,
                try view.devices(user).isEmpty || rows.queries.credential(user) == nil,
                let name = try rows.queries.user(user)?.username
            else { return }
            try rows.apply(.people(.account(user, .setDisabled(true))))
            disabled.append(name)
        }
        let renewed = try renewProfiles()
        if !renewed.isEmpty {
            isInconsistent = true
            losses.append(
                "the accounts of \(renewed.joined(separator: ", ")): they keep their names and "
                    + "conversations, and need 'magpie admin user reset-password'")
        }
        if !disabled.isEmpty {
            losses.append(
                "the state of the accounts of \(disabled.joined(separator: ", ")): they are "
                    + "disabled until 'magpie admin user enable'")
        }
    }

    /// No other row tells who had a second factor, so this names all who may have lost theirs.
    private mutating func noteLostSecondFactors() throws {
        let (queries, gaps) = (rows.queries, gaps)
        var names: [String] = []
        try rows.scanPartitions(.accounts) { (user: UserID) in
            let key = KeySchema.secondFactor(user)
            guard gaps.touch(.accounts, key), try queries.view.get(.accounts, key) == nil,
                try queries.credential(user) != nil, let name = try queries.user(user)?.username
            else { return }
            names.append(name)
        }
        guard !names.isEmpty, try rows.level() >= .sturdy else { return }
        losses.append(
            "perhaps the second factor of \(names.joined(separator: ", ")): if there was one, "
                + "the password alone opens the account until it is set up again")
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
    private func closeIfUnknown(_ user: UserID) throws {
        guard try rows.queries.user(user) == nil else { return }
        var account = Account()
        account.status = .deleted
        try rows.change(rows.shard(of: user)) {
            let profile = ProfileRow(
                name: "", displayName: "Deleted account", isLastSeenVisible: false)
            $0.rows.put(.accounts, KeySchema.profile(user), profile)
            $0.rows.put(.accounts, KeySchema.account(user), account)
            try $0.rows.devices(user).forEach { [rows = $0.rows] device, _ in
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

    private func mendBlocks() throws {
        let view = rows.queries.view
        for shard in rows.shards.all {
            try view.scan(.meta, prefix: ShardTable.blocks.key(in: UInt16(shard))) { rest, value in
                guard let user = UserID(bytes: rest.prefix(16)),
                    let peer = UserID(bytes: rest.suffix(16))
                else { return true }
                let pair: ConversationID = try view.row(.meta, rest, value: value)
                try rows.apply(.people(.relate(pair: pair, by: user, peer: peer, .block(true))))
                return true
            }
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
            let settings = try rows.botSettings(user) ?? BotSettings()
            rows.put(.accounts, KeySchema.botSettings(user), settings)
            set(botKey(user, name: name), true)
        }
        if let dueMs = account.choreDueMs {
            set(ShardTable.chores.key(at: dueMs, user.bytes, in: shard), true)
        }
    }
}
