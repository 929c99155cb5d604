package import ChatModel

/// Conversations, their members and their marks.
package enum ConversationCalls {
    /// A change of a conversation. Nil keeps, and empty clears.
    package struct Patch: Equatable, Sendable {
        package var title: String?
        package var profile = GroupProfile()
        /// In the order in which they are to be set.
        package var rules: [GroupRule] = []
        package var retention: Retention?

        package init(profile: GroupProfile) { self.profile = profile }
    }

    /// Those that the user belongs to, or with the flag the groups that they left. The one with the
    /// newest message comes first.
    package static let listConversations = Endpoint<
        (Bool, String?, Int), ListView<ConversationView>
    >(
        .get, "/v1/conversations", .user, id: "listConversations",
        takes: .all(InQuery.flag("left"), InQuery.cursor, InQuery.limit),
        gives: .list(\WireConversations.conversations, of: conversation))

    /// Takes `createDirect` or `createGroup`. A client cannot tell whether the result is new.
    package static let createConversation = Endpoint<
        (ChangeRequest, Retention?), (view: ConversationView, isNew: Bool)
    >(
        .post, "/v1/conversations", .user, id: "createConversation", takes: newConversation,
        gives: .created(
            WireForm(
                write: { conversation.write($0.view, &$1, $2) },
                read: { (try conversation.read($0), false) }), if: { $0.isNew }),
        note: "One that exists already gets 200."
    ).repeatable { change, _ in
        // The id of a conversation is made from its two members, or from the cid of a group.
        if case .createGroup(_, _, nil) = change { false } else { true }
    }

    package static let getConversation = Endpoint<ConversationID, ConversationView>(
        .get, "/v1/conversations/:conversation", .user, id: "getConversation",
        takes: InPath.conversation, gives: .ok(conversation))

    package static let updateConversation = Endpoint<(ConversationID, Patch), ConversationView>(
        .patch, "/v1/conversations/:conversation", .user, id: "updateConversation",
        takes: .all(InPath.conversation, patch), gives: .ok(conversation))

    package static let deleteConversation = Endpoint<ConversationID, Void>(
        .delete, "/v1/conversations/:conversation", .user, id: "deleteConversation",
        takes: InPath.conversation, gives: .noContent
    ).audited { "deleted conversation \($0)" }

    package static let updateMine = Endpoint<
        (ConversationID, OwnSettings), (ConversationID, OwnSettings)
    >(
        .patch, "/v1/conversations/:conversation/mine", .user, id: "updateMine",
        takes: .all(InPath.conversation, ownSettings),
        gives: .ok(WireMine.self) { own, wire, _ in wire = WireMine(own.1, in: own.0) })

    package static let listMembers = Endpoint<(ConversationID, String?, Int), ListView<MemberView>>(
        .get, "/v1/conversations/:conversation/members", .user, id: "listMembers",
        takes: memberPage,
        gives: .list(\WireMembers.members, of: WireForm { $1 = $2.writer.member($0) }))

    package static let setMember = Endpoint<(ConversationID, UserID, Role), Void>(
        .put, "/v1/conversations/:conversation/members/:user", .user, id: "setMember",
        takes: .all(InPath.conversation, InPath.user, role), gives: .noContent
    ).auditedByOutcome { set, _ in AuditLine(.changeMember(set.0, user: set.1, role: set.2)) }

    /// Callers who name themselves leave.
    package static let removeMember = Endpoint<(ConversationID, UserID), Void>(
        .delete, "/v1/conversations/:conversation/members/:user", .user, id: "removeMember",
        takes: .all(InPath.conversation, InPath.user), gives: .noContent
    ).auditedByOutcome { ids, _ in AuditLine(.changeMember(ids.0, user: ids.1, role: nil)) }

    package static let listMarks = Endpoint<(ConversationID, String?, Int), ListView<MarkView>>(
        .get, "/v1/conversations/:conversation/marks", .user, id: "listMarks", takes: memberPage,
        gives: .list(\WireMarks.marks, of: WireForm { $1 = $2.writer.mark($0) }))

    static let conversation = WireForm<ConversationView, WireConversation>(
        write: { $1 = $2.writer.conversation($0) }, read: { try WireViews.conversation($0) })

    private static let memberPage: RequestCodec<(ConversationID, String?, Int)> = .all(
        InPath.conversation, InQuery.cursor, InQuery.limit(default: 100) { $0.membersPerCall })

    private static let newConversation: RequestCodec<(ChangeRequest, Retention?)> = InBody.message(
        WireNewConversation.self
    ) { wire, request in
        let members: [UserID] = try FieldReader.identifiers(
            wire.members, "members", max: request.limits.membersPerCall)
        let change: ChangeRequest
        switch ConversationKind(wire.kind) {
        case nil: throw ServiceError.invalid("kind", "must be DIRECT or GROUP")
        case .direct:
            guard let peer = members.first, members.count == 1 else {
                throw ServiceError.invalid("members", "a direct conversation names one user")
            }
            change = .createDirect(peer: peer)
        case .group:
            change = .createGroup(
                members: members, title: try request.name(wire.title, "title"),
                cid: wire.hasCid ? try FieldReader.identifier(wire.cid, "cid") : nil)
        }
        return (change, wire.hasRetention ? try wire.retention.choice("retention") : nil)
    } write: { new, wire in
        switch new.0 {
        case .createDirect(let peer): (wire.kind, wire.members) = (.direct, [peer.description])
        case .createGroup(let members, let title, let cid):
            (wire.kind, wire.members) = (.group, members.map(\.description))
            if !title.isEmpty { wire.title = title }
            if let cid { wire.cid = cid.description }
        default: preconditionFailure("a change that creates no conversation")
        }
        if let retention = new.1 { wire.retention = WireRetention(retention) }
    }

    private static let patch = InBody.message(WireConversationPatch.self) { wire, request in
        let title = wire.hasTitle ? try request.name(wire.title, "title") : nil
        if wire.hasOpenHistory, !wire.openHistory, wire.open || wire.openPast {
            throw ServiceError.invalid(
                "openHistory",
                wire.open ? "everyone reads an open group" : "openPast opens the history")
        }
        var patch = Patch(profile: try profile(wire))
        patch.title = title
        if wire.hasOpen { patch.rules.append(.open(wire.open)) }
        if wire.hasOpenHistory { patch.rules.append(.openHistory(wire.openHistory)) }
        if wire.openPast { patch.rules.append(.openPast) }
        if wire.hasMembersReply { patch.rules.append(.membersReply(wire.membersReply)) }
        if wire.hasAdminsOnly { patch.rules.append(.adminsOnly(wire.adminsOnly)) }
        if wire.hasRetention { patch.retention = try wire.retention.choice("retention") }
        return patch
    } write: { (patch: Patch, wire) in
        precondition(patch.title == nil && patch.retention == nil, "no client changes these")
        for rule in patch.rules {
            switch rule {
            case .open(let isOn): wire.open = isOn
            case .openHistory(let isOn): wire.openHistory = isOn
            case .openPast: wire.openPast = true
            case .adminsOnly(let isOn): wire.adminsOnly = isOn
            case .membersReply(let isOn): wire.membersReply = isOn
            }
        }
        if let avatar = patch.profile.avatar { wire.avatar = avatar }
        if let description = patch.profile.description { wire.description_p = description }
    }

    private static func profile(_ wire: WireConversationPatch) throws -> GroupProfile {
        var profile = GroupProfile(avatar: wire.hasAvatar ? "" : nil)
        if !wire.avatar.isEmpty {
            let picture: BlobID = try FieldReader.identifier(wire.avatar, "avatar")
            profile.avatar = picture.description
        }
        guard wire.hasDescription_p else { return profile }
        let text = try FieldReader.text(
            wire.description_p, "description", max: GroupProfile.descriptionBytesMax)
        let joined = String(text.filter { !$0.isNewline && $0 != "\t" })
        guard ShownName.cleaned(joined) == joined else {
            throw ServiceError.invalid("description", "has an invisible control character")
        }
        profile.description = text
        return profile
    }

    /// No body at all is a MEMBER.
    private static var role: RequestCodec<Role> {
        let body = InBody.message(WireMemberPut.self, ifEmpty: .optional) { wire, _ in
            guard let role = Role(wire.role) else {
                throw ServiceError.invalid("role", "must be OWNER, ADMIN or MEMBER")
            }
            return role
        } write: { (role: Role, wire) in
            wire.role = role.wire
        }
        return RequestCodec(
            input: body.input, decode: { $1.isEmpty ? .member : try body.decode($0, $1) },
            encode: body.encode)
    }

    private static let ownSettings = InBody.message(WireMine.self, ifEmpty: .blank) {
        wire, request in
        let bytesMax = request.limits.textBytes
        guard wire.draft.utf8.count <= bytesMax else {
            throw ServiceError(.tooLarge, field: "draft", "longer than \(bytesMax) bytes")
        }
        for (field, seqs) in [("save", wire.save), ("unsave", wire.unsave)]
        where seqs.count > OwnSettings.savedMax {
            throw ServiceError.invalid(field, "has more than \(OwnSettings.savedMax) seqs")
        }
        let section = try request.name(wire.section, "section")
        if let objection = ShownName.objection(to: section, field: "section") { throw objection }
        var change = wire.settings
        (change.saved, change.unsaved, change.marksRevision) = (wire.save, wire.unsave, 0)
        return change
    }
}

extension WireConversations: WireListPage {}
extension WireMarks: WireListPage {}
extension WireMembers: WireListPage {}
