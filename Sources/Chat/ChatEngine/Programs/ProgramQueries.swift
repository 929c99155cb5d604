package import ChatModel
import LSMTree

/// Bots and webhooks, and who may manage them.
package struct ProgramQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// Nil unless the account is a bot's.
    package func botSettings(_ bot: UserID) throws -> BotSettings? {
        try ProgramRules.botSettings(view, bot)
    }

    /// A bot; nil for every other account.
    package func bot(_ bot: UserID) throws -> BotView? {
        guard let settings = try botSettings(bot), let user = try chat.user(bot) else { return nil }
        return BotView(
            user: user, eventsURL: settings.eventsURL,
            hasToken: try !DeviceRow.all(view, bot).isEmpty)
    }

    /// All bots, by user name.
    package func bots(_ listing: Listing) throws -> ListView<BotView> {
        try chat.list(.bots, listing) { try bot($0.id) }
    }

    /// Those of some users who are bots.
    package func bots(among users: [UserID]) throws -> [UserID] {
        try users.filter { try chat.account($0).program == .bot }
    }

    /// A webhook that is in its group; nil for every other account.
    package func webhook(_ id: UserID) throws -> WebhookView? {
        guard case .webhook(let origin) = try chat.account(id).kind,
            try chat.isMember(id, of: origin.group), let head = try view.head(origin.group),
            let shown = try chat.user(id)
        else { return nil }
        return WebhookView(
            id: id, name: shown.displayName, conversation: origin.group, title: head.title,
            maker: try origin.maker.flatMap { try chat.user($0) }, createdAtMs: origin.atMs)
    }

    /// The webhooks of all groups.
    package func webhooks(_ listing: Listing) throws -> ListView<WebhookView> {
        try chat.list(.webhooks, listing) { try webhook($0.id) }
    }

    /// The webhooks of a group, the oldest first.
    package func webhooks(in group: ConversationID) throws -> [WebhookView] {
        try ProgramRules.programs(view, in: group).compactMap { try webhook($0) }
            .sorted { ($0.createdAtMs, $0.id) < ($1.createdAtMs, $1.id) }
    }

    /// Throws unless a user may manage the webhooks of a group.
    package func checkWebhookAccess(_ group: ConversationID, by user: UserID) throws {
        _ = try ProgramRules.webhookAccess(view, group, by: user)
    }

    /// Throws unless a group takes another webhook.
    package func checkRoomForWebhook(in group: ConversationID) throws {
        guard let head = try view.head(group), head.kind == .group, head.memberCount > 0 else {
            throw ServiceError(.notFound, "no such group")
        }
        try ProgramRules.checkRoom(view, for: [.webhook], in: group)
    }

    /// The bots and webhooks among the members; nil for strangers.
    package func programs(in conversation: ConversationID, asker: UserID) throws -> [UserView]? {
        guard try chat.isMember(asker, of: conversation) else { return nil }
        return try ProgramRules.programs(view, in: conversation).compactMap { try chat.user($0) }
    }

    /// Throws for a program.
    package func refuseProgram(_ user: UserID) throws {
        if try chat.account(user).program != nil { throw ServiceError.onlyPeople }
    }
}
