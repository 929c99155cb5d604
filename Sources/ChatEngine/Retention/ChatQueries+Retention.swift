import Bytes
package import ChatModel
import LSMTree

/// The next messages of a conversation that are to expire.
package struct DueRange: Sendable {
    /// What makes them expire.
    package let command: Command
    /// The uploads of their senders, whose own links end with them.
    package let uploads: [BlobID]
    /// More may be due behind them.
    package let isFull: Bool
}

/// What retention asks for. It follows from the rows, so any node can find it.
extension ChatQueries {
    /// The operator's choices.
    package func retentionPolicy() throws -> RetentionPolicy {
        try view.row(.meta, ShardTable.retentionPolicy.key()) ?? RetentionPolicy()
    }

    /// The first conversations that are exempt.
    package func exemptConversations() throws -> [ConversationID] {
        let found: [TableRow<ConversationKindTag>] = try view.rows(
            of: .exempt, in: dataShards, limit: 1_000)
        return found.map(\.id)
    }

    func retention(of conversation: ConversationID) throws -> RetentionView {
        let (row, policy) = (try view.retention(conversation), try retentionPolicy())
        var shown = RetentionView()
        (shown.inForce, shown.maximum) = (policy.inForce(row.choice), policy.maximum)
        shown.expiredSeq = row.textSeq
        return shown
    }

    /// The next conversations of a shard in which something may expire, ascending: all under a
    /// policy, and otherwise those that have chosen.
    package func retained(
        in slots: ClosedRange<Slot>, after last: ConversationID?, limit: Int
    ) throws -> [ConversationID] {
        if try retentionPolicy().inForce(Retention()) != Retention() {
            return try conversations(in: slots, after: last, limit: limit)
        }
        let found: [TableRow<ConversationKindTag>] = try view.rows(
            of: .retained, in: [shard(slots.lowerBound)], after: last?.bytes, limit: limit)
        return found.map(\.id)
    }

    /// The last seq that all members have read; nil where that ends nothing.
    package func readByAll(in conversation: ConversationID) throws -> EntrySequence? {
        let row = try view.retention(conversation)
        let rule = try retentionPolicy().inForce(row.choice)
        let isText = rule.text?.endsWhenReceived == true
        guard isText || rule.files?.endsWhenReceived == true else { return nil }
        let done = isText ? row.textSeq : row.filesSeq
        var least = try view.head(conversation)?.seq ?? 0
        try view.scanMembers(conversation) { user, member in
            if member.left == nil {
                least = min(least, try view.marks(conversation, user, member).read)
            }
            return least > done
        }
        return least > done ? least : nil
    }

    /// What is due in a conversation.
    ///
    /// - Parameters:
    ///   - received: up to here, all members have received everything.
    ///   - wallMs: says how far an idle shard's time would move. Apply checks the time again, so a
    ///     wrong clock here erases nothing early.
    package func dueRanges(
        in conversation: ConversationID, received: EntrySequence, wallMs: Milliseconds
    ) throws -> [DueRange] {
        let (row, policy) = (try view.retention(conversation), try retentionPolicy())
        let (rule, maximum) = (policy.inForce(row.choice), policy.maximum)
        let stampKey = KeySchema.stamp(shard: shard(conversation.slot))
        guard let head = try view.head(conversation),
            let stamp: StampRow = try view.row(.meta, stampKey)
        else { return [] }
        let nowMs = stamp.after(CommandBatch(stampMs: wallMs, level: .discreet, [])).innerMs
        let parts = [(rule.text, maximum.text, false), (rule.files, maximum.files, true)]
        return try parts.compactMap { chosen, limit, isOfFiles in
            guard let chosen, let seqs = row.next(ofFiles: isOfFiles, upTo: head.seq) else {
                return nil
            }
            var (upTo, dueMs, hasMessage): (EntrySequence, Milliseconds, Bool) = (0, 0, false)
            var uploads: [BlobID] = []
            for seq in seqs {
                let entry = try view.existingEntry(conversation, seq).entry
                if case .message(let message) = entry.body {
                    let isSpared = seq <= row.sparedSeq && stamp.innerMs < row.sparedUntilMs
                    guard let lifetime = isSpared ? limit : chosen else { break }
                    if !lifetime.endsWhenReceived || seq > received {
                        guard let ms = lifetime.ms else { break }
                        let endMs = try innerMs(of: entry, stamp) &+ ms
                        guard Int64(truncatingIfNeeded: nowMs &- endMs) >= 0 else { break }
                        dueMs = max(dueMs, endMs <= nowMs ? endMs : 0)
                    }
                    hasMessage = true
                    uploads += try message.content.blobs.filter {
                        try blob($0)?.uploader == entry.from
                    }
                }
                upTo = seq
            }
            let isFull = upTo == seqs.upperBound && upTo < head.seq
            guard hasMessage || isFull else { return nil }
            let change = RetentionChange.expire(
                Expiry(upTo: upTo, isOfFiles: isOfFiles), revision: row.revision, dueMs: dueMs)
            return DueRange(
                command: .retention(conversation, change), uploads: uploads, isFull: isFull)
        }
    }

    /// When an entry was written, in inner time. That of an imported one may wrap below 0.
    private func innerMs(of entry: Entry, _ stamp: StampRow) throws -> Milliseconds {
        // At level 1, inner time leapt with a wrong clock and stayed there. Without a row that says
        // otherwise, an entry is then only as old as the clock says.
        let hasLeapt = stamp.innerMs > stamp.ms &+ 86_400_000 && entry.atMs <= stamp.ms
        var driftMs = hasLeapt ? stamp.ms &- stamp.innerMs : 0
        try view.scan(
            .conversations, from: KeySchema.drift(entry.conversation, from: 0),
            to: KeySchema.drift(entry.conversation, from: entry.seq &+ 1), isReversed: true
        ) { key, value in
            driftMs = try view.row(.conversations, key, value: value)
            return false
        }
        return entry.atMs &- driftMs
    }
}
