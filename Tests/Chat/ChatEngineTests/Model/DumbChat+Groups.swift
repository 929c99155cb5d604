import ChatModel

/// Members, rules, and what each member keeps for themselves.
extension DumbChat {
    mutating func add(
        _ id: ConversationID, _ by: UserID, _ users: [UserID], _ role: Role,
        haveIdentities: Bool = false
    ) -> Answer {
        guard var conversation = conversations[id], let actor = conversation.present[by] else {
            return .refused(.notFound)
        }
        if conversation.kind == .direct { return .refused(.permissionDenied) }
        let present = conversation.present
        var order: [UserID] = []
        for user in users where !order.contains(user) { order.append(user) }
        let joining = order.filter { present[$0] == nil }
        let changing = order.filter { present[$0].map { $0.role != role } ?? false }
        for user in changing {
            let old = present[user]?.role ?? .member
            let isAllowed =
                actor.role == .owner || (user == by && role < old)
                || (actor.role == .admin && old == .member && role <= .admin)
            if !isAllowed { return .refused(.permissionDenied) }
        }
        if joining.isEmpty && changing.isEmpty { return .done }
        if !joining.isEmpty && (actor.role == .member || role > actor.role) {
            return .refused(.permissionDenied)
        }
        if !conversation.epochs.isEmpty, !joining.isEmpty, !haveIdentities {
            return refuse(.conflict, .withoutIdentity)
        }
        if present.count + joining.count > limits.members { return .refused(.tooLarge) }
        let hasOtherOwner = present.contains {
            $0.value.role == .owner && !changing.contains($0.key)
        }
        if role != .owner && !hasOtherOwner { return .refused(.conflict) }
        seat(joining, role, in: &conversation, id, by: by)
        for user in changing {
            log(&conversation, id, user: by, nil) {
                _ in .membership(user: user, change: .role, role: role)
            }
            conversation.members[user]?.role = role
        }
        conversations[id] = conversation
        return .done
    }

    private func seat(
        _ joining: [UserID], _ role: Role, in conversation: inout Conversation,
        _ id: ConversationID, by: UserID
    ) {
        let (floor, before) = (conversation.head + 1, conversation.head)
        for user in joining {
            log(&conversation, id, user: by, nil) {
                _ in .membership(user: user, change: .joined, role: role)
            }
            let old = conversation.members[user]
            var new = Member(
                role: role, joined: conversation.head, floor: floor, leftAt: nil,
                delivered: max(old?.delivered ?? 0, before), read: max(old?.read ?? 0, before))
            new.isGuest = old?.isGuest ?? false
            new.earlier = old.map { conversation.readable($0) } ?? []
            if let openSince = conversation.openSince { new.earlier.formUnion(openSince..<floor) }
            conversation.members[user] = new
        }
    }

    /// The other members, in the order in which they inherit.
    func succession(in id: ConversationID, after user: UserID) -> [UserID] {
        let others = (conversations[id]?.present ?? [:]).filter { $0.key != user }
            .sorted { $0.value.joined < $1.value.joined }
        let byRole = [Role.owner, .admin, .member].flatMap { role in
            others.filter { $0.value.role == role }
        }
        return (byRole.filter { !$0.value.isGuest } + byRole.filter(\.value.isGuest)).map(\.key)
    }

    mutating func remove(
        _ id: ConversationID, _ by: UserID, _ user: UserID, heirs: [UserID] = []
    ) -> Answer {
        guard var conversation = conversations[id], let actor = conversation.present[by] else {
            return .refused(.notFound)
        }
        if conversation.kind == .direct { return .refused(.permissionDenied) }
        if user != by && actor.role == .member { return .refused(.permissionDenied) }
        if conversation.isOpen, let former = conversation.members[user], former.leftAt != nil {
            if !former.wasRemoved { reached.insert(.removedAfterLeaving) }
            conversations[id]?.members[user]?.wasRemoved = true
            return .done
        }
        guard let target = conversation.present[user] else { return .refused(.notFound) }
        if user != by && actor.role != .owner && target.role >= actor.role {
            return .refused(.permissionDenied)
        }
        let others = conversation.present.filter { $0.key != user }
        let isLastOwner = target.role == .owner && !others.contains { $0.value.role == .owner }
        let named = target.role == .owner ? heirs.first { others[$0] != nil } : nil
        let next = isLastOwner ? succession(in: id, after: user).first : nil
        if let heir = named ?? next, others[heir]?.role != .owner {
            if heir != next { reached.insert(.heirNamed) }
            log(&conversation, id, user: by, nil) {
                _ in .membership(user: heir, change: .role, role: .owner)
            }
            conversation.members[heir]?.role = .owner
        }
        log(&conversation, id, user: by, nil) { _ in
            .membership(user: user, change: user == by ? .left : .removed, role: target.role)
        }
        let head = conversation.head
        conversation.members[user]?.titleAtEnd = conversation.title
        let count = UInt64(conversation.present.count)
        conversation.members[user]?.countAtEnd = count
        conversation.members[user]?.leftAt = head
        conversation.members[user]?.wasRemoved = user != by
        if others.isEmpty { conversation.isOpen = false }
        conversations[id] = conversation
        return .done
    }

