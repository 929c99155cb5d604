package import ChatModel

/// What the front end needs from a node for webhooks and bots. As with ``NodePorts``, calls return
/// at once and are answered on another thread.
package struct ProgramPorts: Sendable {
    package let changes: any ChangePort
    package let webhooks: any WebhookPort
    /// What bots ask beside the questions of every member.
    package let bots: any BotPort
    /// The way of events to bots.
    package let events: any BotEventPort

    package init(
        changes: any ChangePort, webhooks: any WebhookPort, bots: any BotPort,
        events: any BotEventPort
    ) {
        (self.changes, self.webhooks, self.bots, self.events) = (changes, webhooks, bots, events)
    }
}

/// Changes conversations.
package protocol ChangePort: Sendable {
    /// Proposes a change on the asker's behalf.
    func submit(
        _ request: ChangeRequest, by identity: Identity, answer: @escaping Answer<CommandResult>)
}

/// Takes the messages of webhooks.
package protocol WebhookPort: Sendable {
    /// Finds the webhook of a URL's secret, and counts a request against its rate.
    func admit(_ secret: String, answer: @escaping Answer<AdmittedWebhook>)
    /// Answers once the message is stored.
    func post(
        _ content: MessageContent, cid: ClientMessageID, by webhook: AdmittedWebhook,
        answer: @escaping Answer<Void>)
}

/// A webhook that may post one message.
package struct AdmittedWebhook: Sendable {
    package let identity: Identity
    package let group: ConversationID

    package init(identity: Identity, group: ConversationID) {
        (self.identity, self.group) = (identity, group)
    }
}

/// Answers bots.
package protocol BotPort: Sendable {
    func channel(_ name: ChannelName, for bot: Identity, answer: @escaping Answer<BotChannel>)
    /// Those of some kinds.
    func channels(
        _ kinds: Set<BotChannel.Kind>, _ listing: Listing, for bot: Identity,
        answer: @escaping Answer<ListView<BotChannel>>)
    func history(
        of conversation: ConversationID, _ request: HistoryRequest, for bot: Identity,
        answer: @escaping Answer<HistoryPage>)
    /// The people whom a message names. Webhooks may ask, too.
    func people(
        _ names: [PersonName], andEverybody: Bool, at target: SendTarget,
        for program: Identity, answer: @escaping Answer<NamedPeople>)
    /// Where a reply to a message goes; nil unless the program may read a message with the seq and
    /// the second of this stamp. Webhooks may ask, too.
    func place(
        behind stamp: MessageStamp, in conversation: ConversationID, for program: Identity,
        answer: @escaping Answer<ReplyPlace?>)
    /// A text that lets its holder fill one resumable upload of the bot.
    func permit(toUpload blob: BlobID, by bot: Identity) -> String
    /// The bot and the upload of such a text.
    func redeemUpload(_ permit: String, answer: @escaping Answer<(bot: Identity, blob: BlobID)>)
    /// The bot and the command of a ``BotDelivery/permit``.
    func redeemCommand(
        _ permit: String, answer: @escaping Answer<(bot: Identity, command: SlashCommand)>)
    /// Posts an answer to a command, or refuses with `gone` when it has had its share of them.
    func reply(
        _ reply: CommandReply, to command: SlashCommand, by bot: Identity,
        answer: @escaping Answer<Void>)
    /// Erases the newest answer to a command, if one stands.
    func withdrawReply(to command: SlashCommand, by bot: Identity, answer: @escaping Answer<Void>)
}

/// Where a program's reply goes.
package struct ReplyPlace: Sendable {
    /// The root of the thread of the message that the program has named.
    package let root: MessageStamp

    package init(root: MessageStamp) { self.root = root }

    /// Makes a message that reply.
    package func put(_ content: inout MessageContent, isAlsoInConversation: Bool) {
        content.thread = ThreadLink(root: root.seq, isAlsoInConversation: isAlsoInConversation)
    }
}

/// What a bot says to a slash command.
package struct CommandReply: Sendable {
    /// What becomes of the newest answer that stands.
    package enum Original: Sendable {
        case kept, erased
        /// It is edited, and stays where it is.
        case replaced
        /// The same, unless others could then read what is meant for one person.
        case replacedIfPrivate
    }

    package var content: MessageContent
    /// False when only the person who wrote the command is to read it.
    package var isPublic: Bool
    /// It came with the acknowledgement, and so does not count among the later answers.
    package var isAcknowledgement: Bool
    /// An acknowledgement is the first answer, and ignores this.
    package var original = Original.kept

    package init(_ content: MessageContent, isPublic: Bool, isAcknowledgement: Bool) {
        (self.content, self.isPublic) = (content, isPublic)
        self.isAcknowledgement = isAcknowledgement
    }
}

/// Lets bots take their events from sockets.
package protocol BotEventPort: Sendable {
    /// A ticket for one socket, on any node, within a minute.
    func issueTicket(for bot: Identity, baseURL: String, answer: @escaping Answer<String>)
    /// What a ticket says; nil when it is forged or too old.
    func ticket(_ text: String) -> SocketTicket?
    /// Makes a socket the bot's newest. The socket is told to begin, or to end.
    func attach(_ socket: any BotSocket, with ticket: SocketTicket)
    /// The socket has closed.
    func detach(_ socket: any BotSocket, of bot: UserID)
    /// The bot got a command and has not acknowledged it.
    func noteUnanswered(_ command: SlashCommand, by bot: UserID)
}

/// The right to open a socket for a bot.
package struct SocketTicket: Sendable {
    package let bot: Identity
    /// Above that of every socket that the bot had when the ticket was issued.
    package let number: UInt64
    /// The URL by which the bot reaches the server.
    package let baseURL: String

    package init(bot: Identity, number: UInt64, baseURL: String) {
        (self.bot, self.number, self.baseURL) = (bot, number, baseURL)
    }
}

/// An event on its way to a bot.
package struct BotDelivery: Sendable {
    package let event: BotEvent
    package let bot: UserID
    /// For a command: a text that lets its holder answer it.
    package let permit: String?

    package init(_ event: BotEvent, to bot: UserID, permit: String?) {
        (self.event, self.bot, self.permit) = (event, bot, permit)
    }
}

/// A bot's WebSocket. Calls come from one lane, and must not block.
package protocol BotSocket: AnyObject, Sendable {
    /// It is the bot's newest.
    func begin()
    /// Calls `received` once the bot has all of these, and never if the socket closes before.
    func send(_ deliveries: [BotDelivery], received: @escaping @Sendable () -> Void)
    /// It gets nothing more, and closes.
    func end(because reason: String)
}

/// Posts events to the URLs of bots.
package protocol BotPoster: Sendable {
    /// Why events may not go to a URL, as far as its text tells; nil when they may.
    func objection(to url: String) -> String?
    /// Tries once, for a bounded time. Without a delivery it posts a test.
    func post(
        _ delivery: BotDelivery?, to endpoint: BotEndpoint,
        done: @escaping @Sendable (BotOutcome) -> Void)
}

/// Where a bot takes its events.
package struct BotEndpoint: Sendable {
    /// The bot's user name, for the log.
    package let name: String
    package let url: String
    /// The key of the signature.
    package let signingSecret: String

    package init(name: String, url: String, signingSecret: String) {
        (self.name, self.url, self.signingSecret) = (name, url, signingSecret)
    }
}

/// What became of a posted event. The texts say why, as the end of a sentence about the bot.
package enum BotOutcome: Equatable, Sendable {
    case taken
    /// The bot does not want it.
    case refused(String)
    /// It is worth another try.
    case unavailable(String)
}
