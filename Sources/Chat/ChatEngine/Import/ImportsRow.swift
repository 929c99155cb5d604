import Bytes
import ChatModel
import LSMTree

/// What imports have brought into a conversation, and how far retention has indexed it.
struct ImportsRow: StoredRow, PortableRecord {
    /// No imported message lies behind this entry.
    var lastSeq: EntrySequence = 0
    /// The messages that were imported from level 3 on.
    var count: UInt64 = 0
    /// Every ``Straggler`` up to here is in the index.
    var indexedSeq: EntrySequence = 0
    /// The inner time of the newest message up to there.
    var newestMs: Milliseconds = 0
    /// The latest time of any message up to `lastSeq`; 0 if that was not kept.
    var latestAtMs: Milliseconds = 0

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("lastSeq", &lastSeq)
        try coder.field("count", &count)
        try coder.field("indexedSeq", &indexedSeq)
        try coder.field("newestMs", &newestMs, shown: \.asTime)
        try coder.field("latestAtMs", &latestAtMs, as: .trailing, shown: \.asTime)
    }

    /// Nil if nothing was ever imported. Imports of earlier levels left no such row, so their
    /// messages may lie anywhere.
    static func read(_ view: some RowView, _ conversation: ConversationID) throws -> ImportsRow? {
        if let row: ImportsRow = try view.row(.conversations, KeySchema.imports(conversation)) {
            return row
        }
        var hasImports = false
        try view.scan(.conversations, prefix: KeySchema.imported(conversation)) { _, _ in
            hasImports = true
            return false
        }
        return hasImports ? ImportsRow(lastSeq: try view.head(conversation)?.seq ?? 0) : nil
    }
}
