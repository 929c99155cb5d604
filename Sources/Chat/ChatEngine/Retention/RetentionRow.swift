import Bytes
import ChatModel
import LSMTree

/// A conversation's retention, and how far it has been carried out.
struct RetentionRow: StoredRow, PortableRecord {
    /// Entries that one command looks at, so that the shard's other work goes on in between.
    static let entriesMax: UInt64 = 256
    /// Nobody may erase the other's messages in a direct conversation, so the other gets a day in
    /// which to take a choice back, or to export.
    static let sparingMs: Milliseconds = 86_400_000

    var choice = Retention()
    /// Counts the changes of the choice.
    var revision: UInt64 = 0
    /// All messages up to here have expired.
    var textSeq: EntrySequence = 0
    /// The message count there.
    var textM: MessageNumber = 0
    /// And all files up to here; never below `textSeq`.
    var filesSeq: EntrySequence = 0
    /// In a direct conversation: the entry of the last choice, and until when, in inner time, that
    /// choice spares the messages before it.
    var sparedSeq: EntrySequence = 0
    var sparedUntilMs: Milliseconds = 0
    /// The entries up to here have given way to ``DroppedRow``s.
    var droppedSeq: EntrySequence = 0

    /// The next entries to drop; nil until all of them have expired. The newest entry always stays.
    func nextToDrop(below head: EntrySequence) -> ClosedRange<EntrySequence>? {
        let seqs = DroppedRow.seqs(around: min(droppedSeq, head) + 1)
        return seqs.upperBound <= textSeq && seqs.upperBound < head ? seqs : nil
    }

    /// The next entries to look at; nil when there is none up to `last`.
    func next(ofFiles: Bool, upTo last: EntrySequence) -> ClosedRange<EntrySequence>? {
        Self.stretch(after: ofFiles ? filesSeq : textSeq, upTo: last)
    }

    /// As many entries as one step looks at; nil when there is none between the two.
    static func stretch(
        after done: EntrySequence, upTo last: EntrySequence
    ) -> ClosedRange<EntrySequence>? {
        done < last ? (done + 1)...(done + min(last - done, entriesMax)) : nil
    }

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("choice", &choice)
        try coder.field("revision", &revision)
        try coder.field("textSeq", &textSeq)
        try coder.field("textM", &textM)
        try coder.field("filesSeq", &filesSeq)
        try coder.field("sparedSeq", &sparedSeq)
        try coder.field("sparedUntilMs", &sparedUntilMs, shown: \.asTime)
        try coder.field("droppedSeq", &droppedSeq, as: .trailing, shown: \.unlessZero)
    }

    static func read(_ view: some RowView, _ conversation: ConversationID) throws -> RetentionRow {
        try view.row(.conversations, KeySchema.retention(conversation)) ?? RetentionRow()
    }
}
