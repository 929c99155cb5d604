import ChatModel
import LSMTree

/// What a present member has not read. Nothing is counted when a message is written: all counts
/// follow from the member's marks and from the rows above them.
///
/// No walk is longer than ``looksMax`` rows. If one ends before it knows its count, what it has not
/// seen is taken for unread, so a count may be too high but never too low. See
/// docs/decisions/0068-threads.md.
struct Unread<View: RowView> {
    let view: View
    let conversation: ConversationID
    let head: HeadRow
    let user: UserID
    let marks: MarkRow
    let looksMax: Int

    init(
        of user: UserID, in conversation: ConversationID, _ head: HeadRow, _ marks: MarkRow,
        _ view: View, looksMax: Int = 1_000
    ) {
        (self.view, self.conversation, self.head) = (view, conversation, head)
        (self.user, self.marks, self.looksMax) = (user, marks, looksMax)
    }

    /// The counts that treat replies like any message, for clients that know no threads; and those
    /// with the threads apart, if a reply may bear on them.
    func counts() throws -> (messages: UInt64, mentions: UInt64, threads: ThreadCounts?) {
        guard marks.readM < head.m || marks.threads != nil else { return (0, 0, nil) }
        let runs = try ReplyRuns(view, conversation)
        let messages = try messages(runs)
        let shown = messages.all - min(messages.all, messages.hidden)
        let named = try mentions(in: above(marks.read), .conversation).count(among: shown)
        guard let runs else { return (messages.all, named, nil) }
        let unsettled = try runs.count(after: marks.settled, upTo: marks.read)
        let namedAbove = try mentions(in: above(marks.read), .threads).count(among: messages.hidden)
        let namedBelow = try mentions(in: 0..<marks.read + 1, .threads).count(among: unsettled)
        var counts = ThreadCounts()
        counts.unread = shown - min(shown, try leftToThreads())
        counts.unreadMentions = named
        counts.unreadReplyMentions = min(namedAbove + namedBelow, ThreadView.countMax)
        counts.unreadReplies = try followedThreads(countsReplies: true)
            .count(among: messages.all + unsettled)
        counts.read = marks.threadsRead
        return (messages.all, min(named + namedAbove, ThreadView.countMax), counts)
    }

    /// Whether the member's marks lie below a message. One that stands in a thread and in the
    /// conversation is read in either place.
    func isAhead(_ seq: EntrySequence, in thread: ThreadLink?) throws -> Bool {
        guard let thread else { return seq > marks.read }
        return try seq > (thread.isAlsoInConversation ? marks.read : marks.threadsRead)
            && seq > mark(in: thread.root).read
    }

    func above(_ seq: EntrySequence) -> Range<EntrySequence> {
        (min(seq, head.seq) + 1)..<(head.seq + 1)
    }

    /// Messages above the mark that are still there to be read, and are neither the member's own
    /// nor imported history.
    private func messages(_ runs: ReplyRuns<View>?) throws -> Tally {
        guard head.m > marks.readM, head.m - marks.readM > marks.own else { return Tally() }
        var (read, readM) = (marks.read, marks.readM)
        var own = Tally(all: marks.own, hidden: marks.ownReplies)
        let expired = try RetentionRow.read(view, conversation)
        if expired.textSeq > read {
            guard expired.textSeq < head.seq, expired.textM < head.m else { return Tally() }
            (read, readM) = (expired.textSeq, expired.textM)
            // Far behind, the count may be too low by own messages that have expired.
            if own.all > 0, head.seq - read <= Tally.ownEntriesMax {
                own = try Tally.own(view, of: user, in: conversation, (read + 1)...head.seq)
            }
        }
        let hidden = try runs?.count(after: read, upTo: head.seq) ?? 0
        let others = Tally(all: head.m - readM, hidden: hidden) - own
        return try others
            - Uncounted(view, conversation).count(
                in: above(read), besides: user, hasOwn: own.all > 0, others.hidden > 0 ? runs : nil)
    }

    /// Others' replies above the mark that the conversation shows, but does not count: they were
    /// read in their threads, or count there because the member follows.
    private func leftToThreads() throws -> UInt64 {
        var shown: [(seq: EntrySequence, root: EntrySequence)] = []
        try view.scan(above(marks.read), keyed: { KeySchema.shownReply(conversation, $0) }) {
            shown.append(($0, $1))
            return shown.count < looksMax
        }
        var known: [EntrySequence: ThreadMarkRow] = [:]
        func isLeft(_ reply: (seq: EntrySequence, root: EntrySequence)) throws -> Bool {
            let mark = try known[reply.root] ?? mark(in: reply.root)
            known[reply.root] = mark
            return try (reply.seq <= mark.read || reply.seq > mark.followsAfter ?? .max)
                && isNews(reply.seq, in: reply.root)
        }
        try view.prefetch(shown, isLeft)
        return UInt64(try shown.count(where: isLeft))
    }
}
