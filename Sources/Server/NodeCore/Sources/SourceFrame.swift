package import Bytes
package import ChatEngine
package import ChatModel
package import RaftCore
package import ShardStore

/// What one end of a link between a node and its source has said in one turn. Frames are numbered,
/// and a gap ends the link.
///
/// Overview: docs/formats/between-nodes.md.
package struct SourceFrame<Note: SourceNote>: PortableRecord {
    /// A random id that the asking node chooses. Frame 0 with another id replaces the link.
    var link: UInt64
    var number: UInt64
    /// A frame without notes is a heartbeat.
    var notes: [Note] = []

    init(link: UInt64, number: UInt64, notes: [Note]) {
        (self.link, self.number, self.notes) = (link, number, notes)
    }

    package static var blank: Self { Self(link: 0, number: 0, notes: []) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        var kind = Note.frameKind
        try coder.field(&kind)
        try coder.require(kind == Note.frameKind, "kind of a source's frame")
        try coder.field(&link, as: .fixed)
        try coder.field(&number, as: .counter)
        try coder.field(&notes, as: .rest())
    }
}

/// The notes of one direction.
package protocol SourceNote: Portable {
    static var frameKind: UInt8 { get }
}

/// What a node says to a source.
package enum NoteToSource: SourceNote {
    package static let frameKind: UInt8 = PeerFrameKind.toSource.rawValue

    /// Asks for a shard's events behind an entry.
    case subscribe(ShardID, after: LogIndex)
    case unsubscribe(ShardID)
    /// These users have their first socket on the node, or have lost their last.
    case users([UserID], areOnline: Bool)
    case command(number: UInt64, Slot, [UInt8])
    case request(number: UInt64, read: UInt64, asker: UserID?, SourceRequest)
    /// A read is over, and its snapshots may go.
    case release(read: UInt64)

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = .subscribe(try reader.readShard(), after: try reader.readCounter())
        case 2: self = .unsubscribe(try reader.readShard())
        case 3: self = try reader.read(Self.users)
        case 4: self = try reader.read(Self.command)
        case 5: self = try reader.read(Self.request)
        case 6: self = try reader.read(Self.release)
        default: throw reader.unknown("note to a source")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .subscribe(let shard, let index): writer.write(kind: 1, shard, index)
        case .unsubscribe(let shard): writer.write(kind: 2, shard)
        case .users(let users, let areOnline): writer.write(kind: 3, users, areOnline)
        case .command(let number, let slot, let bytes): writer.write(kind: 4, number, slot, bytes)
        case .request(let number, let read, let asker, let request):
            writer.write(kind: 5, number, read, asker, request)
        case .release(let read): writer.write(kind: 6, read)
        }
    }
}

/// What a source says.
package enum NoteFromSource: SourceNote {
    package static let frameKind: UInt8 = PeerFrameKind.fromSource.rawValue

    /// The shard's events follow. With `hasGap`, some of those that were asked for do not.
    case subscribed(ShardID, hasGap: Bool)
    /// No more of them come.
    case unsubscribed(ShardID)
    case applied(AppliedEntry)
    case typing(ConversationID, UserID, Audience?, thread: EntrySequence? = nil)
    case result(number: UInt64, Result<CommandResult, ServiceError>)
    case reply(number: UInt64, Result<[UInt8], ServiceError>)

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = .subscribed(try reader.readShard(), hasGap: try reader.readFlag())
        case 2: self = .unsubscribed(try reader.readShard())
        case 3: self = try reader.read(Self.applied)
        case 4:
            self = .typing(
                try reader.readID(), try reader.readID(),
                try reader.readFlag() ? try reader.readAudience() : nil)
        case 5: self = .result(number: try reader.read(), .success(try reader.read()))
        case 6: self = .result(number: try reader.read(), .failure(try reader.read()))
        case 7: self = .reply(number: try reader.read(), .success(try reader.read()))
        case 8: self = .reply(number: try reader.read(), .failure(try reader.read()))
        case 9:
            self = .typing(
                try reader.readID(), try reader.readID(),
                try reader.readFlag() ? try reader.readAudience() : nil,
                thread: try reader.readAboveZero())
        default: throw reader.unknown("note of a source")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .subscribed(let shard, let hasGap): writer.write(kind: 1, shard, hasGap)
        case .unsubscribed(let shard): writer.write(kind: 2, shard)
        case .applied(let entry): writer.write(kind: 3, entry)
        case .typing(let conversation, let user, let audience, nil):
            writer.write(kind: 4, conversation, user, audience?.members)
        case .typing(let conversation, let user, let audience, let thread?):
            writer.write(kind: 9, conversation, user, audience?.members, thread)
        case .result(let number, .success(let result)): writer.write(kind: 5, number, result)
        case .result(let number, .failure(let error)): writer.write(kind: 6, number, error)
        case .reply(let number, .success(let bytes)): writer.write(kind: 7, number, bytes)
        case .reply(let number, .failure(let error)): writer.write(kind: 8, number, error)
        }
    }
}
