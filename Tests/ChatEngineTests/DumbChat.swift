import ChatModel

/// What the engine should do, told as plainly as it can be: everything in arrays and dictionaries,
/// every number counted anew.
struct DumbChat {
    struct Member: Equatable {
        var role: Role
        var joined: UInt64
        var floor: UInt64
        var leftAt: UInt64?
        var delivered: UInt64
        var read: UInt64
        /// Has written something, or was not put there by others.
        var hasTakenPart = false
        /// What they may read of the time before the floor.
        var earlier: Set<UInt64> = []
        /// As they stood when the member went.
        var titleAtEnd: String?
        var countAtEnd: UInt64?
    }

    struct Known {
        var seq: UInt64
        var change: MessageChange
        var expiryMs: UInt64
    }

    struct Conversation {
        var kind: ConversationKind
        var creator: UserID
        var title = ""
        var entries: [Entry] = []
        var members: [UserID: Member] = [:]
        var known: [Author: Known] = [:]
        /// Whoever joins may read from here on.
        var openSince: UInt64?
        var pins: Set<UInt64> = []

        /// Displayable messages up to a seq.
        func count(_ seq: UInt64) -> UInt64 {
            UInt64(
                entries.filter { entry in
                    guard case .message = entry.body else { return false }
                    return entry.seq <= seq
                }.count)
        }
        var head: UInt64 { UInt64(entries.count) }
        var present: [UserID: Member] { members.filter { $0.value.leftAt == nil } }

        /// All that a member may read.
        func readable(_ member: Member) -> Set<UInt64> {
            let last = member.leftAt ?? head
            return member.floor <= last ? member.earlier.union(member.floor...last) : member.earlier
        }

        /// Messages that are still there, others', and above a member's read mark.
        func unread(_ user: UserID, _ member: Member) -> Int {
            if member.leftAt != nil { return 0 }
            return entries.count { entry in
                guard case .message(let message) = entry.body else { return false }
                return entry.seq > member.read && entry.from != user && !message.isErased
            }
        }

        /// Who reacted to a message with what, in the order in which each emoji came.
        func reactors(to seq: UInt64) -> [(emoji: String, users: Set<UserID>)] {
            var reactors: [(emoji: String, users: Set<UserID>)] = []
            for entry in entries {
                guard case .annotation(seq, .reaction(let emoji, let isRemoved)) = entry.body else {
                    continue
                }
                let place = reactors.firstIndex { $0.emoji == emoji }
                if isRemoved, let place {
                    reactors[place].users.remove(entry.from)
                } else if let place {
                    reactors[place].users.insert(entry.from)
                } else {
                    reactors.append((emoji, [entry.from]))
                }
                reactors.removeAll { $0.users.isEmpty }
            }
            return reactors
        }

        /// An entry as somebody sees it who may read some: of the others nothing is said.
        func shown(_ entry: Entry, to readable: Set<UInt64>, for user: UserID) -> Entry {
            func isHidden(_ seq: UInt64) -> Bool {
                guard case .message(let message) = entries[Int(seq) - 1].body else { return false }
                return message.revision > members[user]?.leftAt ?? .max
            }
            switch entry.body {
            case .edit(let target, _) where !readable.contains(target) || isHidden(target):
                return entry.withoutContent
            case .annotation(let target, _) where !readable.contains(target):
                return entry.withoutContent
            case .message where isHidden(entry.seq):
                var entry = entry
                let nothing = MessageContent(text: "")
                entry.body = .message(
                    Message(content: nothing, isErased: true, revision: entry.seq))
                return entry
            case .message(var message) where !message.isErased:
                let reactors = reactors(to: entry.seq)
                guard message.reactedSeq > 0 else { return entry }
                let isSeen = message.reactedSeq <= members[user]?.leftAt ?? .max
                if !isSeen { message.reactedSeq = 0 }
                message.reactions = (isSeen ? reactors : []).map {
                    Reaction(
                        emoji: $0.emoji, count: UInt64($0.users.count),
                        isMine: $0.users.contains(user))
                }
                var entry = entry
                entry.body = .message(message)
                return entry
            default: return entry
            }
        }
    }

