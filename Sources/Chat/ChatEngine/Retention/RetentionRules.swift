import ChatModel
import LSMTree

/// Retention: who chooses it, and what expires.
struct RetentionRules: Rules {
    let applier: Applier

    func perform(
        _ change: RetentionChange, in conversation: ConversationID
    ) throws {
        guard var head = try rows.head(conversation), try rows.deletion(conversation, head) == nil
        else {
            throw ServiceError(.notFound, "no such conversation")
        }
        let row = try RetentionRow.read(rows, conversation)
        func requireDue(_ revision: UInt64, _ dueMs: Milliseconds) throws {
            guard revision == row.revision, !row.choice.isExempt, dueMs <= innerMs else {
                throw ServiceError(.conflict, "these messages are not due")
            }
        }
        switch change {
        case .choose(let user, let wanted):
            try choose(wanted, by: user, under: RetentionPolicy(), in: conversation, &head, row)
        case .chooseUnder(let policy, let user, let wanted):
            try choose(wanted, by: user, under: policy, in: conversation, &head, row)
        case .exempt(let isExempt):
            var choice = row.choice
            choice.isExempt = isExempt
            try replace(choice, by: .server, in: conversation, &head, row)
        case .expire(let expiry, let revision, let dueMs):
            try requireDue(revision, dueMs)
            try expire(expiry, in: conversation, &head, row)
            if !old.keepsTombstones { try dropExpired(in: conversation, &head) }
        case .indexImports:
            try StragglerRules(applier).indexImports(in: conversation, row)
        case .expireImports(let sentMs, let isOfFiles, let revision, let dueMs):
            try requireDue(revision, dueMs)
            try StragglerRules(applier).expireImports(
                sentUpTo: sentMs, ofFiles: isOfFiles, in: conversation, &head)
        }
    }

    /// A member who may not write can still end or lengthen a limit. Otherwise the other person
    /// could set one and block them, and so erase their messages.
    private func choose(
        _ wanted: Retention, by user: UserID, under policy: RetentionPolicy,
        in conversation: ConversationID, _ head: inout HeadRow, _ before: RetentionRow
    ) throws {
        let (_, member) = try applier.access(conversation, user)
        guard head.kind == .direct || member.role >= .admin else {
            throw ServiceError(.permissionDenied, "only an admin of a group sets its retention")
        }
        if old.letsOnlyWritersLiftRetention || policy.shortens(from: before.choice, to: wanted),
            let refusal = try rows.objection(toWriter: user, in: conversation)
        {
            throw refusal
        }
        var (row, choice) = (before, before.choice)
        (choice.text, choice.files) = (wanted.text, wanted.files)
        if head.kind == .direct, head.memberCount > 1 {
            (row.sparedSeq, row.sparedUntilMs) = (head.seq, innerMs &+ RetentionRow.sparingMs)
        }
        try replace(choice, by: user, in: conversation, &head, row)
    }

    func replace(
        _ choice: Retention, by author: UserID, in conversation: ConversationID,
        _ head: inout HeadRow, _ before: RetentionRow
    ) throws {
        if choice == before.choice { return }
        var row = before
        (row.choice, row.revision) = (choice, row.revision &+ 1)
        rows.put(.conversations, KeySchema.retention(conversation), row)
        applier.set(ShardTable.retained.key(conversation.bytes, in: shard), choice != Retention())
        applier.set(ShardTable.exempt.key(conversation.bytes, in: shard), choice.isExempt)
        applier.append(
            .retention(choice), from: author, to: conversation, &head,
            hears: try applier.audience(conversation))
        applier.noteChange(conversation, &head)
    }

    /// One command drops as many entries as it can expire, so dropping keeps pace.
    private func dropExpired(in conversation: ConversationID, _ head: inout HeadRow) throws {
        var row = try RetentionRow.read(rows, conversation)
        guard let seqs = row.nextToDrop(below: head.seq) else { return }
        try drop(seqs, of: conversation)
        row.droppedSeq = seqs.upperBound
        rows.put(.conversations, KeySchema.retention(conversation), row)
        applier.events.append(.entries(conversation, seqs, audience: nil))
        applier.noteChange(conversation, &head)
    }

    /// One entry tells of all that is erased. Without anything to erase there is none, or entries
    /// that expire would beget others for ever.
    private func expire(
        _ expiry: Expiry, in conversation: ConversationID, _ head: inout HeadRow,
        _ before: RetentionRow
    ) throws {
        guard let seqs = before.next(ofFiles: expiry.isOfFiles, upTo: min(expiry.upTo, head.seq))
        else { return }
        var (row, hasErased) = (before, false)
        for seq in seqs {
            let stored = try rows.existingEntry(conversation, seq)
            if try applier.scrub(
                stored, onlyFiles: expiry.isOfFiles, revision: head.seq + 1,
                isTallied: expiry.isOfFiles)
            {
                hasErased = true
            }
            if !expiry.isOfFiles { (row.textSeq, row.textM) = (seq, stored.entry.m) }
        }
        row.filesSeq = max(row.filesSeq, seqs.upperBound)
        rows.put(.conversations, KeySchema.retention(conversation), row)
        guard hasErased else { return }
        // The conversation keeps its place in the members' lists.
        let lastAtMs = head.lastAtMs
        applier.events.append(.entries(conversation, seqs, audience: nil))
        applier.append(
            .expiry(Expiry(upTo: seqs.upperBound, isOfFiles: expiry.isOfFiles)), from: .server,
            to: conversation, &head, hears: try applier.audience(conversation))
        head.lastAtMs = lastAtMs
        try applier.startIndexes(of: conversation, at: head.seq)
        applier.noteChange(conversation, &head)
    }
}
