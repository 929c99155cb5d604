import ChatModel
import LSMTree

/// Invitations and the operator's choices, in the meta shard.
struct ServerRules: Rules {
    let applier: Applier

    static var defaultGroupsMax: Int { 50 }
    private static var usesMax: Int { 10_000 }
    /// Of one maker, so that one command can revoke them all.
    fileprivate static var invitationsMax: Int { 2_000 }

    func setDefaultGroup(_ group: ConversationID, _ isOn: Bool) throws {
        try Self.checkRoom(
            among: ServerRules.defaultGroups(rows), for: [.setDefaultGroup(group, isOn)])
        applier.set(ShardTable.defaultGroups.key(group.bytes), isOn)
    }

    /// Throws if one of the changes, made in turn, would add a default group too many.
    static func checkRoom(among groups: [ConversationID], for changes: [ServerChange]) throws {
        var groups = Set(groups)
        for case .setDefaultGroup(let group, let isOn) in changes {
            if isOn { groups.insert(group) } else { groups.remove(group) }
            guard groups.count <= defaultGroupsMax else {
                throw ServiceError(
                    .conflict, "new accounts join at most \(defaultGroupsMax) groups")
            }
        }
    }

    /// A time that has passed even if the clock is wrong: inner time begins at the clock's, and
    /// does not leap with it. An invitation that ended before it can be deleted.
    private var certainMs: Milliseconds {
        old.endsInvitationsByClock ? stampMs : min(stampMs, innerMs)
    }

    /// Each new invitation clears away some expired ones, so they cannot pile up.
    func invite(_ invitation: Invitation) throws {
        guard invitation.terms.uses <= Self.usesMax else {
            throw ServiceError.invalid("uses", "at most \(Self.usesMax), or 0 for no limit")
        }
        guard try ServerRules.invitation(rows, invitation.id) == nil else { return }
        if let maker = invitation.maker { try makeRoom(for: maker, key: invitation.key) }
        let expired: [InvitationID] = try rows.due(.invitationEnds, before: certainMs, limit: 4)
        for id in expired { try forget(id) }
        rows.put(.meta, ShardTable.invitations.key(invitation.id.bytes), invitation)
        index(invitation, true)
    }

    /// At the limit, an invitation that is over gives way: no list shows it to be revoked.
    private func makeRoom(for maker: UserID, key: UInt64) throws {
        let ids = try ServerRules.invitations(rows, of: maker)
        if ids.count < Self.invitationsMax { return }
        for nowMs in [certainMs, stampMs] {
            for id in ids {
                guard let old = try ServerRules.invitation(rows, id) else { continue }
                if try old.key < key || !ServerRules.admits(rows, old, nil, nowMs: nowMs) {
                    return try forget(id)
                }
            }
        }
        throw ServiceError(.conflict, "you have \(ids.count) open invitations: revoke some first")
    }

    func use(_ id: InvitationID, by user: UserID) throws {
        guard var invitation = try ServerRules.invitation(rows, id),
            try ServerRules.admits(rows, invitation, user, nowMs: stampMs)
        else { throw ServiceError.invitationOver }
        let key = ShardTable.invitationUses.key(id.bytes + user.bytes)
        guard try rows.get(.meta, key) == nil else { return }
        if invitation.terms.uses > 0 { applier.set(key, true) }
        invitation.used &+= 1
        rows.put(.meta, ShardTable.invitations.key(id.bytes), invitation)
    }

    func show(_ ids: [InvitationID], to user: UserID) throws {
        for id in ids {
            guard var invitation = try ServerRules.invitation(rows, id),
                !invitation.seenBy.contains(user)
            else {
                continue
            }
            invitation.seenBy.append(user)
            rows.put(.meta, ShardTable.invitations.key(id.bytes), invitation)
        }
    }

    func forget(_ id: InvitationID) throws {
        guard let invitation = try ServerRules.invitation(rows, id) else { return }
        let uses: [TableRow<UserKind>] = try rows.rows(
            of: .invitationUses, prefix: id.bytes, limit: Self.usesMax)
        for use in uses { rows.delete(.meta, use.key) }
        rows.delete(.meta, ShardTable.invitations.key(id.bytes))
        index(invitation, false)
    }

    private func index(_ invitation: Invitation, _ isThere: Bool) {
        let id = invitation.id.bytes
        applier.set(ShardTable.invitationEnds.key(at: invitation.terms.expiresMs, id), isThere)
        if let maker = invitation.maker {
            applier.set(ShardTable.invitationMakers.key(maker.bytes + id), isThere)
        }
    }

    static func invitation(_ view: some RowView, _ id: InvitationID) throws -> Invitation? {
        try view.row(.meta, ShardTable.invitations.key(id.bytes))
    }

    /// All that a user has made, ascending, whether they work or not.
    static func invitations(_ view: some RowView, of maker: UserID) throws -> [InvitationID] {
        let found: [TableRow<Invitation>] = try view.rows(
            of: .invitationMakers, prefix: maker.bytes, limit: ServerRules.invitationsMax)
        return found.map(\.id)
    }

    /// Whether an invitation has time and a use left for a user; nil: for somebody new.
    static func admits(
        _ view: some RowView, _ invitation: Invitation, _ user: UserID?, nowMs: Milliseconds
    ) throws -> Bool {
        let terms = invitation.terms
        guard nowMs < terms.expiresMs else { return false }
        if terms.uses == 0 || invitation.used < terms.uses { return true }
        guard let user else { return false }
        return try view.get(.meta, ShardTable.invitationUses.key(invitation.id.bytes + user.bytes))
            != nil
    }

    static func defaultGroups(_ view: some RowView) throws -> [ConversationID] {
        let found: [TableRow<ConversationKindTag>] = try view.rows(
            of: .defaultGroups, limit: ServerRules.defaultGroupsMax)
        return found.map(\.id)
    }
}
