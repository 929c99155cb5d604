import Bytes
import ChatModel

/// A member's cumulative marks; `readM` is the message count at `read`.
struct MarkRow: StoredRow {
    /// How far the threads lag behind ``MarkRow/read``.
    struct Threads: Equatable {
        /// All threads are read up to here.
        var read: EntrySequence
        /// The followed threads with unread replies. It lists their roots, and each has the place
        /// of its newest reply.
        var followed: Backlog
        /// The unread mentions in hidden replies.
        var mentions: Backlog

        /// Levels before 5 know no other state than the one that ``init(read:settled:)`` gives.
        fileprivate var isPlain: Bool { self == Self(read: read, settled: followed.settled) }

        /// No hidden reply up to `settled` counts for the member.
        init(read: EntrySequence, settled: EntrySequence) {
            self.read = read
            (followed, mentions) = (Backlog(settled: settled), Backlog(settled: settled))
        }

        mutating func changeBacklogs(_ change: (inout Backlog) -> Void) {
            change(&followed)
            change(&mentions)
        }
    }

    var delivered: EntrySequence
    var read: EntrySequence
    var readM: MessageNumber
    /// Messages above `read` that are the member's own: nobody has those to read.
    var own: UInt64 = 0
    /// Of the last change that only the member must hear of: own settings, leaving, or a mark
    /// in a large group.
    var turn: Turn = 0
    /// The hidden replies among ``own``.
    var ownReplies: UInt64 = 0
    /// Nil while all threads are read as far as the conversation.
    var threads: Threads?

    var threadsRead: EntrySequence { threads?.read ?? read }
    var followed: Backlog { threads?.followed ?? Backlog(settled: read) }
    var mentions: Backlog { threads?.mentions ?? Backlog(settled: read) }

    /// Takes the member's own new message. If they had read all before it, they have read it too.
    mutating func take(own entry: Entry, isHiddenReply: Bool) {
        guard readM + 1 == entry.m else {
            own += 1
            if isHiddenReply { ownReplies += 1 }
            return
        }
        threads?.changeBacklogs { [read] in if $0.settled == read { $0.settled = entry.seq } }
        (delivered, read, readM) = (entry.seq, entry.seq, entry.m)
        (own, turn, ownReplies) = (0, 0, 0)
    }
}

extension MarkRow {
    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            delivered: try reader.readVarint(), read: try reader.readVarint(),
            readM: try reader.readVarint())
        // A row ends with the last part that says anything.
        var isEnded = true
        if reader.remaining > 0 {
            own = try reader.readVarint()
            isEnded = own > 0
        }
        if reader.remaining > 0 {
            turn = try reader.readVarint()
            isEnded = turn > 0
        }
        if reader.remaining > 0 {
            ownReplies = try reader.readVarint()
            isEnded = ownReplies > 0
        }
        if reader.remaining > 0 {
            threads = Threads(read: try reader.readVarint(), settled: try reader.readVarint())
            isEnded = true
        }
        if reader.remaining > 0, var threads {
            threads.followed.left = try reader.readList(max: Backlog.leftMax)
            threads.mentions.settled = try reader.readVarint()
            threads.mentions.left = try reader.readList(max: Backlog.leftMax)
            (self.threads, isEnded) = (threads, !threads.isPlain)
        }
        guard isEnded, readM <= read, read <= delivered,
            threadsRead <= min(followed.settled, mentions.settled),
            max(followed.settled, mentions.settled) <= read
        else { throw .invalid(offset: 1, what: "marks") }
    }

    func write(to writer: inout ByteWriter) {
        let hasReplies = ownReplies > 0 || threads != nil
        writer.write(atMost: 6 * ByteRoom.varintBytesMax) { room in
            room.write(varint: delivered)
            room.write(varint: read)
            room.write(varint: readM)
            if own > 0 || turn > 0 || hasReplies { room.write(varint: own) }
            if turn > 0 || hasReplies { room.write(varint: turn) }
            if hasReplies { room.write(varint: ownReplies) }
        }
        guard let threads else { return }
        writer.write(varint: threads.read)
        writer.write(varint: threads.followed.settled)
        if threads.isPlain { return }
        EntrySequence.write(threads.followed.left, to: &writer)
        writer.write(varint: threads.mentions.settled)
        EntrySequence.write(threads.mentions.left, to: &writer)
    }
}
