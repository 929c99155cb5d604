package import Bytes

/// A user as others see them.
package struct UserView: Equatable, Sendable {
    package var id: UserID
    /// The name that never changes.
    package var username: String
    package var displayName: String
    /// A blob id as text, or empty.
    package var avatar: String
    /// They see one conversation, for a while.
    package var isGuest = false
    /// They take part only in the conversations that others put them in.
    package var isRestricted = false
    /// The account was imported, and nobody has taken it over.
    package var isUnclaimed = false
    /// The account is gone, and so is its user name.
    package var isDeleted = false
    /// It is a bot, or without a user name a webhook.
    package var isBot = false
    /// A bot's slash commands.
    package var commands: [String] = []
    /// What the asker may see of it. Only the calls about users and the `user` frame fill it in.
    package var availability = Availability()

    package init(id: UserID, username: String, displayName: String, avatar: String) {
        self.id = id
        self.username = username
        self.displayName = displayName
        self.avatar = avatar
    }
}

/// A signed-in device.
package struct DeviceView: Equatable, Sendable {
    package var id: DeviceID
    package var name: String
    package var createdAtMs: Milliseconds
    /// Its last use, to a day; nil on the day it signed in.
    package var usedAtMs: Milliseconds?

    package init(
        id: DeviceID, name: String, createdAtMs: Milliseconds, usedAtMs: Milliseconds? = nil
    ) {
        self.usedAtMs = usedAtMs
        self.id = id
        self.name = name
        self.createdAtMs = createdAtMs
    }
}

/// A member of a conversation.
package struct MemberView: Equatable, Sendable {
    package var user: UserID
    package var role: Role
    /// The entry that made them a member.
    package var joinedSeq: EntrySequence

    package init(user: UserID, role: Role, joinedSeq: EntrySequence) {
        self.user = user
        self.role = role
        self.joinedSeq = joinedSeq
    }
}

/// A member's cumulative marks.
package struct MarkView: Equatable, Sendable {
    package var user: UserID
    /// Delivered up to here.
    package var delivered: EntrySequence
    /// Read up to here.
    package var read: EntrySequence

    package init(user: UserID, delivered: EntrySequence, read: EntrySequence) {
        self.user = user
        self.delivered = delivered
        self.read = read
    }
}

/// Somebody who has reacted to a message.
package struct ReactorView: Equatable, Sendable {
    package var user: UserID
    /// With what, in the order in which they chose them.
    package var emoji: [String]

    package init(user: UserID, emoji: [String]) {
        self.user = user
        self.emoji = emoji
    }
}

/// What changed in a conversation, as its member sees it now.
package struct ChangedView: Equatable, Sendable {
    package var conversation: ConversationID
    /// The last seq the asker may read.
    package var head: EntrySequence
    /// Messages up to the head.
    package var m: MessageNumber
    /// The first seq of the asker's present membership, or of their last.
    package var floor: EntrySequence
    /// Messages above the read mark that are others' and still there.
    package var unread: UInt64
    /// Those of them that name or answer the asker.
    package var unreadMentions: UInt64 = 0
    /// The counts with the threads apart; nil if no reply in a thread bears on them.
    package var threads: ThreadCounts?
    /// The newest message that the conversation itself shows, if ``last`` is something else.
    package var lastMessage: Entry?
    /// The asker's own mark.
    package var delivered: EntrySequence
    /// The asker's own mark.
    package var read: EntrySequence
    /// The other members' marks; empty above 256 members.
    package var marks: [MarkView]
    /// The newest entry that may be read.
    package var last: Entry?
    /// True when the asker is no longer a member.
    package var hasLeft: Bool
    /// It is deleted for everybody, so the asker has left it too.
    package var isDeleted = false
    /// The asker's own settings, once there are any.
    package var own: OwnSettings?

    package init(
        conversation: ConversationID, head: EntrySequence, m: MessageNumber, floor: EntrySequence,
        unread: UInt64, delivered: EntrySequence, read: EntrySequence, marks: [MarkView],
        last: Entry?, hasLeft: Bool
    ) {
        self.conversation = conversation
        self.head = head
        self.m = m
        self.floor = floor
        self.unread = unread
        self.delivered = delivered
        self.read = read
        self.marks = marks
        self.last = last
        self.hasLeft = hasLeft
    }
}

