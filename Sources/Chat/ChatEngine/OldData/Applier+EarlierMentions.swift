import ChatModel
import LSMTree

/// Indexes the mentions that levels 1 and 2 have stored.
extension Applier {
    /// Indexes messages of earlier levels for those who have not read them. It reads each message
    /// anew, so it may come late or twice.
    func indexEarlier(_ seqs: [EntrySequence], in conversation: ConversationID) throws {
        guard let head = try rows.head(conversation) else { return }
        var users: Set<UserID> = []
        for seq in seqs {
            guard let entry = try rows.entry(conversation, seq)?.entry else { continue }
            let lacking = try MentionRow.unindexed(rows, entry)
            try index(lacking, mentionedIn: entry, by: seq)
            users.formUnion(lacking)
        }
        for user in users.sorted() {
            try noteOwnChange(conversation, user)
            events.append(.listed(user: user, conversation, head: head.seq))
        }
    }

    /// A cursor that has reached the end stays there, whatever a former leader proposes.
    func move(_ cursor: MentionCursor) throws {
        guard try MentionRow.mentionCursor(rows, of: shard) != .end else { return }
        rows.put(.meta, ShardTable.mentionCursor.key(in: shard), cursor)
    }
}
