import ChatModel
import LSMTree

/// Where a mention stands.
enum MentionPlace: Equatable {
    case anywhere
    case conversation
    /// In hidden replies.
    case threads
}

typealias UnreadMention = (seq: EntrySequence, row: MentionRow)

extension Unread {
    /// The rows that one scan collects at least, or passes over at most.
    private static var mentionBatch: Int { 16 }

    /// Up to `count` mentions that count, from one end of a range.
    func mentions(
        in seqs: Range<EntrySequence>, _ place: MentionPlace, isReversed: Bool = false,
        count: Int = Int(ThreadView.countMax)
    ) throws -> [UnreadMention] {
        let left = place == .conversation ? [] : marks.mentions.left.filter { seqs.contains($0) }
        try view.prefetch(left, mention)
        let listed = try left.compactMap(mention)
        let walked = try walkMentions(
            in: seqs.clamped(to: above(marks.mentions.settled)), place, isReversed: isReversed,
            count: isReversed ? count : count - listed.count
        ).found
        return Array((isReversed ? walked + listed.reversed() : listed + walked).prefix(count))
    }

    /// The same above what is settled, with the part of the range that it has not looked at.
    func walkMentions(
        in seqs: Range<EntrySequence>, _ place: MentionPlace, isReversed: Bool = false, count: Int,
        looksMax: Int = .max
    ) throws -> (found: [UnreadMention], rest: Range<EntrySequence>) {
        var mentions = (found: [UnreadMention](), rest: seqs)
        var looks = looksMax
        while !mentions.rest.isEmpty, looks > 0, count > 0 {
            var batch: [UnreadMention] = []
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

    func isMentioned(at seq: EntrySequence) throws -> Bool { try mention(at: seq) != nil }

    /// Nil unless the message has a mention that counts.
    private func mention(at seq: EntrySequence) throws -> UnreadMention? {
        let key = KeySchema.mention(conversation, user, at: seq)
        guard let row: MentionRow = try view.row(.conversations, key), try counts(row, at: seq)
        else { return nil }
        return (seq, row)
    }

    /// The mentions among the hidden replies of one thread. It walks over that thread's unread
    /// replies, and is meant for a member who has too many mentions in others to walk over those.
    func mentionCount(in thread: ThreadView) throws -> UInt64 {
        var (rest, count) = (above(thread.read), 0)
        let countMax = Int(ThreadView.countMax)
        while count < countMax {
            let seqs = try view.seqs(
                in: rest, keyed: { KeySchema.reply(conversation, thread.root, $0) }, limit: countMax
            )
            try view.prefetch(seqs, mention)
            count += try seqs.count { try mention(at: $0)?.row.hiddenIn != nil }
            guard seqs.count == countMax, let last = seqs.last else { break }
            rest = above(last)
        }
        return UInt64(min(count, countMax))
    }

    private func stands(_ row: MentionRow, at seq: EntrySequence, in place: MentionPlace) -> Bool {
        switch place {
        case .anywhere: row.hiddenIn != nil || seq > marks.read
        case .conversation: row.hiddenIn == nil
        case .threads: row.hiddenIn != nil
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
