import Bytes
import ChatModel
import LSMTree

/// Who has lately reacted to one member's messages in a conversation.
///
/// It is one bounded row instead of an index, so that neither history nor a message with thousands
/// of reactions makes the inbox read more. The emoji stand only in ``OwnReactionsRow``.
struct ReactedRow: StoredRow, PortableRecord {
    /// One person's latest reaction to one message.
    struct Note: Equatable, PortableRecord {
        var target: EntrySequence
        var user: UserID
        /// The entry of the reaction, and its time.
        var seq: EntrySequence
        var atMs: Milliseconds

        static var blank: Self { Self(target: 0, user: .zero, seq: 0, atMs: 0) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field("toSeq", &target)
            try coder.field("user", &user)
            try coder.field("seq", &seq)
            try coder.field("atMs", &atMs, shown: \.asTime)
        }
    }

    static let notesMax = 24
    static let notesOfMessageMax = 3

    /// The oldest comes first.
    var notes: [Note] = []

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("notes", &notes, as: .list(max: Self.notesMax))
    }

    static func read(_ view: some RowView, _ conversation: ConversationID, _ author: UserID) throws
        -> Self
    {
        try view.row(.conversations, KeySchema.reacted(conversation, author)) ?? Self()
    }

    /// A full row loses the oldest note of whoever has the most. Blocks lie in other shards, and
    /// this keeps a blocked person from pushing everybody else out.
    mutating func add(_ note: Note) {
        notes.removeAll { $0.target == note.target && $0.user == note.user }
        notes.append(note)
        if notes.count(where: { $0.target == note.target }) > Self.notesOfMessageMax {
            removeOldest { $0.target == note.target }
        } else if notes.count > Self.notesMax {
            let counts = Dictionary(notes.map { ($0.user, 1) }, uniquingKeysWith: +)
            let most = counts.values.max()
            removeOldest { counts[$0.user] == most }
        }
    }

    private mutating func removeOldest(where isMeant: (Note) -> Bool) {
        if let place = notes.firstIndex(where: isMeant) { notes.remove(at: place) }
    }
}

extension Applier {
    /// Tells the author of a message of a reaction that somebody else has just added or removed.
    func noteReaction(_ reaction: Entry, to message: Entry) throws {
        let (target, user) = (message.seq, reaction.from)
        guard level.notesReactions, user != message.from else { return }
        if reaction.body.addedReaction != nil {
            let note = ReactedRow.Note(
                target: target, user: user, seq: reaction.seq, atMs: reaction.atMs)
            return try changeReacted(of: message) { $0.add(note) }
        }
        let own = KeySchema.ownReactions(message.conversation, by: user, to: target)
        guard try rows.get(.conversations, own) == nil else { return }
        try changeReacted(of: message) { row in
            guard
                let place = row.notes.firstIndex(where: { $0.target == target && $0.user == user })
            else { return }
            // No row says when the others have reacted, so one of them takes over the last note.
            if row.notes.count(where: { $0.target == target }) == 1,
                let other = try anyReactor(to: message)
            {
                row.notes[place].user = other
            } else {
                row.notes.remove(at: place)
            }
        }
    }

    /// Somebody besides its author whose reaction to a message stands.
    private func anyReactor(to message: Entry) throws -> UserID? {
        var found: UserID?
        let prefix = KeySchema.ownReactions(message.conversation, to: message.seq)
        try rows.scan(.conversations, prefix: prefix) { rest, _ in
            if let user = UserID(bytes: rest), user != message.from { found = user }
            return found == nil
        }
        return found
    }

    /// Takes an erased message out of its author's inbox.
    func forgetReactions(to message: Entry) throws {
        try changeReacted(of: message) { $0.notes.removeAll { $0.target == message.seq } }
    }

    private func changeReacted(of message: Entry, _ change: (inout ReactedRow) throws -> Void)
        throws
    {
        let key = KeySchema.reacted(message.conversation, message.from)
        var row = try ReactedRow.read(rows, message.conversation, message.from)
        let before = row.notes
        try change(&row)
        if row.notes == before { return }
        if row.notes.isEmpty {
            rows.delete(.conversations, key)
        } else {
            rows.put(.conversations, key, row)
        }
    }
}
