package import Bytes

/// What somebody does to the messages of a conversation. It comes with an id of theirs, under which
/// it happens once, however often it is asked for.
package enum MessageChange: Equatable, Sendable {
    /// Says something.
    case send(MessageContent)
    /// Says something else in one's own message.
    case edit(EntrySequence, MessageContent)
    /// Takes a message away for all: one's own, or as admin of a group.
    case erase(EntrySequence)
    /// Puts something on a message, or takes it away.
    case annotate(EntrySequence, Annotation)

    /// What is said, if anything.
    package var content: MessageContent? {
        switch self {
        case .send(let content), .edit(_, let content): content
        case .erase, .annotate: nil
        }
    }

    /// The same change with other content.
    package func with(_ content: MessageContent) -> MessageChange {
        switch self {
        case .send: .send(content)
        case .edit(let target, _): .edit(target, content)
        case .erase, .annotate: self
        }
    }
}

/// The bytes of a change in a command. Layout: docs/formats/commands.md.
extension MessageChange {
    static let sendKind: UInt8 = 7

    /// The kind of its command.
    package var kind: UInt8 {
        switch self {
        case .send: Self.sendKind
        case .edit: 8
        case .erase: 9
        case .annotate: 22
        }
    }

    package init(kind: UInt8, from reader: inout ByteReader) throws(DecodeError) {
        switch kind {
        case Self.sendKind: self = .send(try MessageContent(from: &reader))
        case 8: self = .edit(try reader.readVarint(), try MessageContent(from: &reader))
        case 9: self = .erase(try reader.readVarint())
        case 22: self = .annotate(try reader.readVarint(), try Annotation(from: &reader))
        default: throw .invalid(offset: 0, what: "command kind")
        }
    }

    /// Appends all of its command behind the kind and the version.
    package func write(
        in conversation: ConversationID, peer: UserID?, by author: Author,
        to writer: inout ByteWriter
    ) {
        writer.write(id: conversation)
        if case .send = self { writer.write(optionalID: peer) }
        writer.write(id: author.user)
        writer.write(id: author.cid)
        writeTarget(to: &writer)
        content?.write(to: &writer)
    }

    /// Appends what the sender chose: two changes under one id are the same if these bytes are.
    /// Files count by id and name, since the server fills in the rest.
    package func writeChoice(to writer: inout ByteWriter) {
        writer.write(kind - Self.sendKind + 1)
        if case .send = self { writer.write(varint: 0) }
        writeTarget(to: &writer)
        let content = content ?? MessageContent(text: "")
        guard !content.isOnlyText else {
            // Its bytes are the text and a 0, which here says that it answers nothing.
            content.write(to: &writer)
            return writer.write(ids: [UserID]())
        }
        content.withText { writer.write(prefixed: $0) }
        writer.write(optionalVarint: content.replyTo)
        writer.write(ids: content.mentions)
        for item in content.media {
            writer.write(id: item.blob)
            writer.write(text: item.name)
        }
        content.call?.write(to: &writer)
        guard let thread = content.thread else { return }
        writer.write(varint: thread.root)
        writer.write(flag: thread.isAlsoInConversation)
    }

    /// Appends all but the content.
    private func writeTarget(to writer: inout ByteWriter) {
        switch self {
        case .send: break
        case .edit(let target, _), .erase(let target): writer.write(varint: target)
        case .annotate(let target, let annotation):
            writer.write(varint: target)
            annotation.write(to: &writer)
        }
    }
}

/// What members put on a message without changing what it says. Commands and entries carry it in
/// the same bytes.
package enum Annotation: Equatable, Portable {
    case reaction(String, isRemoved: Bool)
    /// For all members, whoever set it.
    case pin(isRemoved: Bool)
    /// The end of a call, of which only the first counts.
    case callEnd(VoiceCallEnd)

    package var isRemoved: Bool {
        switch self {
        case .reaction(_, let isRemoved), .pin(let isRemoved): isRemoved
        case .callEnd: false
        }
    }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.reaction)
        case 2: self = try reader.read(Self.pin)
        case 3: self = .callEnd(try VoiceCallEnd(from: &reader))
        default: throw reader.unknown("annotation kind")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .reaction(let emoji, let isRemoved): writer.write(kind: 1, emoji, isRemoved)
        case .pin(let isRemoved): writer.write(kind: 2, isRemoved)
        case .callEnd(let end): writer.write(kind: 3, end)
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

    /// A pin on a message, or its end.
    package static func pin(
        _ conversation: ConversationID, target: EntrySequence, cid: ClientMessageID, isRemoved: Bool
    ) -> MessageRequest {
        MessageRequest(
            .conversation(conversation), cid: cid, .annotate(target, .pin(isRemoved: isRemoved)))
    }
}
