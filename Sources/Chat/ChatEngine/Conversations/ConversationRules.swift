import ChatModel
import LSMTree

/// Conversations: founding them, titles, rules.
struct ConversationRules: Rules {
    let applier: Applier

    func createDirect(
        _ conversation: ConversationID, by user: UserID, peer: UserID
    ) throws -> CommandResult {
        if let refusal = try rows.objection(toWriter: user, in: conversation) { throw refusal }
        if try rows.head(conversation) != nil {
            var (head, member) = try applier.access(conversation, user)
            if !old.listsEmptyDirects, !member.hasTakenPart, head.m == 0 {
                RelationRules(applier).takePart(user, member, in: conversation, head)
                applier.noteChange(conversation, &head, cameOrWent: [user], isQuiet: true)
                try applier.noteOwnChange(conversation, user)
            }
            return .conversation(conversation, isNew: false)
        }
        var head = try openDirect(conversation, by: user, peer: peer)
        // Nobody has a conversation in their list in which nothing was said to them.
        let isQuiet = !old.listsEmptyDirects
        applier.noteChange(conversation, &head, cameOrWent: isQuiet ? [user] : [], isQuiet: isQuiet)
        try applier.noteOwnChange(conversation, user)
        return .conversation(conversation, isNew: true)
    }

    /// Writes the rows of a new direct conversation, or of somebody's notes to themselves. It
    /// begins empty: its members never change, so no entry tells of them.
    @discardableResult
    func openDirect(
        _ conversation: ConversationID, by user: UserID, peer: UserID
    ) throws -> HeadRow {
        guard user != peer || !old.refusesNotesToSelf else {
            throw ServiceError.invalid("user", "a direct conversation needs another user")
        }
        var head = HeadRow(kind: .direct, createdBy: user, lastAtMs: stampMs, title: "")
        head.eras = EntryEras(falls: applier.clockFalls)
        head.hasOnlyShortDedup = !old.writesLongDedup
        let members = unique([user, peer])
        head.memberCount = UInt64(members.count)
        rows.put(head, of: conversation)
        for one in members {
            var member = MemberRow(role: .member, joinedSeq: 1, floor: 1, joinedM: 0)
            member.hasTakenPart = one == user || old.countsAllAsTakingPart
            ProgramRules(applier).seat(member, of: one, in: conversation, .direct)
            if !member.hasTakenPart {
                RelationRules(applier).list(conversation, in: .unanswered, of: one, with: user)
            }
        }
        applier.audiences.set(
            conversation,
            Audience(ascending: members.sorted(), bots: ProgramRules(applier).bots(among: members)))
        return head
    }

    /// Whose lists a conversation enters with its first message: both sides of a direct one.
    func listedByFirstMessage(_ head: HeadRow, _ audience: Audience) -> [UserID] {
        head.kind == .direct && !old.listsEmptyDirects ? audience.members : []
    }

    /// Founds a group: the creator joins as its owner, then the others in the order given. All may
    /// read from the first entry.
    func createGroup(_ group: NewGroup) throws -> CommandResult {
        let conversation = group.conversation
        if let head = try rows.head(conversation) {
            guard head.createdBy == group.creator else {
                throw ServiceError(.notFound, "no such conversation")
            }
            return .conversation(conversation, isNew: false)
        }
        try applier.checkName(group.title, "title")
        try checkUsersOfCall(group.members)
        let others = unique(group.members).filter { $0 != group.creator }
        try checkMembers(0, adding: others.count + 1)
        try ProgramRules(applier).checkPrograms(among: others, as: .member, in: nil)
        var head = HeadRow(
            kind: .group, createdBy: group.creator, lastAtMs: stampMs, title: group.title)
        head.eras = EntryEras(falls: applier.clockFalls)
        head.hasOnlyShortDedup = !old.writesLongDedup
        let everyone = [group.creator] + others
        let audience = Audience(
            ascending: everyone.sorted(), bots: ProgramRules(applier).bots(among: others))
        applier.audiences.set(conversation, audience)
        for user in everyone {
            let role: Role = user == group.creator ? .owner : .member
            let entry = applier.append(
                .membership(user: user, change: .joined, role: role), from: group.creator,
                to: conversation, &head, hears: audience)
            var row = MemberRow(role: role, joinedSeq: entry.seq, floor: 1, joinedM: 0)
            row.hasTakenPart = user == group.creator || old.countsAllAsTakingPart
            ProgramRules(applier).seat(row, of: user, in: conversation, .group)
        }
        head.memberCount = UInt64(everyone.count)
        head.ownerCount = 1
        applier.noteChange(conversation, &head, cameOrWent: applier.feedsAll(head) ? [] : everyone)
        return .conversation(conversation, isNew: true)
    }

