import ChatModel
import LSMTree

/// The accounts of webhooks and bots, and their places in conversations.
struct ProgramRules: Rules {
    let applier: Applier

    func admitBot(_ new: NewAccount, _ wanted: BotSettings, by asker: UserID?) throws {
        var settings = wanted
        settings.knowsThreads = !old.lacksThreads
        settings.tokenSeenBy = asker
        settings.urlChosenBy = settings.eventsURL == nil ? nil : asker
        try check(settings)
        guard try admit(new, as: .bot) else { return }
        applier.relist(new.user, from: nil, to: try applier.profile(new.user))
        rows.put(.accounts, KeySchema.botSettings(new.user), settings)
        applier.set(botKey(new.user, name: new.name), true)
    }

    func claimSocket(of bot: UserID, _ device: DeviceID, number: UInt64) throws {
        var settings = try settings(of: bot)
        guard try rows.get(.accounts, KeySchema.device(bot, device)) != nil,
            number > settings.socket
        else { throw ServiceError(.unauthenticated, "this ticket is used up") }
        settings.socket = number
        put(settings, of: bot)
    }

    func addWebhook(_ webhook: UserID, to group: ConversationID, by actor: UserID?) throws {
        let head = try webhookAccess(group, by: actor)
        guard try rows.anyMember(group, webhook) == nil else { return }
        applier.programs = [webhook: .webhook]
        defer { applier.programs = [:] }
        try MemberRules(applier).add(
            [webhook], .member, to: group, by: actor ?? .server, .admin, head)
    }

    func removeWebhook(_ webhook: UserID, from group: ConversationID, by actor: UserID?) throws {
        let head = try webhookAccess(group, by: actor)
        guard try rows.member(group, webhook)?.program == .webhook else {
            throw ServiceError.noWebhook
        }
        try MemberRules(applier).remove(webhook, from: group, by: actor ?? .server, .admin, head)
    }

    func moveCursor(of bot: UserID, in conversation: ConversationID, to seq: EntrySequence) throws {
        guard let head = try rows.head(conversation),
            let cursor = try ProgramRules.cursor(rows, of: bot, in: conversation),
            cursor < min(seq, head.seq)
        else { return }
        rows.put(.conversations, KeySchema.program(conversation, bot), min(seq, head.seq))
    }

    // MARK: Accounts

    /// False for a repeat, which is known by its device.
    @discardableResult
    func admit(_ new: NewAccount, as kind: Account.Kind) throws -> Bool {
        let deviceKey = KeySchema.device(new.user, new.device)
        guard try rows.get(.accounts, KeySchema.profile(new.user)) == nil else {
            if try rows.get(.accounts, deviceKey) != nil { return false }
            throw ServiceError(.conflict, field: "username", "is taken")
        }
        try applier.checkName(new.displayName, "displayName")
        var account = Account()
        account.kind = kind
        let profile = ProfileRow(name: new.name, displayName: new.displayName)
        rows.put(.accounts, KeySchema.profile(new.user), profile)
        rows.put(.accounts, KeySchema.account(new.user), account)
        rows.put(.accounts, deviceKey, DeviceRow(createdAtMs: stampMs, name: ""))
        return true
    }