/// A whole conversation, as its member sees it now.
package struct ConversationView: Equatable, Sendable {
    package var kind: ConversationKind
    /// Shown to people; empty for direct ones.
    package var title: String
    package var memberCount: UInt64
    /// The first 100 by id.
    package var members: [MemberView]
    package var role: Role
    /// The part that changes often. Its `marks` hold the first 100.
    package var state: ChangedView
    /// Stamp of the newest entry.
    package var lastAtMs: Milliseconds
    /// The time by which the asker's list is ordered; 0 from a server that does not tell it.
    package var activeAtMs: Milliseconds = 0
    /// That time without the hidden replies; nil unless the newest message is one.
    package var shownAtMs: Milliseconds?
    /// Whoever joins may read what was said since this was switched on.
    package var isHistoryOpen: Bool
    /// Whoever joins may read from the first entry.
    package var isPastOpen: Bool = false
    /// Everyone but guests can find, read and join it.
    package var isOpen = false
    /// Only admins and owners write.
    package var isAdminsOnly = false
    /// Even then, all members reply in threads.
    package var letsMembersReply = false
    /// A group's picture and description; not for those who have left.
    package var profile = GroupProfile()
    /// How long its messages are kept.
    package var retention = RetentionView()
    /// The number of its newest key epoch; nil in a plain conversation.
    package var keyEpoch: UInt32?
    /// The pinned messages that the asker may read, ascending.
    package var pins: [EntrySequence]

    package init(
        kind: ConversationKind, title: String, memberCount: UInt64, members: [MemberView],
        role: Role, state: ChangedView, lastAtMs: Milliseconds, isHistoryOpen: Bool = false,
        pins: [EntrySequence] = []
    ) {
        self.kind = kind
        self.title = title
        self.memberCount = memberCount
        self.members = members
        self.role = role
        self.state = state
        self.lastAtMs = lastAtMs
        self.isHistoryOpen = isHistoryOpen
        self.pins = pins
    }
}

/// Where a page lies.
package enum PageAnchor: Equatable, Sendable {
    case newest
    case before(EntrySequence)
    case after(EntrySequence)
    /// Those on both sides of a seq, and itself.
    case around(EntrySequence)
}

/// Entries in ascending seq.
package struct PageView: Equatable, Sendable {
    package var conversation: ConversationID
    /// Ascending. Those of an ordinary page are dense.
    package var entries: [Entry]
    /// More in the direction asked for.
    package var hasMore: Bool
    package var hasMoreBefore: Bool
    package var hasMoreAfter: Bool
    /// The first seq the asker may read.
    package var floor: EntrySequence
    /// In a page that leaves entries out: the seqs of which it has all others.
    package var covered: ClosedRange<EntrySequence>?
    /// The threads that the entries begin or belong to. Only a ``PagePart`` has them.
    package var threads: [ThreadView] = []
    /// In the page of a thread: its first message, unless the asker cannot read that.
    package var root: Entry?
    /// In pages about threads: the asker's counts.
    package var counts: ThreadCounts?
    /// In a page of mentions: those that still count.
    package var unread: [EntrySequence] = []

    package init(
        conversation: ConversationID, entries: [Entry], hasMore: Bool, hasMoreBefore: Bool,
        hasMoreAfter: Bool, floor: EntrySequence
    ) {
        self.conversation = conversation
        self.entries = entries
        self.hasMore = hasMore
        self.hasMoreBefore = hasMoreBefore
        self.hasMoreAfter = hasMoreAfter
        self.floor = floor
    }
}

/// Part of a list, and where the next part starts.
package struct ListView<Element: Equatable & Sendable>: Equatable, Sendable {
    package var items: [Element]
    /// Opaque; nil at the end.
    package var cursor: String?

    /// Items may be missing, because a shard is down.
    package var isPartial: Bool

    package init(items: [Element], cursor: String?, isPartial: Bool = false) {
        self.isPartial = isPartial
        self.items = items
        self.cursor = cursor
    }
}

/// A part of what changed for a user since a feed position.
package struct FeedChanges: Equatable, Sendable {
    /// At most ``Limits/changedMax`` conversations, ascending by id.
    package var changed: [ChangedView]
    /// Where the rows stood. That of the first part holds once all parts are read.
    package var position: FeedPosition
    /// False when more follows.
    package var isComplete: Bool
    /// The next part begins after this conversation. Clients are not told.
    package var last: ConversationID?
    /// A shard is down, so conversations may be missing, and the position is the given one.
    package var isPartial: Bool

    package init(
        changed: [ChangedView], position: FeedPosition, isComplete: Bool,
        last: ConversationID? = nil, isPartial: Bool = false
    ) {
        self.changed = changed
        self.position = position
        self.isComplete = isComplete
        self.last = last
        self.isPartial = isPartial
    }
}

