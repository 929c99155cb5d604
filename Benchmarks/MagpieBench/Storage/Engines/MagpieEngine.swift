import Bytes
import ChatEngine
import LSMTree
import MagpieStore
import ShardStore
import SortedTable

/// The library's store, sized as a node sizes its own.
///
/// Plain rows are read through the library's public calls. For chat rows the log carries commands:
/// a message is logged once and its three rows are made at apply, as in a node. What a node does
/// beside storage (rules, sessions) is left out.
final class MagpieEngine: StorageEngine {
    let directory: String
    private let store: Store
    private var tree: Tree { store.tree }

    init(_ setup: EngineSetup) throws {
        directory = setup.directory
        if setup.budget == .library {
            store = try Store(directory: directory)
            return
        }
        var tree = TreeOptions(keyspaces: setup.layout == .chat ? KeySchema.all : [.store])
        let buffers = 1 + tree.frozenMemtablesMax
        tree.sizeForNode(
            memtableBytes: setup.tableBytes ?? setup.budget.writeBufferBytes / buffers)
        tree.blockCacheBytes = setup.budget.blockCacheBytes
        if setup.layout == .chat {
            tree.allowsZstd = true
        } else {
            tree.blockBytes = StoreSetup.blockBytes
        }
        if let bytes = setup.tableBytes { tree.tableBytes = bytes }
        var own = StoreSetup(options: ShardStoreOptions(tree: tree))
        own.options.sizeLogForNode()
        if setup.layout == .chat { own.decode = Self.chatRows() }
        store = try Store(directory: setup.directory, setup: own)
    }

    // MARK: Plain rows

