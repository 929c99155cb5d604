import ChatModel
import LSMTree

/// Walks through the entries that a reader may read, and passes over the hidden replies.
///
/// A thread whose root the reader cannot read would have no place in the conversation. So its
/// oldest readable reply stays, and stands for it.
struct ReplySkipper<View: RowView> {
    /// One walk looks into so many entries of runs for such replies. Then it ends early.
    private static var lookedMax: Int { 2_000 }

    private let view: View
    private let conversation: ConversationID
    private let readable: Stretches
    private let runs: ReplyRuns<View>?
    private let expiredSeq: EntrySequence

    /// - Parameter skipsReplies: false makes it walk through all readable entries.
    init(_ sight: Sight, _ view: View, skipsReplies: Bool) throws {
        (self.view, conversation, readable) = (view, sight.conversation, sight.stretches)
        runs = skipsReplies ? try ReplyRuns(view, conversation) : nil
        expiredSeq = runs == nil ? 0 : try RetentionRow.read(view, conversation).textSeq
    }

    /// The runs, if the reader can read every root, so that no reply stands for its thread.
    var runsWithoutStandIns: ReplyRuns<View>? {
        expiredSeq == 0 && readable.ranges.map(\.lowerBound) == [1] ? runs : nil
    }

    /// Up to `count` entries from one end of a range.
    func find(_ seqs: Range<EntrySequence>, isReversed: Bool, count: Int) throws -> SparsePage.Found
    {
        var found = SparsePage.Found(rest: seqs)
        var (left, looks) = (count, Self.lookedMax)
        let parts = readable.parts(of: seqs)
        for var part in isReversed ? parts.reversed() : parts {
            // At least one entry lies between two runs, so the page is full before these end.
            var runs = try (runs?.runs(in: part, isReversed: isReversed, limit: left + 1) ?? [])[
                ...]
            while !part.isEmpty {
                guard left > 0, looks > 0 else { return found }
                var step =
                    runs.first.map {
                        part.dropping($0.seqs.clamped(to: part), fromEnd: !isReversed)
                    } ?? part
                var spans: [Range<EntrySequence>]
                if step.isEmpty {
                    let run = runs.removeFirst()
                    (step, spans) = (run.seqs.clamped(to: part), [])
                    if try mayHaveStandIns(run, at: step) {
                        step = step.first(looks, fromEnd: isReversed)
                        looks -= step.count
                        let all = try standIns(in: step).map { $0..<$0 + 1 }
                        spans = isReversed ? all.suffix(left).reversed() : Array(all.prefix(left))
                        if spans.count == left, let last = spans.last { step = last }
                    }
                } else {
                    step = step.first(left, fromEnd: isReversed)
                    spans = [step]
                }
                found.spans += spans
                left -= spans.reduce(0) { $0 + $1.count }
                part = part.dropping(step, fromEnd: isReversed)
                found.rest = seqs.dropping(step, fromEnd: isReversed)
            }
        }
        found.rest = seqs.dropping(seqs, fromEnd: isReversed)
        return found
    }

    /// False if the reader can read all from the run's oldest root up to it.
    private func mayHaveStandIns(_ run: ReplyRun, at seqs: Range<EntrySequence>) throws -> Bool {
        guard seqs.upperBound > expiredSeq + 1 else { return false }
        return run.oldestRoot <= expiredSeq
            || !readable.ranges.contains {
                $0.contains(run.oldestRoot) && $0.contains(seqs.lowerBound)
            }
    }

    /// The replies in a part of a run that stand for their threads, ascending.
    private func standIns(in seqs: Range<EntrySequence>) throws -> [EntrySequence] {
        var roots: Set<EntrySequence> = []
        try StoredEntry.scan(view, conversation, ClosedRange(seqs)) { entry in
            if let root = entry.body.thread?.root,
                root <= expiredSeq || !readable.contains(root)
            {
                roots.insert(root)
            }
            return true
        }
        func first(_ root: EntrySequence) throws -> EntrySequence? {
            try view.firstReply(to: root, in: conversation, readable)
        }
        try view.prefetch(roots.sorted(), first)
        return try roots.sorted().compactMap(first).filter(seqs.contains).sorted()
    }
}
