import Bytes
import ChatModel
import LSMTree

/// What is left of 256 entries whose messages have all expired.
///
/// Their tombstones are deleted, and so are the edits, erasures, annotations and expiries among
/// them. Clients rely on seqs without holes, and marks on the count of messages at each seq. So
/// this row has two bits for each entry, from which a reader makes one that stands in for it.
struct DroppedRow: StoredRow, PortableRecord {
    /// The entries of one row. The first row begins with seq 1.
    static let entryCount: UInt64 = 256

    /// The messages before the first entry.
    var mBefore: MessageNumber = 0
    /// The time of the latest message, or without messages that of the last entry.
    var latestMs: Milliseconds = 0
    /// A bit for each entry that was a message, and for each other entry that is deleted.
    private(set) var messages: [UInt64] = [0, 0, 0, 0]
    private(set) var others: [UInt64] = [0, 0, 0, 0]

    /// The entries of the row that has a seq above 0.
    static func seqs(around seq: EntrySequence) -> ClosedRange<EntrySequence> {
        let first = seq - (seq - 1) % entryCount
        return first...(first &+ (entryCount - 1))
    }

    /// Takes the next entry; false if it must stay, because it tells of members or settings.
    mutating func take(_ entry: Entry) -> Bool {
        let (word, bit) = Self.place(of: entry.seq)
        let isMessage = entry.body.isMessage
        if word == 0, bit == 1 { mBefore = entry.m - (isMessage ? 1 : 0) }
        switch entry.body {
        case .message:
            messages[word] |= bit
            latestMs = max(latestMs, entry.atMs)
        case .expiry where entry.from == .server, .edit, .erase, .annotation: others[word] |= bit
        default: return false
        }
        return true
    }

    /// What stands in for a deleted entry: an erased message without a sender, or else an expiry of
    /// all before it. Nil for an entry that has stayed.
    func entry(_ conversation: ConversationID, _ seq: EntrySequence) -> Entry? {
        let (word, bit) = Self.place(of: seq)
        guard (messages[word] | others[word]) & bit != 0 else { return nil }
        let count =
            messages[..<word].reduce(0) { $0 + $1.nonzeroBitCount }
            + (messages[word] & (bit | (bit - 1))).nonzeroBitCount
        let body: EntryBody =
            messages[word] & bit == 0
            ? .expiry(Expiry(upTo: seq - 1, isOfFiles: false))
            : .message(Message(content: MessageContent(text: ""), isErased: true, revision: seq))
        return Entry(
            conversation: conversation, seq: seq, m: mBefore &+ UInt64(count), cid: nil,
            from: .server, atMs: latestMs, body: body)
    }

    private static func place(of seq: EntrySequence) -> (word: Int, bit: UInt64) {
        let place = (seq &- 1) % entryCount
        return (Int(place / 64), 1 << (place % 64))
    }

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("mBefore", &mBefore, as: .counter)
        try coder.field("latestMs", &latestMs, shown: \.asTime)
        for word in 0..<4 {
            try coder.field(&messages[word], as: .fixed)
            try coder.field(&others[word], as: .fixed)
        }
        func count(_ words: [UInt64]) -> Int { words.reduce(0) { $0 + $1.nonzeroBitCount } }
        coder.show(["messages": count(messages), "others": count(others)])
    }
}

extension RowView {
    /// The row that has taken the place of the entries around a seq, if there is one.
    func dropped(_ conversation: ConversationID, around seq: EntrySequence) throws -> DroppedRow? {
        guard seq > 0 else { return nil }
        let first = DroppedRow.seqs(around: seq).lowerBound
        return try row(.conversations, KeySchema.dropped(conversation, from: first))
    }

    /// What stands in for entries that the rows lack. Throws unless they were dropped.
    func droppedEntries(_ conversation: ConversationID, _ seqs: Range<EntrySequence>) throws
        -> [Entry]
    {
        var row: DroppedRow?
        return try seqs.map { seq in
            if row == nil || seq % DroppedRow.entryCount == 1 {
                row = try dropped(conversation, around: seq)
            }
            guard let entry = row?.entry(conversation, seq) else {
                throw EngineError.missingRow(
                    keyspace: Keyspace.entries.rawValue, key: KeySchema.entry(conversation, seq),
                    expected: "an entry at or below the head")
            }
            return entry
        }
    }
}

extension RetentionRules {
    /// Replaces the entries of one ``DroppedRow`` by it. All their messages must be erased.
    func drop(_ seqs: ClosedRange<EntrySequence>, of conversation: ConversationID) throws {
        var row = DroppedRow()
        var sent: [UserID: [(seq: EntrySequence, isHidden: Bool)]] = [:]
        var lastMs: Milliseconds = 0
        for seq in seqs {
            let entry = try rows.existingEntry(conversation, seq).entry
            lastMs = entry.atMs
            guard row.take(entry) else { continue }
            rows.delete(.entries, KeySchema.entry(conversation, seq))
            if entry.isNotice, applier.isIndexed(seq) {
                rows.delete(.conversations, KeySchema.notice(conversation, seq))
            }
            guard entry.body.isMessage else { continue }
            rows.delete(.conversations, KeySchema.erased(conversation, seq))
            sent[entry.from, default: []].append((seq, entry.body.isHiddenReply))
        }
        if sent.isEmpty { row.latestMs = lastMs }
        rows.put(.conversations, KeySchema.dropped(conversation, from: seqs.lowerBound), row)
        try ThreadIndex(rows, conversation).dropRuns(seqs)
        try applier.dropTallies(of: conversation, endingAt: seqs.upperBound)
        // A mark that moves subtracts the own messages that it passes, and would not find these.
        for (user, own) in sent.sorted(by: { $0.key < $1.key }) {
            guard let member = try rows.anyMember(conversation, user) else { continue }
            var marks = try applier.marks(conversation, user, member)
            let unread = own.filter { $0.seq > marks.read }
            let count = min(marks.own, UInt64(unread.count))
            if count == 0 { continue }
            marks.own -= count
            marks.ownReplies -= min(marks.ownReplies, UInt64(unread.count(where: \.isHidden)))
            rows.put(marks, of: user, in: conversation)
        }
    }
}
