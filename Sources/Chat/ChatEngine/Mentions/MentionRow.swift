import Bytes
import ChatModel

/// That a message names or answers a member.
struct MentionRow: StoredRow {
    /// The entry that made it so: the message itself, or an edit of it.
    var sinceSeq: EntrySequence
    var thread: ThreadLink?
    /// The member has seen or answered it, so it counts no more, even above their marks.
    var isDone: Bool = false

    /// The root of its thread, if only that shows the message.
    var hiddenIn: EntrySequence? { thread?.isAlsoInConversation == false ? thread?.root : nil }

    private static let done: UInt8 = 1
    private static let inThread: UInt8 = 2
    private static let alsoInConversation: UInt8 = 4
}

extension MentionRow {
    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(sinceSeq: try reader.readVarint())
        guard reader.remaining > 0 else { return }
        let bits = try reader.readByte()
        isDone = bits & Self.done != 0
        if bits & Self.inThread != 0 {
            thread = ThreadLink(
                root: try reader.readVarint(),
                isAlsoInConversation: bits & Self.alsoInConversation != 0)
        }
        guard bits != 0, bits == self.bits else {
            throw .invalid(offset: 2, what: "mention")
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: sinceSeq)
        if bits != 0 { writer.write(bits) }
        if let thread { writer.write(varint: thread.root) }
    }

    private var bits: UInt8 {
        let place = thread.map {
            Self.inThread | ($0.isAlsoInConversation ? Self.alsoInConversation : 0)
        }
        return (isDone ? Self.done : 0) | (place ?? 0)
    }
}
