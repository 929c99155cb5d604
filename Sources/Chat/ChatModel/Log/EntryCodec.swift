package import Bytes

/// The value of a row in the `entries` keyspace. The key has the conversation and the seq, so the
/// value does not repeat them.
///
/// Layout: docs/formats/rows.md.
package enum EntryCodec {
    static let version: UInt8 = 1

    /// How the value of a plain message begins: version and kind, `m`, the time, the sender and the
    /// flag of the cid, the cid, the state, the revision, and the length of the text.
    package static let fields: [ValueField] = [
        .bytes(2), .number, .number, .bytes(17), .bytes(16), .bytes(1), .number, .length,
    ]

    /// The value of `entry`'s row. `previous` counts for edit entries only, `edits` for edited
    /// messages.
    package static func encode(
        _ entry: Entry, previous: EntrySequence = 0, edits: UInt64 = 0
    ) -> [UInt8] {
        var writer = ByteWriter(capacity: 96)
        write(entry, previous: previous, edits: edits, to: &writer)
        return writer.bytes
    }

    /// Appends the same.
    package static func write(
        _ entry: Entry, previous: EntrySequence, edits: UInt64 = 0, to writer: inout ByteWriter
    ) {
        writer.write(atMost: 35 + 2 * ByteRoom.varintBytesMax) { room in
            room.write(version)
            room.write(kind(of: entry.body))
            room.write(varint: entry.m)
            room.write(varint: entry.atMs)
            room.write(id: entry.from)
            room.write(entry.cid == nil ? 0 : 1)
            if let cid = entry.cid { room.write(id: cid) }
        }
        switch entry.body {
        case .message(let message):
            let isEdited: UInt8 = message.editedAtMs == nil ? 0 : 1
            writer.write(atMost: 17 + 3 * ByteRoom.varintBytesMax) { room in
                room.write(
                    isEdited | (message.isErased ? 2 : 0) | (message.replyToUser == nil ? 0 : 4))
                room.write(varint: message.revision)
                if let editedAtMs = message.editedAtMs {
                    room.write(varint: editedAtMs)
                    room.write(varint: edits)
                }
                if let user = message.replyToUser { room.write(id: user) }
            }
            message.content.write(to: &writer)
        case .edit(let target, let content):
            writer.write(varint: target)
            writer.write(varint: previous)
            content.write(to: &writer)
        case .erase(let target):
            writer.write(varint: target)
        case .membership(let user, let change, let role):
            writer.write(id: user)
            writer.write(change.rawValue)
            writer.write(role.rawValue)
        case .settings(let title, let rule):
            writer.write(optionalText: title)
            if let rule { writer.write(rule.byte + 1) }
        case .groupProfile(let change): change.write(to: &writer)
        case .retention(let retention): retention.write(to: &writer)
        case .expiry(let expiry): expiry.write(to: &writer)
        case .encryption(let change): change.write(to: &writer)
        case .annotation(let target, let annotation):
            writer.write(varint: target)
            annotation.write(to: &writer)
        }
    }

    /// The entry of a row's value; throws ``DecodeError`` when the bytes are not one.
    package static func decode(
        _ value: UnsafeRawBufferPointer, conversation: ConversationID, seq: EntrySequence
    ) throws(DecodeError) -> StoredEntry {
        var reader = ByteReader(value)
        let kind = try readHeader(&reader)
        let m = try reader.readVarint()
        let atMs = try reader.readVarint()
        let from = try reader.readID(UserID.self)
        let cid: ClientMessageID? = try reader.readFlag() ? try reader.readID() : nil
        var (previous, edits): (EntrySequence, UInt64) = (0, 0)
        let body = try readBody(kind, &reader, previous: &previous, edits: &edits)
        try reader.expectEnd()
        let entry = Entry(
            conversation: conversation, seq: seq, m: m, cid: cid, from: from, atMs: atMs, body: body
        )
        return StoredEntry(entry: entry, previous: previous, edits: edits)
    }

    /// ``decode(_:conversation:seq:)-(UnsafeRawBufferPointer,_,_)`` for an array.
    package static func decode(
        _ value: [UInt8], conversation: ConversationID, seq: EntrySequence
    ) throws -> StoredEntry {
        try value.withUnsafeBytes { try decode($0, conversation: conversation, seq: seq) }
    }

    /// Only the `m` of a row's value, without reading the rest.
    package static func messageNumber(_ value: [UInt8]) throws -> MessageNumber {
        try value.withUnsafeBytes { raw in
            var reader = ByteReader(raw)
            _ = try readHeader(&reader)
            return try reader.readVarint()
        }
    }

    /// Whether a row's value is a message of a user, without reading the rest.
    package static func isMessage(
        _ value: UnsafeRawBufferPointer, from user: UserID
    ) throws(DecodeError) -> Bool {
        var reader = ByteReader(value)
        guard try readHeader(&reader) == 1 else { return false }
        _ = (try reader.readVarint(), try reader.readVarint())
        return try reader.readID(UserID.self) == user
    }

    private static func readHeader(_ reader: inout ByteReader) throws(DecodeError) -> UInt8 {
        guard try reader.readByte() == version else {
            throw .invalid(offset: 0, what: "entry version")
        }
        return try reader.readByte()
    }

    private static func kind(of body: EntryBody) -> UInt8 {
        switch body {
        case .message: 1
        case .edit: 2
        case .erase: 3
        case .membership: 4
        case .settings: 5
        case .annotation: 6
        case .groupProfile: 7
        case .retention: 8
        case .expiry: 9
        case .encryption: 10
        }
    }

    private static func readBody(
        _ kind: UInt8, _ reader: inout ByteReader, previous: inout EntrySequence,
        edits: inout UInt64
    ) throws(DecodeError) -> EntryBody {
        switch kind {
        case 1:
            let start = reader.offset
            let bits = try reader.readByte()
            guard bits < 8 else { throw .invalid(offset: start, what: "message state") }
            let revision = try reader.readVarint()
            let editedAtMs = bits & 1 == 0 ? nil : try reader.readVarint()
            if bits & 1 != 0 { edits = try reader.readVarint() }
            let replyToUser: UserID? = bits & 4 == 0 ? nil : try reader.readID()
            var message = Message(
                content: try MessageContent(from: &reader), editedAtMs: editedAtMs,
                isErased: bits & 2 != 0,
                revision: revision)
            message.replyToUser = replyToUser
            return .message(message)
        case 2:
            let target = try reader.readVarint()
            previous = try reader.readVarint()
            return .edit(target: target, content: try MessageContent(from: &reader))
        case 3:
            return .erase(target: try reader.readVarint())
        case 4:
            let user = try reader.readID(UserID.self)
            let start = reader.offset
            guard let change = MembershipChange(rawValue: try reader.readByte()) else {
                throw .invalid(offset: start, what: "membership change")
            }
            return .membership(user: user, change: change, role: try reader.readRole())
        case 5:
            let title = try reader.readOptionalText()
            guard reader.remaining > 0 else { return .settings(title: title) }
            let start = reader.offset
            guard let rule = GroupRule(byte: try reader.readByte() &- 1) else {
                throw .invalid(offset: start, what: "rule")
            }
            return .settings(title: title, rule: rule)
        case 6:
            return .annotation(target: try reader.readVarint(), try Annotation(from: &reader))
        case 7: return .groupProfile(try GroupProfile(from: &reader))
        case 8: return .retention(try Retention(from: &reader))
        case 9: return .expiry(try Expiry(from: &reader))
        case 10: return .encryption(try EncryptionChange(from: &reader))
        default:
            throw .invalid(offset: 1, what: "entry kind")
        }
    }
}

/// An entry with what only its row knows.
package struct StoredEntry: Equatable, Sendable {
    /// The entry as clients see it.
    package var entry: Entry
    /// Of an edit entry: the target's revision before this edit, that is the seq of the edit before
    /// it, or of the target itself. It chains the edits of a message, so that erasing finds them.
    package var previous: EntrySequence
    /// Of a message: how often it was edited, which is the length of that chain.
    package var edits: UInt64

    /// An entry as stored.
    package init(entry: Entry, previous: EntrySequence = 0, edits: UInt64 = 0) {
        self.entry = entry
        self.previous = previous
        self.edits = edits
    }
}

extension ByteReader {
    /// Takes a role byte.
    package mutating func readRole() throws(DecodeError) -> Role {
        let start = offset
        guard let role = Role(rawValue: try readByte()) else {
            throw .invalid(offset: start, what: "role")
        }
        return role
    }
}
