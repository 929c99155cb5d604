import Bytes
import ChatModel
package import LSMTree

/// The rows as they stand at one moment: a snapshot of the tree, or a transaction over one. An
/// absent row does not exist anywhere: a read of keys that the view does not hold throws.
package protocol RowView {
    /// The value of `key`, or nil.
    func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]?

    /// Visits the rows with `lower` ≤ key < `upper`, ascending or (`isReversed`) descending, until
    /// `body` answers false. Key and value live only during the visit.
    func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: RowVisitor
    ) throws

    /// The same, ascending, but passing over some of the ``remote`` shards.
    func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], without shards: Set<UInt32>,
        _ body: RowVisitor) throws

    /// The shards that are read on other nodes, if there are any.
    var remote: RemoteRows? { get }
}

/// Gets a row, and returns whether the scan is to go on.
package typealias RowVisitor = (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer)
    throws -> Bool

extension RowView {
    /// Most views have all their rows at hand.
    package var remote: RemoteRows? { nil }

    /// Without remote shards, there is none to pass over.
    package func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], without shards: Set<UInt32>,
        _ body: RowVisitor
    ) throws {
        try scan(keyspace, from: lower, to: upper, isReversed: false, body)
    }
}

/// Rows that cannot be what the engine wrote.
package enum EngineError: Error, Equatable, Sendable {
    /// A value does not decode; `found` says where and why.
    case corruptRow(keyspace: UInt8, key: [UInt8], found: String)
    /// A row that others say exists does not.
    case missingRow(keyspace: UInt8, key: [UInt8], expected: String)
    /// The bytes of a committed command are not a command this release knows.
    case unknownCommand(index: Int, found: String)
}

/// A shard goes by rules that this program does not know.
package struct LaterRelease: Error, CustomStringConvertible {
    /// Why, and what to do.
    package let description =
        "a later release of Magpie has written to it: install that one again, or restore a backup"

    /// Nothing more is known.
    package init() {}
}

extension RowView {
    /// The decoded row of `key`, or nil.
    func row<Row: StoredRow>(
        _ keyspace: Keyspace, _ key: [UInt8], _ type: Row.Type = Row.self
    ) throws -> Row? {
        guard let bytes = try get(keyspace, key) else { return nil }
        return try decode(keyspace, key) { try Row(decoding: bytes) }
    }

    /// The decoded row that a scan has found.
    func row<Row: StoredRow>(
        _ keyspace: Keyspace, _ key: some Sequence<UInt8>, value: UnsafeRawBufferPointer
    ) throws -> Row {
        try decode(keyspace, [UInt8](key)) { try Row(decodingRaw: value) }
    }

    /// Runs `body`, and names the row when it finds it corrupt.
    func decode<Value>(
        _ keyspace: Keyspace, _ key: @autoclosure () -> [UInt8], _ body: () throws -> Value
    ) throws -> Value {
        do {
            return try body()
        } catch let error as DecodeError {
            throw EngineError.corruptRow(keyspace: keyspace.rawValue, key: key(), found: "\(error)")
        }
    }