    func setTitle(
        _ conversation: ConversationID, by user: UserID, title: String
    ) throws {
        var (head, member) = try applier.access(conversation, user)
        guard head.kind == .group, member.role >= .admin else {
            throw ServiceError(.permissionDenied, "only an admin of a group sets its title")
        }
        try applier.checkName(title, "title")
        if title == head.title { return }
        if !old.forgetsFormerMembers {
            // Who left before sees it still.
            let key = KeySchema.formerTitle(conversation, until: head.seq + 1)
            rows.put(.conversations, key, head.title)
        }
        if head.isOpen { applier.relist(conversation, from: head.title, to: title) }
        head.title = title
        applier.append(
            .settings(title: title), from: user, to: conversation, &head,
            hears: try applier.audience(conversation))
        applier.noteChange(conversation, &head)
    }

    /// Sets a switch. A history opens from now on, since nobody expected earlier words to be shown.
    /// Only ``GroupRule/openPast`` opens those.
    func setRule(
        _ conversation: ConversationID, by user: UserID, _ rule: GroupRule
    ) throws {
        if rule == .open(true) { try setRule(conversation, by: user, .openHistory(true)) }
        let (before, member) = try applier.access(conversation, user)
        guard before.kind == .group, member.role == .owner, !member.isGuest else {
            throw ServiceError(
                .permissionDenied, "only an owner of a group decides who may read and write")
        }
        try set(rule, in: conversation, by: user)
    }

    /// Sets a switch of a group, whoever asks for it.
    func set(_ rule: GroupRule, in conversation: ConversationID, by user: UserID) throws {
        guard let before = try rows.head(conversation) else { return }
        var head = before
        switch rule {
        case .open(true) where head.keyEpoch != nil, .openHistory(true) where head.keyEpoch != nil,
            .openPast where head.keyEpoch != nil:
            throw EncryptionRules.openAndEncrypted
        case .openHistory(false) where head.isOpen:
            throw ServiceError(
                .conflict, field: "openHistory", "everyone reads an open group; close it first")
        case .openHistory(let isOn): head.openSince = isOn ? head.openSince ?? head.seq + 1 : nil
        case .open(let isOn):
            // What was open to newcomers so far was not meant for the whole server.
            if isOn, !head.isOpen { head.openSince = head.seq + 1 }
            head.isOpen = isOn
        case .adminsOnly(let isOn): head.isAdminsOnly = isOn
        case .membersReply(let isOn): head.letsMembersReply = isOn
        case .openPast:
            if head.openSince != 1 { try openPast(of: conversation) }
            head.openSince = 1
        }
        if head == before { return }
        if case .open(let isOn) = rule {
            applier.relist(conversation, from: head.title, to: isOn ? head.title : nil)
        }
        applier.append(
            .settings(title: nil, rule: rule), from: user, to: conversation, &head,
            hears: try applier.audience(conversation))
        applier.noteChange(conversation, &head)
    }

    /// Lets all present members read what was said before they came.
    private func openPast(of group: ConversationID) throws {
        var late: [(user: UserID, row: MemberRow)] = []
        try rows.scanMembers(group) { user, row in
            if row.left == nil, row.reach.first > 1 { late.append((user, row)) }
            return true
        }
        for (user, var row) in late {
            row.earlier = Stretches()
            row.earlier.append(1, through: row.floor - 1)
            rows.put(row, of: user, in: group)
        }
        applier.audiences.set(group, try rows.audience(group))
    }

    func checkUsersOfCall(_ users: [UserID]) throws {
        if users.count > limits.membersPerCall {
            throw ServiceError.invalid("members", "more than \(limits.membersPerCall) in a call")
        }
    }

    func checkMembers(_ count: UInt64, adding: Int) throws {
        if count + UInt64(adding) > UInt64(clamping: limits.members) {
            throw ServiceError(.tooLarge, field: "members", "more than \(limits.members)")
        }
    }

    /// The users in their order, each once.
    func unique(_ users: [UserID]) -> [UserID] {
        var seen: Set<UserID> = []
        return users.filter { seen.insert($0).inserted }
    }
}
