/// One entry of a conversation's log: everything durable that happens in it.
package struct Entry: Equatable, Sendable {
    /// Where it stands.
    package var conversation: ConversationID
    /// Dense position from 1.
    package var seq: EntrySequence
    /// Displayable messages up to and including this entry.
    package var m: MessageNumber
    /// The sender's id of this entry; nil for entries the server made.
    package var cid: ClientMessageID?
    /// Who caused it.
    package var from: UserID
    /// The leader's clock.
    package var atMs: Milliseconds
    /// What happened.
    package var body: EntryBody

    /// An entry with all its parts.
    package init(
        conversation: ConversationID, seq: EntrySequence, m: MessageNumber, cid: ClientMessageID?,
        from: UserID, atMs: Milliseconds, body: EntryBody
    ) {
        self.conversation = conversation
        self.seq = seq
        self.m = m
        self.cid = cid
        self.from = from
        self.atMs = atMs
        self.body = body
    }

    /// About what it takes in memory or as JSON without escapes.
    package var estimatedBytes: Int {
        switch body {
        case .message(let message):
            320 + message.content.estimatedBytes + (message.replyToUser == nil ? 0 : 56)
                + message.reactions.count * (48 + Reaction.bytesMax)
        case .edit(_, let content): 320 + content.estimatedBytes
        case .settings(let title, _): 320 + (title?.utf8.count ?? 0)
        case .groupProfile(let change): 480 + (change.description?.utf8.count ?? 0)
        default: 320
        }
    }

    /// The entry without what it tells of an earlier message, and of which, so that no client
    /// changes one that it still has.
    package var withoutContent: Entry {
        var entry = self
        entry.body = body.withoutContent ?? body
        return entry
    }
}

/// What an entry says.
package enum EntryBody: Equatable, Sendable {
    /// A message as it is now.
    case message(Message)
    /// New content for an earlier message.
    case edit(target: EntrySequence, content: MessageContent)
    /// The earlier message is erased for all.
    case erase(target: EntrySequence)
    /// A member came, went or changed role.
    case membership(user: UserID, change: MembershipChange, role: Role)
    /// New settings; nil keeps, empty clears.
    case settings(title: String?, rule: GroupRule? = nil)
    /// A group has another picture or description.
    case groupProfile(GroupProfile)
    /// Somebody put something on an earlier message, or took it away.
    case annotation(target: EntrySequence, Annotation)
    /// The members have chosen another retention, or an operator has decided about an exemption.
    case retention(Retention)
    /// Earlier messages have expired.
    case expiry(Expiry)
    /// A key epoch began, or keys were shared.
    case encryption(EncryptionChange)

    /// The earlier message that it changes, if any.
    package var target: EntrySequence? {
        switch self {
        case .edit(let target, _), .erase(let target), .annotation(let target, _): target
        case .message, .membership, .settings, .groupProfile, .retention, .expiry, .encryption: nil
        }
    }

    /// The same without what it tells of an earlier message, for those who may not read that; nil
    /// when it tells nothing.
    package var withoutContent: EntryBody? {
        switch self {
        case .edit, .annotation: .edit(target: 0, content: MessageContent(text: ""))
        case .message, .erase, .membership, .settings, .groupProfile, .retention, .expiry,
            .encryption:
            nil
        }
    }
}

/// What a sender wrote.
package struct MessageContent: Equatable, Sendable {
    /// UTF-8 text, at most ``Limits/textBytes``.
    package var text: String
    /// The seq answered to.
    package var replyTo: EntrySequence?
    /// Users named in the text.
    package var mentions: [UserID]
    /// Attached blobs.
    package var media: [MediaReference]
    /// An ``EncryptedMessage``, which holds the text and the seq answered to in their stead.
    package var encrypted: [UInt8]?
    /// Their ids and those of their thumbnails.
    package var blobs: [BlobID] { media.flatMap(\.blobs) }
    /// Whether anything may remain without the files. Only members know that of encrypted content.
    package var hasWords: Bool { !text.isEmpty || encrypted != nil }
    /// The text for those who cannot decrypt.
    package var shownText: String { encrypted == nil ? text : EncryptedMessage.placeholder }

    /// Content with all its parts.
    package init(
        text: String, replyTo: EntrySequence? = nil, mentions: [UserID] = [],
        media: [MediaReference] = [], encrypted: [UInt8]? = nil
    ) {
        self.text = text
        self.replyTo = replyTo
        self.mentions = mentions
        self.media = media
        self.encrypted = encrypted
    }

    /// About as many bytes as it takes in JSON.
    package var estimatedBytes: Int {
        var bytes = text.utf8.count + mentions.count * 40 + (encrypted?.count ?? 0) * 4 / 3
        for item in media { bytes += 320 + item.name.utf8.count + item.type.utf8.count }
        return bytes
    }
}

/// A message in its present state.
package struct Message: Equatable, Sendable {
    /// The content as it is now; empty when erased.
    package var content: MessageContent
    /// When it was last edited.
    package var editedAtMs: Milliseconds?
    /// True for a tombstone.
    package var isErased: Bool
    /// The seq of the last entry that changed what it says; its own seq when none did.
    package var revision: EntrySequence
    /// Only in pages: they have rows of their own, so that a reaction does not write the message
    /// again.
    package var reactions: [Reaction]
    /// The seq of the last change of them, or 0.
    package var reactedSeq: EntrySequence = 0
    /// The sender of the message that it answers. Replies from before level 3 and imported ones
    /// lack it.
    package var replyToUser: UserID?

    /// A message with all its parts.
    package init(
        content: MessageContent, editedAtMs: Milliseconds? = nil, isErased: Bool = false,
        revision: EntrySequence, reactions: [Reaction] = []
    ) {
        self.content = content
        self.editedAtMs = editedAtMs
        self.isErased = isErased
        self.revision = revision
        self.reactions = reactions
    }
}

/// An emoji on a message, and how many people put it there.
package struct Reaction: Equatable, Sendable {
    /// One emoji.
    package var emoji: String
    /// At least 1.
    package var count: UInt64
    /// The reader is one of them; known in pages only.
    package var isMine: Bool

    package init(emoji: String, count: UInt64, isMine: Bool = false) {
        self.emoji = emoji
        self.count = count
        self.isMine = isMine
    }

    /// Most bytes of an emoji: families of four with skin tones have 41.
    package static let bytesMax = 64
}

/// How a membership changed.
package enum MembershipChange: UInt8, Sendable {
    case joined = 1
    case left = 2
    case removed = 3
    case role = 4
}

/// What a member may do.
package enum Role: UInt8, Sendable, Comparable {
    case member = 1
    case admin = 2
    case owner = 3

    /// Rights order.
    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// What kind of conversation it is.
package enum ConversationKind: UInt8, Sendable {
    case direct = 1
    case group = 2
}
