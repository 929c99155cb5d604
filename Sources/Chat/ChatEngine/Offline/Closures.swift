import Bytes
import ChatModel
package import LSMTree

/// The ways in that newer rows have closed and older rows still have open: a key, passwords,
/// devices, rights, memberships and invitations. Going back to the older rows must not open them.
///
/// It holds only the differences. First ``expect(_:key:)`` the older rows that may have changed,
/// then ``note(_:key:value:older:)`` the newer rows that stand in their place.
package struct Closures {
    /// A user in a conversation.
    struct Seat: Hashable, Comparable {
        let conversation: ConversationID
        let user: UserID

        static func < (one: Self, other: Self) -> Bool {
            (one.conversation, one.user) < (other.conversation, other.user)
        }
    }

    private(set) var key: ClusterKey?
    private(set) var needsInvitation = false
    private(set) var accounts: [UserID: Account] = [:]
    private(set) var credentials: [UserID: [UInt8]] = [:]
    /// Of bots whose events no longer go to the older URL; empty for none.
    private(set) var eventsURLs: [UserID: String] = [:]
    /// What deleted accounts are shown as.
    private(set) var lastNames: [UserID: String] = [:]
    /// Those that the newer rows have not shown yet.
    private(set) var devices: [UserID: Set<DeviceID>] = [:]
    private(set) var invitations: Set<InvitationID> = []
    /// Members who have gone, or have a lower role.
    private(set) var members: [Seat: MemberRow] = [:]
    /// The last entry with which a member went, unless they have returned.
    private(set) var departures: [Seat: Entry] = [:]
    private(set) var rules: [ConversationID: [GroupRule]] = [:]
    private(set) var deletions: Set<ConversationID> = []
    /// Whom a user has blocked in their direct conversation.
    private(set) var blocks: [Seat: UserID] = [:]

    /// None.
    package init() {}

    /// Compares all rows.
    package init(from older: OfflineRows, to newer: OfflineRows) throws {
        let view = older.queries.view
        for keyspace in [Keyspace.accounts, .meta] {
            try older.scan(keyspace) { key, _ in expect(keyspace, key: key) }
        }
        for keyspace in [Keyspace.entries, .conversations, .accounts, .meta] {
            try newer.scan(keyspace) { try note(keyspace, key: $0, value: $1, older: view) }
        }
    }

    /// Notes an older row whose absence from the newer ones would close something.
    package mutating func expect(_ keyspace: Keyspace, key: UnsafeRawBufferPointer) {
        if keyspace == .accounts, let (user, device) = Self.device(key) {
            devices[user, default: []].insert(device)
        } else if keyspace == .meta, let invitation = Self.invitation(key) {
            invitations.insert(invitation)
        }
    }

    /// Notes a newer row.
    package mutating func note(
        _ keyspace: Keyspace, key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer,
        older: Snapshot
    ) throws {
        switch keyspace {
        case .entries: try note(StoredEntry(key: key, value: value).entry, older)
        case .conversations: try noteConversation(Array(key), Array(value), older)
        case .accounts: try noteAccount(key, Array(value), older)
        case .meta where key.elementsEqual(KeySchema.clusterKey):
            let newer = try ClusterKey(decoding: Array(value))
            if try newer != older.clusterKey() { self.key = newer }
        case .meta where key.elementsEqual(ShardTable.invitationRequired.key()):
            needsInvitation = try older.get(.meta, Array(key)) == nil
        case .meta:
            guard let id = Self.invitation(key) else { return }
            let newer = try Invitation(decoding: Array(value))
            let isUsedUp = newer.terms.uses > 0 && newer.used >= newer.terms.uses
            if try !isUsedUp || newer == older.invitation(id) { invitations.remove(id) }
        default: break
        }
    }

    /// Adds the messages of deleted conversations, if the older rows are of a level that knows no
    /// deletion. The newer rows may not have their tombstones yet.
    package func noteDeleted(of older: OfflineRows, in erasures: inout Erasures) throws {
        guard try older.level() < .careful else { return }
        for prefix in deletions.map({ KeySchema.partition($0).bytes }) {
            try older.queries.view.scan(
                .entries, from: prefix, to: prefix + [0xFF], isReversed: false
            ) { key, value in
                let entry = try StoredEntry(key: key, value: value).entry
                if case .message = entry.body { erasures.add(entry) }
                return true
            }
        }
    }

    private mutating func note(_ entry: Entry, _ older: Snapshot) throws {
        guard case .membership(let user, let change, _) = entry.body, change != .role,
            try older.member(entry.conversation, user) != nil
        else { return }
        let seat = Seat(conversation: entry.conversation, user: user)
        departures[seat] = change == .joined ? nil : entry
    }

    private mutating func noteConversation(_ key: [UInt8], _ value: [UInt8], _ older: Snapshot)
        throws
    {
        guard let id = ConversationID(bytes: key.dropFirst(2).prefix(16)) else { return }
        if key == KeySchema.head(id), let before = try older.head(id) {
            let after = try HeadRow(decoding: value)
            let closed: [GroupRule?] = [
                before.isOpen && !after.isOpen ? .open(false) : nil,
                before.openSince != nil && after.openSince == nil ? .openHistory(false) : nil,
                !before.isAdminsOnly && after.isAdminsOnly ? .adminsOnly(true) : nil,
            ]
            if closed.contains(where: { $0 != nil }) { rules[id] = closed.compactMap(\.self) }
        } else if key == KeySchema.deletion(id), let before = try older.head(id) {
            if try older.deletion(id, before) == nil { deletions.insert(id) }
        } else if key == KeySchema.relation(id) {
            let after = try RelationRow(decoding: value)
            for side in [after, after.flipped] where side.own.blocks {
                guard try older.relation(id, of: side.own.user)?.own.blocks != true else {
                    continue
                }
                blocks[Seat(conversation: id, user: side.own.user)] = side.other.user
            }
        } else if let user = UserID(bytes: key.suffix(16)), key == KeySchema.member(id, user),
            let before = try older.member(id, user)
        {
            let after = try MemberRow(decoding: value)
            if after.left != nil || after.role < before.role {
                members[Seat(conversation: id, user: user)] = after
            }
        }
    }

    private mutating func noteAccount(
        _ key: UnsafeRawBufferPointer, _ value: [UInt8], _ older: Snapshot
    ) throws {
        if let (user, device) = Self.device(key) {
            devices[user]?.remove(device)
            return
        }
        guard let user = UserID(bytes: key.dropFirst(2).prefix(16)),
            try older.get(.accounts, Array(key)) != value,
            try older.get(.accounts, KeySchema.profile(user)) != nil
        else { return }
        if key.elementsEqual(KeySchema.account(user)) {
            accounts[user] = try Account(decoding: value)
        } else if key.elementsEqual(KeySchema.credential(user)) {
            credentials[user] = value
        } else if key.elementsEqual(KeySchema.botSettings(user)) {
            let url = try BotSettings(decoding: value).eventsURL
            if let before = try older.botSettings(user)?.eventsURL, before != url {
                eventsURLs[user] = url ?? ""
            }
        } else if key.elementsEqual(KeySchema.profile(user)) {
            let profile = try ProfileRow(decoding: value)
            if profile.name.isEmpty { lastNames[user] = profile.displayName }
        }
    }

    private static func device(_ key: UnsafeRawBufferPointer) -> (UserID, DeviceID)? {
        guard let user = UserID(bytes: key.dropFirst(2).prefix(16)),
            let device = DeviceID(bytes: key.suffix(16)),
            key.elementsEqual(KeySchema.device(user, device))
        else { return nil }
        return (user, device)
    }

    private static func invitation(_ key: UnsafeRawBufferPointer) -> InvitationID? {
        key.dropLast(16).elementsEqual(ShardTable.invitations.key())
            ? InvitationID(bytes: key.suffix(16)) : nil
    }
}
