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
    let lists: ListCache?
    /// Which shard owns a slot in these rows.
    package let shards: ShardMap
    /// The shards whose conversations a walk through a list visits; nil for all.
    package internal(set) var scope: Set<UInt32>?

    /// Questions to `view`.
    ///
    /// - Parameters:
    ///   - tails: newest pages of the same rows; nil: every page is looked up.
    ///   - lists: users' lists of the same rows; nil: every list is scanned.
    ///   - shards: their map. Questions about one partition alone need none.
    package init(
        _ view: View, limits: Limits = Limits(), tails: TailCache? = nil, lists: ListCache? = nil,
        shards: ShardMap = .unknown
    ) {
        self.view = view
        self.limits = limits
        self.tails = tails
        self.lists = lists
        self.shards = shards
    }

    func shard(_ slot: Slot) -> UInt16 { UInt16(shards.shard(of: slot)) }

    /// The data shards, in the order of their slots.
    var dataShards: [UInt16] { shards.dataShards.map { UInt16($0) } }

    /// The first `limit` rows of a table, from all shards that have a part of it, whose places
    /// begin with `prefix` and lie above `last`.
    func rows<Kind>(
        of table: ShardTable, prefix: [UInt8] = [], after last: [UInt8]? = nil, limit: Int
    ) throws -> [TableRow<Kind>] {
        let (found, isPartial): ([TableRow<Kind>], _) = try answeringRows(
            of: table, prefix: prefix, after: last, limit: limit)
        if isPartial { throw RemoteError.silent }
        return found
    }

    /// The same without the shards that are down.
    func answeringRows<Kind>(
        of table: ShardTable, prefix: [UInt8], after last: [UInt8]?, limit: Int
    ) throws -> (rows: [TableRow<Kind>], isPartial: Bool) {
        func read(_ prefixes: [UInt16]) throws -> [TableRow<Kind>] {
            try view.rows(of: table, in: prefixes, prefix: prefix, after: last, limit: limit)
        }
        let all = table.prefixes(in: shards)
        let (answering, isPartial) =
            view.remote == nil
            ? (all, false) : try collect(all) { try read([$0]).isEmpty ? nil : $0 }
        return (try read(answering), isPartial)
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
        var shown = UserView(
            id: user, username: row.name, displayName: row.displayName, avatar: row.avatar)
        let account = try view.account(user)
        (shown.isGuest, shown.isDeleted) = (account.isGuest, account.isDeleted)
        (shown.isBot, shown.isRestricted) = (account.program != nil, account.isRestricted)
        if account.program == .bot {
            shown.commands = try ProgramRules.botSettings(view, user)?.commands ?? []
        }
        return shown
    }

    /// What the user's password is checked against, or nil.
    package func credential(_ user: UserID) throws -> [UInt8]? {
        try view.get(.accounts, KeySchema.credential(user)).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// A device that is signed in, or nil: the token of a device that is not ends.
    package func device(_ user: UserID, _ device: DeviceID) throws -> DeviceView? {
        guard let row: DeviceRow = try view.row(.accounts, KeySchema.device(user, device)) else {
            return nil
        }
        return DeviceView(id: device, name: row.name, createdAtMs: row.createdAtMs)
    }

    /// Whether a device is signed in, and takes a token whose secret has this hash. Nil stands for
    /// a token without a secret.
    package func takes(_ hash: [UInt8]?, _ user: UserID, _ device: DeviceID) throws -> Bool {
        guard let row: DeviceRow = try view.row(.accounts, KeySchema.device(user, device)) else {
            return false
        }
        if let hash { return row.secretHashes.contains(hash) }
        return try !row.needsSecret && view.account(user).program == nil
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
        try DeviceRow.all(view, user).map { id, row in
            DeviceView(id: id, name: row.name, createdAtMs: row.createdAtMs, usedAtMs: row.usedAtMs)
        }
    }

    /// When a user was last seen; nil when never. `hidden` users are nil to all but themselves.
    package func lastSeen(_ user: UserID, asker: UserID) throws -> Milliseconds? {
        let profile: ProfileRow? = try view.row(.accounts, KeySchema.profile(user))
        guard user == asker || profile?.isLastSeenVisible ?? false else { return nil }
        return try view.row(.presence, KeySchema.lastSeen(user), UInt64.self)
    }

    /// What an earlier try of a change came to, while that is remembered. The media of its content
    /// need no more than ids and names.
    ///
    /// - Throws: ``ServiceError`` `conflict` when the client's id was used for other content.
    package func recall(
        _ change: MessageChange, by author: Author, in conversation: ConversationID
    ) throws -> Sent? {
        let stamp: StampRow? = try view.row(
            .meta, KeySchema.stamp(shard: shard(conversation.slot)))
        var scratch = ByteWriter()
        let digest = SendDigest(conversation, author, change, scratch: &scratch)
        guard let head = try view.head(conversation) else { return nil }
        return try view.recall(
            digest, hasOnlyShortRows: head.hasOnlyShortDedup, atMs: stamp?.innerMs ?? 0)
    }
}
