import ChatModel
import LSMTree

/// Retention: who chooses it, and what expires.
extension Applier {
    mutating func perform(
        _ change: RetentionChange, in conversation: ConversationID
    ) throws -> CommandResult {
        guard level >= .discreet else { throw ServiceError.olderNodes }
        guard var head = try rows.head(conversation) else {
            throw ServiceError(.notFound, "no such conversation")
        }
        var row = try rows.retention(conversation)
        var choice = row.choice
        var author = UserID.server
        switch change {
        case .expire(let expiry, let revision, let dueMs):
            guard revision == row.revision, !choice.isExempt, dueMs <= innerMs else {
                throw ServiceError(.conflict, "these messages are not due")
            }
            try expire(expiry, in: conversation, &head, row)
            return .done
        case .choose(let user, let wanted):
            let (_, member) = try access(conversation, user)
            guard head.kind == .direct || member.role >= .admin else {
                throw ServiceError(.permissionDenied, "only an admin of a group sets its retention")
            }
            if let refusal = try rows.objection(toWriter: user, in: conversation) { throw refusal }
            (choice.text, choice.files, author) = (wanted.text, wanted.files, user)
            if head.kind == .direct, head.memberCount > 1 {
                (row.sparedSeq, row.sparedUntilMs) = (head.seq, innerMs &+ RetentionRow.sparingMs)
            }
        case .exempt(let isExempt): choice.isExempt = isExempt
        }
        if choice == row.choice { return .done }
        (row.choice, row.revision) = (choice, row.revision &+ 1)
        rows.put(.conversations, KeySchema.retention(conversation), row)
        set(ShardTable.retained.key(conversation.bytes, in: shard), choice != Retention())
        set(ShardTable.exempt.key(conversation.bytes, in: shard), choice.isExempt)
        append(
            .retention(choice), from: author, to: conversation, &head,
            hears: try audience(conversation))
        noteChange(conversation, &head)
        return .done
    }

    /// One entry tells of all that is erased. Without anything to erase there is none, or entries
    /// that expire would beget others for ever.
    private mutating func expire(
        _ expiry: Expiry, in conversation: ConversationID, _ head: inout HeadRow,
        _ before: RetentionRow
    ) throws {
        guard let seqs = before.next(ofFiles: expiry.isOfFiles, upTo: min(expiry.upTo, head.seq))
        else { return }
        var (row, hasErased) = (before, false)
        for seq in seqs {
            let stored = try rows.existingEntry(conversation, seq)
            if try scrub(stored, onlyFiles: expiry.isOfFiles, revision: head.seq + 1) {
                hasErased = true
            }
            if !expiry.isOfFiles { (row.textSeq, row.textM) = (seq, stored.entry.m) }
        }
        row.filesSeq = max(row.filesSeq, seqs.upperBound)
        rows.put(.conversations, KeySchema.retention(conversation), row)
        guard hasErased else { return }
        // The conversation keeps its place in the members' lists.
        let lastAtMs = head.lastAtMs
        events.append(.entries(conversation, seqs, audience: nil))
        append(
            .expiry(Expiry(upTo: seqs.upperBound, isOfFiles: expiry.isOfFiles)), from: .server,
            to: conversation, &head, hears: try audience(conversation))
        head.lastAtMs = lastAtMs
        noteChange(conversation, &head)
    }
}
