import ChatModel
import LSMTree

/// Who belongs to a group.
///
/// Admins and owners add, and give roles up to their own; only an owner touches another admin or
/// an owner. Anyone leaves, and may give up rights. A group that has members has an owner: one who
/// leaves as the last owner hands over to an heir, and cannot step down. Programs never own a
/// group, so they go with its last person.
struct MemberRules: Rules {
    let applier: Applier

    func changeMembers(
        _ conversation: ConversationID, by actor: UserID, users: [UserID], role: Role?
    ) throws {
        let (head, member) = try groupAccess(conversation, actor)
        try ConversationRules(applier).checkUsersOfCall(users)
        guard let role else {
            guard users.count == 1, let user = users.first else {
                throw ServiceError.invalid("members", "remove one at a time")
            }
            return try remove(user, from: conversation, by: actor, member.role, head)
        }
        try add(
            ConversationRules(applier).unique(users), role, to: conversation, by: actor,
            member.role, head)
    }

    /// A member leaves. Apply cannot read accounts, so the command says who can sign in.
    func leave(_ group: ConversationID, _ user: UserID, heirs: [UserID]) throws {
        var (head, member) = try groupAccess(group, user)
        // Nobody may inherit the group, so the others go with its last owner, as programs do.
        if level.restrictsAccounts, heirs.last == .server, member.role == .owner,
            head.ownerCount == 1,
            try heirs.allSatisfy({ try rows.member(group, $0) == nil })
        {
            for (other, _) in try MemberRules.succession(
                rows, in: group, after: user, isByRole: true)
            {
                try remove(other, from: group, by: user, .owner, head)
                (head, member) = try groupAccess(group, user)
            }
        }
        try remove(user, from: group, by: user, member.role, head, heirs: heirs)
    }

    func groupAccess(
        _ conversation: ConversationID, _ user: UserID
    ) throws -> (head: HeadRow, member: MemberRow) {
        let found = try applier.access(conversation, user)
        guard found.head.kind == .group else {
            throw ServiceError(
                .permissionDenied, "the members of a direct conversation never change")
        }
        return found
    }

    /// A user comes in by themselves.
    func join(_ user: UserID, _ admission: Admission, isGuest: Bool) throws {
        let conversation = admission.conversation
        if try rows.member(conversation, user) != nil { return }
        let head = try MemberRules.group(rows, for: admission, of: user)
        let isNew = try rows.anyMember(conversation, user) == nil
        try add([user], .member, to: conversation, by: user, .admin, head, areGuests: isGuest)
        // Should their messages be erased, the search for them begins here.
        if isNew { rows.put(.conversations, KeySchema.erasedUpTo(conversation, user), head.seq) }
    }

    func add(
        _ users: [UserID], _ role: Role, to conversation: ConversationID, by actor: UserID,
        _ actorRole: Role, _ before: HeadRow, areGuests: Bool = false, haveIdentities: Bool = false
    ) throws {
        var head = before
        var joining: [UserID] = []
        var changing: [(user: UserID, row: MemberRow)] = []
        for user in users {
            guard let row = try rows.member(conversation, user) else {
                joining.append(user)
                continue
            }
            if row.role == role { continue }
            if row.program == .webhook || row.program == .bot && role == .owner {
                throw row.program == .bot ? ServiceError.programAsOwner : .webhookOnlyWrites
            }
            let isOwnStepDown = user == actor && role < row.role
            let isBelow = row.role < actorRole && role <= actorRole && actorRole >= .admin
            guard isOwnStepDown || isBelow || actorRole == .owner else {
                throw ServiceError(.permissionDenied, "not with your role")
            }
            if row.role == .owner { head.ownerCount &-= 1 }
            if role == .owner { head.ownerCount += 1 }
            changing.append((user, row))
        }
        if joining.isEmpty, changing.isEmpty { return }
        guard joining.isEmpty || (actorRole >= .admin && role <= actorRole) else {
            throw ServiceError(.permissionDenied, "only an admin adds members, up to their role")
        }
        try ProgramRules(applier).checkPrograms(among: joining, as: role, in: conversation)
        try head.checkEncrypted(adding: joining.count, haveIdentities: haveIdentities)
        try ConversationRules(applier).checkMembers(head.memberCount, adding: joining.count)
        if role == .owner { head.ownerCount += UInt64(joining.count) }
        guard head.ownerCount > 0 else {
            throw ServiceError(
                .conflict, field: "role", "the last owner must name another owner first")
        }
        let (floor, joinedM) = (head.seq + 1, head.m)
        let earlier = try joining.map { try self.earlier(of: $0, in: conversation, head) }
        let guests = try joining.filter {
            try areGuests
                || !old.promotesReturningGuests && rows.anyMember(conversation, $0)?.isGuest == true
        }
        let audience = try applier.audience(conversation).adding(
            zip(joining, earlier).map { ($0, Audience.Reach(first: floor, earlier: $1)) },
            bots: ProgramRules(applier).bots(among: joining))
        applier.audiences.set(conversation, audience)
        for (user, earlier) in zip(joining, earlier) {
            let entry = applier.append(
                .membership(user: user, change: .joined, role: role), from: actor,
                to: conversation, &head, hears: audience)
            var row = MemberRow(
                role: role, joinedSeq: entry.seq, floor: floor, joinedM: joinedM)
            row.hasTakenPart = old.countsAllAsTakingPart
            row.earlier = earlier
            row.isGuest = guests.contains(user)
            ProgramRules(applier).seat(row, of: user, in: conversation, .group)
        }
        for (user, row) in changing {
            setRole(user, row, role, in: conversation, by: actor, &head, hears: audience)
        }
        head.memberCount += UInt64(joining.count)
        if !joining.isEmpty { head.keyEpoch?.isStale = true }
        applier.noteChange(
            conversation, &head, from: before, cameOrWent: applier.feedsAll(before) ? [] : joining)
    }

