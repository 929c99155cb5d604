import Bytes
package import ChatModel
import LSMTree

/// Conversations as one of their members sees them.
extension ChatQueries {
    /// Others' marks that a whole conversation shows, and its members.
    private static var shownMax: Int { 100 }

    /// A conversation with its first members, or nil.
    package func conversation(
        _ conversation: ConversationID, asker: UserID
    ) throws -> ConversationView? {
        guard let (head, member) = try place(of: asker, in: conversation) else { return nil }
        var members: [MemberView] = []
        if member.left == nil {
            try view.scanMembers(conversation) { user, row in
                if row.left == nil {
                    members.append(MemberView(user: user, role: row.role, joinedSeq: row.joinedSeq))
                }
                return members.count < Self.shownMax
            }
        }
        let state = try changed(conversation, asker, head, member, marksMax: Self.shownMax)
        let sight = try view.sight(of: member, in: conversation, head)
        // The head's time stands still for an expiry, and for an import of older messages.
        let last = sight.hasLeft ? state.last : nil
        let times = try times(of: conversation, head)
        var whole = ConversationView(
            kind: head.kind, title: sight.title, memberCount: sight.memberCount, members: members,
            role: member.role, state: state,
            lastAtMs: last?.atMs ?? times.shown(head.lastAtMs, of: head.seq),
            isHistoryOpen: member.left == nil && head.openSince != nil, pins: try pins(in: sight))
        whole.activeAtMs = try list.activeAtMs(conversation, head, member, times)
        // Otherwise the last entry is a message that the conversation shows.
        if member.left == nil, state.last?.body.isShownMessage != true {
            whole.shownAtMs = try list.shownAtMs(conversation, head, member, times)
        }
        whole.isPastOpen = member.left == nil && head.openSince == 1
        whole.isOpen = member.left == nil && head.isOpen
        whole.isAdminsOnly = member.left == nil && head.isAdminsOnly
        whole.letsMembersReply = member.left == nil && head.letsMembersReply
        if member.left == nil, head.kind == .group {
            whole.profile = try ConversationRules.groupProfile(view, conversation)
        }
        whole.retention = try retention.retention(of: conversation)
        if state.isDeleted { whole.retention.expiredSeq = state.head }
        whole.keyEpoch = try encryption.keyEpoch(of: conversation, head, asker: asker, member)
        return whole
    }

    /// The pinned messages that somebody may read. Earlier pins are not kept, so those who left see
    /// none: the present ones would tell them what happened since.
    private func pins(in sight: Sight) throws -> [EntrySequence] {
        if sight.hasLeft { return [] }
        return try ConversationRules.pins(view, sight.conversation).filter(sight.stretches.contains)
    }

    /// The part of a conversation that changes often, or nil. One who left sees it as it was then.
    package func changed(
        _ conversation: ConversationID, asker: UserID
    ) throws -> ChangedView? {
        guard let (head, member) = try place(of: asker, in: conversation) else { return nil }
        return try changed(
            conversation, asker, head, member, marksMax: limits.smallGroupMembers)
    }

    private func changed(
        _ conversation: ConversationID, _ asker: UserID, _ head: HeadRow, _ member: MemberRow,
        marksMax: Int
    ) throws -> ChangedView {
        let sight = try view.sight(of: member, in: conversation, head)
        let (seq, m) = (sight.last, sight.m)
        let own = try view.marks(conversation, asker, member)
        var marks: [MarkView] = []
        if member.left == nil, head.isSmall(limits) {
            try prefetchMarks(in: conversation)
            try view.scanMembers(conversation) { user, row in
                if user != asker, row.left == nil, row.program == nil {
                    let mark = try view.marks(conversation, user, row)
                    marks.append(
                        MarkView(user: user, delivered: mark.delivered, read: mark.read))
                }
                return marks.count < marksMax
            }
        }
        let last =
            seq < sight.floor
            ? [] : try present([try view.existingEntry(conversation, seq).entry], to: sight)
        let times = last.isEmpty ? nil : try times(of: conversation, head)
        var state = ChangedView(
            conversation: conversation, head: seq, m: m, floor: member.floor, unread: 0,
            delivered: min(own.delivered, seq), read: min(own.read, seq), marks: marks,
            last: last.first.flatMap { times?.shown(sight.shown($0)) }, hasLeft: sight.hasLeft)
        if m > 0, state.last?.body.isShownMessage == false {
            state.lastMessage = try lastMessage(in: sight).flatMap { times?.shown($0) }
        }
        // Those who left cannot move their marks, so a count would stay for ever.
        if !sight.hasLeft {
            (state.unread, state.unreadMentions, state.threads) =
                try Unread(of: asker, in: conversation, head, own, view).counts()
        }
        state.isDeleted = try view.deletion(conversation, head) != nil
        state.own = state.isDeleted ? nil : try ownSettings(of: asker, in: conversation)
        return state
    }

