import Bytes
import ChatModel
import LSMTree

/// What a present member has not read. Nothing is counted when a message is written: all counts
/// follow from the member's marks and from the rows above them.
struct Unread<View: RowView> {
    /// The unread replies that count in a thread, and not in the conversation.
    struct Replies {
        let root: EntrySequence
        var count: UInt64 = 0
        var first: EntrySequence = .max
    }

    /// With more threads than this in motion, the member's own list of threads is the shorter way.
    private static var activeThreadsMax: Int { 64 }

    private let view: View
    private let conversation: ConversationID
    private let head: HeadRow
    private let user: UserID
    private let marks: MarkRow

    init(
        of user: UserID, in conversation: ConversationID, _ head: HeadRow, _ marks: MarkRow,
        _ view: View
    ) {
        (self.view, self.conversation, self.head) = (view, conversation, head)
        (self.user, self.marks) = (user, marks)
    }

    /// The counts that treat replies like any message, for clients that know no threads; and those
    /// with the threads apart, if a reply may bear on them.
    func counts() throws -> (messages: UInt64, mentions: UInt64, threads: ThreadCounts?) {
        guard marks.readM < head.m || marks.threads != nil else { return (0, 0, nil) }
        let (runs, mentions) = (try ReplyRuns(view, conversation), try mentions())
        let messages = try messages(runs)
        let above = UInt64(mentions.count { $0.seq > marks.read })
        guard runs != nil else { return (messages.all, above, nil) }
        var counts = ThreadCounts()
        counts.unread = messages.all - min(messages.all, messages.hidden + (try leftToThreads()))
        counts.unreadReplyMentions = UInt64(mentions.count { $0.row.hiddenIn != nil })
        counts.unreadMentions = UInt64(mentions.count) - counts.unreadReplyMentions
        counts.unreadReplies = try followedReplies().reduce(0) { $0 + $1.count }
        counts.read = marks.threadsRead
        return (messages.all, above, counts)
    }

    /// Whether the member's marks lie below a message. One that stands in a thread and in the
    /// conversation is read in either place.
    func isAhead(_ seq: EntrySequence, in thread: ThreadLink?) throws -> Bool {
        guard let thread else { return seq > marks.read }
        return try seq > (thread.isAlsoInConversation ? marks.read : marks.threadsRead)
            && seq > mark(in: thread.root).read
    }

    /// The oldest reply that counts in its thread, because it is followed or names the member.
    func firstReply() throws -> EntrySequence? {
        // One reply that stays unread must not make each call look at all threads since.
        if try isCounted(hiddenReply: marks.settled + 1) { return marks.settled + 1 }
        let named = try mentions().first { $0.row.hiddenIn != nil }?.seq
        return (try followedReplies().map(\.first) + [named].compactMap(\.self)).min()
    }

    private func isCounted(hiddenReply seq: EntrySequence) throws -> Bool {
        guard let body = try view.entry(conversation, seq)?.entry.body, body.isHiddenReply,
            let root = body.thread?.root
        else { return false }
        let mark = try mark(in: root)
        if mark.followsAfter != nil, try replies(in: root, mark).first == seq { return true }
        let mention: MentionRow? = try view.row(
            .conversations, KeySchema.mention(conversation, user, at: seq))
        return try mention.map { try counts($0, at: seq) } ?? false
    }

    // MARK: Messages

    /// Messages above the mark that are still there to be read, and are neither the member's own
    /// nor imported history; and how many of those are hidden replies.
    private func messages(_ runs: ReplyRuns<View>?) throws -> (all: UInt64, hidden: UInt64) {
        guard head.m > marks.readM, head.m - marks.readM > marks.own else { return (0, 0) }
        var (read, readM) = (marks.read, marks.readM)
        var own = OwnMessages(all: marks.own, hidden: marks.ownReplies)
        let expired = try RetentionRow.read(view, conversation)
        if expired.textSeq > read {
            guard expired.textSeq < head.seq, expired.textM < head.m else { return (0, 0) }
            (read, readM) = (expired.textSeq, expired.textM)
            // Far behind, the count may be too low by own messages that have expired.
            if own.all > 0, head.seq - read <= 1_000 {
                own = try OwnMessages.count(view, of: user, in: conversation, (read + 1)...head.seq)
            }
        }
        var all = head.m - readM - min(own.all, head.m - readM)
        var hidden = try runs?.count(after: read, upTo: head.seq) ?? 0
        hidden -= min(own.hidden, hidden)
        // No message has both rows.
        for key in [KeySchema.erased, KeySchema.history] where all > 0 {
            try view.scan(above(read), keyed: { key(conversation, $0) }) { (seq, sender: UserID) in
                guard sender != user else { return true }
                all -= 1
                if hidden > 0, try runs?.contains(seq) == true { hidden -= 1 }
                return all > 0
            }
        }
        return (all, hidden)
    }

