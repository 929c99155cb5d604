import Bytes
import ChatModel
import LSMTree

/// That a conversation is deleted, and how far its rows have followed.
///
/// Its head has no members from the first command on. That ends all access at once, so the rows of
/// up to 100,000 members and of any number of messages can follow step by step.
struct DeletionRow: StoredRow, PortableRecord {
    /// The entry that tells of it. It is all that former members may read.
    private(set) var seq: EntrySequence
    private(set) var m: MessageNumber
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

    static var blank: Self { Self(seq: 0, m: 0) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("seq", &seq)
        try coder.field("m", &m)
        try coder.field("nextMember", &nextMember)
        try coder.field("purgedSeq", &purgedSeq)
        try coder.require(seq > 0, "seq of a deletion")
    }
}

extension RowView {
    /// Nil unless the conversation is deleted.
    func deletion(_ conversation: ConversationID, _ head: HeadRow) throws -> DeletionRow? {
        head.memberCount > 0 ? nil : try row(.conversations, KeySchema.deletion(conversation))
    }
}
