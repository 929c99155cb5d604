import Bytes
import ChatModel
import LSMTree

/// From where a conversation's notices and tallies are complete. Earlier levels wrote neither, so
/// readers walk over the rows below these seqs, and no migration is needed.
struct IndexStartRow: StoredRow, PortableRecord {
    /// A walk over so few entries needs no index, and most conversations have no more.
    static let unindexedMax: EntrySequence = DroppedRow.entryCount

    /// Each notice above this seq has a row. See ``ChangeSkipper``.
    var noticesAfter: EntrySequence
    /// Each block above this seq has its tallies. See ``Uncounted`` and ``ShownTally``.
    var talliesAfter: EntrySequence

    static var blank: Self { Self(noticesAfter: 0, talliesAfter: 0) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("noticesAfter", &noticesAfter, as: .counter)
        try coder.field("talliesAfter", &talliesAfter, as: .counter)
    }

    static func read(_ view: some RowView, _ conversation: ConversationID) throws -> Self? {
        try view.row(.conversations, KeySchema.indexStart(conversation))
    }
}

extension Applier {
    func isIndexed(_ seq: EntrySequence) -> Bool {
        level.indexesHistory && seq > IndexStartRow.unindexedMax
    }

    /// Goes with each entry that readers will want to pass over, so a plain message pays nothing.
    /// Nil if that entry is not indexed.
    @discardableResult
    func startIndexes(of conversation: ConversationID, at seq: EntrySequence) throws
        -> IndexStartRow?
    {
        guard isIndexed(seq) else { return nil }
        if let start = try IndexStartRow.read(rows, conversation) { return start }
        let (least, headSeq) = (IndexStartRow.unindexedMax, try rows.head(conversation)?.seq ?? seq)
        var start = IndexStartRow(noticesAfter: max(least, headSeq), talliesAfter: least)
        for key in [KeySchema.erased, KeySchema.history, KeySchema.shownReply] {
            let last = try rows.seqs(
                in: least..<EntrySequence.max, keyed: { key(conversation, $0) }, isReversed: true,
                limit: 1)
            start.talliesAfter = max(start.talliesAfter, last.first ?? 0)
        }
        rows.put(.conversations, KeySchema.indexStart(conversation), start)
        return start
    }
}
