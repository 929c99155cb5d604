/// What somebody does to the messages of a conversation. It comes with an id of theirs, under which
/// it happens once, however often it is asked for.
package enum MessageChange: Equatable, Sendable {
    /// Says something.
    case send(MessageContent)
    /// Says something else in one's own message.
    case edit(EntrySequence, MessageContent)
    /// Takes a message away for all: one's own, or as admin of a group.
    case erase(EntrySequence)

    /// Its number, and the earlier message that it is about or 0: two changes under one id are the
    /// same only if these are.
    package var operation: (number: UInt8, target: EntrySequence) {
        switch self {
        case .send: (1, 0)
        case .edit(let target, _): (2, target)
        case .erase(let target): (3, target)
        }
    }

    /// What is said, if anything.
    package var content: MessageContent? {
        switch self {
        case .send(let content), .edit(_, let content): content
        case .erase: nil
        }
    }

    /// The same change with other content.
    package func with(_ content: MessageContent) -> MessageChange {
        switch self {
        case .send: .send(content)
        case .edit(let target, _): .edit(target, content)
        case .erase: self
        }
    }
}

/// Where a message goes.
package enum SendTarget: Hashable, Sendable {
    case conversation(ConversationID)
    /// The direct conversation with this user, created if new.
    case user(UserID)
}

/// A change to messages, as a client asks for it.
package struct MessageRequest: Equatable, Sendable {
    /// The conversation, or the user whom a first message founds one with.
    package var target: SendTarget
    /// The client's id of the change; a retry repeats it.
    package var cid: ClientMessageID
    /// What is to be done.
    package var change: MessageChange

    /// A request.
    package init(_ target: SendTarget, cid: ClientMessageID, _ change: MessageChange) {
        self.target = target
        self.cid = cid
        self.change = change
    }

    /// The conversation, if it has a name yet.
    package var conversation: ConversationID? {
        if case .conversation(let conversation) = target { conversation } else { nil }
    }

    /// A message.
    package static func send(
        _ target: SendTarget, cid: ClientMessageID, content: MessageContent
    ) -> MessageRequest {
        MessageRequest(target, cid: cid, .send(content))
    }

    /// New content for a message.
    package static func edit(
        _ conversation: ConversationID, target: EntrySequence, cid: ClientMessageID,
        content: MessageContent
    ) -> MessageRequest {
        MessageRequest(.conversation(conversation), cid: cid, .edit(target, content))
    }

    /// The end of a message.
    package static func erase(
        _ conversation: ConversationID, target: EntrySequence, cid: ClientMessageID
    ) -> MessageRequest {
        MessageRequest(.conversation(conversation), cid: cid, .erase(target))
    }
}