    /// What a user has set for themselves; nil if nothing.
    package func ownSettings(
        of user: UserID, in conversation: ConversationID
    ) throws -> OwnSettings? {
        try view.row(.conversations, KeySchema.ownSettings(conversation, user))
    }

    /// The newest message that the conversation itself shows and that is not erased, if it is among
    /// the last 64 that it shows.
    private func lastMessage(in sight: Sight) throws -> Entry? {
        let conversation = sight.conversation
        try prefetch(in: conversation, [(sight.last - min(sight.last, 64))...sight.last]) {
            try StoredEntry.scan(view, conversation, $0) { _ in true }
        }
        let gaps = MessageGaps(view, conversation, passing: try ReplyRuns(view, conversation))
        let expiredSeq = min(try RetentionRow.read(view, conversation).textSeq, sight.last)
        var left = 64
        for var part in sight.stretches.parts(of: (expiredSeq + 1)..<(sight.last + 1)).reversed() {
            while left > 0 {
                part = part.dropping(try gaps.gap(in: part, fromEnd: true), fromEnd: true)
                guard let seq = part.last else { break }
                part = part.lowerBound..<seq
                let entry = try view.existingEntry(conversation, seq).entry
                if sight.shown(entry).body.isShownMessage { return entry }
                left -= 1
            }
        }
        return nil
    }

    /// Whether a user is a member now.
    package func isMember(_ user: UserID, of conversation: ConversationID) throws -> Bool {
        try view.member(conversation, user) != nil
    }

    /// The present members, or nil when there is no such conversation. Costs a read of all.
    package func audience(of conversation: ConversationID) throws -> Audience? {
        guard try view.head(conversation) != nil else { return nil }
        return try view.audience(conversation)
    }

    /// Part of the members, ascending by id; nil for strangers and those who left.
    package func members(
        of conversation: ConversationID, asker: UserID, cursor: String? = nil, limit: Int? = nil
    ) throws -> ListView<MemberView>? {
        guard try isMember(asker, of: conversation) else { return nil }
        return try list(conversation, cursor, limit) { user, row in
            MemberView(user: user, role: row.role, joinedSeq: row.joinedSeq)
        }
    }

    /// Part of the marks, the asker's own among them, ascending by user; in a large group only the
    /// asker's own. Nil for strangers and those who left.
    package func marks(
        of conversation: ConversationID, asker: UserID, cursor: String? = nil, limit: Int? = nil
    ) throws -> ListView<MarkView>? {
        guard let (head, member) = try place(of: asker, in: conversation), member.left == nil
        else { return nil }
        func mark(of user: UserID, _ row: MemberRow) throws -> MarkView {
            let mark = try view.marks(conversation, user, row)
            return MarkView(user: user, delivered: mark.delivered, read: mark.read)
        }
        guard head.isSmall(limits) else {
            return ListView(items: [try mark(of: asker, member)], cursor: nil)
        }
        try prefetchMarks(in: conversation)
        return try list(conversation, cursor, limit) { user, row in
            row.program == nil || user == asker ? try mark(of: user, row) : nil
        }
    }

    /// A page over the present members that have an item; the cursor is the first user of the next
    /// page.
    private func list<Item>(
        _ conversation: ConversationID, _ cursor: String?, _ limit: Int?,
        _ item: (UserID, MemberRow) throws -> Item?
    ) throws -> ListView<Item> {
        var first: UserID?
        if let cursor {
            first = UserID(cursor)
            if first == nil { throw ServiceError.invalid("cursor", "is not one of ours") }
        }
        let count = clamp(limit)
        var items: [Item] = []
        var next: UserID?
        try view.scanMembers(conversation, from: first) { user, row in
            guard row.left == nil, let found = try item(user, row) else { return true }
            if items.count == count {
                next = user
                return false
            }
            items.append(found)
            return true
        }
        return ListView(items: items, cursor: next?.description)
    }

    /// The rows of one who is or was a member.
    func place(
        of user: UserID, in conversation: ConversationID
    ) throws -> (HeadRow, MemberRow)? {
        try view.place(of: user, in: conversation)
    }

    func clamp(_ limit: Int?) -> Int {
        min(max(limit ?? limits.pageDefault, 1), limits.pageMax)
    }
}

extension EntryBody {
    fileprivate var isShownMessage: Bool {
        guard case .message(let message) = self else { return false }
        return !message.isErased && !message.content.isHiddenReply
    }
}

extension ConversationRules {
    /// All pinned messages, ascending.
    static func pins(_ view: some RowView, _ conversation: ConversationID) throws -> [EntrySequence]
    {
        var pins: [EntrySequence] = []
        try view.scan(.conversations, prefix: KeySchema.pins(conversation)) { rest, _ in
            if let seq = OrderedKey.integer(UInt64.self, in: rest, at: 0) { pins.append(seq) }
            return true
        }
        return pins
    }
}
