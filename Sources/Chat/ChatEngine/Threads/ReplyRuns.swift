import Bytes
import ChatModel
import LSMTree

/// Consecutive entries that are all hidden replies, erased or not: only their threads show them.
struct ReplyRun: StoredRow, PortableRecord {
    var seqs: Range<EntrySequence>
    /// The hidden replies before it.
    var countBefore: UInt64
    /// The lowest root among its replies.
    var oldestRoot: EntrySequence

    static var blank: Self { Self(seqs: 0..<0, countBefore: 0, oldestRoot: 0) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        var (first, count) = (seqs.lowerBound, seqs.upperBound - seqs.lowerBound)
        try coder.field("firstSeq", &first, as: .counter)
        try coder.field("count", &count, as: .counter)
        seqs = first..<first + count
        try coder.field("countBefore", &countBefore, as: .counter)
        try coder.field("oldestRoot", &oldestRoot)
    }
}

/// Where the hidden replies of a conversation lie. A page passes over a run in one step, and two
/// look-ups count the hidden replies between any two seqs.
///
/// Each reply rewrites the newest run. That one has a key of its own and is read as a point, since
/// a scan would walk over all its versions. The others are written once, under their last seq.
struct ReplyRuns<View: RowView> {
    private let view: View
    private let conversation: ConversationID
    private let newest: ReplyRun

    /// Nil if the conversation has never had a reply in a thread.
    init?(_ view: View, _ conversation: ConversationID) throws {
        guard let run: ReplyRun = try view.row(.conversations, KeySchema.newestRun(conversation))
        else { return nil }
        (self.view, self.conversation, newest) = (view, conversation, run)
    }

    /// The hidden replies above `first`, up to `last`. Those that were dropped may be missing.
    func count(after first: EntrySequence, upTo last: EntrySequence) throws -> UInt64 {
        guard first < last else { return 0 }
        let (low, high) = (try count(upTo: first), try count(upTo: last))
        return high - min(low, high)
    }

    /// Whether that count is above 0. It reads no row if the range reaches the newest run.
    func hasAny(after first: EntrySequence, upTo last: EntrySequence) throws -> Bool {
        try first < last
            && (newest.seqs.overlaps((first + 1)...last) || count(after: first, upTo: last) > 0)
    }

    func contains(_ seq: EntrySequence) throws -> Bool { try run(from: seq).seqs.contains(seq) }

    /// The first `limit` runs that reach into a range, from its beginning or from its end.
    func runs(in seqs: Range<EntrySequence>, isReversed: Bool, limit: Int) throws -> [ReplyRun] {
        var runs: [ReplyRun] = []
        // Those that end within the range are found by their keys. One more may reach beyond it.
        try scan(seqs.lowerBound..<seqs.upperBound, isReversed: isReversed) {
            runs.append($0)
            return runs.count < limit
        }
        let last = try run(from: seqs.upperBound)
        guard last.seqs.overlaps(seqs) else { return runs }
        return Array((isReversed ? [last] + runs : runs + [last]).prefix(limit))
    }

    func count(upTo seq: EntrySequence) throws -> UInt64 {
        let run = try run(from: seq)
        return run.countBefore + UInt64(run.seqs.clamped(to: 0..<seq + 1).count)
    }

    /// The first run that ends at or behind a seq, or else the newest.
    private func run(from seq: EntrySequence) throws -> ReplyRun {
        var found = newest
        try scan(seq..<max(seq, newest.seqs.lowerBound), isReversed: false) {
            found = $0
            return false
        }
        return found
    }

    private func scan(
        _ lastSeqs: Range<EntrySequence>, isReversed: Bool, _ body: (ReplyRun) -> Bool
    ) throws {
        try view.scan(
            lastSeqs, keyed: { KeySchema.run(conversation, upTo: $0) }, isReversed: isReversed
        ) {
            (_, run: ReplyRun) in body(run)
        }
    }
}
