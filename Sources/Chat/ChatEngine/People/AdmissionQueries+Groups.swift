package import ChatModel
import LSMTree

/// The invitations to a group, as its owners see them. Those of the operator's token are not
/// theirs to see or revoke.
extension AdmissionQueries {
    /// A part of the list ends after about so many members and invitations.
    private static var groupInvitationRowsMax: Int { 20_000 }

    /// The invitations to a group that work now, by maker. Others' codes are only stubs.
    ///
    /// An invitation works only while its maker is an admin or owner, so the members and the table
    /// of makers find them all. A table by group would lack those from before its level.
    package func invitations(
        to group: ConversationID, for owner: UserID, _ listing: Listing, nowMs: Milliseconds
    ) throws -> ListView<InvitationView> {
        guard try chat.isMember(owner, of: group) else {
            throw ServiceError(.notFound, "no such conversation")
        }
        guard try owns(owner, group) else {
            throw ServiceError(.permissionDenied, "only an owner lists the invitations to a group")
        }
        let first = try listing.cursor.map { try InvitationPlace(cursor: $0) }
        var (items, next) = ([InvitationView](), InvitationPlace?.none)
        var rowsLeft = Self.groupInvitationRowsMax
        try view.scanMembers(group, from: first?.maker) { maker, member in
            guard rowsLeft > 0 else {
                next = InvitationPlace(maker, InvitationID(high: 0, low: 0))
                return false
            }
            let isAdmin = member.left == nil && member.role >= .admin
            let ids = isAdmin ? try ServerRules.invitations(view, of: maker) : []
            rowsLeft -= 1 + ids.count
            for id in ids {
                if let first, maker == first.maker, id < first.stub { continue }
                guard try ServerRules.invitation(view, id)?.terms.conversation == group,
                    var shown = try validInvitation(id, nowMs: nowMs)
                else { continue }
                guard items.count < chat.clamp(listing.limit) else {
                    next = InvitationPlace(maker, id)
                    return false
                }
                if maker != owner { shown.invitation.id = id.stub }
                items.append(shown)
            }
            return true
        }
        return ListView(items: items, cursor: next?.cursor)
    }

    /// The invitation of a code or a stub, if the user made it or owns the group to which a member
    /// made it.
    package func invitation(_ id: InvitationID, revocableBy user: UserID) throws -> Invitation? {
        let found: [TableRow<Invitation>] = try view.rows(
            of: .invitations, prefix: Array(id.bytes.prefix(id.isStub ? 8 : 16)), limit: 1)
        guard let whole = found.first?.id, let invitation = try ServerRules.invitation(view, whole),
            let maker = invitation.maker
        else { return nil }
        if maker == user { return invitation }
        guard let group = invitation.terms.conversation, try owns(user, group) else { return nil }
        return invitation
    }

    private func owns(_ user: UserID, _ group: ConversationID) throws -> Bool {
        guard let member = try view.member(group, user) else { return false }
        return member.role == .owner && !member.isGuest
    }
}

/// Where the next part of a group's invitations begins. A cursor must not give a code away.
private struct InvitationPlace {
    let maker: UserID
    let stub: InvitationID

    init(_ maker: UserID, _ id: InvitationID) { (self.maker, stub) = (maker, id.stub) }

    init(cursor: String) throws {
        let parts = cursor.split(separator: "_")
        guard parts.count == 2, let maker = UserID(parts[0]), let id = InvitationID(parts[1])
        else { throw ServiceError.invalid("cursor", "is not one of ours") }
        self.init(maker, id)
    }

    var cursor: String { "\(maker)_\(stub)" }
}
