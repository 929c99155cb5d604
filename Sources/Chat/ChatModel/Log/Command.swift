package import Bytes

/// A change to one partition. Commands travel in the replicated log: what they carry is all that
/// apply may use besides the rows and the leader's stamp.
package enum Command: Equatable, Sendable {
    /// Registers a user and the first device. Partition: the user.
    indirect case createAccount(NewAccount)
    /// Signs in another device. Partition: the user.
    case openDevice(user: UserID, device: DeviceID, name: String)
    /// Notes that a device is in use. Partition: the user.
    case useDevice(user: UserID, device: DeviceID)
    /// Lets a device prove itself by the secret with this hash of 16 bytes. Partition: the user.
    indirect case addDeviceSecret(user: UserID, device: DeviceID, hash: [UInt8])
    /// Signs a device out for good. Partition: the user.
    case revokeDevice(user: UserID, device: DeviceID)
    /// Changes a profile; nil keeps. Partition: the user.
    indirect case updateProfile(user: UserID, change: ProfileChange)
    /// Opens the pair's conversation. Partition: the pair.
    case createDirect(conversation: ConversationID, by: UserID, peer: UserID)
    /// Founds a group. Partition: the group.
    case createGroup(NewGroup)
    /// A change to messages; where it may found a direct conversation, `peer` names the other user.
    case message(in: ConversationID, peer: UserID?, by: Author, MessageChange)
    /// Adds members or changes one's role (`role` given), or removes one (`role` nil).
    case changeMembers(conversation: ConversationID, by: UserID, users: [UserID], role: Role?)
    /// Changes a group's title.
    case setTitle(conversation: ConversationID, by: UserID, title: String)
    /// Changes a group's picture or description.
    case setGroupProfile(conversation: ConversationID, by: UserID, GroupProfile)
    /// Sets one of a group's switches.
    case setRule(conversation: ConversationID, by: UserID, GroupRule)
    /// Moves a member's cumulative marks, which read all threads too; merged by max, clamped to the
    /// head.
    case mark(
        conversation: ConversationID, user: UserID, delivered: EntrySequence, read: EntrySequence)
    /// Marks only the conversation itself, one thread or one mention.
    case markPart(conversation: ConversationID, user: UserID, MarkChange)
    /// Tells a user's list that they joined or left a conversation; one with an older change
    /// counter is ignored. Partition: the user.
    case touchFeed(user: UserID, touch: FeedTouch)
    /// Clears a dirty mark worked off up to `change`. Partition: the conversation.
    case clearWork(conversation: ConversationID, work: WorkKind, change: UInt64)
    /// Records an upload. Partition: the blob.
    indirect case registerBlob(BlobRecord)
    /// Ends the link that the uploader was given, since a message that showed the upload is erased.
    /// Partition: the blob.
    case retireBlob(BlobID)
    /// Takes a blob one step on its way to deletion, or back. Partition: the blob.
    case setFate(BlobID, BlobFate)
    /// A command that shows blobs. It is refused once its shard's inner time is above `untilMs`:
    /// the look-up that found them holds no longer.
    indirect case held(untilMs: Milliseconds, Command)
    /// Last seen times of users that went offline. Partition: the user.
    case setLastSeen(user: UserID, atMs: Milliseconds)
    /// The same for many users of one shard.
    case setLastSeenBatch([LastSeenRow])
    /// Replaces the cluster's map by the one with the next epoch. The meta shard's.
    indirect case setMap(ClusterMap)
    /// Replaces the key that the cluster signs with by the next one. The meta shard's.
    indirect case setKey(ClusterKey)
    /// Replaces what is known of one node's settings. The meta shard's.
    indirect case setNodeSettings(NodeSettings)
    /// Accounts, invitations, friends and blocks.
    indirect case people(PeopleCommand)
    /// Subscriptions to Web Push, and how far a shard's messages are pushed.
    indirect case push(PushCommand)
    /// Partition: the conversation.
    indirect case retention(ConversationID, RetentionChange)
    /// Partition: the conversation.
    indirect case imported(ConversationID, ImportChange)
    /// Identities and key epochs.
    indirect case encryption(EncryptionCommand)
    /// Webhooks and bots.
    indirect case program(ProgramCommand)
    /// A command that may make these bots members. Apply cannot read their accounts.
    indirect case withBots([UserID], Command)
    /// One step of a split. The first is the meta shard's, and the others are the parent's.
    case split(Split.Step, Split)

    /// The command, with the bots that it names if there are any.
    package func with(bots: [UserID]) -> Command { bots.isEmpty ? self : .withBots(bots, self) }

    /// Whether it may end a device's right to ask, which nodes check against their own rows.
    package var withdrawsAccess: Bool {
        switch self {
        case .revokeDevice, .setKey, .people(.server(.requireSecondFactor)),
            .people(.secondFactor(_, .turnOn)), .people(.secondFactor(_, .remove)),
            .program(.renewToken), .program(.asked(_, .renewToken)):
            true
        case .people(.account(_, let change)):
            switch change {
            case .setPassword, .signOut, .endGuest, .renewGrant(nil, _): true
            default: change.dismissal ?? .demote != .demote
            }
        default: false
        }
    }

    /// Whether it goes to the meta shard, whatever its slot.
    package var isMeta: Bool {
        switch self {
        case .setMap, .setKey, .setNodeSettings, .people(.server), .split(.reserve, _): true
        default: false
        }
    }

    /// The slots of all partitions that the command reads or writes, unless it is a step of a
    /// split. Any command may also touch the rows of its shard as a whole.
    package var slots: [Slot] {
        switch self {
        case .setLastSeenBatch(let rows): rows.map(\.user.slot)
        case .held(_, let command), .withBots(_, let command): command.slots
        default: isMeta ? [] : [slot]
        }
    }

    /// The slot by which the command finds its shard: that of its first partition.
    package var slot: Slot {
        switch self {
        case .createAccount(let account): account.user.slot
        case .openDevice(let user, _, _), .useDevice(let user, _), .revokeDevice(let user, _),
            .updateProfile(let user, _), .touchFeed(let user, _), .setLastSeen(let user, _),
            .addDeviceSecret(let user, _, _):
            user.slot
        case .setLastSeenBatch(let rows): rows.first?.user.slot ?? Slot(rawValue: 0)
        case .createGroup(let group): group.conversation.slot
        case .createDirect(let conversation, _, _), .message(let conversation, _, _, _),
            .changeMembers(let conversation, _, _, _), .setTitle(let conversation, _, _),
            .setRule(let conversation, _, _), .mark(let conversation, _, _, _),
            .clearWork(let conversation, _, _), .setGroupProfile(let conversation, _, _),
            .retention(let conversation, _), .imported(let conversation, _),
            .markPart(let conversation, _, _):
            conversation.slot
        case .registerBlob(let blob): blob.blob.slot
        case .retireBlob(let blob), .setFate(let blob, _): blob.slot
        case .held(_, let command), .withBots(_, let command): command.slot
        case .program(let command): command.slot
        case .people(let command): command.slot
        case .push(let command): command.slot
        case .encryption(let command): command.slot
        case .split(_, let split): split.keptSlot
        // It goes to the meta shard, which owns no slots.
        case .setMap, .setKey, .setNodeSettings: Slot(rawValue: 0)
        }
    }
}

