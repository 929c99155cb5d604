import ChatModel
import LSMTree

/// The time by which a conversation is ordered in a member's list.
extension ListQueries {
    /// The time of the newest message or of the member's joining, whichever is later. For a former
    /// member, it is the time when they left.
    ///
    /// For a present member it is never later than the head's time. So a list can pass over most
    /// conversations without reading their entries.
    func activeAtMs(
        _ conversation: ConversationID, _ head: HeadRow, _ member: MemberRow, _ times: ShownTimes
    ) throws -> Milliseconds {
        func time(of seq: EntrySequence) throws -> Milliseconds {
            times.shown(try view.existingEntry(conversation, seq).entry.atMs, of: seq)
        }
        if let left = member.left { return try time(of: left.seq) }
        let headMs = times.shown(head.lastAtMs, of: head.seq)
        guard head.seq >= member.joinedSeq else { return headMs }
        try prefetchActivity(conversation, head, member)
        let newest = try ListRow.newestMessage(view, conversation, head)
        let messageMs = newest.map { times.shown($0.atMs, of: $0.seq) } ?? 0
        if messageMs >= headMs { return headMs }
        return min(max(messageMs, try time(of: member.joinedSeq)), headMs)
    }

    /// A present member's time without the hidden replies, by which a client that shows threads
    /// orders its list. Nil unless the newest message is such a reply.
    func shownAtMs(
        _ conversation: ConversationID, _ head: HeadRow, _ member: MemberRow, _ times: ShownTimes
    ) throws -> Milliseconds? {
        guard let runs = try ReplyRuns(view, conversation),
            let newest = try ListRow.newestMessage(view, conversation, head),
            newest.seq > member.joinedSeq,
            let run = try runs.runs(in: newest.seq..<newest.seq + 1, isReversed: true, limit: 1)
                .first
        else { return nil }
        let expiredSeq = try RetentionRow.read(view, conversation).textSeq
        let start = min(max(member.joinedSeq, expiredSeq), newest.seq)
        let gap = try MessageGaps(view, conversation, passing: runs)
            .gap(in: (start + 1)..<max(start + 1, run.seqs.lowerBound), fromEnd: true)
        // An imported message may be older than the member's joining.
        return try [member.joinedSeq, gap.lowerBound - 1].filter { $0 > 0 }.map {
            times.shown(try view.existingEntry(conversation, $0).entry.atMs, of: $0)
        }.max()
    }

    /// Fetches the entries among which the search for the last message nearly always ends.
    private func prefetchActivity(
        _ conversation: ConversationID, _ head: HeadRow, _ member: MemberRow
    ) throws {
        if chat.isLocal(conversation.slot) { return }
        if case .message = try view.existingEntry(conversation, head.seq).entry.body { return }
        try chat.prefetch([
            (head.seq - min(head.seq, 64))...head.seq, member.joinedSeq...member.joinedSeq,
        ]) {
            try StoredEntry.scan(view, conversation, $0) { _ in true }
        }
    }
}

extension ListRow {
    /// The last message, erased or not, and its time. An import of older messages does not take
    /// that time back.
    static func newestMessage(
        _ view: some RowView,
        _ conversation: ConversationID, _ head: HeadRow
    ) throws -> (seq: EntrySequence, atMs: Milliseconds)? {
        guard head.m > 0 else { return nil }
        var entry = try view.existingEntry(conversation, head.seq).entry
        if case .message = entry.body {
            if entry.atMs == head.lastAtMs { return (entry.seq, entry.atMs) }
        } else {
            let gap = try MessageGaps(view, conversation)
                .gap(in: (head.m + 1)..<(head.seq + 1), fromEnd: true)
            entry = try view.existingEntry(conversation, gap.lowerBound - 1).entry
        }
        let imports: ImportsRow? = try view.row(.conversations, KeySchema.imports(conversation))
        guard let imports, imports.lastSeq == entry.seq else { return (entry.seq, entry.atMs) }
        return (entry.seq, max(entry.atMs, imports.latestAtMs))
    }
}
