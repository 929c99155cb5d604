import Bytes
import ChatModel
import LSMTree

/// A number of messages.
struct Tally: StoredRow, PortableRecord {
    var all: UInt64 = 0
    /// The hidden replies among them.
    var hidden: UInt64 = 0

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("all", &all, as: .counter)
        try coder.field("hidden", &hidden, as: .counter)
    }

    static func + (left: Self, right: Self) -> Self {
        Self(all: left.all &+ right.all, hidden: left.hidden &+ right.hidden)
    }

    /// Neither number falls below 0.
    static func - (left: Self, right: Self) -> Self {
        Self(
            all: left.all - min(left.all, right.all),
            hidden: left.hidden - min(left.hidden, right.hidden))
    }

    mutating func add(isHidden: Bool) { self = self + Self(all: 1, hidden: isHidden ? 1 : 0) }

    /// The messages of a user in a part of a conversation.
    static func own(
        _ view: some RowView,
        of user: UserID, in conversation: ConversationID, _ seqs: Range<EntrySequence>
    ) throws -> Tally {
        var tally = Tally()
        if seqs.isEmpty { return tally }
        try view.scan(
            .entries, from: KeySchema.entry(conversation, seqs.lowerBound),
            to: KeySchema.entry(conversation, seqs.upperBound), isReversed: false
        ) { key, value in
            try view.decode(.entries, [UInt8](key)) {
                guard try EntryCodec.isMessage(value, from: user) else { return true }
                tally.add(
                    isHidden: try StoredEntry(key: key, value: value).entry.body.isHiddenReply)
                return true
            }
        }
        return tally
    }
}
