import Bytes
import ChatModel

/// A member's cumulative marks; `readM` is the message count at `read`.
struct MarkRow: StoredRow {
    /// How far the threads lag behind ``MarkRow/read``.
    struct Threads: Equatable {
        /// All threads are read up to here.
        var read: EntrySequence
        /// No hidden reply up to here counts for the member, so no count looks below it.
        var settled: EntrySequence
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
    var settled: EntrySequence { threads?.settled ?? read }

    /// Takes the member's own new message. If they had read all before it, they have read it too.
    mutating func take(own entry: Entry, isHiddenReply: Bool) {
        guard readM + 1 == entry.m else {
            own += 1
            if isHiddenReply { ownReplies += 1 }
            return
        }
        if threads?.settled == read { threads?.settled = entry.seq }
        self = MarkRow(delivered: entry.seq, read: entry.seq, readM: entry.m, threads: threads)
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
        guard isEnded, readM <= read, read <= delivered,
            threadsRead <= settled, settled <= read
        else { throw .invalid(offset: 1, what: "marks") }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: delivered)
        writer.write(varint: read)
        writer.write(varint: readM)
        let hasReplies = ownReplies > 0 || threads != nil
        if own > 0 || turn > 0 || hasReplies { writer.write(varint: own) }
        if turn > 0 || hasReplies { writer.write(varint: turn) }
        if hasReplies { writer.write(varint: ownReplies) }
        guard let threads else { return }
        writer.write(varint: threads.read)
        writer.write(varint: threads.settled)
    }
}