    /// Visits the rows whose keys start with `prefix`: the rest of the key, and the value.
    func scan(
        _ keyspace: Keyspace, prefix: [UInt8],
        _ body: (_ rest: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws -> Bool
    ) throws {
        guard let upper = OrderedKey.successor(ofPrefix: prefix) else { return }
        try scan(keyspace, from: prefix, to: upper, isReversed: false) { key, value in
            try body(UnsafeRawBufferPointer(rebasing: key[prefix.count...]), value)
        }
    }

    /// The stored entry; nil if there is none, or if it was dropped.
    func entry(_ conversation: ConversationID, _ seq: EntrySequence) throws -> StoredEntry? {
        let key = KeySchema.entry(conversation, seq)
        guard let bytes = try get(.entries, key) else { return nil }
        return try decode(.entries, key) {
            try EntryCodec.decode(bytes, conversation: conversation, seq: seq)
        }
    }

    /// The stored entry, which other rows say exists, or what stands in for it.
    func existingEntry(
        _ conversation: ConversationID, _ seq: EntrySequence
    ) throws -> StoredEntry {
        try entry(conversation, seq)
            ?? StoredEntry(entry: droppedEntries(conversation, seq..<seq + 1)[0])
    }

    /// The message count at an entry, which other rows say exists.
    func messageNumber(
        _ conversation: ConversationID, at seq: EntrySequence
    ) throws -> MessageNumber {
        let key = KeySchema.entry(conversation, seq)
        guard let bytes = try get(.entries, key) else {
            return try existingEntry(conversation, seq).entry.m
        }
        return try decode(.entries, key) { try EntryCodec.messageNumber(bytes) }
    }

    func head(_ conversation: ConversationID) throws -> HeadRow? {
        try row(.conversations, KeySchema.head(conversation))
    }

    /// The row of one who is or was a member.
    func anyMember(_ conversation: ConversationID, _ user: UserID) throws -> MemberRow? {
        try row(.conversations, KeySchema.member(conversation, user))
    }

    /// The row of a present member. A deleted conversation has none, whatever their rows still say.
    func member(_ conversation: ConversationID, _ user: UserID) throws -> MemberRow? {
        guard let row = try anyMember(conversation, user), row.left == nil,
            try get(.conversations, KeySchema.deletion(conversation)) == nil
        else { return nil }
        return row
    }

    /// The rows of one who is or was a member. A deletion counts before their row has followed.
    func place(of user: UserID, in conversation: ConversationID) throws -> (HeadRow, MemberRow)? {
        guard let member = try anyMember(conversation, user), let head = try head(conversation)
        else { return nil }
        return (head, try deletion(conversation, head)?.dismissing(member) ?? member)
    }

    /// A member's marks.
    func marks(
        _ conversation: ConversationID, _ user: UserID, _ member: MemberRow
    ) throws -> MarkRow {
        member.marks(stored: try row(.conversations, KeySchema.marks(conversation, user)))
    }

    /// Visits the members, past ones too, in the order of their ids, from `first` on.
    func scanMembers(
        _ conversation: ConversationID, from first: UserID? = nil,
        _ body: (UserID, MemberRow) throws -> Bool
    ) throws {
        try scanMemberKeys(conversation, from: first) { user, key, value in
            try body(user, try row(.conversations, key, value: value))
        }
    }

    /// The same for a caller that decodes only some of the rows.
    func scanMemberKeys(
        _ conversation: ConversationID, from first: UserID? = nil,
        _ body: (UserID, _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws ->
            Bool
    ) throws {
        let prefix = KeySchema.members(conversation)
        guard let upper = OrderedKey.successor(ofPrefix: prefix) else { return }
        let lower = first.map { KeySchema.member(conversation, $0) } ?? prefix
        try scan(.conversations, from: lower, to: upper, isReversed: false) { key, value in
            let rest = UnsafeRawBufferPointer(rebasing: key.dropFirst(prefix.count))
            guard let user = UserID(bytes: rest) else {
                throw EngineError.corruptRow(
                    keyspace: Keyspace.conversations.rawValue, key: [UInt8](key),
                    found: "a key's length")
            }
            return try body(user, key, value)
        }
    }

    /// The present members.
    func audience(_ conversation: ConversationID) throws -> Audience {
        var members: [UserID] = []
        var reaches: [Audience.Reach] = []
        var bots: [UserID] = []
        if let head = try head(conversation), try deletion(conversation, head) != nil {
            return Audience(ascending: [])
        }
        try scanMembers(conversation) { user, row in
            guard row.left == nil else { return true }
            members.append(user)
            reaches.append(row.reach)
            if row.program == .bot { bots.append(user) }
            return true
        }
        return Audience(ascending: members, reaches: reaches, bots: bots)
    }
}
