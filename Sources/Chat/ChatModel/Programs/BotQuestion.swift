/// How a program names a conversation.
package enum ChannelName: Equatable, Sendable {
    case conversation(ConversationID)
    /// The direct conversation with a user, which need not exist yet.
    case user(UserID)
    /// The same, by the user's name.
    case username(String)
    /// The one group of the bot with this ``BotChannel/name``.
    case group(String)
}

/// How a program names a person.
package enum PersonName: Equatable, Sendable {
    case id(UserID)
    case username(String)
}

/// The people whom a program's message names.
package struct NamedPeople: Equatable, Sendable {
    /// The user name for each name that was asked about; nil where there is no such person.
    package var usernames: [String?] = []
    /// The members that the message mentions.
    package var mentions: [UserID] = []

    package init() {}
}

/// Which messages a bot wants to read.
package struct HistoryRequest: Equatable, Sendable {
    /// Where the range begins: at a message, or at a second if no message has this stamp.
    package var oldest: MessageStamp?
    /// Where it ends, in the same way.
    package var latest: MessageStamp?
    /// Whether messages at its ends belong to it.
    package var isInclusive = false
    /// The ``HistoryPage/next`` of the part before.
    package var start: EntrySequence?
    /// With a seq: the root of that message's thread, whatever the range, and then the replies
    /// from the oldest on. Otherwise the newest come first.
    package var thread: EntrySequence?
    /// Most messages, apart from that root.
    package var limit = 100

    package init() {}
}

/// Part of the answer to a ``HistoryRequest``.
package struct HistoryPage: Equatable, Sendable {
    /// A part may be short, or empty, and still not be the last.
    package var messages: [BotMessage] = []
    /// The seq at which the next part begins.
    package var next: EntrySequence?

    package init() {}
}
