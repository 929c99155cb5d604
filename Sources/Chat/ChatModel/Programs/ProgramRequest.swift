/// What an operator, or an admin of a group, asks about webhooks and bots. Bots are named by user
/// name or id.
package enum ProgramRequest: Equatable, Sendable {
    case addWebhook(ConversationID, name: String)
    /// Those of one group, or a page of those of all groups.
    case webhooks(ConversationID?, Listing)
    case webhook(UserID)
    /// An admin names the group, too.
    case revokeWebhook(UserID, in: ConversationID?)
    case addBot(username: String, displayName: String?, BotSettings)
    case bots(Listing)
    case bot(String)
    case changeBot(String, BotChange)
    case renewToken(String)
    /// Posts a test event to the bot's URL.
    case testBot(String)
}

/// The answer to a ``ProgramRequest``.
package enum ProgramAnswer: Equatable, Sendable {
    case done
    case webhook(WebhookView)
    case webhooks(ListView<WebhookView>)
    case bot(BotView)
    case bots(ListView<BotView>)
}

/// A webhook, as admins of its group and operators see it.
package struct WebhookView: Equatable, Sendable {
    /// Its account.
    package var id: UserID
    /// The name above its messages.
    package var name: String
    /// Its group.
    package var conversation: ConversationID
    /// The title of its group.
    package var title: String
    /// Who made it, if an account did.
    package var maker: UserView?
    /// When it was made.
    package var createdAtMs: Milliseconds
    /// The end of its URL; only in the answer that makes it.
    package var secret: String?

    package init(
        id: UserID, name: String, conversation: ConversationID, title: String, maker: UserView?,
        createdAtMs: Milliseconds
    ) {
        (self.id, self.name, self.conversation, self.title) = (id, name, conversation, title)
        (self.maker, self.createdAtMs) = (maker, createdAtMs)
    }
}

/// A bot, as operators see it.
package struct BotView: Equatable, Sendable {
    /// Its public side, with its commands.
    package var user: UserView
    /// Where its events are posted; nil when it takes them from a socket.
    package var eventsURL: String?
    /// False after its account was disabled or signed out, until it gets a new token.
    package var hasToken: Bool
    /// Only in the answer that makes them.
    package var secrets: BotSecrets?

    package init(user: UserView, eventsURL: String?, hasToken: Bool) {
        (self.user, self.eventsURL, self.hasToken) = (user, eventsURL, hasToken)
    }
}

/// What a bot proves itself with, and what proves the server to it.
package struct BotSecrets: Equatable, Sendable {
    /// For calls.
    package var token: String
    /// The same with the prefix that Slack's libraries expect for Socket Mode.
    package var appToken: String
    /// The key of the signatures of posted events.
    package var signingSecret: String

    package init(token: String, appToken: String, signingSecret: String) {
        (self.token, self.appToken, self.signingSecret) = (token, appToken, signingSecret)
    }
}
