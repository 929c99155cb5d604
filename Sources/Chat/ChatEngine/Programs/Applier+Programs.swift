import ChatModel
import LSMTree

/// The accounts of webhooks and bots, and their places in conversations.
extension Applier {
    mutating func perform(_ command: ProgramCommand, askedBy asker: UserID? = nil) throws
        -> CommandResult
    {
        switch command {
        case .asked(let asker, let command):
            return try perform(command, askedBy: asker)
        case .admitBot(let new, var settings):
            settings.knowsThreads = !old.lacksThreads
            settings.tokenSeenBy = asker
            settings.urlChosenBy = settings.eventsURL == nil ? nil : asker
            try check(settings)
            guard try admit(new, as: .bot) else { break }
            relist(new.user, from: nil, to: try profile(new.user))
            rows.put(.accounts, KeySchema.botSettings(new.user), settings)
            set(botKey(new.user, name: new.name), true)
        case .admitWebhook(let new, let origin): _ = try admit(new, as: .webhook(origin))
        case .changeBot(let bot, let change): try self.change(bot, change, by: asker)
        case .renewToken(let bot, let device): try renewToken(of: bot, device, for: asker)
        case .claimSocket(let bot, let device, let number):
            var settings = try settings(of: bot)
            guard try rows.get(.accounts, KeySchema.device(bot, device)) != nil,
                number > settings.socket
            else { throw ServiceError(.unauthenticated, "this ticket is used up") }
            settings.socket = number
            put(settings, of: bot)
        case .addWebhook(let group, let webhook, let actor):
            let head = try webhookAccess(group, by: actor)
            guard try rows.anyMember(group, webhook) == nil else { break }
            programs = [webhook: .webhook]
            defer { programs = [:] }
            return try add([webhook], .member, to: group, by: actor ?? .server, .admin, head)
        case .removeWebhook(let group, let webhook, let actor):
            let head = try webhookAccess(group, by: actor)
            guard try rows.member(group, webhook)?.program == .webhook else {
                throw ServiceError.noWebhook
            }
            return try remove(webhook, from: group, by: actor ?? .server, .admin, head)
        case .moveCursor(let conversation, let bot, let seq):
            guard let head = try rows.head(conversation),
                let cursor = try rows.cursor(of: bot, in: conversation), cursor < min(seq, head.seq)
            else { break }
            rows.put(.conversations, KeySchema.program(conversation, bot), min(seq, head.seq))
        }
        return .done
    }

    /// Carries out a command that may make bots members.
    mutating func perform(_ command: Command, withBots bots: [UserID]) throws -> CommandResult {
        for bot in bots { programs[bot] = .bot }
        defer { programs = [:] }
        return try perform(command)
    }

    // MARK: Accounts

    /// False for a repeat, which is known by its device.
    private func admit(_ new: NewAccount, as kind: Account.Kind) throws -> Bool {
        let deviceKey = KeySchema.device(new.user, new.device)
        guard try rows.get(.accounts, KeySchema.profile(new.user)) == nil else {
            if try rows.get(.accounts, deviceKey) != nil { return false }
            throw ServiceError(.conflict, "username: is taken")
        }
        try checkName(new.displayName, "displayName")
        var account = Account()
        account.kind = kind
        let profile = ProfileRow(name: new.name, displayName: new.displayName)
        rows.put(.accounts, KeySchema.profile(new.user), profile)
        rows.put(.accounts, KeySchema.account(new.user), account)
        rows.put(.accounts, deviceKey, DeviceRow(createdAtMs: stampMs, name: ""))
        return true
    }

