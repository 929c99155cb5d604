import ChatModel
import LSMTree

/// Where a mention stands.
enum MentionPlace: Equatable {
    case anywhere
    case conversation
    /// In hidden replies.
    case threads
    /// In the hidden replies to a root.
    case thread(EntrySequence)
}

/// The mentions that count, as far as a walk has come.
struct UnreadMentions {
    var found: [(seq: EntrySequence, row: MentionRow)] = []
    /// What the walk has not looked at.
    var rest: Range<EntrySequence>

    /// Their number. A walk that has not ended takes all of some `messages` for mentions.
    func count(among messages: UInt64) -> UInt64 {
        min(max(UInt64(found.count), rest.isEmpty ? 0 : messages), ThreadView.countMax)
    }
}

extension Unread {
    /// The rows that one scan collects at least, or passes over at most.
    private static var mentionBatch: Int { 16 }

    /// Up to `count` mentions that count, from one end of a range.
    func mentions(
        in seqs: Range<EntrySequence>, _ place: MentionPlace, isReversed: Bool = false,
        count: Int = Int(ThreadView.countMax)
    ) throws -> UnreadMentions {
        var mentions = UnreadMentions(rest: seqs.clamped(to: above(marks.settled)))
        var looks = looksMax
        while !mentions.rest.isEmpty, looks > 0 {
            var batch: [(seq: EntrySequence, row: MentionRow)] = []
            let size = max(count - mentions.found.count, Self.mentionBatch)
            var (passed, strays) = (mentions.rest, 0)
            try view.scan(
                mentions.rest, keyed: { KeySchema.mention(conversation, user, at: $0) },
                isReversed: isReversed
            ) { (seq, row: MentionRow) in
                if stands(row, at: seq, in: place) { batch.append((seq, row)) } else { strays += 1 }
                if batch.count < size, strays < Self.mentionBatch { return true }
                passed = seq..<seq + 1
                return false
            }
            try view.prefetch(batch) { try counts($0.row, at: $0.seq) }
            for mention in batch where try counts(mention.row, at: mention.seq) {
                mentions.found.append(mention)
                guard mentions.found.count == count else { continue }
                mentions.rest = mentions.rest.dropping(
                    mention.seq..<mention.seq + 1, fromEnd: isReversed)
                return mentions
            }
            looks -= batch.count + strays
            mentions.rest = mentions.rest.dropping(passed, fromEnd: isReversed)
            if strays == Self.mentionBatch {
                mentions.rest = try leap(to: place, in: mentions.rest, isReversed: isReversed)
            }
        }
        return mentions
    }

    func counts(_ mention: MentionRow, at seq: EntrySequence) throws -> Bool {
        try !mention.isDone && isAhead(seq, in: mention.thread)
    }

    func isMentioned(at seq: EntrySequence) throws -> Bool {
        let key = KeySchema.mention(conversation, user, at: seq)
        return try view.row(.conversations, key, MentionRow.self).map { try counts($0, at: seq) }
            ?? false
    }

    /// The mentions among the hidden replies of one thread.
    func mentionCount(in thread: ThreadView) throws -> UInt64 {
        let seqs = (thread.root + 1)..<(thread.lastSeq + 1)
        return try mentions(in: seqs.clamped(to: above(thread.read)), .thread(thread.root))
            .count(among: thread.replyCount)
    }

    private func stands(_ row: MentionRow, at seq: EntrySequence, in place: MentionPlace) -> Bool {
        switch place {
        case .anywhere: row.hiddenIn != nil || seq > marks.read
        case .conversation: row.hiddenIn == nil
        case .threads: row.hiddenIn != nil
        case .thread(let root): row.hiddenIn == root
        }
    }

    /// What remains of a range from the next entry that may stand in a place. So thousands of
    /// mentions in the conversation do not hide one in a thread, nor the other way round.
    private func leap(to place: MentionPlace, in rest: Range<EntrySequence>, isReversed: Bool)
        throws -> Range<EntrySequence>
    {
        // Up to the read mark, only hidden replies count.
        let seqs = place == .anywhere ? rest.clamped(to: 0..<marks.read + 1) : rest
        if seqs.isEmpty { return rest }
        let run = try ReplyRuns(view, conversation)?.runs(
            in: seqs, isReversed: isReversed, limit: 1
        )
        .first?.seqs.clamped(to: seqs)
        let shown = run.map { seqs.dropping($0, fromEnd: !isReversed) } ?? seqs
        guard place == .conversation else { return rest.dropping(shown, fromEnd: isReversed) }
        guard shown.isEmpty, let run else { return rest }
        return rest.dropping(run, fromEnd: isReversed)
    }
}
