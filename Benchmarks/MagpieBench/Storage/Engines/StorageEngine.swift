import Bytes

/// What the workloads ask of a store. One thread uses it, except writers, of which each thread
/// makes its own.
protocol StorageEngine: AnyObject, Sendable {
    associatedtype Writer: ChatWriter
    associatedtype Rows: RowCursor

    /// Where the store's files are.
    var directory: String { get }
    /// Sets a key in the plain rows. Returns when the store has taken it, not when it is durable.
    func put(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws
    /// Sets a key in the plain rows, and returns when that is durable and visible.
    func commit(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws
    /// Removes a key from the plain rows. Returns when the store has taken that.
    func delete(_ key: UnsafeRawBufferPointer) throws
    /// Removes the plain rows from `lower` up to but excluding `upper`, as one durable write.
    func deleteRange(from lower: [UInt8], to upper: [UInt8]) throws
    /// Copies the value of a key in the plain rows, and gives its bytes; nil when it is not there.
    func get(_ key: UnsafeRawBufferPointer) throws -> Int?
    /// Walks the plain rows as they are now.
    func rows() throws -> Rows
    /// A writer of messages, for one thread.
    func makeWriter() throws -> Writer
    /// Lends the values of some entries to `visit`, ascending. A program knows the seqs from the
    /// head.
    func page(
        _ conversation: ConversationName, _ seqs: Range<UInt64>,
        _ visit: (UnsafeRawBufferPointer) -> Void
    ) throws
    /// Reads entries forwards from a conversation's first key on, across conversations; each row's
    /// key, without its keyspace, goes to `visit`.
    func scan(
        from conversation: ConversationName, rows: Int, _ visit: (UnsafeRawBufferPointer) -> Void
    ) throws
    /// True when a chat row is there; the key starts with its keyspace.
    func containsChatRow(_ key: UnsafeRawBufferPointer) throws -> Bool
    /// Removes every row of a conversation, by the cheapest means that the engine has. Returns when
    /// the store has taken it.
    func drop(_ conversation: ConversationName) throws
    /// Blocks that reads of the calling thread took from files so far; nil when the engine does not
    /// tell.
    var blockReads: UInt64? { get }
    /// Returns when every put is visible.
    func drain() throws
    /// Begins to merge all tables, so that nothing removed is left in them. Returns at
    /// once or when it is done.
    func compact() throws
    /// Begins to move rows in memory to tables. Returns at once or when it is done.
    func flush() throws
    /// Makes a second store of what is there now, by hard links, in a directory that does not
    /// exist. Only where ``EngineKind/hasCheckpoints``.
    func checkpoint(to directory: String) throws
    /// True when no flush or compaction runs or is due, and no replaced table awaits its removal.
    var isIdle: Bool { get }
    /// Gives everything back but the files.
    func close()
}

extension StorageEngine {
    /// Copies of the values of some entries, ascending.
    func page(_ conversation: ConversationName, _ seqs: Range<UInt64>) throws -> [[UInt8]] {
        var values: [[UInt8]] = []
        values.reserveCapacity(seqs.count)
        try page(conversation, seqs) { values.append(copy(of: $0.baseAddress, $0.count)) }
        return values
    }

    /// Waits until the store has been idle and its files unchanged for 50 ms: between two
    /// background jobs it looks idle for a moment.
    ///
    /// - Returns: the reading of ``Meter/now()`` at which the rest began.
    @discardableResult
    func waitForRest() throws -> UInt64 {
        let start = Meter.now()
        var (files, since): ([UInt64]?, UInt64) = (nil, start)
        while Meter.now() - start < 600_000_000_000 {
            let now = Meter.now()
            let found = isIdle ? Meter.files(of: directory).map(\.bytes) : nil
            if found == nil || found != files { (files, since) = (found, now) }
            if now - since >= 50_000_000 { return since }
            Pause.milliseconds(5)
        }
        throw EngineError("the store in \(directory) has not come to rest in ten minutes")
    }

    /// Moves the rows in memory to tables, and then does as ``waitForRest()``.
    @discardableResult
    func settle() throws -> UInt64 {
        try flush()
        return try waitForRest()
    }

    /// Settles and merges all tables, so that no later workload pays for what was written so far.
    func settleAndCompact() throws {
        try settle()
        try compact()
        try waitForRest()
    }
}

/// Appends messages: each is one atomic batch over entries, dedup and the conversation's head.
protocol ChatWriter: AnyObject {
    /// Returns when the message is durable and visible.
    func commit(_ message: ChatMessage) throws
    /// Returns when the store has taken the message, durable or not.
    func load(_ message: ChatMessage) throws
}

/// A copy of a peer's bytes, for a program that keeps them. Magpie's library hands out copies too.
@inline(never)
func copy(of start: UnsafeRawPointer?, _ count: Int) -> [UInt8] {
    Array(UnsafeRawBufferPointer(start: start, count: count))
}

/// A place among the plain rows.
protocol RowCursor: AnyObject {
    func seekToFirst() throws
    func seekToLast() throws
    /// To the first row at or after a key.
    func seek(_ key: UnsafeRawBufferPointer) throws
    func next() throws
    func previous() throws
    var isValid: Bool { get }
    /// Bytes of the row's key and value, both copied. Only when valid.
    var rowBytes: Int { get }
}

/// An engine failed; the run ends.
struct EngineError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// Memory that every engine may use: write buffers and block cache.
struct MemoryBudget: Equatable, Sendable {
    /// Bytes of all write buffers together.
    let writeBufferBytes: Int
    /// Bytes of the block cache.
    let blockCacheBytes: Int

    /// Both.
    var bytes: Int { writeBufferBytes + blockCacheBytes }

    /// Of every row but those that say otherwise.
    static let standard = MemoryBudget(writeBufferBytes: 128 << 20, blockCacheBytes: 64 << 20)

    /// Of the reads beside writes: memtables so small that flushes and compactions run meanwhile.
    static let busy = MemoryBudget(writeBufferBytes: 8 << 20, blockCacheBytes: 64 << 20)
    /// Of the cold rows.
    static let cold = MemoryBudget(writeBufferBytes: 8 << 20, blockCacheBytes: 8 << 20)
    /// What the library takes by default. Magpie is then opened as a program opens it.
    static let library: MemoryBudget = MemoryBudget(
        writeBufferBytes: 64 << 20, blockCacheBytes: 64 << 20)
}

/// How a store is opened.
struct EngineSetup: Sendable {
    let directory: String
    let layout: StoreLayout
    var budget = MemoryBudget.standard
    /// Bytes of a write buffer and of a table, for a store of many small tables; nil: as the
    /// budget and the engine have it.
    var tableBytes: Int?
}

/// What a store is for: it decides the keyspaces of the tree.
enum StoreLayout: Sendable {
    case plain
    case chat
}

/// Versions that results state.
enum Versions {
    /// Of the benchmark: raised when a workload's meaning changes.
    static let bench = "4.0.0"
    /// Of the storage under test.
    static let magpie = Release.version
}

/// Work on stores of one engine.
protocol EngineJob {
    mutating func perform<Engine: StorageEngine>(
        _ kind: EngineKind, open: @escaping (EngineSetup) throws -> Engine
    ) throws
}
