import ChatModel
import LSMTree

/// Deleting a conversation for everybody. Its head, its members' rows and two bits of each
/// message stay: clients that were away and older backups learn from them what has happened.
struct DeletionRules: Rules {
    let applier: Applier

    /// One command dismisses so many members.
    private static var dismissedMax: Int { 1_000 }

    /// Apply cannot read accounts. For a direct conversation, the node has seen that the other one
    /// is deleted, which cannot be undone.
    func delete(_ conversation: ConversationID, by user: UserID) throws {
        let (head, member) = try applier.access(conversation, user)
        guard head.kind == .direct || member.role == .owner && !member.isGuest else {
            throw ServiceError(.permissionDenied, "only an owner deletes a group")
        }
        guard try !RetentionRow.read(rows, conversation).choice.isExempt else {
            throw ServiceError(
                .conflict,
                "the operator has exempted this conversation from retention: ask them to end that")
        }
        try delete(conversation, head, by: user)
    }

    /// The entry is an expiry of everything, so released clients drop their messages too.
    func delete(_ conversation: ConversationID, _ before: HeadRow, by user: UserID) throws {
        var head = before
        let entry = applier.append(
            .expiry(Expiry(upTo: head.seq, isOfFiles: false)), from: user, to: conversation, &head,
            hears: try applier.audience(conversation))
        if head.isOpen { applier.relist(conversation, from: head.title, to: nil) }
        if let picture = try ConversationRules.groupProfile(rows, conversation).picture {
            rows.delete(.media, KeySchema.shown(conversation, picture, at: 0))
        }
        rows.delete(.conversations, KeySchema.groupProfile(conversation))
        rows.delete(.conversations, KeySchema.retention(conversation))
        applier.set(ShardTable.exempt.key(conversation.bytes, in: shard), false)
        (head.memberCount, head.ownerCount, head.title) = (0, 0, "")
        (head.isOpen, head.openSince) = (false, nil)
        applier.audiences.set(conversation, Audience(ascending: []))
        applier.noteChange(conversation, &head)
        applier.events.append(.erasure)
        let deletion = DeletionRow(seq: entry.seq, m: entry.m, nextMember: .server)
        rows.put(.conversations, KeySchema.deletion(conversation), deletion)
        try purge(conversation, upTo: deletion.nextStep)
    }

    /// Does the next step of a deletion. Retention asks for these until the last. It retires
    /// the uploads of a step first, so a repeated command must not take the step behind it.
    func purge(_ conversation: ConversationID, upTo step: EntrySequence) throws {
        guard var head = try rows.head(conversation),
            var deletion = try rows.deletion(conversation, head), !deletion.isComplete,
            step == deletion.nextStep
        else { throw ServiceError(.conflict, "this step of a deletion is not due") }
        var dismissed: [UserID] = []
        if let seqs = deletion.nextEntries {
            for seq in seqs { try blank(rows.existingEntry(conversation, seq), by: deletion) }
            if !old.keepsTombstones, seqs.upperBound < head.seq,
                seqs == DroppedRow.seqs(around: seqs.lowerBound)
            {
                try RetentionRules(applier).drop(seqs, of: conversation)
            }
            deletion.purgedSeq = seqs.upperBound
            applier.events.append(.entries(conversation, seqs, audience: nil))
        } else {
            dismissed = try dismissMembers(of: conversation, head.kind, &deletion)
        }
        rows.put(.conversations, KeySchema.deletion(conversation), deletion)
        applier.set(ShardTable.retained.key(conversation.bytes, in: shard), !deletion.isComplete)
        applier.noteChange(conversation, &head, cameOrWent: dismissed, isQuiet: true)
    }

    private func dismissMembers(
        of conversation: ConversationID, _ kind: ConversationKind, _ deletion: inout DeletionRow
    ) throws -> [UserID] {
        var found: [(user: UserID, row: MemberRow)] = []
        try rows.scanMembers(conversation, from: deletion.nextMember) { user, row in
            found.append((user, row))
            return found.count <= Self.dismissedMax
        }
        deletion.nextMember = found.count > Self.dismissedMax ? found.removeLast().user : nil
        for (user, row) in found {
            rows.put(deletion.dismissing(row), of: user, in: conversation)
            rows.delete(.conversations, KeySchema.ownSettings(conversation, user))
            if let program = row.program {
                ProgramRules(applier).unseat(user, program, in: conversation, kind)
            }
            try applier.noteOwnChange(conversation, user)
        }
        return found.map(\.user)
    }

    /// Takes out of an entry what somebody wrote: a message, a title or a description.
    private func blank(_ stored: StoredEntry, by deletion: DeletionRow) throws {
        var entry = stored.entry
        switch entry.body {
        case .message:
            _ = try applier.scrub(
                stored, onlyFiles: false, revision: deletion.seq, isTallied: false)
        case .settings(_?, _), .groupProfile:
            entry.body = .settings(title: "")
            let (conversation, seq) = (entry.conversation, entry.seq)
            rows.delete(.conversations, KeySchema.formerTitle(conversation, until: seq))
            rows.put(.entries, KeySchema.entry(conversation, seq), EntryCodec.encode(entry))
        default: break
        }
    }
}