    var conversations: [ConversationID: Conversation] = [:]
    var stampMs: UInt64 = 0
    let limits: Limits

    init(limits: Limits) { self.limits = limits }

    /// The code of the refusal the engine must give, or the seq it must answer, or neither.
    enum Answer: Equatable {
        case done
        case sent(UInt64, isDuplicate: Bool)
        case refused(ErrorCode)
    }

    mutating func apply(_ command: Command) -> Answer {
        switch command {
        case .createGroup(let group): return create(group)
        case .message(let id, let peer, let by, .send(let content)):
            return send(id, peer, by, content)
        case .message(let id, _, let by, .edit(let target, let content)):
            return change(id, by, target, content, isErase: false)
        case .message(let id, _, let by, .erase(let target)):
            return change(id, by, target, MessageContent(text: ""), isErase: true)
        case .message(let id, _, let by, .annotate(let target, .reaction(let emoji, let isOff))):
            return react(id, by, target, emoji, isOff)
        case .message(let id, _, let by, .annotate(let target, .pin(let isRemoved))):
            return pin(id, by, target, isRemoved)
        case .changeMembers(let id, let by, let users, let role):
            return role.map { add(id, by, users, $0) } ?? remove(id, by, users[0])
        case .mark(let id, let user, let delivered, let read):
            return mark(id, user, delivered, read)
        case .setTitle(let id, let by, let title): return setTitle(id, by, title)
        case .setRule(let id, let by, .openHistory(let isOpen)): return setHistory(id, by, isOpen)
        default: return .done
        }
    }

    private mutating func create(_ group: NewGroup) -> Answer {
        if let old = conversations[group.conversation] {
            return old.creator == group.creator ? .done : .refused(.notFound)
        }
        if group.members.count + 1 > limits.members { return .refused(.tooLarge) }
        var new = Conversation(kind: .group, creator: group.creator, title: group.title)
        for user in [group.creator] + group.members {
            let role: Role = user == group.creator ? .owner : .member
            log(&new, group.conversation, user: group.creator, nil) {
                _ in .membership(user: user, change: .joined, role: role)
            }
            new.members[user] = Member(
                role: role, joined: new.head, floor: 1, leftAt: nil, delivered: 0, read: 0,
                hasTakenPart: user == group.creator)
        }
        conversations[group.conversation] = new
        return .done
    }

    private func log(
        _ conversation: inout Conversation, _ id: ConversationID, user: UserID,
        _ cid: ClientMessageID?, _ body: (UInt64) -> EntryBody
    ) {
        let seq = conversation.head + 1
        conversation.entries.append(
            Entry(
                conversation: id, seq: seq, m: 0, cid: cid, from: user, atMs: stampMs,
                body: body(seq)))
        conversation.entries[Int(seq) - 1].m = conversation.count(seq)
    }

    private func recall(
        _ id: ConversationID, _ by: Author, _ change: MessageChange
    ) -> Answer? {
        guard let known = conversations[id]?.known[by], known.expiryMs > stampMs else { return nil }
        return known.change == change
            ? .sent(known.seq, isDuplicate: true) : .refused(.conflict)
    }

    private mutating func remember(
        _ id: ConversationID, _ by: Author, _ change: MessageChange
    ) -> Answer {
        let seq = conversations[id]?.head ?? 0
        conversations[id]?.known[by] = Known(
            seq: seq, change: change, expiryMs: stampMs + limits.dedupMs)
        return .sent(seq, isDuplicate: false)
    }

