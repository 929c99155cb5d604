package import Bytes

/// A member's mark on a part of a conversation, which leaves the other parts as they are.
package enum MarkChange: Equatable, Portable {
    /// Moves the marks of the conversation, and reads no thread.
    case conversation(delivered: EntrySequence, read: EntrySequence)
    /// Reads the thread of a root or a reply up to a seq, and follows or unfollows it; nil keeps.
    case thread(EntrySequence, read: EntrySequence, isFollowing: Bool?)
    /// The mention in this message no longer counts.
    case mention(EntrySequence)

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.conversation)
        case 2: self = try reader.read(Self.thread)
        case 3: self = try reader.read(Self.mention)
        default: throw reader.unknown("mark change")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .conversation(let delivered, let read): writer.write(kind: 1, delivered, read)
        case .thread(let seq, let read, let isFollowing):
            writer.write(kind: 2, seq, read, isFollowing)
        case .mention(let seq): writer.write(kind: 3, seq)
        }
    }
}