    /// What somebody who joins may read of the time before: what they could read when they left,
    /// and what was said since the history is open.
    private func earlier(
        of user: UserID, in conversation: ConversationID, _ head: HeadRow
    ) throws -> Stretches {
        if old.forgetsFormerMembers { return Stretches() }
        var earlier =
            try rows.anyMember(conversation, user)?.stretches(upTo: head.seq) ?? Stretches()
        if let openSince = head.openSince {
            if openSince == 1 { earlier = Stretches() }
            let known = earlier.ranges.last?.upperBound ?? 0
            earlier.append(max(openSince, known &+ 1), through: head.seq)
        }
        return earlier
    }

    func setRole(
        _ user: UserID, _ before: MemberRow, _ role: Role, in conversation: ConversationID,
        by actor: UserID, _ head: inout HeadRow, hears audience: Audience
    ) {
        var row = before
        row.role = role
        rows.put(row, of: user, in: conversation)
        applier.append(
            .membership(user: user, change: .role, role: role), from: actor, to: conversation,
            &head, hears: audience)
    }

    func remove(
        _ user: UserID, from conversation: ConversationID, by actor: UserID, _ actorRole: Role,
        _ before: HeadRow, heirs: [UserID] = []
    ) throws {
        guard user == actor || actorRole >= .admin else {
            throw ServiceError(.permissionDenied, "only an admin removes members")
        }
        guard var row = try rows.anyMember(conversation, user), row.left == nil || before.isOpen
        else {
            throw ServiceError(.notFound, "no such member")
        }
        if row.left != nil {
            // Or somebody could join, write and leave again before any admin catches them.
            row.isBarred = true
            rows.put(row, of: user, in: conversation)
            return
        }
        guard user == actor || actorRole == .owner || row.role < actorRole else {
            throw ServiceError(.permissionDenied, "only an owner removes an admin or owner")
        }
        var head = before
        let heir =
            row.role == .owner ? try heir(of: user, in: conversation, head, named: heirs) : nil
        if row.role == .owner, head.ownerCount == 1, heir == nil {
            try ProgramRules(applier).dismissPrograms(of: conversation, by: actor, &head)
        }
        // The one who goes still hears of the hand-over and of their own going.
        let audience = try applier.audience(conversation)
        if row.role == .owner {
            if let heir, heir.row.role != .owner {
                setRole(
                    heir.user, heir.row, .owner, in: conversation, by: actor, &head,
                    hears: audience)
                head.ownerCount += 1
            }
            head.ownerCount &-= 1
        }
        let change: MembershipChange = user == actor ? .left : .removed
        let entry = applier.append(
            .membership(user: user, change: change, role: row.role), from: actor,
            to: conversation, &head, hears: audience)
        row.left = MemberRow.LeftMark(seq: entry.seq, m: entry.m)
        if !old.forgetsFormerMembers { row.left?.memberCount = head.memberCount }
        rows.put(row, of: user, in: conversation)
        if let program = row.program {
            ProgramRules(applier).unseat(user, program, in: conversation, .group)
        }
        head.memberCount &-= 1
        head.keyEpoch?.isStale = true
        if head.isOpen, head.memberCount == 0 {
            head.isOpen = false
            applier.relist(conversation, from: head.title, to: nil)
        }
        applier.audiences.set(conversation, audience.removing(user))
        applier.noteChange(conversation, &head, from: before, cameOrWent: [user])
        try applier.noteOwnChange(conversation, user)
    }

    /// Who owns a group after an owner has left: the first of those named who is still a member.
    /// Without one, the last owner hands over to the next in line, whatever their account is.
    private func heir(
        of owner: UserID, in group: ConversationID, _ head: HeadRow, named: [UserID]
    ) throws -> (user: UserID, row: MemberRow)? {
        for user in named where user != owner {
            if let row = try rows.member(group, user) { return (user, row) }
        }
        guard head.ownerCount == 1 else { return nil }
        return try MemberRules.succession(
            rows, in: group, after: owner, isByRole: !old.ranksHeirsByAge
        ).first
    }

    /// The group that an admission opens to a user; nil: to somebody new. Throws if it does not.
    static func group(_ view: some RowView, for admission: Admission, of user: UserID?) throws
        -> HeadRow
    {
        let conversation = admission.conversation
        let none = ServiceError(.notFound, "no such group")
        guard let head = try view.head(conversation), head.kind == .group, head.memberCount > 0
        else {
            throw none
        }
        switch admission.ground {
        case .openGroup: if !head.isOpen { throw none }
        case .invitation(by: nil): break
        case .invitation(let maker?):
            guard let role = try view.member(conversation, maker)?.role else { throw none }
            guard role >= .admin else {
                throw ServiceError(.permissionDenied, "only an admin of a group invites to it")
            }
        }
        guard head.keyEpoch == nil else {
            // The server knows every link, so it could let itself in.
            throw ServiceError(.conflict, "this group is encrypted: only its admins add people")
        }
        if let user, try wasRemoved(view, user, from: conversation) {
            throw ServiceError(
                .permissionDenied, "you were removed from this group: an admin can add you again")
        }
        return head
    }

    static func wasRemoved(_ view: some RowView, _ user: UserID, from group: ConversationID) throws
        -> Bool
    {
        guard let member = try view.anyMember(group, user), let left = member.left else {
            return false
        }
        if case .membership(_, .removed, _) = try view.existingEntry(group, left.seq).entry.body {
            return true
        }
        return member.isBarred
    }
}