/// How present a user is.
package enum PresenceState: UInt8, PortableCase {
    case offline = 1
    case away = 2
    case online = 3
}

/// A user's presence, as the asker may see it.
package struct PresenceView: Equatable, PortableRecord {
    package var user: UserID
    package var state: PresenceState
    /// Last activity; nil when unknown, hidden, or online.
    package var lastSeenMs: Milliseconds?

    package init(user: UserID, state: PresenceState, lastSeenMs: Milliseconds?) {
        self.user = user
        self.state = state
        self.lastSeenMs = lastSeenMs
    }

    package static var blank: Self { Self(user: .zero, state: .offline, lastSeenMs: nil) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&user, &state, &lastSeenMs)
    }
}

/// An upload, as its uploader sees it.
package struct BlobView: Equatable, Sendable {
    package var blob: BlobID
    /// A signed URL, relative to the server.
    package var url: String
    package var size: UInt64
    /// MIME type.
    package var type: String
    /// SHA-256 of the content; shown to the uploader only.
    package var contentHash: [UInt8]
    /// What the message that shows it calls it.
    package var name: String?

    package init(
        blob: BlobID, url: String, size: UInt64, type: String, contentHash: [UInt8],
        name: String? = nil
    ) {
        self.name = name
        self.blob = blob
        self.url = url
        self.size = size
        self.type = type
        self.contentHash = contentHash
    }
}

/// A fresh session.
package struct SignedIn: Equatable, Sendable {
    /// What a token with a secret begins with. Clients exchange any other as soon as they can.
    package static let tokenPrefix: String = "mgp_"

    package var user: UserView
    package var device: DeviceID
    package var token: String
    package var expiresAtMs: Milliseconds
    /// The token can only set up a second factor, until that is done.
    package var needsSecondFactor: Bool = false
    /// Only clients have them, since the gateway adds them.
    package var directions = Directions()

    package init(user: UserView, device: DeviceID, token: String, expiresAtMs: Milliseconds) {
        self.user = user
        self.device = device
        self.token = token
        self.expiresAtMs = expiresAtMs
    }
}

/// A single-use way in for a browser's socket.
package struct Ticket: Equatable, Sendable {
    /// The secret, in Base64URL.
    package var ticket: String
    /// When it ends: milliseconds since 1970.
    package var expiresAtMs: Milliseconds

    package init(ticket: String, expiresAtMs: Milliseconds) {
        self.ticket = ticket
        self.expiresAtMs = expiresAtMs
    }
}

/// Where a client is to connect.
package struct Directions: Equatable, Sendable {
    package let websocketURL: String
    /// The nodes that are ready.
    package let nodes: [NodeView]

    package init(_ websocketURL: String = "", _ nodes: [NodeView] = []) {
        (self.websocketURL, self.nodes) = (websocketURL, nodes)
    }
}

/// One node, as clients see it.
package struct NodeView: Equatable, Sendable {
    package var id: String
    /// Its public URL; empty when it follows the request's Host.
    package var url: String
    /// 0…1.
    package var load: Double
    /// True for the node that answers.
    package var isSelf: Bool

    package init(id: String, url: String, load: Double, isSelf: Bool) {
        self.id = id
        self.url = url
        self.load = load
        self.isSelf = isSelf
    }
}

/// Makes the capability URLs under which media is delivered.
package protocol MediaLinks: Sendable {
    /// A URL, relative to the server, that lets its holder read the blob for a while, as long as
    /// it is shown there.
    func url(for blob: BlobID, in place: MediaPlace) -> String
}

/// What shows a blob.
package enum MediaPlace: Hashable, Sendable {
    /// A message.
    case message(ConversationID, EntrySequence)
    /// Somebody's profile, as their picture.
    case profile(UserID)
    /// A group, as its picture.
    case group(ConversationID)

    /// The slot of what decides.
    package var slot: Slot {
        switch self {
        case .message(let conversation, _), .group(let conversation): conversation.slot
        case .profile(let user): user.slot
        }
    }
}