    private mutating func pin(
        _ id: ConversationID, _ by: Author, _ target: UInt64, _ isRemoved: Bool
    ) -> Answer {
        let asked = MessageChange.annotate(target, .pin(isRemoved: isRemoved))
        if let answer = recall(id, by, asked) { return answer }
        guard var conversation = conversations[id], let member = conversation.present[by.user]
        else { return .refused(.notFound) }
        if conversation.kind == .group, member.role == .member {
            return .refused(.permissionDenied)
        }
        guard conversation.readable(member).contains(target) else { return .refused(.notFound) }
        guard case .message(let message) = conversation.entries[Int(target) - 1].body else {
            return .refused(.invalidArgument)
        }
        if message.isErased, !isRemoved { return .refused(.gone) }
        guard conversation.pins.contains(target) == isRemoved else {
            _ = remember(id, by, asked)
            return .sent(conversation.head, isDuplicate: true)
        }
        conversation.pins.formSymmetricDifference([target])
        if conversation.pins.count > 100 { return .refused(.conflict) }
        log(&conversation, id, user: by.user, by.cid) { _ in
            .annotation(target: target, .pin(isRemoved: isRemoved))
        }
        conversations[id] = conversation
        return remember(id, by, asked)
    }

    private mutating func react(
        _ id: ConversationID, _ by: Author, _ target: UInt64, _ emoji: String, _ isRemoved: Bool
    ) -> Answer {
        let asked = MessageChange.annotate(target, .reaction(emoji, isRemoved: isRemoved))
        if let answer = recall(id, by, asked) { return answer }
        guard var conversation = conversations[id], let member = conversation.present[by.user],
            conversation.readable(member).contains(target)
        else { return .refused(.notFound) }
        guard case .message(var message) = conversation.entries[Int(target) - 1].body else {
            return .refused(.invalidArgument)
        }
        if message.isErased { return .refused(.gone) }
        let own = conversation.reactors(to: target).first { $0.emoji == emoji }
        guard own?.users.contains(by.user) ?? false == isRemoved else { return .refused(.conflict) }
        log(&conversation, id, user: by.user, by.cid) { _ in
            .annotation(target: target, .reaction(emoji, isRemoved: isRemoved))
        }
        message.reactedSeq = conversation.head
        conversation.entries[Int(target) - 1].body = .message(message)
        conversations[id] = conversation
        return remember(id, by, asked)
    }

    private mutating func send(
        _ id: ConversationID, _ peer: UserID?, _ by: Author, _ content: MessageContent
    ) -> Answer {
        if let answer = recall(id, by, .send(content)) { return answer }
        var target: Conversation
        if let existing = conversations[id] {
            guard existing.present[by.user] != nil else { return .refused(.notFound) }
            target = existing
        } else {
            guard let peer else { return .refused(.notFound) }
            if content.text.isEmpty { return .refused(.invalidArgument) }
            if content.text.utf8.count > limits.textBytes { return .refused(.tooLarge) }
            target = Conversation(kind: .direct, creator: by.user)
            for user in [by.user, peer] {
                target.members[user] = Member(
                    role: .member, joined: 1, floor: 1, leftAt: nil, delivered: 0, read: 0)
            }
        }
        if content.text.isEmpty { return .refused(.invalidArgument) }
        if content.text.utf8.count > limits.textBytes { return .refused(.tooLarge) }
        target.members[by.user]?.hasTakenPart = true
        let read = target.members[by.user]?.read ?? 0
        let hadReadAll = target.count(read) == target.count(target.head)
        log(&target, id, user: by.user, by.cid) {
            .message(Message(content: content, revision: $0))
        }
        if hadReadAll {
            let head = target.head
            target.members[by.user]?.delivered = head
            target.members[by.user]?.read = head
        }
        conversations[id] = target
        return remember(id, by, .send(content))
    }

