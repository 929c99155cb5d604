import ChatEngine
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
        var wasRemoved = false
        var isGuest = false
    }

    struct Known {
        var seq: UInt64
        /// Nil if the text is erased or encrypted: anything counts as a repeat then.
        var change: MessageChange?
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
        var isOpen = false
        var isAdminsOnly = false
        var letsMembersReply = false
        var own: [UserID: OwnSettings] = [:]
        /// Empty unless it is encrypted.
        var epochs: [Epoch] = []

        var rules: [GroupRule] {
            [.openHistory(openSince != nil), .open(isOpen), .adminsOnly(isAdminsOnly)]
                + [.membersReply(letsMembersReply)] + (openSince == 1 ? [.openPast] : [])
        }

        /// The other person of a direct conversation.
        func peer(of user: UserID) -> UserID? {
            kind == .direct && members[user] != nil ? members.keys.first { $0 != user } : nil
        }

        /// The seqs of a user's messages that are still there.
        func messages(of user: UserID) -> [UInt64] {
            entries.filter { entry in
                guard case .message(let message) = entry.body else { return false }
                return entry.from == user && !message.isErased
            }.map(\.seq)
        }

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
    var people: [UserID: Person] = [:]
    var wishes: Set<Arrow> = []
    var blocks: Set<Arrow> = []
    /// Who may write to the first, as far as their conversation with the second has heard.
    var writers: [Arrow: Circle] = [:]
    var lastSeen: [UserID: UInt64] = [:]
    /// What the engine must tell about people.
    var events: [Event] = []
    var reached: Set<Situation> = []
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
        case .conversation(.createGroup(let group)): return create(group)
        case .conversation(.createDirect(let id, let by, let peer)): return open(id, by, peer)
        case .message(let id, let peer, let by, let change): return message(id, peer, by, change)
        case .conversation(.changeMembers(let id, let by, let users, let role)):
            return role.map { add(id, by, users, $0) } ?? remove(id, by, users[0])
        case .mark(let id, let user, let delivered, let read):
            return mark(id, user, delivered, read)
        case .conversation(.setTitle(let id, let by, let title)): return setTitle(id, by, title)
        case .conversation(.setRule(let id, let by, let rule)): return setRule(id, by, rule)
        case .people(.join(let user, let admission, let isGuest)):
            return join(user, admission, isGuest: isGuest)
        case .people(.leave(let id, let user, let heirs)):
            return remove(id, user, user, heirs: heirs)
        case .people(.nameOwner(let id, let user)): return nameOwner(id, user)
        case .people(.eraseReported(let id, let seq, let user)): return eraseReported(id, seq, user)
        case .people(.setOwn(let id, let user, let change)): return setOwn(id, user, change)
        case .people(.eraseMessages(let id, let user)):
            for seq in conversations[id]?.messages(of: user) ?? [] {
                rewrite(id, seq, MessageContent(text: ""), isErase: true, by: user, nil)
                reached.insert(.messagesErased)
            }
            return .done
        case .people(.relate(_, let user, let peer, let change)):
            return relate(Arrow(user, peer), change)
        case .retention(let id, .choose(let user, let choice)): return choose(id, user, choice)
        case .encryption(let command): return apply(command)
        default: return applyToAccount(command)
        }
    }

    mutating func refuse(_ code: ErrorCode, _ situation: Situation) -> Answer {
        reached.insert(situation)
        return .refused(code)
    }

    private mutating func message(
        _ id: ConversationID, _ peer: UserID?, _ by: Author, _ asked: MessageChange
    ) -> Answer {
        if let answer = recall(id, by, asked) { return answer }
        let mayBeReply = if case .send(let content) = asked { content.isHiddenReply } else { true }
        switch (asked, obstacle(to: by.user, in: id, peer: peer, isReply: mayBeReply)) {
        case (.erase(let target), _) where conversations[id]?.members[by.user]?.leftAt != nil:
            return eraseAfterLeaving(id, by, target)
        case (.erase(let target), _):
            return change(id, by, target, MessageContent(text: ""), isErase: true)
        case (.annotate(let target, let note), nil), (.annotate(let target, let note), .adminsOnly):
            switch note {
            case .reaction(let emoji, let isRemoved): return react(id, by, target, emoji, isRemoved)
            case .pin(let isRemoved): return pin(id, by, target, isRemoved)
            case .callEnd: preconditionFailure("the source of commands makes no calls")
            }
        case (_, let obstacle?): return refuse(.permissionDenied, obstacle)
        case (.send(let content), nil): return send(id, peer, by, content)
        case (.edit(let target, let content), nil):
            return change(id, by, target, content, isErase: false)
        }
    }

    private func direct(_ user: UserID, _ peer: UserID) -> Conversation {
        var new = Conversation(kind: .direct, creator: user)
        for user in [user, peer] {
            new.members[user] = Member(
                role: .member, joined: 1, floor: 1, leftAt: nil, delivered: 0, read: 0)
        }
        return new
    }

    private mutating func open(_ id: ConversationID, _ user: UserID, _ peer: UserID) -> Answer {
        if obstacle(to: user, in: id, peer: peer) != nil { return .refused(.permissionDenied) }
        var conversation = conversations[id] ?? direct(user, peer)
        if conversation.entries.isEmpty { conversation.members[user]?.hasTakenPart = true }
        conversations[id] = conversation
        return .done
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

    func log(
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
        return known.change ?? change == change || change.content?.encrypted != nil
            ? .sent(known.seq, isDuplicate: true) : .refused(.conflict)
    }

    private mutating func remember(
        _ id: ConversationID, _ by: Author, _ change: MessageChange
    ) -> Answer {
        let seq = conversations[id]?.head ?? 0
        conversations[id]?.known[by] = Known(
            seq: seq, change: change.content?.encrypted == nil ? change : nil,
            expiryMs: stampMs + limits.dedupMs)
        return .sent(seq, isDuplicate: false)
    }

    private mutating func pin(
        _ id: ConversationID, _ by: Author, _ target: UInt64, _ isRemoved: Bool
    ) -> Answer {
        let asked = MessageChange.annotate(target, .pin(isRemoved: isRemoved))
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
        guard var target = conversations[id] ?? peer.map({ direct(by.user, $0) }),
            target.present[by.user] != nil
        else { return .refused(.notFound) }
        if let refusal = refusal(of: content, in: target) { return refusal }
        if content.text.isEmpty, content.encrypted == nil { return .refused(.invalidArgument) }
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
        guard let conversation = conversations[id], let member = conversation.present[by.user]
        else { return .refused(.notFound) }
        guard conversation.readable(member).contains(target) else { return .refused(.notFound) }
        let place = Int(target) - 1
        guard case .message(let message) = conversation.entries[place].body else {
            return .refused(.invalidArgument)
        }
        if message.isErased { return .refused(.gone) }
        let isOwn = conversation.entries[place].from == by.user
        if !isErase, isOwn,
            let obstacle = obstacle(to: by.user, in: id, isReply: message.content.isHiddenReply)
        {
            return refuse(.permissionDenied, obstacle)
        }
        let isModerator = isErase && conversation.kind == .group && member.role >= .admin
        guard isOwn || isModerator else { return .refused(.permissionDenied) }
        if !isErase, let refusal = refusal(of: content, in: conversation) { return refusal }
        if content.encrypted != nil, message.content.encrypted == nil {
            return .refused(.permissionDenied)
        }
        var content = content
        if !isErase { content.media = message.content.media }
        if !isErase, content.text.isEmpty, content.encrypted == nil, content.media.isEmpty {
            return .refused(.invalidArgument)
        }
        if content.text.utf8.count > limits.textBytes { return .refused(.tooLarge) }
        rewrite(id, target, content, isErase: isErase, by: by.user, by.cid)
        return remember(id, by, asked)
    }

    /// The answer names the entry with which they left.
    private mutating func eraseAfterLeaving(
        _ id: ConversationID, _ by: Author, _ target: UInt64
    ) -> Answer {
        guard let room = conversations[id], let member = room.members[by.user],
            let leftAt = member.leftAt, room.readable(member).contains(target),
            room.entries[Int(target) - 1].from == by.user
        else { return .refused(.notFound) }
        guard case .message(let message) = room.entries[Int(target) - 1].body else {
            return .refused(.invalidArgument)
        }
        if message.isErased { return .refused(.gone) }
        rewrite(id, target, MessageContent(text: ""), isErase: true, by: by.user, by.cid)
        conversations[id]?.known[by] = Known(
            seq: leftAt, change: .erase(target), expiryMs: stampMs + limits.dedupMs)
        reached.insert(.erasedAfterLeaving)
        return .sent(leftAt, isDuplicate: true)
    }

    private mutating func eraseReported(
        _ id: ConversationID, _ seq: UInt64, _ user: UserID
    ) -> Answer {
        guard let entry = conversations[id]?.entries.first(where: { $0.seq == seq }),
            entry.from == user, case .message(let message) = entry.body
        else { return .refused(.notFound) }
        if message.isErased { return .done }
        rewrite(id, seq, MessageContent(text: ""), isErase: true, by: .server, nil)
        reached.insert(.reportedErased)
        return .done
    }

    private mutating func rewrite(
        _ id: ConversationID, _ target: UInt64, _ content: MessageContent, isErase: Bool,
        by user: UserID, _ cid: ClientMessageID?
    ) {
        let place = Int(target) - 1
        guard var conversation = conversations[id],
            case .message(var message) = conversation.entries[place].body
        else { return }
        log(&conversation, id, user: user, cid) { _ in
            isErase ? .erase(target: target) : .edit(target: target, content: content)
        }
        message.revision = conversation.head
        message.content = content
        if isErase {
            (message.isErased, message.reactedSeq) = (true, 0)
            conversation.pins.remove(target)
            for (author, known) in conversation.known {
                switch known.change {
                case .send where known.seq == target, .edit(target, _):
                    conversation.known[author]?.change = nil
                default: break
                }
            }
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
    }
}