    private mutating func change(_ bot: UserID, _ change: BotChange, by asker: UserID?) throws {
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
            _ = try updateProfile(bot, ProfileChange(displayName: name))
        }
        put(settings, of: bot)
    }

    private mutating func renewToken(of bot: UserID, _ device: DeviceID, for asker: UserID?) throws
    {
        var settings = try settings(of: bot)
        guard try rows.account(bot).status == .active else {
            throw ServiceError(.conflict, "this bot is disabled: enable its account first")
        }
        for (old, _) in try rows.devices(bot) where old != device { try revoke(bot, old) }
        _ = try openDevice(bot, device, name: "")
        (settings.socket, settings.tokenSeenBy) = (0, asker)
        put(settings, of: bot)
    }

    private func check(_ settings: BotSettings) throws {
        guard settings.commands.count <= BotSettings.commandsMax else {
            throw ServiceError(.conflict, "a bot has at most \(BotSettings.commandsMax) commands")
        }
    }

    private func settings(of bot: UserID) throws -> BotSettings {
        guard let settings = try rows.botSettings(bot) else { throw ServiceError.noBot }
        return settings
    }

    private mutating func put(_ settings: BotSettings, of bot: UserID) {
        rows.put(.accounts, KeySchema.botSettings(bot), settings)
        events.append(.bot(bot))
    }

    /// Deletes what a bot has beside the rows of every account.
    func forgetBot(_ bot: UserID, name: String) {
        rows.delete(.accounts, KeySchema.botSettings(bot))
        set(botKey(bot, name: name), false)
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
        return try rows.webhookAccess(group, by: actor)
    }

    func bots(among users: [UserID]) -> [UserID] { users.filter { programs[$0] == .bot } }

    /// Throws unless the programs among those who join a group may do so.
    func checkPrograms(among joining: [UserID], as role: Role, in group: ConversationID?) throws {
        let kinds = joining.compactMap { programs[$0] }
        if kinds.isEmpty { return }
        guard role != .owner else { throw ServiceError.programAsOwner }
        try rows.checkRoom(for: kinds, in: group)
    }

    /// Writes the row of a new member, and for a program the rows by which it is found.
    func seat(
        _ member: MemberRow, of user: UserID, in conversation: ConversationID,
        _ kind: ConversationKind
    ) {
        var member = member
        member.program = programs[user] ?? member.program
        rows.put(member, of: user, in: conversation)
        guard let program = member.program else { return }
        rows.put(.conversations, KeySchema.program(conversation, user), member.joinedSeq &- 1)
        set(ShardTable.seat(of: user, program, in: conversation, kind, shard: shard), true)
    }

    /// Deletes the rows by which a program that is no longer a member was found.
    func unseat(
        _ user: UserID, _ program: ProgramKind, in conversation: ConversationID,
        _ kind: ConversationKind
    ) {
        rows.delete(.conversations, KeySchema.program(conversation, user))
        set(ShardTable.seat(of: user, program, in: conversation, kind, shard: shard), false)
    }

    /// Removes all programs of a group that its last person is leaving: nobody could manage them.
    mutating func dismissPrograms(of group: ConversationID, by actor: UserID, _ head: inout HeadRow)
        throws
    {
        for user in try rows.programs(in: group) {
            _ = try remove(user, from: group, by: actor, .owner, head)
            head = try rows.head(group) ?? head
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

extension RowView {
    /// Nil unless the account is a bot's.
    func botSettings(_ bot: UserID) throws -> BotSettings? {
        try row(.accounts, KeySchema.botSettings(bot))
    }

    /// The entry up to which a program has had its events; nil unless it is a member.
    func cursor(of program: UserID, in conversation: ConversationID) throws -> EntrySequence? {
        try row(.conversations, KeySchema.program(conversation, program))
    }

    /// The programs among the members, ascending.
    func programs(in conversation: ConversationID) throws -> [UserID] {
        var found: [UserID] = []
        try scan(.conversations, prefix: KeySchema.programs(conversation)) { rest, _ in
            if let user = UserID(bytes: rest) { found.append(user) }
            return true
        }
        return found
    }

    /// The head of a group whose webhooks a user may manage. Throws for everybody else.
    func webhookAccess(_ group: ConversationID, by user: UserID) throws -> HeadRow {
        guard let member = try member(group, user), let head = try head(group) else {
            throw ServiceError(.notFound, "no such conversation")
        }
        guard head.kind == .group, member.role >= .admin, member.program == nil else {
            throw ServiceError(.permissionDenied, "only admins of a group manage its webhooks")
        }
        return head
    }

    /// Throws unless a group, or a new one (nil), takes more programs of these kinds.
    func checkRoom(for kinds: [ProgramKind], in group: ConversationID?) throws {
        var all = kinds
        if let group {
            guard try head(group)?.keyEpoch == nil else { throw ServiceError.programAndEncrypted }
            all += try programs(in: group).compactMap { try member(group, $0)?.program }
        }
        for kind in [ProgramKind.bot, .webhook]
        where all.count(where: { $0 == kind }) > kind.perGroupMax {
            throw ServiceError(
                .conflict, "a group has at most \(kind.perGroupMax) \(kind)s: remove one first")
        }
    }
}

extension ServiceError {
    static let programAsOwner = ServiceError(.conflict, "a bot or webhook cannot own a group")
    static let programAndEncrypted = ServiceError(
        .conflict, "an encrypted conversation has no bots and no webhooks")
}