    /// Others' replies above the mark that the conversation shows, but does not count: they were
    /// read in their threads, or count there because the member follows.
    private func leftToThreads() throws -> UInt64 {
        var shown: [(seq: EntrySequence, root: EntrySequence)] = []
        try view.scan(above(marks.read), keyed: { KeySchema.shownReply(conversation, $0) }) {
            shown.append(($0, $1))
            return true
        }
        func isLeft(_ reply: (seq: EntrySequence, root: EntrySequence)) throws -> Bool {
            let mark = try mark(in: reply.root)
            guard reply.seq <= mark.read || reply.seq > mark.followsAfter ?? .max,
                let row: ReplyRow = try view.row(
                    .conversations, KeySchema.reply(conversation, reply.root, reply.seq))
            else { return false }
            return row.sender != user && !row.isImported
        }
        try view.prefetch(shown, isLeft)
        return UInt64(try shown.count(where: isLeft))
    }

    // MARK: Mentions

    /// The mentions that count, ascending.
    func mentions() throws -> [(seq: EntrySequence, row: MentionRow)] {
        var found: [(seq: EntrySequence, row: MentionRow)] = []
        try view.scan(
            above(marks.settled), keyed: { KeySchema.mention(conversation, user, at: $0) }
        ) {
            found.append(($0, $1))
            return true
        }
        try view.prefetch(found) { try counts($0.row, at: $0.seq) }
        return try found.filter { try counts($0.row, at: $0.seq) }
    }

    func counts(_ mention: MentionRow, at seq: EntrySequence) throws -> Bool {
        try !mention.isDone && isAhead(seq, in: mention.thread)
    }

    // MARK: Threads

    func mark(in root: EntrySequence) throws -> ThreadMarkRow {
        try ThreadMarkRow.read(view, of: user, inThread: root, conversation, head.kind)
    }

    /// How far a thread is read, by its own mark or by that of all threads.
    func read(_ mark: ThreadMarkRow) -> EntrySequence { max(marks.threadsRead, mark.read) }

    func replies(in root: EntrySequence, _ mark: ThreadMarkRow) throws -> Replies {
        var replies = Replies(root: root)
        let seqs = above(max(read(mark), mark.followsAfter ?? 0))
        try view.scanReplies(to: root, in: conversation, [seqs]) { seq, row in
            guard row.sender != user, !row.isImported,
                !row.isAlsoInConversation || (mark.followsAfter != nil && seq > marks.read)
            else { return true }
            (replies.count, replies.first) = (replies.count + 1, min(replies.first, seq))
            return replies.count < ThreadView.unreadMax
        }
        return replies
    }

    /// The followed threads that have unread replies.
    func followedReplies() throws -> [Replies] {
        func find(_ root: EntrySequence) throws -> Replies? {
            let mark = try mark(in: root)
            return mark.followsAfter == nil ? nil : try replies(in: root, mark)
        }
        let roots = try candidates()
        try view.prefetch(roots, find)
        return try roots.compactMap(find).filter { $0.count > 0 }
    }

    /// The threads with a reply above what is settled, or else all that the member follows.
    private func candidates() throws -> [EntrySequence] {
        let limit = head.kind == .direct ? Int.max : Self.activeThreadsMax
        var roots: [EntrySequence] = []
        try view.scan(above(marks.settled), keyed: { KeySchema.activeThread(conversation, at: $0) })
        {
            (_, root: EntrySequence) in
            roots.append(root)
            return roots.count <= limit
        }
        guard roots.count > limit else { return roots }
        roots = []
        try view.scan(.conversations, prefix: KeySchema.followed(conversation, user)) { rest, _ in
            if let root = OrderedKey.integer(UInt64.self, in: rest, at: 0) { roots.append(root) }
            return true
        }
        return roots
    }

    private func above(_ seq: EntrySequence) -> Range<EntrySequence> {
        (min(seq, head.seq) + 1)..<(head.seq + 1)
    }
}
