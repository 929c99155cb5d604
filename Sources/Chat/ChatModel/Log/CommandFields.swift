package import Bytes

/// Who sends, and their id of the send.
package struct Author: Equatable, Hashable, PortableRecord {
    package var user: UserID
    /// Made once per message; a retry repeats it.
    package var cid: ClientMessageID

    package init(user: UserID, cid: ClientMessageID) {
        self.user = user
        self.cid = cid
    }

    package static var blank: Self { Self(user: .zero, cid: .zero) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&user, &cid)
    }
}

/// A user to be.
package struct NewAccount: Equatable, PortableRecord {
    /// The hash of `name`.
    package var user: UserID
    /// 3…32 of `a-z 0-9 _ . -`.
    package var name: String
    package var displayName: String
    /// What ``Secrets`` made of the password: salt, parameters, hash.
    package var credential: [UInt8]
    package var device: DeviceID
    package var deviceName: String

    package init(
        user: UserID, name: String, displayName: String, credential: [UInt8], device: DeviceID,
        deviceName: String
    ) {
        self.user = user
        self.name = name
        self.displayName = displayName
        self.credential = credential
        self.device = device
        self.deviceName = deviceName
    }

    package static var blank: Self {
        Self(user: .zero, name: "", displayName: "", credential: [], device: .zero, deviceName: "")
    }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&user, &name, &displayName)
        try coder.fields(&credential, &device, &deviceName)
    }
}

/// What to change in a profile; nil keeps.
package struct ProfileChange: Equatable, PortableRecord {
    package var displayName: String?
    /// New avatar: a blob id as text, empty clears.
    package var avatar: String?
    package var credential: [UInt8]?
    /// Whether others may see when this user was last seen.
    package var isLastSeenVisible: Bool?

    package init(
        displayName: String? = nil, avatar: String? = nil, credential: [UInt8]? = nil,
        isLastSeenVisible: Bool? = nil
    ) {
        self.displayName = displayName
        self.avatar = avatar
        self.credential = credential
        self.isLastSeenVisible = isLastSeenVisible
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&displayName, &avatar)
        try coder.fields(&credential, &isLastSeenVisible)
    }
}

/// A group to be.
package struct NewGroup: Equatable, PortableRecord {
    /// The hash of creator and cid.
    package var conversation: ConversationID
    /// Its first owner.
    package var creator: UserID
    package var members: [UserID]
    package var title: String

    package init(conversation: ConversationID, creator: UserID, members: [UserID], title: String) {
        self.conversation = conversation
        self.creator = creator
        self.members = members
        self.title = title
    }

    package static var blank: Self {
        Self(conversation: .zero, creator: .zero, members: [], title: "")
    }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&conversation, &creator)
        try coder.fields(&members, &title)
    }
}

/// A user's place in a conversation, as its leader tells their list.
package struct FeedTouch: Equatable, PortableRecord {
    package var conversation: ConversationID
    /// The conversation's change counter (entries and marks) at the source.
    package var change: UInt64
    package var head: EntrySequence
    package var m: MessageNumber
    /// Set when the user is no longer a member: their own last membership entry.
    package var leftSeq: EntrySequence?
    /// Only in logs of the first release: the conversation is a large group.
    package var isLarge: Bool

    package init(
        conversation: ConversationID, change: UInt64, head: EntrySequence, m: MessageNumber,
        leftSeq: EntrySequence? = nil, isLarge: Bool = false
    ) {
        self.conversation = conversation
        self.change = change
        self.head = head
        self.m = m
        self.leftSeq = leftSeq
        self.isLarge = isLarge
    }

    package static var blank: Self { Self(conversation: .zero, change: 0, head: 0, m: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&conversation, &change, &head)
        try coder.fields(&m, &leftSeq, &isLarge)
    }
}

/// The kinds of cross-partition work.
package enum WorkKind: UInt8, PortableCase {
    /// Users' lists must hear of the conversation.
    case feeds = 1
}

/// What is kept about an upload.
package struct BlobRecord: Equatable, PortableRecord {
    package var blob: BlobID
    /// SHA-256 of the content, kept inside.
    package var contentHash: [UInt8]
    package var uploader: UserID
    /// MIME type.
    package var type: String
    package var size: UInt64
    /// Pixels of an image, when known.
    package var width: UInt32?
    /// Pixels of an image, when known.
    package var height: UInt32?

    package init(
        blob: BlobID, contentHash: [UInt8], uploader: UserID, type: String, size: UInt64,
        width: UInt32? = nil, height: UInt32? = nil
    ) {
        self.blob = blob
        self.contentHash = contentHash
        self.uploader = uploader
        self.type = type
        self.size = size
        self.width = width
        self.height = height
    }

    package static var blank: Self {
        Self(blob: .zero, contentHash: [], uploader: .zero, type: "", size: 0)
    }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&blob, &contentHash)
        try coder.field("uploader", &uploader)
        try coder.field("type", &type, shown: \.asText)
        try coder.field("size", &size)
        var known = UInt8(width == nil ? 0 : 1) | UInt8(height == nil ? 0 : 2)
        try coder.field(&known)
        try coder.require(known < 4, "pixel bits")
        if known & 1 != 0 { try coder.field("width", &width, as: .unflagged()) }
        if known & 2 != 0 { try coder.field("height", &height, as: .unflagged()) }
        coder.show(["contentHash": contentHash.asHex])
    }
}

/// What became of a command.
package enum CommandResult: Equatable, Portable {
    /// Applied; nothing to say.
    case done
    /// An entry stands, or stood already.
    case sent(Sent)
    /// The conversation; `isNew` false when it was there.
    case conversation(ConversationID, isNew: Bool)
    /// The error is boxed, so that the other results are cheap to copy.
    indirect case refused(ServiceError)

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = .done
        case 2: self = try reader.read(Self.sent)
        case 3: self = try reader.read(Self.conversation)
        case 4: self = try reader.read(Self.refused)
        default: throw reader.unknown("result")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .done: writer.write(kind: 1)
        case .sent(let sent): writer.write(kind: 2, sent)
        case .conversation(let conversation, let isNew): writer.write(kind: 3, conversation, isNew)
        case .refused(let error): writer.write(kind: 4, error)
        }
    }
}

/// The answer to a send, edit or erase.
package struct Sent: Equatable, PortableRecord {
    package var conversation: ConversationID
    /// The entry's position.
    package var seq: EntrySequence
    package var m: MessageNumber
    package var atMs: Milliseconds
    package var cid: ClientMessageID
    /// True when an earlier try had made it.
    package var isDuplicate: Bool

    package init(
        conversation: ConversationID, seq: EntrySequence, m: MessageNumber, atMs: Milliseconds,
        cid: ClientMessageID, isDuplicate: Bool
    ) {
        self.conversation = conversation
        self.seq = seq
        self.m = m
        self.atMs = atMs
        self.cid = cid
        self.isDuplicate = isDuplicate
    }

    package static var blank: Self {
        Self(conversation: .zero, seq: 0, m: 0, atMs: 0, cid: .zero, isDuplicate: false)
    }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&conversation)
        try coder.field(&seq, as: .counter)
        try coder.field(&m, as: .counter)
        try coder.fields(&atMs, &cid, &isDuplicate)
    }
}
