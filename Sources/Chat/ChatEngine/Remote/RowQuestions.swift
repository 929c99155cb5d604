import Bytes
import ChatModel

/// Which of a user's next conversations have changed?
struct ChangesQuestion: RowQuestion {
    static let kind = QuestionKind.changes

    struct ShardTurn: Portable {
        let shard: UInt32
        let turn: Turn
    }

    struct Part: Portable {
        /// Where the shards in scope stand.
        let turns: [ShardTurn]
        var changed: [ConversationID] = []
        /// The last conversation that was looked at, unless all were.
        var last: ConversationID?
    }

    let user: UserID
    let last: ConversationID?
    /// What the client knows of the user's shard.
    let ownTurn: Turn
    let known: [ShardTurn]

    func answer(in queries: ChatQueries<some RowView>) throws -> Part { try queries.answer(self) }
}

/// Which are the best places of a user's list below a cursor?
struct ListQuestion: RowQuestion {
    typealias Part = Found<ListPlace>
    static let kind = QuestionKind.list

    let user: UserID
    let cursor: ListPlace?
    let count: Int
    let haveLeft: Bool

    func answer(in queries: ChatQueries<some RowView>) throws -> Found<ListPlace> {
        Found(try queries.answer(self))
    }
}

/// Which of some people share a conversation with a user?
struct CompanyQuestion: RowQuestion {
    typealias Part = Found<UserID>
    static let kind = QuestionKind.company

    let user: UserID
    let others: Set<UserID>
    let areContacts: Bool
    var unlisted: [ConversationID] = []

    func answer(in queries: ChatQueries<some RowView>) throws -> Found<UserID> {
        Found(try queries.answer(self).sorted())
    }
}

/// In which conversation may a user see a file? One is enough.
struct ShownQuestion: RowQuestion {
    typealias Part = Found<ConversationID>
    static let kind = QuestionKind.shown

    let user: UserID
    let blob: BlobID

    func answer(in queries: ChatQueries<some RowView>) throws -> Found<ConversationID> {
        Found(try queries.answer(self))
    }
}

/// A part that is only a list.
struct Found<Item: Portable>: Portable {
    let items: [Item]

    init(_ items: [Item]) { self.items = items }
    init(from reader: inout ByteReader) throws { items = try reader.readList() }
    func write(to writer: inout ByteWriter) { writer.write(list: items) }
}

// MARK: Bytes

extension ChangesQuestion {
    init(from reader: inout ByteReader) throws {
        self.init(
            user: try reader.readID(), last: try reader.readOptionalID(),
            ownTurn: try reader.readVarint(), known: try reader.readList())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(id: user)
        writer.write(optionalID: last)
        writer.write(varint: ownTurn)
        writer.write(list: known)
    }
}

extension ChangesQuestion.ShardTurn {
    init(from reader: inout ByteReader) throws {
        self.init(shard: try reader.readShard(), turn: try reader.readVarint())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(shard: shard)
        writer.write(varint: turn)
    }
}

extension ChangesQuestion.Part {
    init(from reader: inout ByteReader) throws {
        self.init(
            turns: try reader.readList(), changed: try reader.readIDs(),
            last: try reader.readOptionalID())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(list: turns)
        writer.write(ids: changed)
        writer.write(optionalID: last)
    }
}

extension ListQuestion {
    init(from reader: inout ByteReader) throws {
        self.init(
            user: try reader.readID(),
            cursor: try reader.readFlag() ? try ListPlace(from: &reader) : nil,
            count: try reader.readCount(max: 1 << 20), haveLeft: try reader.readFlag())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(id: user)
        writer.write(flag: cursor != nil)
        cursor?.write(to: &writer)
        writer.write(varint: UInt64(count))
        writer.write(flag: haveLeft)
    }
}

extension ListPlace: Portable {
    init(from reader: inout ByteReader) throws {
        (atMs, conversation) = (try reader.readVarint(), try reader.readID())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: atMs)
        writer.write(id: conversation)
    }
}

extension CompanyQuestion {
    init(from reader: inout ByteReader) throws {
        self.init(
            user: try reader.readID(), others: Set(try reader.readIDs()),
            areContacts: try reader.readFlag())
    }

    /// The unlisted conversations are the asker's own, so they stay behind.
    func write(to writer: inout ByteWriter) {
        writer.write(id: user)
        writer.write(ids: others.sorted())
        writer.write(flag: areContacts)
    }
}

extension ShownQuestion {
    init(from reader: inout ByteReader) throws {
        self.init(user: try reader.readID(), blob: try reader.readID())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(id: user)
        writer.write(id: blob)
    }
}
