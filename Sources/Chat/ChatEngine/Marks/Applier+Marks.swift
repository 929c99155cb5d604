import ChatModel
import LSMTree

/// A member's marks: on the conversation, in its threads and on single mentions.
extension Applier {
    func mark(
        _ conversation: ConversationID, _ user: UserID, _ change: MarkChange
    ) throws {
        let (head, member) = try access(conversation, user)
        switch change {
        case .conversation(let delivered, let read):
            return try mark(
                conversation, user, delivered: delivered, read: read, keepsThreads: true)
        case .thread(let seq, let read, let isFollowing):
            guard
                let root = try rows.root(
                    of: seq, in: conversation, member.stretches(upTo: head.seq))
            else { throw ServiceError(.notFound, "no such message") }
            guard let thread = try rows.thread(root, in: conversation) else { break }
            let before = try ThreadMarkRow.read(
                rows, of: user, inThread: root, conversation, head.kind)
            var after = before
            after.read = max(before.read, min(isFollowing == false ? .max : read, thread.lastSeq))
            if let isFollowing {
                after.followsAfter = isFollowing ? before.followsAfter ?? head.seq : nil
            }
            if after == before { break }
            ThreadIndex(rows, conversation).put(after, of: user, in: root)
            try noteMarks(of: user, member, in: conversation, head)
        case .mention(let seq): try markMention(at: seq, of: user, member, in: conversation, head)
        }
    }

    /// Moves marks: merged by max, clamped to the head, read raises delivered.
    func mark(
        _ conversation: ConversationID, _ user: UserID, delivered: EntrySequence,
        read: EntrySequence, keepsThreads: Bool = false
    ) throws {
        var (head, member) = try access(conversation, user)
        let before = try marks(conversation, user, member)
        var after = before
        after.read = max(before.read, min(read, head.seq))
        after.delivered = max(before.delivered, min(delivered, head.seq), after.read)
        let isMoved = after != before
        let threadsRead = max(before.threadsRead, keepsThreads ? 0 : min(read, head.seq))
        if after.read != before.read {
            let isAtHead = after.read == head.seq
            after.readM =
                isAtHead ? head.m : try rows.messageNumber(conversation, at: after.read)
            let own = try ownMessages(of: user, in: conversation, head, before, upTo: after.read)
            (after.own, after.ownReplies) = (own.all, own.hidden)
        }
        if after.read != before.read || threadsRead != before.threadsRead {
            after.threads = nil
            if threadsRead < after.read, let runs = try ReplyRuns(rows, conversation),
                try runs.hasAny(after: threadsRead, upTo: after.read)
            {
                after.threads = before.threads ?? .init(read: before.read, settled: before.read)
                after.threads?.read = threadsRead
                after.threads?.changeBacklogs { $0.settled = max($0.settled, threadsRead) }
                // Before level 5, `settled` waits at a reply that still is unread.
                if level.boundsMarks || before.followed.settled == before.read {
                    try settle(&after, of: user, in: conversation, head, rechecks: false)
                }
            }
        }
        if after == before { return }
        let isShared = head.isSmall(limits) && member.program == nil
        let audience = isShared ? try audience(conversation) : nil
        if !isShared { after.turn = takeTurn(for: conversation) }
        rows.put(after, of: user, in: conversation)
        if isMoved {
            let mark = MarkView(user: user, delivered: after.delivered, read: after.read)
            events.append(.mark(conversation, mark, audience: audience))
            if isShared { noteChange(conversation, &head) }
        }
        if before.threads != nil, threadsRead > before.threadsRead {
            try noteMarks(of: user, member, in: conversation, head)
        }
    }

    /// A mention that was seen or answered no longer counts, whatever else is unread.
    func markMention(
        at seq: EntrySequence, of user: UserID, _ member: MemberRow,
        in conversation: ConversationID,
        _ head: HeadRow
    ) throws {
        let key = KeySchema.mention(conversation, user, at: seq)
        guard var mention: MentionRow = try rows.row(.conversations, key),
            try Unread(of: user, in: conversation, head, marks(conversation, user, member), rows)
                .counts(mention, at: seq)
        else { return }
        mention.isDone = true
        rows.put(.conversations, key, mention)
        try noteMarks(of: user, member, in: conversation, head)
    }

    /// Tells the member's devices, by their own settings, that their threads or mentions have other
    /// marks. Those settings reach sockets, resumes and relays already.
    private func noteMarks(
        of user: UserID, _ member: MemberRow, in conversation: ConversationID, _ head: HeadRow
    ) throws {
        var marks = try marks(conversation, user, member)
        try settle(&marks, of: user, in: conversation, head, rechecks: true)
        marks.turn = takeTurn(for: conversation)
        rows.put(marks, of: user, in: conversation)
        let key = KeySchema.ownSettings(conversation, user)
        var own = try rows.row(.conversations, key) ?? OwnSettings()
        (own.revision, own.marksRevision) = (own.revision &+ 1, own.marksRevision &+ 1)
        rows.put(.conversations, key, own)
        events.append(.own(user: user, conversation, own))
    }

    /// Moves the backlogs towards the read mark. Before level 5 they list nothing, and so end
    /// before the first reply that counts.
    private func settle(
        _ marks: inout MarkRow, of user: UserID, in conversation: ConversationID, _ head: HeadRow,
        rechecks: Bool
    ) throws {
        let unread = Unread(of: user, in: conversation, head, marks, rows)
        if level.boundsMarks {
            marks.threads = try unread.settledThreads(rechecks: rechecks)
        } else if marks.followed.settled < marks.read {
            let settled = max(marks.followed.settled, try unread.readWithThreads())
            marks.threads = .init(read: marks.threadsRead, settled: settled)
        }
    }

    /// A member's own messages above a new read mark.
    private func ownMessages(
        of user: UserID, in conversation: ConversationID, _ head: HeadRow, _ before: MarkRow,
        upTo read: EntrySequence
    ) throws -> Tally {
        if before.own == 0 || read == head.seq { return Tally() }
        let unread = Unread(of: user, in: conversation, head, before, rows)
        if level.boundsMarks {
            let expiredSeq = try RetentionRow.read(rows, conversation).textSeq
            return try unread.ownMessages(above: read, hasExpired: expiredSeq > before.read)
        }
        let isAbove = head.seq - read < read - before.read
        let seqs = isAbove ? unread.above(read) : (before.read + 1)..<(read + 1)
        let own = Tally(all: before.own, hidden: before.ownReplies)
        let rest = own - (try Tally.own(rows, of: user, in: conversation, seqs))
        return isAbove ? own - rest : rest
    }
}
