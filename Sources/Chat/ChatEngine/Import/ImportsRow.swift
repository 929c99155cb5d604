import Bytes
import ChatModel
import LSMTree

/// What imports have brought into a conversation, and how far retention has indexed it.
struct ImportsRow: StoredRow {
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

    static func read(_ reader: inout ByteReader) throws -> Self {
        ImportsRow(
            lastSeq: try reader.readVarint(), count: try reader.readVarint(),
            indexedSeq: try reader.readVarint(), newestMs: try reader.readVarint(),
            latestAtMs: try RowFormat.readRest(&reader) ?? 0)
    }

    func write(to writer: inout ByteWriter) {
        for number in [lastSeq, count, indexedSeq, newestMs] { writer.write(varint: number) }
        if latestAtMs > 0 { writer.write(varint: latestAtMs) }
    }
}

extension RowView {
    /// Nil if nothing was ever imported. Imports of earlier levels left no such row, so their
    /// messages may lie anywhere.
    func imports(_ conversation: ConversationID) throws -> ImportsRow? {
        if let row: ImportsRow = try row(.conversations, KeySchema.imports(conversation)) {
            return row
        }
        var hasImports = false
        try scan(.conversations, prefix: KeySchema.imported(conversation)) { _, _ in
            hasImports = true
            return false
        }
        return hasImports ? ImportsRow(lastSeq: try head(conversation)?.seq ?? 0) : nil
    }
}
