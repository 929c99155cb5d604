package import Bytes
package import ChatModel
package import LSMTree

/// What newer rows say is erased, so that it can be erased in older rows too. It holds no content.
///
/// Layout: docs/formats/backups.md.
package struct Erasures: Equatable, Sendable {
    /// All messages up to a seq that were sent up to a time.
    struct Beginning: Equatable {
        var upTo: EntrySequence
        var atMs: Milliseconds

        func covers(_ seq: EntrySequence, atMs ms: Milliseconds) -> Bool {
            seq <= upTo && ms <= atMs
        }
    }

    /// Fingerprints. A seq alone would not do: after a restore, other messages take it.
    private(set) var messages: Set<UInt64> = []
    private(set) var files: [ConversationID: Beginning] = [:]
    /// Dropped messages, which leave no fingerprints. None of a list covers another.
    private var dropped: [ConversationID: [Beginning]] = [:]
    /// Deleted accounts, and whether their messages were erased.
    private(set) var accounts: [UserID: Bool] = [:]

    /// None.
    package init() {}

    /// Notes what a row says.
    package mutating func note(
        _ keyspace: Keyspace, key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer
    ) throws {
        let rule = RowDefinition.of(keyspace, key: key)?.restore
        if rule == .newer(.account), let user = UserID(bytes: key.dropFirst(2).prefix(16)) {
            let account = try Account(decoding: Array(value))
            if account.isDeleted { add(user, erasesMessages: account.status == .erased) }
        }
        if rule == .newer(.droppedEntries),
            let conversation = ConversationID(bytes: key.dropFirst(2).prefix(16)),
            let first = OrderedKey.integer(UInt64.self, in: key, at: key.count - 8), first > 0
        {
            let row = try DroppedRow(decoding: Array(value))
            let last = DroppedRow.seqs(around: first).upperBound
            drop(Beginning(upTo: last, atMs: row.latestMs), of: conversation)
        }
        guard rule == .newer(.entry) else { return }
        let entry = try StoredEntry(key: key, value: value).entry
        switch entry.body {
        case .message(let message) where message.isErased: add(entry)
        case .expiry(let expiry) where expiry.isOfFiles:
            add(Beginning(upTo: expiry.upTo, atMs: entry.atMs), of: entry.conversation)
        default: break
        }
    }

    mutating func add(_ message: Entry) { messages.insert(Self.fingerprint(message)) }

    private mutating func add(_ user: UserID, erasesMessages: Bool) {
        accounts[user] = erasesMessages || accounts[user] == true
    }

    private mutating func add(_ new: Beginning, of conversation: ConversationID) {
        if new.upTo > files[conversation]?.upTo ?? 0 { files[conversation] = new }
    }

    private mutating func drop(_ new: Beginning, of conversation: ConversationID) {
        let known = dropped[conversation] ?? []
        if known.contains(where: { $0.covers(new.upTo, atMs: new.atMs) }) { return }
        dropped[conversation] = known.filter { !new.covers($0.upTo, atMs: $0.atMs) } + [new]
    }

    /// Adds all that others hold.
    package mutating func formUnion(_ other: Erasures) {
        messages.formUnion(other.messages)
        for (id, beginning) in other.files { add(beginning, of: id) }
        for (id, list) in other.dropped { for beginning in list { drop(beginning, of: id) } }
        for (user, erasesMessages) in other.accounts { add(user, erasesMessages: erasesMessages) }
    }

    /// Whether a message of older rows is erased here.
    func erases(_ message: Entry) -> Bool {
        messages.contains(Self.fingerprint(message))
            || dropped[message.conversation]?.contains {
                $0.covers(message.seq, atMs: message.atMs)
            } == true
    }

    /// Whether an entry of older rows is a message that has something which is erased here.
    package func wouldChange(_ entry: Entry) -> Bool {
        guard case .message(let message) = entry.body, !message.isErased else { return false }
        return erases(entry)
            || message.content.hasMedia
                && files[entry.conversation]?.covers(entry.seq, atMs: entry.atMs) == true
    }

    /// What tells a message from all others, also once it is erased.
    package static func fingerprint(_ entry: Entry) -> UInt64 {
        var writer = ByteWriter()
        writer.write(raw: KeySchema.entry(entry.conversation, entry.seq))
        writer.write(id: entry.from)
        writer.write(optionalID: entry.cid)
        writer.write(fixed: entry.atMs)
        return Checksum.xxh3(writer.bytes)
    }

    /// Adds what ``write(to:)`` appended.
    package mutating func add(from reader: inout ByteReader) throws(DecodeError) {
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            messages.insert(try reader.readFixed())
        }
        for (id, beginning) in try Self.beginnings(&reader) { add(beginning, of: id) }
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            add(try reader.readID(), erasesMessages: try reader.readFlag())
        }
    }

    /// Appends its bytes, except those of dropped messages.
    package func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(messages.count))
        for fingerprint in messages.sorted() { writer.write(fixed: fingerprint) }
        Self.write(files.mapValues { [$0] }, to: &writer)
        writer.write(varint: UInt64(accounts.count))
        for (user, erasesMessages) in accounts.sorted(by: { $0.key < $1.key }) {
            writer.write(id: user)
            writer.write(flag: erasesMessages)
        }
    }

    /// Whether ``writeDropped(to:)`` has something to say.
    package var hasDropped: Bool { !dropped.isEmpty }

    /// Appends the bytes of dropped messages.
    package func writeDropped(to writer: inout ByteWriter) { Self.write(dropped, to: &writer) }

    /// Adds what ``writeDropped(to:)`` appended.
    package mutating func addDropped(from reader: inout ByteReader) throws(DecodeError) {
        for (id, beginning) in try Self.beginnings(&reader) { drop(beginning, of: id) }
    }

    private static func write(_ lists: [ConversationID: [Beginning]], to writer: inout ByteWriter) {
        let all = lists.flatMap { id, list in list.map { (id, $0.upTo, $0.atMs) } }
        writer.write(varint: UInt64(all.count))
        for (conversation, seq, atMs) in all.sorted(by: <) {
            writer.write(id: conversation)
            writer.write(varint: seq)
            writer.write(varint: atMs)
        }
    }

    private static func beginnings(_ reader: inout ByteReader) throws(DecodeError)
        -> [(ConversationID, Beginning)]
    {
        var found: [(ConversationID, Beginning)] = []
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            let id: ConversationID = try reader.readID()
            let seq = try reader.readVarint()
            found.append((id, Beginning(upTo: seq, atMs: try reader.readVarint())))
        }
        return found
    }
}

extension StoredEntry {
    /// The entry of a row that a scan has found.
    package init(key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) throws(DecodeError) {
        guard let conversation = ConversationID(bytes: key.dropFirst(2).prefix(16)),
            let seq = OrderedKey.integer(UInt64.self, in: key, at: KeySchema.partitionBytes)
        else { throw .invalid(offset: 0, what: "key of an entry") }
        self = try EntryCodec.decode(value, conversation: conversation, seq: seq)
    }
}
