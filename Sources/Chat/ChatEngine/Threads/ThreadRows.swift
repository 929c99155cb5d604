import Bytes
import ChatModel
import LSMTree

/// A thread that has replies which are not erased. It goes with the last of them.
struct ThreadRow: StoredRow, PortableRecord {
    var replyCount: UInt64 = 0
    /// The newest reply, erased or not.
    var lastSeq: EntrySequence = 0

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("replyCount", &replyCount, as: .counter)
        try coder.field("lastSeq", &lastSeq, as: .counter)
    }
}

/// A reply that is not erased, with all that summaries and counts need to know of it.
struct ReplyRow: StoredRow, PortableRecord {
    var sender: UserID
    var atMs: Milliseconds
    var isAlsoInConversation: Bool
    /// Imported history is unread for nobody.
    var isImported: Bool

    static var blank: Self {
        Self(sender: .zero, atMs: 0, isAlsoInConversation: false, isImported: false)
    }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("sender", &sender)
        try coder.field("atMs", &atMs, shown: \.asTime)
        try coder.field("isAlsoInConversation", &isAlsoInConversation)
        try coder.field("isImported", &isImported)
    }
}

/// A member's mark in one thread.
struct ThreadMarkRow: StoredRow, PortableRecord {
    var read: EntrySequence = 0
    /// They follow the replies above this seq; nil if they do not follow.
    var followsAfter: EntrySequence?

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("read", &read, as: .counter)
        try coder.field("followsAfter", &followsAfter)
    }
}

extension RowView {
    func thread(_ root: EntrySequence, in conversation: ConversationID) throws -> ThreadRow? {
        try row(.conversations, KeySchema.thread(conversation, root))
    }

    /// The root of the thread that a seq begins or belongs to. Nil unless the seq is a readable
    /// message, or a root with a readable reply.
    func root(
        of seq: EntrySequence, in conversation: ConversationID, _ readable: Stretches
    ) throws -> EntrySequence? {
        guard readable.contains(seq) else {
            return try firstReply(to: seq, in: conversation, readable) == nil ? nil : seq
        }
        let body = try existingEntry(conversation, seq).entry.body
        return body.isMessage ? body.thread?.root ?? seq : nil
    }

    /// The oldest readable reply that is not erased.
    func firstReply(
        to root: EntrySequence, in conversation: ConversationID, _ readable: Stretches
    ) throws -> EntrySequence? {
        var first: EntrySequence?
        try scanReplies(to: root, in: conversation, readable.parts(of: 0..<EntrySequence.max)) {
            seq, _ in
            first = seq
            return false
        }
        return first
    }

    /// Visits the replies within some ascending ranges, until `body` answers false.
    func scanReplies(
        to root: EntrySequence, in conversation: ConversationID, _ ranges: [Range<EntrySequence>],
        isReversed: Bool = false, _ body: (EntrySequence, ReplyRow) throws -> Bool
    ) throws {
        var goesOn = true
        for seqs in isReversed ? ranges.reversed() : ranges where goesOn {
            try scan(
                seqs, keyed: { KeySchema.reply(conversation, root, $0) }, isReversed: isReversed
            ) {
                (seq, row: ReplyRow) in
                goesOn = try body(seq, row)
                return goesOn
            }
        }
    }

    /// Visits the rows in `conversations` whose keys end with a seq in a range.
    func scan<Row: StoredRow>(
        _ seqs: Range<EntrySequence>, keyed key: (EntrySequence) -> [UInt8],
        isReversed: Bool = false,
        _ body: (EntrySequence, Row) throws -> Bool
    ) throws {
        if seqs.isEmpty { return }
        try scan(
            .conversations, from: key(seqs.lowerBound), to: key(seqs.upperBound),
            isReversed: isReversed
        ) { key, value in
            guard let seq = OrderedKey.integer(UInt64.self, in: key, at: key.count - 8) else {
                return true
            }
            return try body(seq, row(.conversations, key, value: value))
        }
    }

    /// The seqs of the first `limit` such rows, from one end of the range.
    func seqs(
        in seqs: Range<EntrySequence>, keyed key: (EntrySequence) -> [UInt8],
        isReversed: Bool = false, limit: Int
    ) throws -> [EntrySequence] {
        if seqs.isEmpty { return [] }
        var found: [EntrySequence] = []
        try scan(
            .conversations, from: key(seqs.lowerBound), to: key(seqs.upperBound),
            isReversed: isReversed
        ) { key, _ in
            if let seq = OrderedKey.integer(UInt64.self, in: key, at: key.count - 8) {
                found.append(seq)
            }
            return found.count < limit
        }
        return found
    }
}

extension Stretches {
    /// What they have of a range, ascending.
    func parts(of seqs: Range<EntrySequence>) -> [Range<EntrySequence>] {
        ranges.map { ($0.lowerBound..<$0.upperBound + 1).clamped(to: seqs) }.filter { !$0.isEmpty }
    }
}
