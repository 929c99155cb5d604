package import ChatModel

/// Checks that nothing expires early, and that everything due has expired in the end. In its
/// conversations one person writes and one reads.
package struct RetentionChecker {
    /// What one leap of a shard's stamp may add to its inner time.
    private static let leapMs: Milliseconds = 20 * 60_000

    /// What each conversation chooses, sooner or later. It never chooses anything else.
    package var rules: [ConversationID: Retention] = [:]
    /// All that the writer has tried to send.
    package var notes: [ClientMessageID: Note] = [:]
    /// Up to where the reader has tried to mark each conversation as read.
    package var readSeqs: [ConversationID: EntrySequence] = [:]
    private let verdict: Verdict
    private let marks: ReachMarks

    package init(verdict: Verdict, marks: ReachMarks) {
        (self.verdict, self.marks) = (verdict, marks)
    }

    // MARK: At any time

    /// Ages count in inner time, so that must keep to true time, but for drift and leaps.
    package func innerTimePassed(ms: Milliseconds, trueMs: Milliseconds, leaps: UInt64) {
        guard ms > trueMs + trueMs / 50 + 60_000 + leaps * Self.leapMs else { return }
        verdict.fail(
            .retention, "a shard has aged by \(ms) ms in \(trueMs) ms and at most \(leaps) leaps")
    }

    /// A replica or a backup has this log of a conversation. `innerMs` is its shard's time in the
    /// same rows; nil leaves ages unchecked.
    package mutating func saw(_ log: [Entry], innerMs: Milliseconds?, in place: String) {
        let expired = expiredSeqs(of: log, in: place)
        for entry in log {
            guard let message = entry.message, let cid = entry.cid, var note = notes[cid],
                let rule = rules[note.room]
            else { continue }
            func isOver(_ lifetime: Lifetime?, upTo: EntrySequence) -> Bool {
                guard let lifetime, let ms = lifetime.ms, entry.seq <= upTo else { return false }
                return innerMs ?? .max >= note.askedInnerMs + ms
                    || lifetime.endsWhenReceived && entry.seq <= readSeqs[note.room] ?? 0
            }
            let isFileOver = isOver(rule.files, upTo: expired.files)
            let isRight: Bool
            if message.isErased {
                isRight =
                    note.mayBeErased || isOver(rule.text, upTo: expired.text)
                    || isFileOver && note.text.isEmpty
                if !note.isGone, !note.mayBeErased { marks.reach(.expired) }
                note.isGone = true
            } else {
                let blobs = message.content.blobs
                isRight =
                    message.content.text == note.text
                    && (blobs.first == note.blob || blobs.isEmpty && isFileOver)
                if blobs.first != note.blob, !note.isFileGone {
                    marks.reach(.filesExpired)
                    note.isFileGone = true
                }
            }
            notes[cid] = note
            if isRight { continue }
            verdict.fail(
                .retention,
                "\(place) has lost the text or file of seq \(entry.seq) of \(note.room) at inner "
                    + "time \(innerMs ?? 0), sent after \(note.askedInnerMs) under \(rule)")
        }
    }

    /// Up to where the log says that messages and files have expired.
    private func expiredSeqs(
        of log: [Entry], in place: String
    ) -> (text: EntrySequence, files: EntrySequence) {
        var (text, files): (EntrySequence, EntrySequence) = (0, 0)
        var choice = Retention()
        for entry in log {
            if case .retention(let next) = entry.body { choice = next }
            guard case .expiry(let expiry) = entry.body else { continue }
            if expiry.isOfFiles { files = expiry.upTo } else { text = expiry.upTo }
            guard choice.isExempt || choice == Retention() else { continue }
            verdict.fail(
                .retention,
                "\(place) has an expiry at seq \(entry.seq) of \(entry.conversation), which was "
                    + "exempt or had no limit then")
        }
        return (text, files)
    }

    // MARK: In the end

    /// The first message that has yet to expire, if lifetimes up to `ms` end and the reader has
    /// read up to `readSeq`.
    package func firstDue(in log: [Entry], within ms: Milliseconds, readSeq: EntrySequence)
        -> EntrySequence?
    {
        log.first { entry in
            guard let message = entry.message, !message.isErased,
                let rule = rules[entry.conversation]
            else { return false }
            let lifetimes = [rule.text, message.content.media.isEmpty ? nil : rule.files]
            return lifetimes.compactMap(\.self).contains {
                $0.ms ?? .max <= ms || $0.endsWhenReceived && entry.seq <= readSeq
            }
        }?.seq
    }

    /// A search for a word of every text found these.
    package func found(_ seqs: [EntrySequence], in log: [Entry], on node: UInt16) {
        let wanted = log.filter { $0.message?.content.text.isEmpty == false }.map(\.seq)
        guard seqs.sorted() != wanted else { return }
        verdict.fail(.search, "after expiry node \(node) finds \(seqs.sorted()), not \(wanted)")
    }

    /// A node's count of the reader's unread messages.
    package func counted(unread: UInt64, readSeq: EntrySequence, in log: [Entry], on node: UInt16) {
        let wanted = log.count { $0.message?.isErased == false && $0.seq > readSeq }
        guard unread != wanted else { return }
        verdict.fail(
            .marks, "after expiry node \(node) counts \(unread) unread messages, not \(wanted)")
    }
}