/// Who sends, and their id of the send.
package struct Author: Equatable, Hashable, PortableRecord {
    /// The sender.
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
    /// Shown to people.
    package var displayName: String
    /// What ``Secrets`` made of the password: salt, parameters, hash.
    package var credential: [UInt8]
    /// The first device.
    package var device: DeviceID
    /// Its name.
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
    /// New display name.
    package var displayName: String?
    /// New avatar: a blob id as text, empty clears.
    package var avatar: String?
    /// New credential.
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
    /// The other first members.
    package var members: [UserID]
    /// Shown to people.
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
    /// Which conversation.
    package var conversation: ConversationID
    /// The conversation's change counter (entries and marks) at the source.
    package var change: UInt64
    /// Its head.
    package var head: EntrySequence
    /// Its message count.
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
    /// The random id outside.
    package var blob: BlobID
    /// SHA-256 of the content, kept inside.
    package var contentHash: [UInt8]
    /// Who uploaded it.
    package var uploader: UserID
    /// MIME type.
    package var type: String
    /// Bytes.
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
    /// Refused; nothing changed.
    case refused(ServiceError)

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
    /// Where.
    package var conversation: ConversationID
    /// The entry's position.
    package var seq: EntrySequence
    /// Its message count.
    package var m: MessageNumber
    /// Its stamp.
    package var atMs: Milliseconds
    /// The client's id.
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
