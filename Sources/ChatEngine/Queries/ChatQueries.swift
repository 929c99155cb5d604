import Bytes
package import ChatModel
import LSMTree

/// What may be asked of the rows: reads that never enter the log.
///
/// Over one snapshot, so that all parts of an answer belong together. Whoever asks is part of the
/// question: what they may not know is nil, as if it did not exist. Corrupt rows throw
/// ``EngineError``, the tree its own errors, a bad cursor ``ServiceError``.
package struct ChatQueries<View: RowView> {
    /// Where the rows are read.
    package let view: View
    let limits: Limits
    let tails: TailCache?

    /// Questions to `view`.
    ///
    /// - Parameter tails: newest pages of the same rows; nil: every page is looked up.
    package init(_ view: View, limits: Limits = Limits(), tails: TailCache? = nil) {
        self.view = view
        self.limits = limits
        self.tails = tails
    }

    /// The change counter of a conversation; nil when there is none.
    package func change(of conversation: ConversationID) throws -> UInt64? {
        try view.head(conversation)?.change
    }

    /// A user's public side, or nil.
    package func user(_ user: UserID) throws -> UserView? {
        guard let row: ProfileRow = try view.row(.accounts, KeySchema.profile(user)) else {
            return nil
        }
        return UserView(
            id: user, username: row.name, displayName: row.displayName, avatar: row.avatar)
    }

    /// What the user's password is checked against, or nil.
    package func credential(_ user: UserID) throws -> [UInt8]? {
        try view.get(.accounts, KeySchema.credential(user))
    }

    /// A device that is signed in, or nil: the token of a device that is not ends.
    package func device(_ user: UserID, _ device: DeviceID) throws -> DeviceView? {
        guard let row: DeviceRow = try view.row(.accounts, KeySchema.device(user, device)) else {
            return nil
        }
        return DeviceView(id: device, name: row.name, createdAtMs: row.createdAtMs)
    }

    /// Whether it is worth noting that a device is in use; nil when it was signed out.
    package func isUseNews(
        _ user: UserID, _ device: DeviceID, nowMs: Milliseconds
    ) throws -> Bool? {
        let row: DeviceRow? = try view.row(.accounts, KeySchema.device(user, device))
        return row?.isUseNews(at: nowMs)
    }

    /// A user's devices, ascending by id.
    package func devices(_ user: UserID) throws -> [DeviceView] {
        try view.devices(user).map { id, row in
            DeviceView(id: id, name: row.name, createdAtMs: row.createdAtMs)
        }
    }

    /// When a user was last seen; nil when never. `hidden` users are nil to all but themselves.
    package func lastSeen(_ user: UserID, asker: UserID) throws -> Milliseconds? {
        let profile: ProfileRow? = try view.row(.accounts, KeySchema.profile(user))
        guard user == asker || profile?.isLastSeenVisible ?? false else { return nil }
        return try view.row(.presence, KeySchema.lastSeen(user), NumberRow.self)?.value
    }

    /// What is kept about an upload, or nil.
    package func blob(_ blob: BlobID) throws -> BlobRecord? {
        try view.row(.media, KeySchema.blob(blob), BlobRow.self)?.record
    }

    /// What an earlier try of a send, edit or erase came to, while that is remembered; nil for
    /// other commands. The media of its content need no more than ids and names.
    ///
    /// - Parameter nowMs: milliseconds since 1970.
    /// - Throws: ``ServiceError`` `conflict` when the client's id was used for other content.
    package func recall(_ command: Command, nowMs: Milliseconds) throws -> Sent? {
        guard let digest = SendDigest(command) else { return nil }
        return try view.recall(digest, atMs: nowMs)
    }

    /// Whether a user may put a blob into a message: they uploaded it, or an entry they may read
    /// shows it. Looks through at most ``ChatQueries/scanMax`` of their conversations.
    package func mayAttach(_ user: UserID, _ blob: BlobID) throws -> Bool {
        guard let record = try self.blob(blob) else { return false }
        if record.uploader == user { return true }
        var isShown = false
        try scanFeed(of: user) { conversation, _ in
            guard let sight = try view.sight(of: user, in: conversation) else { return true }
            try view.scan(
                .media, from: KeySchema.shown(conversation, blob, at: sight.first),
                to: KeySchema.shown(conversation, blob, at: sight.last &+ 1), isReversed: false
            ) { _, _ in
                isShown = true
                return false
            }
            return !isShown
        }
        return isShown
    }

    /// Those of `others` who share a direct conversation or a small group with a user and have
    /// taken part in it: who was only put into one shows nobody whether they are there. Goes
    /// through at most ``ChatQueries/scanMax`` of the user's conversations, and once however many
    /// are asked about.
    package func contacts(of user: UserID, among others: Set<UserID>) throws -> Set<UserID> {
        var strangers = others
        guard !strangers.isEmpty else { return [] }
        try scanFeed(of: user) { conversation, leftSeq in
            guard leftSeq == nil, let head = try view.head(conversation), isSmall(head),
                try view.member(conversation, user) != nil
            else { return true }
            // Rows side by side cost little; past members have some, too, and there may be many.
            var left = strangers.count * 4
            var isWhole = true
            try view.scanMembers(conversation) { member, row in
                if row.isContact { strangers.remove(member) }
                left -= 1
                isWhole = left > 0
                return isWhole
            }
            if !isWhole {
                strangers = try strangers.filter { try !isContact($0, in: conversation) }
            }
            return !strangers.isEmpty
        }
        return others.subtracting(strangers)
    }

    /// Whether a member has taken part in a conversation: then others in it see them come and go.
    package func isContact(_ user: UserID, in conversation: ConversationID) throws -> Bool {
        try view.anyMember(conversation, user)?.isContact ?? false
    }

    /// Conversations of one user that a search through all of them looks at, newest first.
    package static var scanMax: Int { 10_000 }

    /// Visits a user's conversations, the one that changed last first.
    func scanFeed(
        of user: UserID, below position: FeedPosition = .max, max: Int = Self.scanMax,
        _ body: (ConversationID, _ leftSeq: EntrySequence?) throws -> Bool
    ) throws {
        var left = max
        try view.scan(
            .feeds, from: KeySchema.feedIndex(user),
            to: KeySchema.feedIndex(user, from: position), isReversed: true
        ) { key, _ in
            let (_, conversation) = try feedPlace(key)
            let feedKey = KeySchema.feed(user, conversation)
            guard let row: FeedRow = try view.row(.feeds, feedKey) else {
                throw EngineError.missingRow(
                    keyspace: Keyspace.feeds.rawValue, key: feedKey,
                    expected: "the feed row of an index row")
            }
            left -= 1
            return try body(conversation, row.leftSeq) && left > 0
        }
    }

    /// The position and the conversation of a feed's index key.
    func feedPlace(
        _ key: UnsafeRawBufferPointer
    ) throws -> (position: FeedPosition, conversation: ConversationID) {
        let start = KeySchema.partitionBytes + 1
        guard let position = OrderedKey.integer(UInt64.self, in: key, at: start),
            let high = OrderedKey.integer(UInt64.self, in: key, at: start + 8),
            let low = OrderedKey.integer(UInt64.self, in: key, at: start + 16)
        else {
            throw EngineError.corruptRow(
                keyspace: Keyspace.feeds.rawValue, key: [UInt8](key), found: "a key's length")
        }
        return (position, ConversationID(high: high, low: low))
    }

    func isSmall(_ head: HeadRow) -> Bool {
        head.memberCount <= UInt64(clamping: limits.smallGroupMembers)
    }
}
