import Bytes
import ChatModel
import LSMTree

/// That a conversation is deleted, and how far its rows have followed.
///
/// Its head has no members from the first command on. That ends all access at once, so the rows of
/// up to 100,000 members and of any number of messages can follow step by step.
struct DeletionRow: StoredRow {
    /// The entry that tells of it. It is all that former members may read.
    let seq: EntrySequence
    let m: MessageNumber
    /// The rows of the members from this one on are still to follow; nil when all have.
    var nextMember: UserID?
    /// The entries up to here hold nothing that anybody wrote.
    var purgedSeq: EntrySequence = 0

    /// The entries of the next step; nil while members are left, and at the end.
    var nextEntries: ClosedRange<EntrySequence>? {
        nextMember == nil ? RetentionRow.stretch(after: purgedSeq, upTo: seq) : nil
    }

    /// How a command names the next step.
    var nextStep: EntrySequence { nextEntries?.upperBound ?? 0 }

    var isComplete: Bool { nextMember == nil && purgedSeq >= seq }

    /// A member's row as the deletion leaves it.
    func dismissing(_ member: MemberRow) -> MemberRow {
        var row = member
        (row.joinedSeq, row.floor, row.joinedM, row.earlier) = (seq, seq, m, Stretches())
        row.left = MemberRow.LeftMark(seq: seq, m: m)
        return row
    }

    static func read(_ reader: inout ByteReader) throws -> Self {
        let row = DeletionRow(
            seq: try reader.readVarint(), m: try reader.readVarint(),
            nextMember: try reader.readOptionalID(), purgedSeq: try reader.readVarint())
        guard row.seq > 0 else { throw DecodeError.invalid(offset: 1, what: "seq of a deletion") }
        return row
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: seq)
        writer.write(varint: m)
        writer.write(optionalID: nextMember)
        writer.write(varint: purgedSeq)
    }
}

extension RowView {
    /// Nil unless the conversation is deleted.
    func deletion(_ conversation: ConversationID, _ head: HeadRow) throws -> DeletionRow? {
        head.memberCount > 0 ? nil : try row(.conversations, KeySchema.deletion(conversation))
    }
}
