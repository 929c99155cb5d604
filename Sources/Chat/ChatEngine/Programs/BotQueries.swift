package import ChatModel
import LSMTree

/// A bot in a conversation.
package struct BotSeat: Hashable, Comparable, Sendable {
    /// The bot's account.
    package let bot: UserID
    /// Where it is a member.
    package let conversation: ConversationID

    package init(_ bot: UserID, in conversation: ConversationID) {
        (self.bot, self.conversation) = (bot, conversation)
    }

    /// By bot, then by conversation.
    package static func < (left: Self, right: Self) -> Bool {
        (left.bot, left.conversation) < (right.bot, right.conversation)
    }
}

/// The conversations of bots, and the people in them.
package struct BotQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// A name is looked for among so many groups of a bot.
    private static var namedGroupsMax: Int { 10_000 }
    /// In a larger group, `@everybody` mentions nobody. The web client has the same limit.
    private static var everybodyMax: UInt64 { 100 }

    /// A conversation of a bot; nil unless it is a member.
    package func channel(_ id: ConversationID, of bot: UserID) throws -> BotChannel? {
        guard let member = try view.member(id, bot), let head = try view.head(id) else {
            return nil
        }
        var channel = BotChannel(id: id, title: head.title)
        channel.objection = try view.objection(toWriter: bot, member, in: id, head)
        (channel.memberCount, channel.isOpen) = (head.memberCount, head.isOpen)
        if head.kind == .direct {
            channel.peer = try view.audience(id).members.first { $0 != bot } ?? bot
        }
        return channel
    }

    /// A conversation with the parts that events go without.
    package func described(_ channel: BotChannel) throws -> BotChannel {
        guard let head = try view.head(channel.id) else { return channel }
        var channel = channel
        channel.createdAtMs = try stamp(of: 1, in: channel.id)?.atMs ?? head.lastAtMs
        channel.purpose = try ConversationRules.groupProfile(view, channel.id).description ?? ""
        return channel
    }

    /// A bot's direct conversation with a user, also before it exists. Throws if the bot may not
    /// begin it.
    package func channel(with peer: UserID, of bot: UserID, _ names: Names) throws -> BotChannel {
        let id = try chat.relations.pair(bot, peer, names)
        if let found = try channel(id, of: bot) { return found }
        try chat.relations.requireWelcome(bot, at: peer, names, \.writers)
        var channel = BotChannel(id: id, title: "")
        (channel.peer, channel.memberCount, channel.isNew) = (peer, peer == bot ? 1 : 2, true)
        return channel
    }

    /// Part of a bot's conversations of some kinds.
    package func channels(of bot: UserID, kinds: Set<BotChannel.Kind>, _ listing: Listing) throws
        -> ListView<BotChannel>
    {
        if kinds.isEmpty { return ListView(items: [], cursor: nil) }
        let only: ConversationKind? =
            kinds == [.direct] ? .direct : kinds.contains(.direct) ? nil : .group
        let prefix = bot.bytes + (only.map { [$0.rawValue] } ?? [])
        return try chat.list(.botSeats, prefix: prefix, listing) { row -> BotChannel? in
            guard let found = try channel(row.id, of: bot), kinds.contains(found.kind) else {
                return nil
            }
            return try described(found)
        }
    }

    /// The one group of a bot that has a name. Throws if there is none, or several.
    package func group(named name: String, of bot: UserID) throws -> BotChannel {
        let seats: [TableRow<ConversationKindTag>] = try self.chat.rows(
            of: .botSeats, prefix: bot.bytes + [ConversationKind.group.rawValue],
            limit: Self.namedGroupsMax)
        let wanted = BotChannel.name(of: name)
        try chat.prefetch(seats) { try view.head($0.id) }
        let found = try seats.filter {
            try view.head($0.id).map { BotChannel.name(of: $0.title) } == wanted
        }
        guard found.count == 1, let channel = try channel(found[0].id, of: bot) else {
            throw ServiceError(
                .notFound,
                found.isEmpty
                    ? "this is no id of this server, nor the name of a group that the bot is in"
                    : "the bot is in \(found.count) groups of this name: give the id")
        }
        return channel
    }

    /// The seats with entries above their cursors, among the next rows of the list of one bot or
    /// of all, in the shards of the ``scope``; and the place after which to go on, if any.
    package func seatsWithNews(of bot: UserID?, after last: [UInt8]?, limit: Int) throws
        -> (seats: [BotSeat], last: [UInt8]?, isPartial: Bool)
    {
        let owners = shards.owners(of: .conversations).filter { chat.scope?.contains($0) ?? true }
        let parts = try chat.collect(owners) { shard -> [TableRow<ConversationKindTag>]? in
            try view.rows(
                of: .botSeats, in: shards.tablePrefixes(of: shard), prefix: bot?.bytes ?? [],
                after: last, limit: limit)
        }
        let rows = parts.values.joined().sorted { $0.place.lexicographicallyPrecedes($1.place) }
            .prefix(limit)
        let seats = try chat.collect(rows) { row -> BotSeat? in
            guard let bot = UserID(bytes: row.place.prefix(16)),
                let cursor = try ProgramRules.cursor(view, of: bot, in: row.id),
                try view.head(row.id)?.seq ?? 0 > cursor
            else { return nil }
            return BotSeat(bot, in: row.id)
        }
        let next = rows.count == limit ? rows.last.map { Array($0.place) } : nil
        return (seats.values, next, chat.hasMetSilence)
    }

    /// The person or bot of a name; nil if the asker knows of none.
    package func person(_ name: PersonName, asker: UserID, _ names: Names) throws -> UserView? {
        let (ids, isSought): ([UserID], Bool) =
            switch name {
            case .id(let id): ([id], false)
            case .username(let text): (names.users(text), true)
            }
        return try ids.compactMap { try chat.user($0, asker: asker, isSought: isSought) }
            .first { !$0.username.isEmpty }
    }

    /// The people whom a program's message names.
    package func people(
        _ wanted: [PersonName], andEverybody: Bool, at target: SendTarget, asker: UserID,
        _ names: Names
    ) throws -> NamedPeople {
        var named = NamedPeople()
        let users = try wanted.map { try person($0, asker: asker, names) }
        named.usernames = users.map { $0?.username }
        let ids = users.compactMap { $0?.id }
        guard case .conversation(let conversation) = target else {
            named.mentions = Array(Set(ids).filter { target == .user($0) })
            return named
        }
        try chat.prefetch(in: conversation, ids) { try chat.isMember($0, of: conversation) }
        var members = Set(try ids.filter { try chat.isMember($0, of: conversation) })
        if andEverybody, let head = try view.head(conversation), head.kind == .group,
            head.memberCount <= Self.everybodyMax
        {
            try view.scanMembers(conversation) { user, row in
                if row.left == nil, row.program == nil { members.insert(user) }
                return true
            }
        }
        named.mentions = Array(members.sorted().prefix(limits.mentionsPerMessage))
        return named
    }
}
