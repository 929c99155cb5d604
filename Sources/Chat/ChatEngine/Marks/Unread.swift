import ChatModel
import LSMTree

/// What a present member has not read. Nothing is counted when a message is written: all counts
/// follow from the member's marks and from the rows above them.
///
/// All counts are exact, but those of replies and mentions stop at ``ThreadView/countMax``. See
/// docs/decisions/0068-threads.md.
///
/// Some work grows with what lies above the marks. A count walks over the threads and mentions that
/// were read above ``Backlog/settled``, and over the shown replies of a block that mixes many
/// threads. A list of unread threads reads all unread mentions, and a thread's count passes over
/// the member's own replies above its mark. A mark that jumps far, and a count behind expired
/// messages, search the entries for the member's own unread messages.
struct Unread<View: RowView> {
    let view: View
    let conversation: ConversationID
    let head: HeadRow
    let user: UserID
    let marks: MarkRow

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
        let runs = try ReplyRuns(view, conversation)
        let messages = try messages(runs)
        let shown = messages.all - min(messages.all, messages.hidden)
        let named = UInt64(try mentions(in: above(marks.read), .conversation).count)
        guard runs != nil else { return (messages.all, named, nil) }
        let namedAbove = UInt64(try mentions(in: above(marks.read), .threads).count)
        let namedBelow = UInt64(try mentions(in: 0..<marks.read + 1, .threads).count)
        let replies = try followedThreads(countsReplies: true).reduce(0) { $0 + $1.count }
        var counts = ThreadCounts()
        counts.unread = shown > 0 ? shown - min(shown, try leftToThreads()) : 0
        counts.unreadMentions = named
        counts.unreadReplyMentions = min(namedAbove + namedBelow, ThreadView.countMax)
        counts.unreadReplies = min(replies, ThreadView.countMax)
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

    /// The member's own messages above a seq that is not below their read mark. It searches both
    /// sides of that seq by turns, from their far ends, until one side is done or all are found.
    ///
    /// - Parameter hasExpired: entries below the seq may be gone, so that side tells nothing.
    func ownMessages(above seq: EntrySequence, hasExpired: Bool) throws -> Tally {
        let (own, step) = (Tally(all: marks.own, hidden: marks.ownReplies), 256)
        var (lower, upper) = ((marks.read + 1)..<(seq + 1), above(seq))
        var (passed, found) = (Tally(), Tally())
        func search(_ seqs: inout Range<EntrySequence>, fromEnd: Bool) throws -> Tally {
            let part = seqs.first(step, fromEnd: fromEnd)
            seqs = seqs.dropping(part, fromEnd: fromEnd)
            return try Tally.own(view, of: user, in: conversation, part)
        }
        while !upper.isEmpty, passed.all + found.all < own.all {
            if !hasExpired, upper.count > min(step, lower.count) {
                passed = try passed + search(&lower, fromEnd: false)
                if lower.isEmpty { return own - passed }
            }
            found = try found + search(&upper, fromEnd: true)
        }
        return found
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
            own = try ownMessages(above: read, hasExpired: true)
        }
        let hidden = try runs?.count(after: read, upTo: head.seq) ?? 0
        let others = Tally(all: head.m - readM, hidden: hidden) - own
        return try others
            - Uncounted(view, conversation).count(
                in: above(read), besides: user, hasOwn: own.all > 0, others.hidden > 0 ? runs : nil)
    }
}
