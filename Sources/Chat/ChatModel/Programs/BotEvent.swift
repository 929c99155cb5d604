/// Something that happened in a conversation of a bot.
package struct BotEvent: Equatable, Sendable {
    /// Orders the events of a conversation. An entry has two at most: a message, and its mention.
    package struct Position: Comparable, Sendable {
        /// The entry.
        package let seq: EntrySequence
        /// Whether the entry can have no event behind this one.
        package let isEnd: Bool

        package init(_ seq: EntrySequence, isEnd: Bool = true) {
            (self.seq, self.isEnd) = (seq, isEnd)
        }

        /// The last entry of which nothing lies behind this position.
        package var cursor: EntrySequence { isEnd ? seq : seq &- 1 }

        /// The order of delivery.
        package static func < (left: Self, right: Self) -> Bool {
            left.seq != right.seq ? left.seq < right.seq : !left.isEnd && right.isEnd
        }
    }

    /// What happened.
    package enum Body: Equatable, Sendable {
        case message(BotMessage)
        case mention(BotMessage)
        case changed(BotMessage)
        case erased(MessageStamp, of: UserID, root: MessageStamp?)
        case reaction(String, isRemoved: Bool, on: MessageStamp, of: UserID)
        case joined(UserID)
        case left(UserID)
        case command(name: String, BotMessage)
    }

    /// An older event is not delivered.
    package static let lifeMs: Milliseconds = 3_600_000
    /// An older command is not delivered.
    package static let commandLifeMs: Milliseconds = 60_000

    /// Where it happened.
    package let channel: BotChannel
    /// Its place there.
    package let position: Position
    /// When it happened.
    package let atMs: Milliseconds
    /// Who caused it.
    package let from: UserID
    /// What happened.
    package let body: Body

    package init(
        channel: BotChannel, position: Position, atMs: Milliseconds, from: UserID, body: Body
    ) {
        (self.channel, self.position, self.atMs) = (channel, position, atMs)
        (self.from, self.body) = (from, body)
    }

    /// The message that is a command; nil for other events.
    package var slashCommand: SlashCommand? {
        guard case .command(_, let call) = body else { return nil }
        var command = SlashCommand(conversation: channel.id, seq: position.seq, user: from)
        if call.isOnlyInThread { command.thread = call.root?.seq }
        return command
    }
}

/// A message by which a person has called a bot.
package struct SlashCommand: Equatable, Sendable {
    /// Where it stands.
    package let conversation: ConversationID
    /// Its seq.
    package let seq: EntrySequence
    /// Who wrote it.
    package let user: UserID
    /// The root of its thread, if it stands only there.
    package var thread: EntrySequence?

    package init(conversation: ConversationID, seq: EntrySequence, user: UserID) {
        (self.conversation, self.seq, self.user) = (conversation, seq, user)
    }
}

/// A conversation, as a bot sees it.
package struct BotChannel: Equatable, Sendable {
    /// The kinds that a bot can ask for.
    package enum Kind: Sendable {
        case openGroup
        case closedGroup
        case direct
    }

    /// Which conversation.
    package let id: ConversationID
    /// Empty for a direct one.
    package let title: String
    /// The other person of a direct conversation; nil for a group.
    package var peer: UserID?
    /// Present members.
    package var memberCount: UInt64 = 0
    /// Everyone but guests can join it.
    package var isOpen = false
    /// Why the bot may not write here; nil if it may.
    package var objection: ServiceError?
    /// A direct conversation that does not exist yet.
    package var isNew: Bool = false
    /// When it began. Events lack it.
    package var createdAtMs: Milliseconds = 0
    /// What a group says of itself. Events lack it.
    package var purpose = ""

    package init(id: ConversationID, title: String) { (self.id, self.title) = (id, title) }

    /// Which of them it is.
    package var kind: Kind { peer != nil ? .direct : isOpen ? .openGroup : .closedGroup }

    /// Where the bot's messages go. The first message of a direct conversation makes it.
    package var target: SendTarget {
        if isNew, let peer { .user(peer) } else { .conversation(id) }
    }

    /// The name by which a bot can address a group.
    package var name: String { Self.name(of: title) }

    /// A title in lower case, with `-` for spaces.
    package static func name(of title: String) -> String {
        title.lowercased().split(whereSeparator: \.isWhitespace).joined(separator: "-")
    }
}

/// The seq of a message and its time.
package struct MessageStamp: Equatable, Sendable {
    /// Its place in the conversation. A program must name the second of ``atMs`` as well.
    package let seq: EntrySequence
    /// When the message was sent.
    package let atMs: Milliseconds

    package init(seq: EntrySequence, atMs: Milliseconds) { (self.seq, self.atMs) = (seq, atMs) }
}

/// A message with what a bot is told of its surroundings.
package struct BotMessage: Equatable, Sendable {
    /// The replies in a message's thread.
    package struct Replies: Equatable, Sendable {
        /// At least 1.
        package let count: UInt64
        /// The newest.
        package let latest: MessageStamp
        /// Some of their authors.
        package let writers: [UserID]
        /// How many authors they have. In a very long thread, only the newest replies count.
        package let writerCount: Int

        package init(count: UInt64, latest: MessageStamp, writers: [UserID], writerCount: Int) {
            (self.count, self.latest) = (count, latest)
            (self.writers, self.writerCount) = (writers, writerCount)
        }
    }

    /// Which message.
    package let stamp: MessageStamp
    /// Who wrote it.
    package let author: UserView
    /// What it says now.
    package var message: Message
    /// Those whom it mentions by name.
    package var mentioned: [UserView] = []
    /// The root of the thread in which it is a reply.
    package var root: MessageStamp?
    /// Who wrote that root; nil if the bot gets a tombstone for it.
    package var rootAuthor: UserID?
    /// It is a reply that the conversation itself does not show.
    package var isOnlyInThread = false
    /// Nil unless it is the root of a thread.
    package var replies: Replies?
    /// Some of those who have reacted, by emoji.
    package var reactors: [String: [UserID]] = [:]

    package init(stamp: MessageStamp, author: UserView, message: Message) {
        (self.stamp, self.author, self.message) = (stamp, author, message)
    }

    /// What stands for a root that is erased, or that the bot may not read. It tells only the time.
    package static func tombstone(_ stamp: MessageStamp) -> Self {
        Self(
            stamp: stamp, author: UserView(id: .server, username: "", displayName: "", avatar: ""),
            message: Message(content: MessageContent(text: ""), isErased: true, revision: stamp.seq)
        )
    }
}
