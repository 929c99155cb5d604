package import Bytes

/// One entry of a conversation's log: everything durable that happens in it.
///
/// Search, push, caches, the hub and every session get a new entry. So it is a single reference to
/// its fields, which are copied only when somebody changes one.
package struct Entry: Equatable, Sendable {
    private struct Fields: Equatable {
        var conversation: ConversationID
        var seq: EntrySequence
        var m: MessageNumber
        var cid: ClientMessageID?
        var from: UserID
        var atMs: Milliseconds
        var body: EntryBody
    }

    // Only the one entry that refers to it changes it.
    private final class Storage: @unchecked Sendable {
        var fields: Fields

        init(_ fields: Fields) { self.fields = fields }
    }

    private var storage: Storage

    /// An entry with all its parts.
    package init(
        conversation: ConversationID, seq: EntrySequence, m: MessageNumber, cid: ClientMessageID?,
        from: UserID, atMs: Milliseconds, body: EntryBody
    ) {
        storage = Storage(
            Fields(
                conversation: conversation, seq: seq, m: m, cid: cid, from: from, atMs: atMs,
                body: body))
    }

    package var conversation: ConversationID {
        get { storage.fields.conversation }
        set { ownStorage().fields.conversation = newValue }
    }

    /// Dense position from 1.
    package var seq: EntrySequence {
        get { storage.fields.seq }
        set { ownStorage().fields.seq = newValue }
    }

    /// Displayable messages up to and including this entry.
    package var m: MessageNumber {
        get { storage.fields.m }
        set { ownStorage().fields.m = newValue }
    }

    /// The sender's id of this entry; nil for entries the server made.
    package var cid: ClientMessageID? {
        get { storage.fields.cid }
        set { ownStorage().fields.cid = newValue }
    }

    package var from: UserID {
        get { storage.fields.from }
        set { ownStorage().fields.from = newValue }
    }

    /// The leader's clock.
    package var atMs: Milliseconds {
        get { storage.fields.atMs }
        set { ownStorage().fields.atMs = newValue }
    }

    package var body: EntryBody {
        get { storage.fields.body }
        set { ownStorage().fields.body = newValue }
    }

    /// Whether it is a message, erased or not. Asking ``body`` from another module would copy it.
    package var isMessage: Bool { if case .message = storage.fields.body { true } else { false } }

    /// Whether it erases a message.
    package var isErasure: Bool { if case .erase = storage.fields.body { true } else { false } }

    /// What it says, if it is a message and not erased.
    package var liveContent: MessageContent? {
        guard case .message(let message) = storage.fields.body, !message.isErased else {
            return nil
        }
        return message.content
    }

    /// The same fields.
    package static func == (left: Self, right: Self) -> Bool {
        left.storage.fields == right.storage.fields
    }

    private mutating func ownStorage() -> Storage {
        if !isKnownUniquelyReferenced(&storage) { storage = Storage(storage.fields) }
        return storage
    }

    /// About what it takes in memory or as JSON without escapes.
    package var estimatedBytes: Int {
        switch storage.fields.body {
        case .message(let message):
            320 + message.content.estimatedBytes + (message.replyToUser == nil ? 0 : 56)
                + message.reactions.count * (48 + Reaction.bytesMax)
        case .edit(_, let content): 320 + content.estimatedBytes
        case .settings(let title, _): 320 + (title?.utf8.count ?? 0)
        case .annotation(_, .callEnd(let end)): 320 + end.participants.count * 40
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

extension Entry: CustomReflectable {
    /// Shows the fields instead of their storage.
    package var customMirror: Mirror {
        Mirror(self, children: Mirror(reflecting: storage.fields).children, displayStyle: .struct)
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
    /// The sender of the message that it answers. Replies from before level 3, imported ones and
    /// those that answer only the root of their thread lack it.
    package var replyToUser: UserID?

    /// The seq of the last entry whose effect it shows, so that clients apply none twice.
    package var shownRevision: EntrySequence {
        max(revision, reactedSeq, content.call?.endSeq ?? 0)
    }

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
package struct Reaction: Equatable, PortableRecord {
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

    package static var blank: Self { Self(emoji: "", count: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("emoji", &emoji, shown: \.asText)
        try coder.field("count", &count)
    }
}

/// How a membership changed.
package enum MembershipChange: UInt8, PortableCase {
    case joined = 1
    case left = 2
    case removed = 3
    case role = 4
}

/// What a member may do.
package enum Role: UInt8, Comparable, PortableCase {
    case member = 1
    case admin = 2
    case owner = 3

    /// Rights order.
    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// What kind of conversation it is.
package enum ConversationKind: UInt8, PortableCase {
    case direct = 1
    case group = 2
}

extension EntryBody {
    /// Whether it is a message, erased or not.
    package var isMessage: Bool { if case .message = self { true } else { false } }

    /// The thread of a message that is a reply in one, erased or not.
    package var thread: ThreadLink? {
        if case .message(let message) = self { message.content.thread } else { nil }
    }

    /// The emoji of a reaction that it adds.
    package var addedReaction: String? {
        if case .annotation(_, .reaction(let emoji, isRemoved: false)) = self { emoji } else { nil }
    }

    /// Whether it is a reply that only its thread shows.
    package var isHiddenReply: Bool {
        if case .message(let message) = self { message.content.isHiddenReply } else { false }
    }
}
