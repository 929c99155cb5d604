package import Bytes
package import ChatEngine
package import ChatModel
package import RaftCore
package import ShardStore

/// What one end of a link between a node and its source has said in one turn. Frames are numbered,
/// and a gap ends the link.
///
/// Layout: docs/formats/source-link.md.
package struct SourceFrame<Note: SourceNote>: Portable {
    let link: UInt64
    let number: UInt64
    var notes: [Note] = []

    init(link: UInt64, number: UInt64, notes: [Note]) {
        (self.link, self.number, self.notes) = (link, number, notes)
    }

    package init(from reader: inout ByteReader) throws {
        guard try reader.readByte() == Note.frameKind else {
            throw DecodeError.invalid(offset: 0, what: "kind of a source's frame")
        }
        (link, number) = (try reader.readFixed(), try reader.readCounter())
        while reader.remaining > 0 { notes.append(try Note(from: &reader)) }
    }

    /// Appends the whole frame, beginning with its kind.
    package func write(to writer: inout ByteWriter) {
        writer.write(Note.frameKind)
        writer.write(fixed: link)
        writer.write(varint: number)
        for note in notes { note.write(to: &writer) }
    }
}

/// The notes of one direction.
package protocol SourceNote: Portable {
    static var frameKind: UInt8 { get }
}

/// What a node says to a source.
package enum NoteToSource: SourceNote {
    package static let frameKind: UInt8 = 21

    /// Asks for a shard's events behind an entry.
    case subscribe(ShardID, after: LogIndex)
    case unsubscribe(ShardID)
    /// These users have their first socket on the node, or have lost their last.
    case users([UserID], areOnline: Bool)
    case command(number: UInt64, Slot, [UInt8])
    case request(number: UInt64, read: UInt64, asker: UserID?, SourceRequest)
    /// A read is over, and its snapshots may go.
    case release(read: UInt64)

    package init(from reader: inout ByteReader) throws {
        switch try reader.readByte() {
        case 1: self = .subscribe(try reader.readShard(), after: try reader.readCounter())
        case 2: self = .unsubscribe(try reader.readShard())
        case 3: self = .users(try reader.readIDs(), areOnline: try reader.readFlag())
        case 4:
            self = .command(
                number: try reader.readVarint(),
                Slot(rawValue: UInt16(try reader.readCount(max: Slot.count - 1))),
                try reader.readPrefixedBytes())
        case 5:
            self = .request(
                number: try reader.readVarint(), read: try reader.readVarint(),
                asker: try reader.readOptionalID(), try SourceRequest(from: &reader))
        case 6: self = .release(read: try reader.readVarint())
        default: throw DecodeError.invalid(offset: reader.offset - 1, what: "note to a source")
        }
    }

    /// Appends the note's kind, then its fields.
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .subscribe(let shard, let index): writer.write(1, UInt64(shard), index)
        case .unsubscribe(let shard): writer.write(2, UInt64(shard))
        case .users(let users, let areOnline):
            writer.write(UInt8(3))
            writer.write(ids: users)
            writer.write(flag: areOnline)
        case .command(let number, let slot, let bytes):
            writer.write(4, number, UInt64(slot.rawValue))
            writer.write(prefixed: bytes)
        case .request(let number, let read, let asker, let request):
            writer.write(5, number, read)
            writer.write(optionalID: asker)
            request.write(to: &writer)
        case .release(let read): writer.write(6, read)
        }
    }
}

/// What a source says.
package enum NoteFromSource: SourceNote {
    package static let frameKind: UInt8 = 22

    /// The shard's events follow. With `hasGap`, some of those that were asked for do not.
    case subscribed(ShardID, hasGap: Bool)
    /// No more of them come.
    case unsubscribed(ShardID)
    case applied(AppliedEntry)
    case typing(ConversationID, UserID, Audience?)
    case result(number: UInt64, Result<CommandResult, ServiceError>)
    case reply(number: UInt64, Result<[UInt8], ServiceError>)

    package init(from reader: inout ByteReader) throws {
        switch try reader.readByte() {
        case 1: self = .subscribed(try reader.readShard(), hasGap: try reader.readFlag())
        case 2: self = .unsubscribed(try reader.readShard())
        case 3: self = .applied(try AppliedEntry(from: &reader))
        case 4:
            self = .typing(
                try reader.readID(), try reader.readID(),
                try reader.readFlag() ? try reader.readAudience() : nil)
        case 5: self = .result(number: try reader.readVarint(), .success(try reader.readResult()))
        case 6: self = .result(number: try reader.readVarint(), .failure(try reader.readError()))
        case 7:
            self = .reply(number: try reader.readVarint(), .success(try reader.readPrefixedBytes()))
        case 8: self = .reply(number: try reader.readVarint(), .failure(try reader.readError()))
        default: throw DecodeError.invalid(offset: reader.offset - 1, what: "note of a source")
        }
    }

    /// Appends the note's kind, then its fields.
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .subscribed(let shard, let hasGap): writer.write(1, UInt64(shard), hasGap ? 1 : 0)
        case .unsubscribed(let shard): writer.write(2, UInt64(shard))
        case .applied(let entry):
            writer.write(UInt8(3))
            entry.write(to: &writer)
        case .typing(let conversation, let user, let audience):
            writer.write(UInt8(4))
            writer.write(id: conversation)
            writer.write(id: user)
            writer.write(flag: audience != nil)
            if let audience { writer.write(ids: audience.members) }
        case .result(let number, .success(let result)):
            writer.write(5, number)
            writer.write(result: result)
        case .result(let number, .failure(let error)):
            writer.write(6, number)
            writer.write(error: error)
        case .reply(let number, .success(let bytes)):
            writer.write(7, number)
            writer.write(prefixed: bytes)
        case .reply(let number, .failure(let error)):
            writer.write(8, number)
            writer.write(error: error)
        }
    }
}

extension ByteWriter {
    /// Appends a kind, then varints.
    mutating func write(_ kind: UInt8, _ first: UInt64, _ second: UInt64? = nil) {
        write(kind)
        write(varint: first)
        if let second { write(varint: second) }
    }

    fileprivate mutating func write(error: ServiceError) {
        write(text: error.code.rawValue)
        write(text: error.detail)
        write(optionalVarint: error.retryAfterMs)
    }

    fileprivate mutating func write(result: CommandResult) {
        switch result {
        case .done: write(UInt8(1))
        case .sent(let sent):
            write(UInt8(2))
            write(id: sent.conversation)
            for number in [sent.seq, sent.m, sent.atMs] { write(varint: number) }
            write(id: sent.cid)
            write(flag: sent.isDuplicate)
        case .conversation(let id, let isNew):
            write(UInt8(3))
            write(id: id)
            write(flag: isNew)
        case .refused(let error):
            write(UInt8(4))
            write(error: error)
        }
    }
}

extension ByteReader {
    fileprivate mutating func readError() throws -> ServiceError {
        ServiceError(
            ErrorCode(rawValue: try readText()) ?? .internal, try readText(),
            retryAfterMs: try readOptionalVarint())
    }

    fileprivate mutating func readResult() throws -> CommandResult {
        switch try readByte() {
        case 1: .done
        case 2:
            .sent(
                Sent(
                    conversation: try readID(), seq: try readCounter(), m: try readCounter(),
                    atMs: try readVarint(), cid: try readID(), isDuplicate: try readFlag()))
        case 3: .conversation(try readID(), isNew: try readFlag())
        case 4: .refused(try readError())
        default: throw DecodeError.invalid(offset: offset - 1, what: "result")
        }
    }
}
