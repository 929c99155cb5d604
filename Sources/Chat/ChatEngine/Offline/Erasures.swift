package import Bytes
package import ChatModel
package import LSMTree

/// What newer rows say is erased, so that it can be erased in older rows too. It holds no content.
///
/// Layout: docs/formats/backups.md.
package struct Erasures: Equatable, Sendable {
    /// The files of all messages up to a seq that were sent up to a time.
    struct Files: Equatable {
        var upTo: EntrySequence
        var atMs: Milliseconds
    }

    /// Fingerprints. A seq alone would not do: after a restore, other messages take it.
    private(set) var messages: Set<UInt64> = []
    private(set) var files: [ConversationID: Files] = [:]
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
        guard rule == .newer(.entry) else { return }
        let entry = try StoredEntry(key: key, value: value).entry
        switch entry.body {
        case .message(let message) where message.isErased: add(entry)
        case .expiry(let expiry) where expiry.isOfFiles:
            add(Files(upTo: expiry.upTo, atMs: entry.atMs), of: entry.conversation)
        default: break
        }
    }

    mutating func add(_ message: Entry) { messages.insert(Self.fingerprint(message)) }

    private mutating func add(_ user: UserID, erasesMessages: Bool) {
        accounts[user] = erasesMessages || accounts[user] == true
    }

    private mutating func add(_ new: Files, of conversation: ConversationID) {
        if new.upTo > files[conversation]?.upTo ?? 0 { files[conversation] = new }
    }

    /// Whether an entry of older rows is a message that has something which is erased here.
    package func wouldChange(_ entry: Entry) -> Bool {
        guard case .message(let message) = entry.body, !message.isErased else { return false }
        if messages.contains(Self.fingerprint(entry)) { return true }
        guard message.content.hasMedia, let files = files[entry.conversation] else {
            return false
        }
        return entry.seq <= files.upTo && entry.atMs <= files.atMs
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
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            let conversation: ConversationID = try reader.readID()
            add(
                Files(upTo: try reader.readVarint(), atMs: try reader.readVarint()),
                of: conversation)
        }
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            add(try reader.readID(), erasesMessages: try reader.readFlag())
        }
    }

    /// Appends its bytes.
    package func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(messages.count))
        for fingerprint in messages.sorted() { writer.write(fixed: fingerprint) }
        writer.write(varint: UInt64(files.count))
        for (conversation, files) in files.sorted(by: { $0.key < $1.key }) {
            writer.write(id: conversation)
            writer.write(varint: files.upTo)
            writer.write(varint: files.atMs)
        }
        writer.write(varint: UInt64(accounts.count))
        for (user, erasesMessages) in accounts.sorted(by: { $0.key < $1.key }) {
            writer.write(id: user)
            writer.write(flag: erasesMessages)
        }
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
