package import Bytes

/// A ``Command`` that brings a part of another program's history into a conversation. It changes
/// nothing the second time.
package enum ImportChange: Equatable, Sendable {
    /// Founds the conversation if it is new, and adds those who have never been members.
    case open(ImportedConversation)
    /// Appends those that it has never had.
    case messages([ImportedMessage])

    /// Most messages in one command.
    package static let messagesMax = 200

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = .open(try ImportedConversation(from: &reader))
        case 2: self = .messages(try ImportedMessage.readList(&reader))
        default: throw .invalid(offset: reader.offset - 1, what: "import change")
        }
    }

    func write(to writer: inout ByteWriter) {
        switch self {
        case .open(let conversation):
            writer.write(UInt8(1))
            conversation.write(to: &writer)
        case .messages(let messages):
            writer.write(UInt8(2))
            ImportedMessage.write(messages, to: &writer)
        }
    }
}

/// A conversation of another program.
package struct ImportedConversation: Equatable, Sendable {
    /// A direct one has one member beside its owner.
    package var kind: ConversationKind
    /// Of a group.
    package var title: String
    /// Of a group.
    package var description: String
    /// Who founds it.
    package var owner: UserID
    /// The others.
    package var members: [UserID]
    /// When they join: at its first message.
    package var atMs: Milliseconds
    /// If the command founds the group, everyone can join it and read from its first message.
    package var isOpen: Bool = false

    /// The byte of the kind for such a group.
    private static let openGroup: UInt8 = 3

    package init(
        kind: ConversationKind, title: String, description: String, owner: UserID,
        members: [UserID], atMs: Milliseconds
    ) {
        (self.kind, self.title, self.description) = (kind, title, description)
        (self.owner, self.members, self.atMs) = (owner, members, atMs)
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        let byte = try reader.readByte()
        guard let kind = byte == Self.openGroup ? .group : ConversationKind(rawValue: byte) else {
            throw .invalid(offset: reader.offset - 1, what: "conversation kind")
        }
        self.init(
            kind: kind, title: try reader.readText(),
            description: try reader.readText(), owner: try reader.readID(),
            members: try reader.readIDs(), atMs: try reader.readVarint())
        isOpen = byte == Self.openGroup
    }

    func write(to writer: inout ByteWriter) {
        writer.write(isOpen && kind == .group ? Self.openGroup : kind.rawValue)
        writer.write(text: title)
        writer.write(text: description)
        writer.write(id: owner)
        writer.write(ids: members)
        writer.write(varint: atMs)
    }
}

/// A message of another program.
package struct ImportedMessage: Equatable, Sendable {
    /// Somebody's emoji on it.
    package struct Reaction: Equatable, Sendable {
        /// One emoji.
        package var emoji: String
        /// Who put it there.
        package var user: UserID

        package init(emoji: String, user: UserID) { (self.emoji, self.user) = (emoji, user) }
    }

    /// The cid stands for the message's id in the other program.
    package var author: Author
    /// When it was sent.
    package var atMs: Milliseconds
    /// What it says; ``replyTo`` takes the place of the seq in it.
    package var content: MessageContent
    /// When it was last edited.
    package var editedAtMs: Milliseconds?
    /// The cid of the message that it answers.
    package var replyTo: ClientMessageID?
    /// Those above the limits of a message are left out.
    package var reactions: [Reaction] = []
    /// It is pinned, as far as there is room.
    package var isPinned = false
    /// Its author leaves the group after the messages of this command.
    package var isFarewell = false
    /// It is a reply in the thread that ``replyTo`` begins or belongs to.
    package var isInThread: Bool = false
    /// With ``isInThread``: the conversation shows it too.
    package var isAlsoInConversation: Bool = false

    package init(author: Author, atMs: Milliseconds, content: MessageContent) {
        (self.author, self.atMs, self.content) = (author, atMs, content)
    }

    static func readList(_ reader: inout ByteReader) throws(DecodeError) -> [Self] {
        var messages: [Self] = []
        for _ in 0..<(try reader.readCount(max: ImportChange.messagesMax)) {
            var message = Self(
                author: Author(user: try reader.readID(), cid: try reader.readID()),
                atMs: try reader.readVarint(), content: try MessageContent(from: &reader))
            // Only plain conversations take imports.
            guard !message.content.isEncrypted, !message.content.isInThread else {
                throw .invalid(offset: reader.offset, what: "imported content")
            }
            message.editedAtMs = try reader.readOptionalVarint()
            message.replyTo = try reader.readOptionalID()
            for _ in 0..<(try reader.readCount(max: reader.remaining)) {
                message.reactions.append(
                    Reaction(emoji: try reader.readText(), user: try reader.readID()))
            }
            let flags = try reader.readByte()
            guard flags < 16, flags & 12 != 8 else {
                throw .invalid(offset: reader.offset - 1, what: "flags")
            }
            (message.isPinned, message.isFarewell) = (flags & 1 != 0, flags & 2 != 0)
            (message.isInThread, message.isAlsoInConversation) = (flags & 4 != 0, flags & 8 != 0)
            messages.append(message)
        }
        return messages
    }

    static func write(_ messages: [Self], to writer: inout ByteWriter) {
        writer.write(varint: UInt64(messages.count))
        for message in messages { message.write(to: &writer) }
    }

    /// Appends its bytes.
    package func write(to writer: inout ByteWriter) {
        writer.write(id: author.user)
        writer.write(id: author.cid)
        writer.write(varint: atMs)
        content.write(to: &writer)
        writer.write(optionalVarint: editedAtMs)
        writer.write(optionalID: replyTo)
        writer.write(varint: UInt64(reactions.count))
        for reaction in reactions {
            writer.write(text: reaction.emoji)
            writer.write(id: reaction.user)
        }
        let thread: UInt8 = !isInThread ? 0 : isAlsoInConversation ? 12 : 4
        writer.write(UInt8((isPinned ? 1 : 0) | (isFarewell ? 2 : 0)) | thread)
    }
}
