package import ChatModel
import LSMTree

/// Invitations and the operator's choices.
package struct AdmissionQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// Whether the operator lets everyone but guests invite.
    package func membersMayInvite() throws -> Bool {
        try view.get(.meta, ShardTable.membersMayInvite.key()) != nil
    }

    /// Whether an operator has chosen that newcomers need an invitation.
    package func needsInvitation() throws -> Bool {
        try view.get(.meta, ShardTable.invitationRequired.key()) != nil
    }

    /// The groups that the operator chose for new accounts; their owners may have closed some.
    package func defaultGroups() throws -> [ConversationID] { try ServerRules.defaultGroups(view) }

    /// Throws if apply would refuse one of the changes for adding a default group too many.
    package func checkRoom(for changes: [ServerChange]) throws {
        try ServerRules.checkRoom(among: defaultGroups(), for: changes)
    }

    /// The account of an imported author, or of a person at the provider who has signed in before.
    package func user(of subject: SubjectID) throws -> UserID? {
        try view.row(.meta, ShardTable.subjects.key(subject.bytes))
    }

    func mayInvite(_ user: UserID) throws -> Bool {
        let account = try chat.account(user)
        guard account.status == .active, !account.isGuest, !account.isRestricted,
            account.program == nil
        else { return false }
        // Without a grant, the provider may have closed the account.
        if case .provider = account.kind, try view.grant(user) == nil { return false }
        return try account.isOperator || membersMayInvite()
    }

    /// Throws if a user may not take an admission.
    package func check(_ admission: Admission, of user: UserID) throws {
        _ = try MemberRules.group(view, for: admission, of: user)
    }

    /// Shows an invitation, or throws if its maker could not make it now.
    package func vet(_ invitation: Invitation) throws -> InvitationView {
        if let maker = invitation.maker, try !mayInvite(maker) {
            throw ServiceError(.permissionDenied, "only operators invite on this server")
        }
        if invitation.terms.isFirstAccount, try chat.hasAccounts() {
            throw ServiceError(
                .conflict, "there are accounts already; 'magpie admin invite create' invites more")
        }
        if let account = invitation.terms.account, try !view.isUnclaimed(account) {
            throw ServiceError(.conflict, "this account was not imported, or has its owner already")
        }
        if let admission = invitation.admission {
            _ = try MemberRules.group(view, for: admission, of: nil)
        }
        return try invitationView(invitation)
    }

    /// Shows an invitation, whether it works or not.
    package func invitationView(_ invitation: Invitation) throws -> InvitationView {
        let group = try invitation.terms.conversation.flatMap(view.head)
        var shown = InvitationView(
            invitation: invitation, maker: try invitation.maker.flatMap { try chat.user($0) },
            title: group?.title ?? "")
        shown.account = try invitation.terms.account.flatMap { try chat.user($0) }
        return shown
    }

    /// What the page of an invitation shows of its group: nobody who was only put there.
    package func preview(of group: ConversationID) throws -> GroupPreview {
        var members: [UserView] = []
        var left = 200
        try view.scanMembers(group) { id, row in
            if row.isContact, var member = try chat.user(id) {
                member.username = ""
                members.append(member)
            }
            left -= 1
            return members.count < 4 && left > 0
        }
        return GroupPreview(
            profile: try ConversationRules.groupProfile(view, group),
            memberCount: try view.head(group)?.memberCount ?? 0, members: members)
    }

    /// An invitation as it is stored, whether it works or not.
    package func invitation(_ id: InvitationID) throws -> Invitation? {
        try ServerRules.invitation(view, id)
    }

    /// An invitation that works now, under the cluster's present key, for a user or somebody new.
    package func validInvitation(
        _ id: InvitationID, for user: UserID? = nil, nowMs: Milliseconds
    ) throws -> InvitationView? {
        guard let invitation = try ServerRules.invitation(view, id),
            try invitation.key == ClusterRules.clusterKey(view)?.number ?? 0,
            try ServerRules.admits(view, invitation, user, nowMs: nowMs)
        else { return nil }
        do {
            return try vet(invitation)
        } catch is ServiceError {
            return nil
        }
    }

    /// The maker of the link for one person with which a user has made their account; nil for any
    /// other invitation.
    package func inviter(of user: UserID, by id: InvitationID, nowMs: Milliseconds) throws
        -> UserID?
    {
        guard let invitation = try validInvitation(id, for: user, nowMs: nowMs)?.invitation,
            invitation.admission == nil, invitation.terms.uses == 1, invitation.used == 1
        else { return nil }
        return invitation.maker
    }

    /// The invitations that work now: of one maker, or all.
    package func invitations(
        by maker: UserID?, _ listing: Listing, nowMs: Milliseconds
    ) throws -> ListView<InvitationView> {
        try chat.list(
            maker == nil ? .invitations : .invitationMakers, prefix: maker?.bytes ?? [], listing
        ) {
            try validInvitation($0.id, nowMs: nowMs)
        }
    }
}