    func put(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws {
        var batch = Store.Batch()
        batch.put(key, value: value)
        try store.committer.submit(batch.encoded())
    }

    func commit(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws {
        try store.put(key, value: value)
    }

    func delete(_ key: UnsafeRawBufferPointer) throws {
        var batch = Store.Batch()
        batch.delete(key)
        try store.committer.submit(batch.encoded())
    }

    func deleteRange(from lower: [UInt8], to upper: [UInt8]) throws {
        try store.deleteRange(from: lower, to: upper)
    }

    func get(_ key: UnsafeRawBufferPointer) throws -> Int? { try store.get(key)?.count }

    func rows() throws -> MagpieRows { MagpieRows(try store.snapshot()) }

    // MARK: Chat rows

    func makeWriter() -> MagpieWriter { MagpieWriter(store.committer) }

    func page(
        _ conversation: ConversationName, _ seqs: Range<UInt64>,
        _ visit: (UnsafeRawBufferPointer) -> Void
    ) throws {
        try tree.snapshot().scan(.entries, prefix: conversation.prefix, numbers: seqs) { _, value in
            visit(value)
            return true
        }
    }

    func scan(
        from conversation: ConversationName, rows: Int, _ visit: (UnsafeRawBufferPointer) -> Void
    ) throws {
        let iterator = try tree.snapshot().makeIterator(.entries, lower: conversation.prefix)
        try iterator.seekToFirst()
        var count = 0
        while iterator.isValid, count < rows {
            visit(iterator.key)
            count += 1
            if count < rows { try iterator.next() }
        }
    }

    func containsChatRow(_ key: UnsafeRawBufferPointer) throws -> Bool {
        let rest = UnsafeRawBufferPointer(rebasing: key[1...])
        return try tree.snapshot().withValue(Keyspace(rawValue: key[0]), key: rest) { _ in } != nil
    }

    /// A command of a conversation's shared bytes alone: no message is as short.
    func drop(_ conversation: ConversationName) throws {
        try store.committer.submit(conversation.prefix)
    }

    private static func chatRows() -> StoreSetup.Decoder {
        // Confined to the apply lane.
        nonisolated(unsafe) let builder = ChatRowBuilder()
        return { command, batch in
            if command.count == ConversationName.bytes {
                let lower = [UInt8](command)
                guard let upper = OrderedKey.successor(ofPrefix: lower) else { return }
                for keyspace in [Keyspace.entries, .dedup, .conversations] {
                    batch.deleteRange(keyspace, from: lower, to: upper)
                }
                return
            }
            builder.rows(of: MagpieWriter.decode(command)) { key, value in
                let rest = UnsafeRawBufferPointer(rebasing: key[1...])
                batch.put(Keyspace(rawValue: key[0]), key: rest, value: value)
            }
        }
    }

    // MARK: Life

    func drain() throws { try store.committer.drain() }

    func flush() throws {
        try drain()
        try store.committer.cut()
    }

    func checkpoint(to directory: String) throws { try store.checkpoint(to: directory) }

    func compact() throws {
        for keyspace in tree.options.keyspaces { tree.requestCompaction(keyspace.keyspace) }
        tree.waitForRequests {}
    }

    /// Misses of the block cache by any thread; a compaction adds only its index blocks.
    var blockReads: UInt64? { tree.statistics.cache.misses }

    /// The tree is quiet once a merge is installed, but another lane removes the merge's inputs.
    var isIdle: Bool { tree.isQuiet && tree.statistics.obsolete.files == 0 }

    func close() { store.close() }
}

/// Appends messages; what a command holds is written at ``encode(_:)``.
final class MagpieWriter: ChatWriter {
    private static let headerBytes = 64
    private let committer: Committer

    init(_ committer: Committer) { self.committer = committer }

    func commit(_ message: ChatMessage) throws { try committer.commit(Self.encode(message)) }
    func load(_ message: ChatMessage) throws { try committer.submit(Self.encode(message)) }

    /// 16 bytes for the conversation, 8 seq, 16 user, 16 cid, 8 time, then the body: as much as a
    /// node's command has.
    static func encode(_ message: ChatMessage) -> [UInt8] {
        let size = headerBytes + message.body.count
        return [UInt8](unsafeUninitializedCapacity: size) { target, count in
            let raw = UnsafeMutableRawBufferPointer(target)
            let words = [
                UInt64(message.conversation.number), SplitMix64.mix(message.seq), message.seq,
                message.user, SplitMix64.mix(message.user), message.cid,
                SplitMix64.mix(message.cid), message.timeMs,
            ]
            for (place, word) in words.enumerated() {
                raw.storeBytes(of: word, toByteOffset: 8 * place, as: UInt64.self)
            }
            UnsafeMutableRawBufferPointer(rebasing: raw[headerBytes...])
                .copyMemory(from: message.body)
            count = size
        }
    }

    static func decode(_ raw: UnsafeRawBufferPointer) -> ChatMessage {
        func word(_ place: Int) -> UInt64 {
            raw.loadUnaligned(fromByteOffset: 8 * place, as: UInt64.self)
        }
        return ChatMessage(
            conversation: ConversationName(number: Int(word(0))), seq: word(2), user: word(3),
            cid: word(5), timeMs: word(7),
            body: UnsafeRawBufferPointer(rebasing: raw[headerBytes...]))
    }
}

/// The library's cursor, which copies each row. It goes in the direction of its last seek.
final class MagpieRows: RowCursor {
    private let snapshot: Store.Snapshot
    private var cursor: Store.Cursor?
    private var row: (key: [UInt8], value: [UInt8])?

    init(_ snapshot: Store.Snapshot) { self.snapshot = snapshot }

    func seekToFirst() throws { try begin(snapshot.rows()) }
    func seekToLast() throws { try begin(snapshot.rows(reversed: true)) }
    func seek(_ key: UnsafeRawBufferPointer) throws { try begin(snapshot.rows(from: key)) }
    func next() throws { row = try cursor?.next() }
    func previous() throws { try next() }
    var isValid: Bool { row != nil }
    var rowBytes: Int { row.map { $0.key.count + $0.value.count } ?? 0 }

    private func begin(_ new: Store.Cursor) throws {
        cursor = new
        try next()
    }
}