    func change(_ bot: UserID, _ change: BotChange, by asker: UserID?) throws {
        var settings = try settings(of: bot)
        if let url = change.eventsURL, url != settings.eventsURL {
            (settings.eventsURL, settings.urlChosenBy) = url.isEmpty ? (nil, nil) : (url, asker)
        }
        if let command = change.removeCommand { settings.commands.removeAll { $0 == command } }
        if let command = change.addCommand, !settings.commands.contains(command) {
            settings.commands.append(command)
            settings.commands.sort { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        }
        try check(settings)
        if let name = change.displayName {
            try UserRules(applier).updateProfile(bot, ProfileChange(displayName: name))
        }
        put(settings, of: bot)
    }

    func renewToken(of bot: UserID, _ device: DeviceID, for asker: UserID?) throws {
        var settings = try settings(of: bot)
        guard try rows.account(bot).status == .active else {
            throw ServiceError(.conflict, "this bot is disabled: enable its account first")
        }
        for (old, _) in try DeviceRow.all(rows, bot) where old != device {
            try UserRules(applier).revoke(bot, old)
        }
        try UserRules(applier).openDevice(bot, device, name: "")
        (settings.socket, settings.tokenSeenBy) = (0, asker)
        put(settings, of: bot)
    }

    private func check(_ settings: BotSettings) throws {
        guard settings.commands.count <= BotSettings.commandsMax else {
            throw ServiceError(.conflict, "a bot has at most \(BotSettings.commandsMax) commands")
        }
    }

    private func settings(of bot: UserID) throws -> BotSettings {
        guard let settings = try ProgramRules.botSettings(rows, bot) else {
            throw ServiceError.noBot
        }
        return settings
    }

    private func put(_ settings: BotSettings, of bot: UserID) {
        rows.put(.accounts, KeySchema.botSettings(bot), settings)
        applier.events.append(.bot(bot))
    }

    /// Deletes what a bot has beside the rows of every account.
    func forgetBot(_ bot: UserID, name: String) {
        rows.delete(.accounts, KeySchema.botSettings(bot))
        applier.set(botKey(bot, name: name), false)
    }

    func botKey(_ bot: UserID, name: String) -> [UInt8] {
        ShardTable.bots.key(Array(name.utf8) + [0] + bot.bytes, in: shard)
    }

    // MARK: Members

    private func webhookAccess(_ group: ConversationID, by actor: UserID?) throws -> HeadRow {
        guard let actor else {
            guard let head = try rows.head(group), head.kind == .group, head.memberCount > 0 else {
                throw ServiceError(.notFound, "no such group")
            }
            return head
        }
        return try ProgramRules.webhookAccess(rows, group, by: actor)
    }

    func bots(among users: [UserID]) -> [UserID] { users.filter { applier.programs[$0] == .bot } }

    /// Throws unless the programs among those who join a group may do so.
    func checkPrograms(among joining: [UserID], as role: Role, in group: ConversationID?) throws {
        let kinds = joining.compactMap { applier.programs[$0] }
        if kinds.isEmpty { return }
        guard role != .owner else { throw ServiceError.programAsOwner }
        try ProgramRules.checkRoom(rows, for: kinds, in: group)
    }

    /// Writes the row of a new member, and for a program the rows by which it is found.
    func seat(
        _ member: MemberRow, of user: UserID, in conversation: ConversationID,
        _ kind: ConversationKind
    ) {
        var member = member
        member.program = applier.programs[user] ?? member.program
        rows.put(member, of: user, in: conversation)
        guard let program = member.program else { return }
        rows.put(.conversations, KeySchema.program(conversation, user), member.joinedSeq &- 1)
        applier.set(ShardTable.seat(of: user, program, in: conversation, kind, shard: shard), true)
    }

    /// Deletes the rows by which a program that is no longer a member was found.
    func unseat(
        _ user: UserID, _ program: ProgramKind, in conversation: ConversationID,
        _ kind: ConversationKind
    ) {
        rows.delete(.conversations, KeySchema.program(conversation, user))
        applier.set(ShardTable.seat(of: user, program, in: conversation, kind, shard: shard), false)
    }

    /// Removes all programs of a group that its last person is leaving: nobody could manage them.
    func dismissPrograms(of group: ConversationID, by actor: UserID, _ head: inout HeadRow)
        throws
    {
        for user in try ProgramRules.programs(rows, in: group) {
            try MemberRules(applier).remove(user, from: group, by: actor, .owner, head)
            head = try rows.head(group) ?? head
        }
    }

    /// Nil unless the account is a bot's.
    static func botSettings(_ view: some RowView, _ bot: UserID) throws -> BotSettings? {
        try view.row(.accounts, KeySchema.botSettings(bot))
    }

    /// The entry up to which a program has had its events; nil unless it is a member.
    static func cursor(_ view: some RowView, of program: UserID, in conversation: ConversationID)
        throws -> EntrySequence?
    {
        try view.row(.conversations, KeySchema.program(conversation, program))
    }

    /// The programs among the members, ascending.
    static func programs(_ view: some RowView, in conversation: ConversationID) throws -> [UserID] {
        var found: [UserID] = []
        try view.scan(.conversations, prefix: KeySchema.programs(conversation)) { rest, _ in
            if let user = UserID(bytes: rest) { found.append(user) }
            return true
        }
        return found
    }

    /// The head of a group whose webhooks a user may manage. Throws for everybody else.
    static func webhookAccess(_ view: some RowView, _ group: ConversationID, by user: UserID) throws
        -> HeadRow
    {
        guard let member = try view.member(group, user), let head = try view.head(group) else {
            throw ServiceError(.notFound, "no such conversation")
        }
        guard head.kind == .group, member.role >= .admin, member.program == nil else {
            throw ServiceError(.permissionDenied, "only admins of a group manage its webhooks")
        }
        return head
    }

    /// Throws unless a group, or a new one (nil), takes more programs of these kinds.
    static func checkRoom(_ view: some RowView, for kinds: [ProgramKind], in group: ConversationID?)
        throws
    {
        var all = kinds
        if let group {
            guard try view.head(group)?.keyEpoch == nil else {
                throw ServiceError.programAndEncrypted
            }
            all += try programs(view, in: group).compactMap { try view.member(group, $0)?.program }
        }
        for kind in [ProgramKind.bot, .webhook]
        where all.count(where: { $0 == kind }) > kind.perGroupMax {
            throw ServiceError(
                .conflict, "a group has at most \(kind.perGroupMax) \(kind)s: remove one first")
        }
    }
}

extension ShardTable {
    /// The key under which a program's conversation is listed.
    static func seat(
        of user: UserID, _ program: ProgramKind, in conversation: ConversationID,
        _ kind: ConversationKind, shard: UInt16
    ) -> [UInt8] {
        switch program {
        case .bot: botSeats.key(user.bytes + [kind.rawValue] + conversation.bytes, in: shard)
        case .webhook: webhooks.key(conversation.bytes + user.bytes, in: shard)
        }
    }
}

extension ServiceError {
    static let programAsOwner = ServiceError(.conflict, "a bot or webhook cannot own a group")
    static let programAndEncrypted = ServiceError(
        .conflict, "an encrypted conversation has no bots and no webhooks")
}
