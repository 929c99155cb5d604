import Bytes

/// A member's mark on a part of a conversation, which leaves the other parts as they are.
package enum MarkChange: Equatable, Sendable {
    /// Moves the marks of the conversation, and reads no thread.
    case conversation(delivered: EntrySequence, read: EntrySequence)
    /// Reads the thread of a root or a reply up to a seq, and follows or unfollows it; nil keeps.
    case thread(EntrySequence, read: EntrySequence, isFollowing: Bool?)
    /// The mention in this message no longer counts.
    case mention(EntrySequence)

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1:
            self = .conversation(delivered: try reader.readVarint(), read: try reader.readVarint())
        case 2:
            self = .thread(
                try reader.readVarint(), read: try reader.readVarint(),
                isFollowing: try reader.readOptionalFlag())
        case 3: self = .mention(try reader.readVarint())
        default: throw .invalid(offset: reader.offset - 1, what: "mark change")
        }
    }

    func write(to writer: inout ByteWriter) {
        switch self {
        case .conversation(let delivered, let read):
            writer.write(UInt8(1))
            writer.write(varint: delivered)
            writer.write(varint: read)
        case .thread(let seq, let read, let isFollowing):
            writer.write(UInt8(2))
            writer.write(varint: seq)
            writer.write(varint: read)
            writer.write(optionalFlag: isFollowing)
        case .mention(let seq):
            writer.write(UInt8(3))
            writer.write(varint: seq)
        }
    }
}