    private mutating func change(
        _ id: ConversationID, _ by: Author, _ target: UInt64, _ content: MessageContent,
        isErase: Bool
    ) -> Answer {
        let asked = isErase ? MessageChange.erase(target) : .edit(target, content)
        if let answer = recall(id, by, asked) { return answer }
        guard var conversation = conversations[id], let member = conversation.present[by.user]
        else { return .refused(.notFound) }
        guard conversation.readable(member).contains(target) else { return .refused(.notFound) }
        let place = Int(target) - 1
        guard case .message(var message) = conversation.entries[place].body else {
            return .refused(.invalidArgument)
        }
        if message.isErased { return .refused(.gone) }
        let isOwn = conversation.entries[place].from == by.user
        let isModerator = isErase && conversation.kind == .group && member.role >= .admin
        guard isOwn || isModerator else { return .refused(.permissionDenied) }
        var content = content
        if !isErase { content.media = message.content.media }
        if !isErase, content.text.isEmpty, content.media.isEmpty {
            return .refused(.invalidArgument)
        }
        if content.text.utf8.count > limits.textBytes { return .refused(.tooLarge) }
        log(&conversation, id, user: by.user, by.cid) { _ in
            isErase ? .erase(target: target) : .edit(target: target, content: content)
        }
        message.revision = conversation.head
        message.content = content
        if isErase {
            (message.isErased, message.reactedSeq) = (true, 0)
            conversation.pins.remove(target)
        } else {
            message.editedAtMs = stampMs
        }
        conversation.entries[place].body = .message(message)
        for index in conversation.entries.indices {
            if case .edit(target, _) = conversation.entries[index].body {
                conversation.entries[index].body = .edit(target: target, content: content)
            }
        }
        conversations[id] = conversation
        return remember(id, by, asked)
    }
}

extension DumbChat {
    private mutating func add(
        _ id: ConversationID, _ by: UserID, _ users: [UserID], _ role: Role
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
        if present.count + joining.count > limits.members { return .refused(.tooLarge) }
        let hasOtherOwner = present.contains {
            $0.value.role == .owner && !changing.contains($0.key)
        }
        if role != .owner && !hasOtherOwner { return .refused(.conflict) }
        let (floor, before) = (conversation.head + 1, conversation.head)
        for user in joining {
            log(&conversation, id, user: by, nil) {
                _ in .membership(user: user, change: .joined, role: role)
            }
            let old = conversation.members[user]
            var new = Member(
                role: role, joined: conversation.head, floor: floor, leftAt: nil,
                delivered: max(old?.delivered ?? 0, before), read: max(old?.read ?? 0, before))
            new.earlier = old.map { conversation.readable($0) } ?? []
            if let openSince = conversation.openSince { new.earlier.formUnion(openSince..<floor) }
            conversation.members[user] = new
        }
        for user in changing {
            log(&conversation, id, user: by, nil) {
                _ in .membership(user: user, change: .role, role: role)
            }
            conversation.members[user]?.role = role
        }
        conversations[id] = conversation
        return .done
    }

    private mutating func remove(_ id: ConversationID, _ by: UserID, _ user: UserID) -> Answer {
        guard var conversation = conversations[id], let actor = conversation.present[by] else {
            return .refused(.notFound)
        }
        if conversation.kind == .direct { return .refused(.permissionDenied) }
        if user != by && actor.role == .member { return .refused(.permissionDenied) }
        guard let target = conversation.present[user] else { return .refused(.notFound) }
        if user != by && actor.role != .owner && target.role >= actor.role {
            return .refused(.permissionDenied)
        }
        let others = conversation.present.filter { $0.key != user }
        let isLastOwner = target.role == .owner && !others.contains { $0.value.role == .owner }
        if isLastOwner, let heir = others.min(by: { $0.value.joined < $1.value.joined })?.key {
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
        conversations[id] = conversation
        return .done
    }

    private mutating func setTitle(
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

    private mutating func setHistory(
        _ id: ConversationID, _ by: UserID, _ isOpen: Bool
    ) -> Answer {
        guard var conversation = conversations[id], let actor = conversation.present[by] else {
            return .refused(.notFound)
        }
        if conversation.kind == .direct || actor.role != .owner {
            return .refused(.permissionDenied)
        }
        if isOpen == (conversation.openSince != nil) { return .done }
        log(&conversation, id, user: by, nil) { _ in
            .settings(title: nil, rule: .openHistory(isOpen))
        }
        conversation.openSince = isOpen ? conversation.head : nil
        conversations[id] = conversation
        return .done
    }

    private mutating func mark(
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
