import Bytes
import ChatModel
import LSMTree

/// The index of mentions: one row for each member whom a message names or answers. A message that
/// does neither writes nothing here.
///
/// Nothing is counted. The unread mentions are the rows above a member's read mark, so reading,
/// leaving and returning need not touch the index. See docs/engine/chat.md.
extension Applier {
    /// Notes that the entry `seq` has made a message mention these users. Programs never read, and
    /// those who join later begin above it.
    func index(_ users: [UserID], mentionedIn message: Entry, by seq: EntrySequence) throws {
        let (conversation, row) = (
            message.conversation, MentionRow(sinceSeq: seq, thread: message.body.thread)
        )
        for user in users {
            guard let member = try rows.member(conversation, user), member.program == nil
            else { continue }
            rows.put(.conversations, KeySchema.mention(conversation, user, at: message.seq), row)
            guard seq > message.seq, row.hiddenIn != nil else { continue }
            // An edit can make a reply count that was settled.
            var marks = try marks(conversation, user, member)
            guard marks.threadsRead < message.seq, message.seq <= marks.mentions.settled
            else { continue }
            marks.threads?.mentions.settled = message.seq - 1
            marks.threads?.mentions.left.removeAll { $0 >= message.seq }
            if !level.boundsMarks { marks.threads?.followed.settled = message.seq - 1 }
            rows.put(marks, of: user, in: conversation)
        }
    }

    /// Brings the index from what a message said to what it says now; nil: it is erased. Returns
    /// the users whom it did not mention before.
    @discardableResult
    func reindex(_ entry: Entry, from old: Message, to new: Message?) throws -> [UserID] {
        if self.old.lacksMentionIndex { return [] }
        let before = try MentionRow.mentioned(rows, in: entry, old)
        let after = try new.map { try MentionRow.mentioned(rows, in: entry, $0) } ?? []
        for user in before where after.sortedIndex(of: user) == nil {
            rows.delete(.conversations, KeySchema.mention(entry.conversation, user, at: entry.seq))
        }
        let added = after.filter { before.sortedIndex(of: $0) == nil }
        try index(added, mentionedIn: entry, by: new?.revision ?? entry.seq)
        return added
    }
}

extension MentionRow {
    /// The users whom a message names or answers, ascending, without its sender. A reply from
    /// before level 3 does not say whom it answers, so its original is read. A reply to the
    /// root of a thread mentions nobody, since its author follows instead.
    static func mentioned(_ view: some RowView, in entry: Entry, _ message: Message) throws
        -> [UserID]
    {
        var users = message.content.mentions
        if let user = message.replyToUser {
            users.append(user)
        } else if !message.content.isInThread, let seq = message.content.replyTo,
            let original = try view.entry(entry.conversation, seq)?.entry,
            case .message = original.body
        {
            users.append(original.from)
        }
        return users.isEmpty ? [] : Set(users).subtracting([entry.from]).sorted()
    }

    /// The people whom an entry mentions, who have not read it, and who lack its row.
    static func unindexed(_ view: some RowView, _ entry: Entry) throws -> [UserID] {
        guard case .message(let message) = entry.body else { return [] }
        let (conversation, seq) = (entry.conversation, entry.seq)
        let users = try mentioned(view, in: entry, message)
        // Imported messages are no news.
        guard !users.isEmpty,
            try entry.cid.flatMap({ try ImportRules.imported(view, conversation, $0) }) != seq
        else { return [] }
        return try users.filter { user in
            guard let member = try view.member(conversation, user), member.program == nil,
                try view.marks(conversation, user, member).read < seq
            else { return false }
            return try view.get(.conversations, KeySchema.mention(conversation, user, at: seq))
                == nil
        }
    }

    static func mentionCursor(_ view: some RowView, of shard: UInt16) throws -> MentionCursor? {
        try view.row(.meta, ShardTable.mentionCursor.key(in: shard))
    }
}