    mutating func nameOwner(_ id: ConversationID, _ user: UserID) -> Answer {
        guard var group = conversations[id], group.kind == .group else {
            return .refused(.notFound)
        }
        guard let member = group.present[user], !member.isGuest else { return .refused(.conflict) }
        if member.role == .owner { return .done }
        log(&group, id, user: .server, nil) { _ in
            .membership(user: user, change: .role, role: .owner)
        }
        group.members[user]?.role = .owner
        conversations[id] = group
        reached.insert(.ownerNamed)
        return .done
    }

    mutating func setTitle(
        _ id: ConversationID, _ by: UserID, _ title: String
    ) -> Answer {
        guard var conversation = conversations[id], let actor = conversation.present[by] else {
            return .refused(.notFound)
        }
        if conversation.kind == .direct || actor.role == .member {
            return .refused(.permissionDenied)
        }
        if title == conversation.title { return .done }
        conversation.title = title
        log(&conversation, id, user: by, nil) { _ in .settings(title: title) }
        conversations[id] = conversation
        return .done
    }

    mutating func setRule(_ id: ConversationID, _ by: UserID, _ rule: GroupRule) -> Answer {
        guard var conversation = conversations[id], let actor = conversation.present[by] else {
            return .refused(.notFound)
        }
        if actor.role != .owner || actor.isGuest { return .refused(.permissionDenied) }
        if !conversation.epochs.isEmpty,
            [.open(true), .openHistory(true), .openPast].contains(rule)
        {
            return .refused(.conflict)
        }
        if rule == .openHistory(false), conversation.isOpen {
            return refuse(.conflict, .historyOfOpenGroup)
        }
        let rules = rule == .open(true) ? [.openHistory(true), rule] : [rule]
        for rule in rules where !conversation.rules.contains(rule) {
            log(&conversation, id, user: by, nil) { _ in .settings(title: nil, rule: rule) }
            switch rule {
            case .openHistory(let isOn): conversation.openSince = isOn ? conversation.head : nil
            case .open(true):
                (conversation.isOpen, conversation.openSince) = (true, conversation.head)
            case .open(false): conversation.isOpen = false
            case .adminsOnly(let isOn): conversation.isAdminsOnly = isOn
            case .membersReply(let isOn): conversation.letsMembersReply = isOn
            case .openPast:
                conversation.openSince = 1
                for (user, member) in conversation.present {
                    conversation.members[user]?.earlier = Set(1..<member.floor)
                }
            }
        }
        conversations[id] = conversation
        return .done
    }

    mutating func join(_ user: UserID, _ admission: Admission, isGuest: Bool) -> Answer {
        let id = admission.conversation
        guard var group = conversations[id] else { return .refused(.notFound) }
        if group.present[user] != nil { return .done }
        if group.kind == .direct || group.present.isEmpty { return .refused(.notFound) }
        if admission.ground == .openGroup, !group.isOpen { return refuse(.notFound, .closedGroup) }
        if case .invitation(let maker?) = admission.ground {
            guard let role = group.present[maker]?.role else { return .refused(.notFound) }
            if role == .member { return refuse(.permissionDenied, .invitationOfMember) }
        }
        if !group.epochs.isEmpty { return .refused(.conflict) }
        if group.members[user]?.wasRemoved == true { return refuse(.permissionDenied, .removed) }
        if group.present.count == limits.members { return .refused(.tooLarge) }
        seat([user], .member, in: &group, id, by: user)
        group.members[user]?.isGuest = isGuest
        conversations[id] = group
        reached.insert(admission.ground == .openGroup ? .joinedOpenGroup : .joinedByInvitation)
        return .done
    }

    mutating func setOwn(_ id: ConversationID, _ user: UserID, _ change: OwnSettings?) -> Answer {
        guard var new = change else {
            conversations[id]?.own[user] = nil
            reached.insert(.ownSettingsForgotten)
            return .done
        }
        guard conversations[id]?.present[user] != nil else { return .refused(.notFound) }
        if conversations[id]?.epochs.isEmpty == false, new.draft ?? "" != "" {
            return .refused(.permissionDenied)
        }
        if new.draft?.utf8.count ?? 0 > limits.textBytes { return .refused(.tooLarge) }
        let old = conversations[id]?.own[user] ?? OwnSettings()
        func keep<Value>(_ field: WritableKeyPath<OwnSettings, Value?>) {
            if new[keyPath: field] == nil { new[keyPath: field] = old[keyPath: field] }
        }
        keep(\.mutedUntilMs)
        keep(\.isPinned)
        keep(\.isArchived)
        keep(\.isMarkedUnread)
        keep(\.draft)
        new.draftAtMs =
            new.draft == old.draft ? old.draftAtMs : min(new.draftAtMs ?? .max, stampMs)
        new.revision = old.revision
        if new == old { return .done }
        new.revision += 1
        conversations[id]?.own[user] = new
        events.append(.own(user: user, id, new))
        return .done
    }

    mutating func mark(
        _ id: ConversationID, _ user: UserID, _ delivered: UInt64, _ read: UInt64
    ) -> Answer {
        guard let conversation = conversations[id], var member = conversation.present[user] else {
            return .refused(.notFound)
        }
        member.read = max(member.read, min(read, conversation.head))
        member.delivered = max(member.delivered, min(delivered, conversation.head), member.read)
        conversations[id]?.members[user] = member
        return .done
    }
}
