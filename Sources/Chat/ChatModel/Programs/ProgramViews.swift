/// A webhook, as admins of its group and operators see it.
package struct WebhookView: Equatable, Sendable {
    package var id: UserID
    /// The name above its messages.
    package var name: String
    package var conversation: ConversationID
    package var title: String
    /// Who made it, if an account did.
    package var maker: UserView?
    package var createdAtMs: Milliseconds
    /// The end of its URL; only in the answer that makes it.
    package var secret: String?
    /// The whole URL, which clients have in place of the secret.
    package var url: String?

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
    package var token: String
    /// The same with the prefix that Slack's libraries expect for Socket Mode.
    package var appToken: String
    /// The key of the signatures of posted events.
    package var signingSecret: String

    package init(token: String, appToken: String, signingSecret: String) {
        (self.token, self.appToken, self.signingSecret) = (token, appToken, signingSecret)
    }
}
