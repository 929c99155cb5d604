import ChatModel
import LSMTree

/// The rows that each message reads, decoded: a conversation's head, a pair's relation, and the
/// membership and marks of those who were active in it lately. ``RowTransaction`` writes through to
/// them.
final class HotConversation {
    /// So many members are kept; then it begins anew.
    private static let seatsMax = 16

    private struct Seat {
        let user: UserID
        var member: MemberRow?
        var marks: MarkRow?
    }

    let id: ConversationID
    /// A send borrows it and changes it in place. Other rules change a copy, and put that back.
    var head: HeadRow
    private var seats: [Seat] = []
    /// Nil until the row is read.
    private var relation: RelationRow??

    init(_ id: ConversationID, _ head: HeadRow) {
        (self.id, self.head) = (id, head)
    }

    /// The row of one who is or was a member.
    func member(_ user: UserID, _ rows: RowTransaction) throws -> MemberRow? {
        let seat = try seat(of: user, rows)
        return seats[seat].member
    }

    /// Their marks as stored.
    func marks(_ user: UserID, _ rows: RowTransaction) throws -> MarkRow? {
        let seat = try seat(of: user, rows)
        // An array's subscript would copy the whole seat.
        return seats.withUnsafeBufferPointer { $0[seat].marks }
    }

    /// The relation of the pair as one of the two sees it.
    func relation(of user: UserID, _ rows: RowTransaction) throws -> RelationRow? {
        if case .none = relation {
            relation = .some(try rows.row(.conversations, KeySchema.relation(id), RelationRow.self))
        }
        guard case .some(let row?) = relation else { return nil }
        return row.own.user == user ? row : row.flipped
    }

    func forgetRelation() { relation = nil }

    private func seat(of user: UserID, _ rows: RowTransaction) throws -> Int {
        if let known = knownSeat(of: user) { return known }
        let seat = Seat(
            user: user, member: try rows.anyMember(id, user),
            marks: try rows.row(.conversations, KeySchema.marks(id, user)))
        if seats.count == Self.seatsMax { seats.removeAll(keepingCapacity: true) }
        seats.append(seat)
        return seats.count - 1
    }

    private func knownSeat(of user: UserID) -> Int? { seats.firstIndex { $0.user == user } }

    fileprivate func take(_ member: MemberRow, of user: UserID) {
        if let seat = knownSeat(of: user) { seats[seat].member = member }
    }

    fileprivate func take(_ marks: MarkRow, of user: UserID) {
        if let seat = knownSeat(of: user) { seats[seat].marks = marks }
    }

    /// Changes a member's marks and writes them. They are moved out and back, and not copied.
    @inline(__always)
    func changeMarks(
        of user: UserID, _ member: MemberRow, _ rows: RowTransaction,
        _ change: (inout MarkRow) -> Void
    ) throws {
        let seat = try seat(of: user, rows)
        var marks = member.marks(stored: seats[seat].marks.take())
        change(&marks)
        rows.write(marks, of: user, in: id)
        seats[seat].marks = consume marks
    }
}

/// Heads, members and marks are written only in these ways.
extension RowTransaction {
    /// A conversation that exists.
    func hot(_ conversation: ConversationID) throws -> HotConversation? {
        if let lastConversation, lastConversation.id == conversation { return lastConversation }
        lastConversation = conversations.get(conversation)
        if lastConversation == nil, let head = try head(conversation) {
            let hot = HotConversation(conversation, head)
            conversations.set(conversation, hot)
            lastConversation = hot
        }
        return lastConversation
    }

    /// The conversation if it is in memory, without counting as a use.
    func cached(_ conversation: ConversationID) -> HotConversation? {
        if let lastConversation, lastConversation.id == conversation { return lastConversation }
        return conversations.peek(conversation)
    }

    func put(_ head: HeadRow, of conversation: ConversationID) {
        cached(conversation)?.head = head
        write(head, of: conversation)
    }

    /// Writes a head that the hot conversation has already, or is about to get.
    func write(_ head: HeadRow, of conversation: ConversationID) {
        put(.conversations, PartitionKey(conversation, .head)) { head.encode(to: &$0) }
    }

    func put(_ member: MemberRow, of user: UserID, in conversation: ConversationID) {
        put(.conversations, KeySchema.member(conversation, user), member)
        cached(conversation)?.take(member, of: user)
    }

    func put(_ marks: MarkRow, of user: UserID, in conversation: ConversationID) {
        cached(conversation)?.take(marks, of: user)
        write(marks, of: user, in: conversation)
    }

    fileprivate func write(_ marks: MarkRow, of user: UserID, in conversation: ConversationID) {
        put(.conversations, PartitionKey(conversation, .marks, user)) { marks.encode(to: &$0) }
    }
}
