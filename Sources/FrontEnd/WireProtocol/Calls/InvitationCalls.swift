package import ChatModel

/// Links that let people in, as members and operators make, see and end them.
package enum InvitationCalls {
    package static let createInvite = Endpoint<Invitation.Terms, InvitationView>(
        .post, "/v1/invites", .user, id: "createInvite",
        takes: terms, gives: .created(invitation), note: termsNote
    ).audited("invitation made")

    /// One's own, or those that a group's admins and owners have made for it.
    package static let listInvites = Endpoint<(ConversationID?, Listing), ListView<InvitationView>>(
        .get, "/v1/invites", .user, id: "listInvites",
        takes: .all(InQuery.id("conversation"), InQuery.paging), gives: invitations)

    package static let getInvite = Endpoint<InvitationID, InvitationView>(
        .get, "/v1/invites/:code", .anybody, id: "getInvite",
        takes: InPath.id("code", otherwise: "this is no invitation: was the link copied whole?"),
        gives: .ok(invitation))

    package static let deleteInvite = Endpoint<InvitationID, Void>(
        .delete, "/v1/invites/:code", .user, id: "deleteInvite",
        takes: InPath.id("code"), gives: .noContent
    ).audited("invitation revoked")

    package static let acceptInvite = Endpoint<InvitationID, ConversationView>(
        .post, "/v1/invites/:code/accept", .user, id: "acceptInvite",
        takes: InPath.id("code"), gives: .ok(ConversationCalls.conversation)
    ).audited("invitation accepted")

    package static let inviteFirstAccount = Endpoint<Void, InvitationView>(
        .post, "/admin/first-account", .operators, id: "inviteFirstAccount",
        takes: .nothing, gives: .created(invitation)
    ).audited("make a link for the first account")

    package static let addInvite = Endpoint<Invitation.Terms, InvitationView>(
        .post, "/admin/invites", .operators, id: "addInvite",
        takes: terms, gives: .created(invitation), note: termsNote
    ).audited("make an invitation")

    /// An invitation to take over an imported account.
    package static let handOverAccount = Endpoint<String, InvitationView>(
        .post, "/admin/users/:name/invite", .operators, id: "handOverAccount",
        takes: InPath.name, gives: .created(invitation)
    ).audited { "make an invitation to take over \(AuditLine.account($0))" }

    package static let listAllInvites = Endpoint<Listing, ListView<InvitationView>>(
        .get, "/admin/invites", .operators, id: "listAllInvites",
        takes: InQuery.paging, gives: invitations)

    /// One invitation, whether it works now or not.
    package static let showInvite = Endpoint<InvitationID, InvitationView>(
        .get, "/admin/invites/:code", .operators, id: "showInvite",
        takes: InPath.id("code"), gives: .ok(invitation))

    package static let revokeInvite = Endpoint<InvitationID, Void>(
        .delete, "/admin/invites/:code", .operators, id: "revokeInvite",
        takes: InPath.id("code"), gives: .noContent
    ).audited("revoke an invitation")

    private static let termsNote = "Only conversation, uses, expiresMs and guestUntilMs count."

    private static let terms = InBody.message(
        WireInvite.self, ifEmpty: .optional, read: { wire, _ in try wire.terms() },
        write: { $1.set($0) })

    private static let invitations = ResponseCodec<ListView<InvitationView>>.list(
        \WireInvites.invites, of: invitation)

    private static let invitation = WireForm<InvitationView, WireInvite> { view, wire, request in
        let (code, terms, writer) = (view.invitation.id, view.invitation.terms, request.writer)
        wire.set(terms)
        (wire.code, wire.title) = (code.description, view.title)
        if !code.isStub { wire.url = code.link(at: request.outsideURL ?? request.baseURL) }
        wire.used = UInt32(clamping: view.invitation.used)
        if let maker = view.maker { wire.by = writer.user(maker) }
        if let account = view.account { wire.account = writer.user(account) }
        guard let group = view.group, let id = terms.conversation else { return }
        (wire.memberCount, wire.members) = (group.memberCount, group.members.map(writer.user))
        wire.description_p = group.profile.description ?? ""
        if let picture = group.profile.picture {
            wire.avatarURL = writer.links.url(for: picture, in: .group(id))
        }
    } read: { wire in
        let maker = wire.hasBy ? try WireViews.user(wire.by) : nil
        let invitation = Invitation(
            id: try FieldReader.identifier(wire.code, "code"), maker: maker?.id, key: 0,
            terms: try wire.terms())
        var view = InvitationView(invitation: invitation, maker: maker, title: wire.title)
        (view.invitation.used, view.url) = (UInt64(wire.used), wire.url)
        view.account = wire.hasAccount ? try WireViews.user(wire.account) : nil
        return view
    }
}

extension WireInvite {
    fileprivate mutating func set(_ terms: Invitation.Terms) {
        conversation = terms.conversation?.description ?? ""
        (uses, expiresMs) = (UInt32(clamping: terms.uses), terms.expiresMs)
        if let untilMs = terms.guestUntilMs { guestUntilMs = untilMs }
    }

    fileprivate func terms() throws -> Invitation.Terms {
        var terms = Invitation.Terms()
        if !conversation.isEmpty {
            terms.conversation = try FieldReader.identifier(conversation, "conversation")
        }
        if hasUses { terms.uses = UInt64(uses) }
        if hasExpiresMs { terms.expiresMs = expiresMs }
        if hasGuestUntilMs { terms.guestUntilMs = guestUntilMs }
        return terms
    }
}

extension WireInvites: WireListPage {}
