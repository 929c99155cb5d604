package import Bytes

/// A ``Command`` that brings a part of another program's history into a conversation. It changes
/// nothing the second time.
package enum ImportChange: Equatable, Portable {
    /// Founds the conversation if it is new, and adds those who have never been members.
    case open(ImportedConversation)
    /// Appends those that it has never had.
    case messages([ImportedMessage])

    /// Most messages in one command.
    package static let messagesMax = 200

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.open)
        case 2: self = .messages(try reader.readList(max: Self.messagesMax))
        default: throw reader.unknown("import change")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .open(let conversation): writer.write(kind: 1, conversation)
        case .messages(let messages): writer.write(kind: 2, messages)
        }
    }
}

/// A conversation of another program.
package struct ImportedConversation: Equatable, PortableRecord {
    /// A direct one has one member beside its owner.
    package var kind: ConversationKind
    /// Of a group.
    package var title: String
    /// Of a group.
    package var description: String
    package var owner: UserID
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

    package static var blank: Self {
        Self(kind: .group, title: "", description: "", owner: .zero, members: [], atMs: 0)
    }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        var byte = isOpen && kind == .group ? Self.openGroup : kind.rawValue
        try coder.field(&byte)
        (kind, isOpen) = (ConversationKind(rawValue: byte) ?? .group, byte == Self.openGroup)
        try coder.require(isOpen || kind.rawValue == byte, "conversation kind")
        try coder.fields(&title, &description)
        try coder.fields(&owner, &members, &atMs)
    }
}

/// A message of another program.
package struct ImportedMessage: Equatable, PortableRecord {
    /// Somebody's emoji on it.
    package struct Reaction: Equatable, PortableRecord {
        /// One emoji.
        package var emoji: String
        package var user: UserID

        package init(emoji: String, user: UserID) { (self.emoji, self.user) = (emoji, user) }

        package static var blank: Self { Self(emoji: "", user: .zero) }

        package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.fields(&emoji, &user)
        }
    }

    /// The cid stands for the message's id in the other program.
    package var author: Author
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

    package static var blank: Self {
        Self(author: .blank, atMs: 0, content: MessageContent(text: ""))
    }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&author, &atMs, &content)
        // Only plain conversations take imports.
        try coder.require(!content.isEncrypted && !content.isInThread, "imported content")
        try coder.fields(&editedAtMs, &replyTo, &reactions)
        var flags: UInt8 = !isInThread ? 0 : isAlsoInConversation ? 12 : 4
        flags |= UInt8(isPinned ? 1 : 0) | UInt8(isFarewell ? 2 : 0)
        try coder.field(&flags)
        try coder.require(flags < 16 && flags & 12 != 8, "flags")
        (isPinned, isFarewell) = (flags & 1 != 0, flags & 2 != 0)
        (isInThread, isAlsoInConversation) = (flags & 4 != 0, flags & 8 != 0)
    }
}
