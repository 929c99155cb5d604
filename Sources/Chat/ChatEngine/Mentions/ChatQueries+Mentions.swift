import Bytes
package import ChatModel
import LSMTree

/// The messages that name or answer a member. Only their rows in the index are read.
extension ChatQueries {
    /// A page of a member's mentions, ascending; nil for strangers. Without an anchor it begins
    /// with the oldest that is unread. Those who have left have none.
    package func mentions(
        in conversation: ConversationID, asker: UserID, anchor: PageAnchor? = nil, limit: Int? = nil
    ) throws -> PageView? {
        guard let (head, member) = try place(of: asker, in: conversation) else { return nil }
        let sight = try view.sight(of: member, in: conversation, head)
        func find(_ seqs: Range<EntrySequence>, isReversed: Bool, _ count: Int) throws
            -> [EntrySequence]
        {
            var found: [EntrySequence] = []
            guard !sight.hasLeft else { return found }
            try scanMentions(of: asker, in: conversation, seqs, isReversed: isReversed) { seq in
                if sight.stretches.contains(seq) { found.append(seq) }
                return found.count < count
            }
            return found
        }
        let end = head.seq + 1
        let (edge, isReversed): (EntrySequence, Bool) =
            switch anchor {
            case nil: (try view.marks(conversation, asker, member).read + 1, false)
            case .after(let seq): (min(seq, head.seq) + 1, false)
            case .before(let seq): (min(seq, end), true)
            case .newest: (end, true)
            case .around: throw ServiceError(.invalidArgument, "around: use before or after")
            }
        let (below, above, count) = (0..<edge, min(edge, end)..<end, clamp(limit))
        let found = try find(isReversed ? below : above, isReversed: isReversed, count + 1)
        let isBehind = try !find(isReversed ? above : below, isReversed: !isReversed, 1).isEmpty
        let (hasMore, times) = (found.count > count, try times(of: conversation, head))
        try prefetch(in: conversation, found.prefix(count)) { try view.entry(conversation, $0) }
        // A reply from before level 3 leaves its row behind if its original was dropped first.
        let entries = try found.prefix(count).sorted().compactMap { seq -> Entry? in
            let entry = try view.existingEntry(conversation, seq).entry
            if case .message(let message) = entry.body, message.isErased { return nil }
            return times.shown(entry)
        }
        return PageView(
            conversation: conversation, entries: entries, hasMore: hasMore,
            hasMoreBefore: isReversed ? hasMore : isBehind,
            hasMoreAfter: isReversed ? isBehind : hasMore, floor: sight.floor)
    }

    /// How many mentions of a present member lie above their read mark.
    func unreadMentions(
        of user: UserID, in conversation: ConversationID, _ head: HeadRow, _ marks: MarkRow
    ) throws -> UInt64 {
        guard marks.readM < head.m, marks.read < head.seq else { return 0 }
        var count: UInt64 = 0
        try scanMentions(of: user, in: conversation, (marks.read + 1)..<(head.seq + 1)) { _ in
            count += 1
            return true
        }
        return count
    }

    /// The entry that made a message mention a user: the message itself, or an edit of it.
    func mentioningEntry(
        of user: UserID, in conversation: ConversationID, at seq: EntrySequence
    ) throws -> EntrySequence? {
        try view.row(.conversations, KeySchema.mention(conversation, user, at: seq))
    }

    private func scanMentions(
        of user: UserID, in conversation: ConversationID, _ seqs: Range<EntrySequence>,
        isReversed: Bool = false, _ body: (EntrySequence) -> Bool
    ) throws {
        if seqs.isEmpty { return }
        try view.scan(
            .conversations, from: KeySchema.mention(conversation, user, at: seqs.lowerBound),
            to: KeySchema.mention(conversation, user, at: seqs.upperBound), isReversed: isReversed
        ) { key, _ in
            OrderedKey.integer(UInt64.self, in: key, at: key.count - 8).map(body) ?? true
        }
    }
}
