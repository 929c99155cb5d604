package import ChatModel
import LSMTree

/// The search for unread mentions from before the index, which goes once through each shard.
extension OldDataQueries {
    /// One step reads about so many rows, and one command writes about so many.
    private static var stepRowsMax: Int { 20_000 }
    private static var commandRowsMax: Int { 1_000 }

    /// The commands of the next step, of which the last moves the cursor; none after the end.
    package func nextMentionStep(in slots: ClosedRange<Slot>) throws -> [Command] {
        let shard = chat.shard(slots.lowerBound)
        var cursor = try MentionRow.mentionCursor(view, of: shard) ?? .start
        guard cursor != .end else { return [] }
        var commands: [Command] = []
        var rowsLeft = Self.stepRowsMax
        while rowsLeft > 0, cursor != .end {
            switch cursor {
            case .within(let conversation, let seq):
                commands += try search(conversation, after: seq, &cursor, &rowsLeft)
            case .start, .behind, .end:
                let next = try chat.list.conversations(
                    in: slots, after: cursor.conversation, limit: 1
                ).first
                cursor =
                    try next.map { .within($0, after: try leastRead(in: $0, &rowsLeft)) } ?? .end
            }
        }
        return commands + [.people(.moveMentionCursor(slots.lowerBound, cursor))]
    }

    /// The seq up to which all people in a conversation have read.
    private func leastRead(in conversation: ConversationID, _ rowsLeft: inout Int) throws
        -> EntrySequence
    {
        var least = try view.head(conversation)?.seq ?? 0
        rowsLeft -= 10
        try view.scanMembers(conversation) { user, member in
            rowsLeft -= 2
            if member.left == nil, member.program == nil {
                least = min(least, try view.marks(conversation, user, member).read)
            }
            return least > 0
        }
        return least
    }

    private func search(
        _ conversation: ConversationID, after seq: EntrySequence, _ cursor: inout MentionCursor,
        _ rowsLeft: inout Int
    ) throws -> [Command] {
        var (seqs, rowCount): ([EntrySequence], Int) = ([], 0)
        cursor = .behind(conversation)
        try view.scan(
            .entries, from: KeySchema.entry(conversation, seq &+ 1),
            to: KeySchema.entry(conversation, .max), isReversed: false
        ) { key, value in
            let entry = try view.decode(.entries, [UInt8](key)) {
                try StoredEntry(key: key, value: value).entry
            }
            let count = try MentionRow.unindexed(view, entry).count
            if count > 0 { seqs.append(entry.seq) }
            rowCount += count
            rowsLeft -= 1
            if case .message(let message) = entry.body {
                rowsLeft -= 3 * message.content.mentions.count
            }
            if rowsLeft > 0, rowCount < Self.commandRowsMax { return true }
            cursor = .within(conversation, after: entry.seq)
            return false
        }
        return seqs.isEmpty ? [] : [.people(.indexMentions(conversation, seqs))]
    }
}
