package import Bytes

/// How far a shard has been searched for unread mentions from before their index. Conversations are
/// searched in the order of their ids.
package enum MentionCursor: Equatable, Portable {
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

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 0: self = .start
        case 1: self = try reader.read(Self.within)
        case 2: self = try reader.read(Self.behind)
        case 3: self = .end
        default: throw reader.unknown("mention cursor")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .start: writer.write(kind: 0)
        case .within(let conversation, let seq): writer.write(kind: 1, conversation, seq)
        case .behind(let conversation): writer.write(kind: 2, conversation)
        case .end: writer.write(kind: 3)
        }
    }
}
