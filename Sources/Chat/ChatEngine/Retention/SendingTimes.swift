import Bytes
import ChatModel
import LSMTree

/// When the entries of a stretch of a conversation were written, in inner time.
struct SendingTimes {
    /// The rows that cover the stretch, newest first.
    private var drifts: [(from: EntrySequence, ms: Milliseconds)] = []
    private let stampMs: Milliseconds
    private let innerMs: Milliseconds

    /// - Parameter now: the two times of the conversation's shard.
    init(
        of seqs: ClosedRange<EntrySequence>, in conversation: ConversationID, _ view: some RowView,
        now: (stampMs: Milliseconds, innerMs: Milliseconds)
    ) throws {
        (stampMs, innerMs) = now
        try view.scan(
            .conversations, from: KeySchema.drift(conversation, from: 0),
            to: KeySchema.drift(conversation, from: seqs.upperBound &+ 1), isReversed: true
        ) { key, value in
            let first = OrderedKey.integer(UInt64.self, in: key, at: key.count - 8) ?? 0
            drifts.append((first, try view.row(.conversations, key, value: value)))
            return first > seqs.lowerBound
        }
    }

    /// An imported entry that dates from before the beginning of inner time gets 0.
    func innerMs(of entry: Entry) -> Milliseconds {
        // At level 1, inner time leapt with a wrong clock and stayed there. Without a row that says
        // otherwise, an entry is then only as old as the clock says.
        let hasLeapt = innerMs > stampMs &+ 86_400_000 && entry.atMs <= stampMs
        let driftMs = drifts.first { $0.from <= entry.seq }?.ms
        let ms = entry.atMs &- (driftMs ?? (hasLeapt ? stampMs &- innerMs : 0))
        return Int64(truncatingIfNeeded: ms) < 0 ? 0 : ms
    }
}

/// A shard's time as a node sees it between two batches.
struct ShardTime {
    /// As the last batch left it.
    let stamp: StampRow
    /// The inner time that the next batch would have by the node's clock.
    let innerMs: Milliseconds

    /// Nil before the shard's first batch.
    init?(of shard: UInt16, _ view: some RowView, wallMs: Milliseconds) throws {
        guard let stamp: StampRow = try view.row(.meta, KeySchema.stamp(shard: shard)) else {
            return nil
        }
        self.stamp = stamp
        innerMs = stamp.after(CommandBatch(stampMs: wallMs, level: .previous, [])).innerMs
    }

    /// The times of entries of a conversation in this shard.
    func sendingTimes(
        of seqs: ClosedRange<EntrySequence>, in conversation: ConversationID, _ view: some RowView
    ) throws -> SendingTimes {
        try SendingTimes(of: seqs, in: conversation, view, now: (stamp.ms, stamp.innerMs))
    }

    /// Whether so much time has passed since an inner time.
    func hasPassed(_ ms: Milliseconds, since startMs: Milliseconds) -> Bool {
        innerMs >= startMs && innerMs - startMs >= ms
    }
}
