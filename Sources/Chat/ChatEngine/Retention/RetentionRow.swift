import Bytes
import ChatModel
import LSMTree

/// A conversation's retention, and how far it has been carried out.
struct RetentionRow: StoredRow {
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

    static func read(_ reader: inout ByteReader) throws -> Self {
        RetentionRow(
            choice: try Retention(from: &reader), revision: try reader.readVarint(),
            textSeq: try reader.readVarint(), textM: try reader.readVarint(),
            filesSeq: try reader.readVarint(), sparedSeq: try reader.readVarint(),
            sparedUntilMs: try reader.readVarint(), droppedSeq: try RowFormat.readRest(&reader) ?? 0
        )
    }

    func write(to writer: inout ByteWriter) {
        choice.write(to: &writer)
        for number in [revision, textSeq, textM, filesSeq, sparedSeq, sparedUntilMs] {
            writer.write(varint: number)
        }
        if droppedSeq > 0 { writer.write(varint: droppedSeq) }
    }
}

extension RowView {
    func retention(_ conversation: ConversationID) throws -> RetentionRow {
        try row(.conversations, KeySchema.retention(conversation)) ?? RetentionRow()
    }
}
