package import Bytes

/// How far a shard has been searched for unread mentions from before their index. Conversations are
/// searched in the order of their ids.
package enum MentionCursor: Equatable, Sendable {
    case start
    /// The entries of this conversation above a seq come next.
    case within(ConversationID, after: EntrySequence)
    /// The conversation after this one comes next.
    case behind(ConversationID)
    case end

    /// The last conversation that the search has reached.
    package var conversation: ConversationID? {
        switch self {
        case .within(let conversation, _), .behind(let conversation): conversation
        case .start, .end: nil
        }
    }

    /// Reads what ``write(to:)`` appended.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 0: self = .start
        case 1: self = .within(try reader.readID(), after: try reader.readVarint())
        case 2: self = .behind(try reader.readID())
        case 3: self = .end
        default: throw .invalid(offset: reader.offset - 1, what: "mention cursor")
        }
    }

    /// Appends its bytes, in commands and rows alike.
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .start: writer.write(UInt8(0))
        case .within(let conversation, let seq):
            writer.write(UInt8(1))
            writer.write(id: conversation)
            writer.write(varint: seq)
        case .behind(let conversation):
            writer.write(UInt8(2))
            writer.write(id: conversation)
        case .end: writer.write(UInt8(3))
        }
    }
}
