import Bytes
import ChatModel
package import LSMTree

/// The ways in that newer rows have closed and older rows still have open: a key, passwords,
/// devices, encryption keys, rights, memberships and invitations. Going back to the older rows must
/// not open them.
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
    private(set) var identities: [UserID: IdentitiesRow] = [:]
    private(set) var secondFactors: [UserID: SecondFactorRow] = [:]
    private(set) var requirement: SecondFactorRequirement?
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
        for keyspace in RowDefinition.keyspaces(with: [.device, .invitation]) {
            try older.scan(keyspace) { key, _ in expect(keyspace, key: key) }
        }
        for keyspace in RowDefinition.keyspaces(with: RestoreRule.Closure.allCases) {
            try newer.scan(keyspace) { try note(keyspace, key: $0, value: $1, older: view) }
        }
    }

    /// Notes an older row whose absence from the newer ones would close something.
    package mutating func expect(_ keyspace: Keyspace, key: UnsafeRawBufferPointer) {
        switch RowDefinition.of(keyspace, key: key)?.restore {
        case .newer(.device): devices[Self.owner(key), default: []].insert(Self.lastID(key))
        case .newer(.invitation): invitations.insert(Self.lastID(key))
        default: break
        }
    }

    /// Notes a newer row.
    package mutating func note(
        _ keyspace: Keyspace, key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer,
        older: Snapshot
    ) throws {
        guard case .newer(let closure) = RowDefinition.of(keyspace, key: key)?.restore else {
            return
        }
        let (user, id): (UserID, ConversationID) = (Self.owner(key), Self.owner(key))
        func newer<Row: StoredRow>(_ type: Row.Type = Row.self) throws -> Row {
            try Row(decoding: Array(value))
        }
        func changesOlderAccount() throws -> Bool {
            try older.get(keyspace, Array(key)) != Array(value)
                && older.get(.accounts, KeySchema.profile(user)) != nil
        }
        switch closure {
        case .entry: try note(StoredEntry(key: key, value: value).entry, older)
        case .droppedEntries: break
        case .groupRules:
            if let before = try older.head(id) { noteRules(of: id, before, try newer()) }
        case .membership:
            let seat = Seat(conversation: id, user: Self.lastID(key))
            guard let before = try older.member(id, seat.user) else { return }
            let after: MemberRow = try newer()
            if after.left != nil || after.role < before.role { members[seat] = after }
        case .block: try noteBlocks(in: id, newer(), older)
        case .deletion:
            guard let before = try older.head(id) else { return }
            if try older.deletion(id, before) == nil { deletions.insert(id) }
        case .lastName:
            guard try changesOlderAccount() else { return }
            let profile: ProfileRow = try newer()
            if profile.name.isEmpty { lastNames[user] = profile.displayName }
        case .password: if try changesOlderAccount() { credentials[user] = Array(value) }
        case .device: devices[user]?.remove(Self.lastID(key))
        case .account: if try changesOlderAccount() { accounts[user] = try newer(Account.self) }
        case .identities:
            guard try changesOlderAccount() else { return }
            let after: IdentitiesRow = try newer()
            let known = try older.identities(user).items.map(\.identity.identity)
            if let newest = after.items.first, !known.contains(newest.identity.identity) {
                identities[user] = after
            }
        case .secondFactor:
            if try changesOlderAccount() { secondFactors[user] = try newer(SecondFactorRow.self) }
        case .needForSecondFactor:
            let after: UInt64 = try newer()
            if try after > older.row(.meta, Array(key)) ?? 0 { requirement = .init(stored: after) }
        case .eventsURL:
            guard try changesOlderAccount() else { return }
            let url = try newer(BotSettings.self).eventsURL
            if let before = try older.botSettings(user)?.eventsURL, before != url {
                eventsURLs[user] = url ?? ""
            }
        case .clusterKey:
            let after: ClusterKey = try newer()
            if try after != older.clusterKey() { self.key = after }
        case .needForInvitation: needsInvitation = try older.get(.meta, Array(key)) == nil
        case .invitation:
            let (code, after): (InvitationID, Invitation) = (Self.lastID(key), try newer())
            let isUsedUp = after.terms.uses > 0 && after.used >= after.terms.uses
            if try !isUsedUp || after == older.invitation(code) { invitations.remove(code) }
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

    private mutating func noteRules(of id: ConversationID, _ before: HeadRow, _ after: HeadRow) {
        let closed: [GroupRule?] = [
            before.isOpen && !after.isOpen ? .open(false) : nil,
            before.openSince != nil && after.openSince == nil ? .openHistory(false) : nil,
            !before.isAdminsOnly && after.isAdminsOnly ? .adminsOnly(true) : nil,
        ]
        if closed.contains(where: { $0 != nil }) { rules[id] = closed.compactMap(\.self) }
    }

    private mutating func noteBlocks(in id: ConversationID, _ after: RelationRow, _ older: Snapshot)
        throws
    {
        for side in [after, after.flipped] where side.own.blocks {
            guard try older.relation(id, of: side.own.user)?.own.blocks != true else { continue }
            blocks[Seat(conversation: id, user: side.own.user)] = side.other.user
        }
    }

    private static func owner<Kind>(_ key: UnsafeRawBufferPointer) -> Identifier<Kind> {
        KeyPart.id(in: key, at: 2)
    }

    private static func lastID<Kind>(_ key: UnsafeRawBufferPointer) -> Identifier<Kind> {
        KeyPart.id(in: key, at: key.count - 16)
    }
}
