import Bytes
package import ChatModel
import LSMTree

/// The messages that name or answer a member. Only their rows in the index are read.
package struct MentionQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// A page of a member's mentions, ascending; nil for strangers. Without an anchor it begins
    /// with the oldest above the read mark. Those who have left have none.
    ///
    /// - Parameter areUnread: only those that still count, also in threads below the read mark.
    package func mentions(
        in conversation: ConversationID, asker: UserID, anchor: PageAnchor? = nil,
        limit: Int? = nil,
        areUnread: Bool = false
    ) throws -> PageView? {
        guard let (head, member) = try chat.place(of: asker, in: conversation) else { return nil }
        if case .around = anchor {
            throw ServiceError.invalid("around", "use before or after")
        }
        let sight = try view.sight(of: member, in: conversation, head)
        let marks = try view.marks(conversation, asker, member)
        let unread = Unread(of: asker, in: conversation, head, marks, view)
        let (start, count) = (anchor ?? .after(areUnread ? 0 : marks.read), chat.clamp(limit))
        let part = try SparsePage(start, upTo: head.seq, count: count) { seqs, isReversed, count in
            if sight.hasLeft { return [] }
            if areUnread {
                return try unread.mentions(
                    in: seqs, .anywhere, isReversed: isReversed, count: count
                )
                .map(\.seq)
            }
            let parts = sight.stretches.parts(of: seqs)
            var found: [EntrySequence] = []
            for part in isReversed ? parts.reversed() : parts where found.count < count {
                found += try view.seqs(
                    in: part, keyed: { KeySchema.mention(conversation, asker, at: $0) },
                    isReversed: isReversed, limit: count - found.count)
            }
            return found
        }
        let (seqs, times) = (part.spans.flatMap(\.self), try chat.times(of: conversation, head))
        try chat.prefetch(in: conversation, seqs) { try view.entry(conversation, $0) }
        // A reply from before level 3 leaves its row behind if its original was dropped first.
        let entries = try seqs.compactMap { seq -> Entry? in
            let entry = try view.existingEntry(conversation, seq).entry
            if case .message(let message) = entry.body, message.isErased { return nil }
            return times.shown(entry)
        }
        var page = part.page(of: entries, sight)
        try chat.prefetch(in: conversation, areUnread ? [] : seqs, unread.isMentioned)
        page.unread = try entries.map(\.seq).filter { try areUnread || unread.isMentioned(at: $0) }
        return page
    }

    /// The entry that made a message mention a user: the message itself, or an edit of it.
    func mentioningEntry(
        of user: UserID, in conversation: ConversationID, at seq: EntrySequence
    ) throws -> EntrySequence? {
        try view.row(
            .conversations, KeySchema.mention(conversation, user, at: seq), MentionRow.self)?
            .sinceSeq
    }
}
