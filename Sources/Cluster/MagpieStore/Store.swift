package import LSMTree
package import Platform
import Synchronization

/// A durable, ordered key-value store in a directory: the server's log and LSM tree, embedded.
///
///     let store = try Store(directory: "birds")
///     try store.put("magpie".utf8, value: "Pica pica".utf8)
///     let name = try store.get("magpie".utf8)
///
/// Keys and values are bytes, and keys sort byte by byte. Any number of threads may share a store.
/// Its calls block while they wait for the disk; tasks use those of ``async`` instead.
public final class Store: Sendable {
    /// How a store is opened.
    public enum Mode: Sendable {
        /// For reading and writing. A missing or empty directory gets a new store.
        case create
        /// For reading and writing, but only if the store exists.
        case existing
        /// For reading, without changing any file. Several programs may do so at once, but not
        /// while one has the store open for writing.
        case readOnly
    }

    /// The length of the longest key.
    public static let keyBytesMax: Int = 4_000
    /// The length of the longest value.
    public static let valueBytesMax: Int = 5_000_000
    /// The highest ``Batch/byteCount`` that ``write(_:)`` accepts.
    public static let batchBytesMax: Int = 8_000_000
    /// How many ranges one batch may delete.
    public static let rangeDeletesMax: Int = 1_000

    /// A read-only store has none.
    private let writer: Committer?
    /// Tools use the tree to read further keyspaces, and to steer compaction.
    package let tree: Tree
    private let isOpen: Atomic<Bool> = Atomic(true)
    /// A checkpoint holds this mutex, so that ``close()`` waits for it.
    private let directory: Mutex<StoreDirectory>

    /// Opens the store in `directory`. By default, it creates one if the directory is missing or
    /// empty.
    ///
    /// - Parameters:
    ///   - memoryBudget: bytes for recent writes and cached blocks. A budget below 8 MiB counts as
    ///     8 MiB.
    ///   - onNotice: gets a line for the program's log when the store finds that one of its files
    ///     was deleted, emptied or damaged. It runs on a thread of the store, so it must return at
    ///     once and must not call the store.
    public convenience init(
        directory: String, mode: Mode = .create, memoryBudget: Int = 128 << 20,
        onNotice: @escaping @Sendable (String) -> Void = { _ in }
    ) throws(StoreError) {
        var setup = StoreSetup(memoryBudget: memoryBudget)
        setup.notice = onNotice
        try self.init(directory: directory, mode: mode, setup: setup)
    }

    package init(
        directory path: String, mode: Mode = .create, setup: StoreSetup,
        files: any FileSystem = LinuxFileSystem()
    ) throws(StoreError) {
        let directory = try StoreDirectory(FilePath.absolute(path), files, mode: mode)
        do {
            let writer = mode == .readOnly ? nil : try Committer(directory, setup)
            tree = try writer?.tree ?? setup.readTree(in: directory)
            self.writer = writer
        } catch {
            directory.unlock()
            throw StoreError(error)
        }
        self.directory = Mutex(directory)
        // If this fails, `deinit` closes the store.
        if mode != .readOnly { try directory.noteLog() }
    }

    deinit { close() }

    /// Tools use the committer to have several writes under way from one thread.
    package var committer: Committer {
        guard let writer else { preconditionFailure("tools open their stores for writing") }
        return writer
    }

    func requireCommitter() throws(StoreError) -> Committer {
        try requireOpen()
        guard let writer else { throw .readOnly }
        return writer
    }

    private func requireOpen() throws(StoreError) {
        guard isOpen.load(ordering: .relaxed) else { throw .closed }
    }

    // MARK: Writing

    /// Applies all changes of a batch at once, and returns when they are synced to disk.
    ///
    /// If the disk fails or fills up during the call, the batch may take effect although the call
    /// throws. It then does so as a whole, and before any later batch.
    public func write(_ batch: Batch) throws(StoreError) {
        if batch.conditions.isEmpty { return try requireCommitter().commit(.init(batch)) }
        try StoreError.translating { try transaction { try $0.take(batch) } }
    }

    /// Sets the value of a key, as a batch of its own.
    public func put(_ key: some Sequence<UInt8>, value: some Sequence<UInt8>) throws(StoreError) {
        try write(Batch { $0.put(key, value: value) })
    }

    /// Removes a key, which need not exist, as a batch of its own.
    public func delete(_ key: some Sequence<UInt8>) throws(StoreError) {
        try write(Batch { $0.delete(key) })
    }

    /// Removes the keys from `lower` up to but excluding `upper`, as a batch of its own.
    public func deleteRange(from lower: some Sequence<UInt8>, to upper: some Sequence<UInt8>)
        throws(StoreError)
    {
        try write(Batch { $0.deleteRange(from: lower, to: upper) })
    }

    /// The same, but with nil as `upper` it removes all keys from `lower` on.
    public func deleteRange(from lower: some Sequence<UInt8>, to upper: [UInt8]?) throws(StoreError)
    {
        try write(Batch { $0.deleteRange(from: lower, to: upper) })
    }

    /// Runs `body` as a serializable transaction, and returns its result once its changes, and all
    /// that it has read, are synced. If `body` throws, nothing changes.
    ///
    ///     try store.transaction { transaction in
    ///         let visits = try transaction.get(key) ?? []
    ///         transaction.put(key, value: visits + [today])
    ///     }
    ///
    /// If another write changes what `body` has read, `body` runs a second time, and such writes
    /// wait for it. So it should be short, and have no other effects. It must not write to the
    /// store except through its argument. Its changes have the limits of one batch.
    public func transaction<Value>(_ body: (Transaction) throws -> Value) throws -> Value {
        let committer = try requireCommitter()
        return try committer.finish { try committer.stage(body) }
    }

    // MARK: Reading

    /// The value of a key, or nil if it has none.
    @inlinable
    public func get(_ key: some Sequence<UInt8>) throws(StoreError) -> [UInt8]? {
        try key.withBytes(lookUp).get()
    }

    @usableFromInline
    func lookUp(_ key: UnsafeRawBufferPointer) -> Result<[UInt8]?, StoreError> {
        guard isOpen.load(ordering: .relaxed) else { return .failure(.closed) }
        if let error = StoreError.excess(keyBytes: key.count) { return .failure(error) }
        let reader = tree.reader()
        do {
            return .success(try reader.value(of: key, in: .store).map { [UInt8]($0) })
        } catch {
            return .failure(StoreError(error))
        }
    }

    /// The rows from `lower` up to but excluding `upper`, or up to the last row if that is nil.
    /// The cursor reads a snapshot of its own.
    public func rows(from lower: [UInt8], to upper: [UInt8]?, reversed: Bool) throws(StoreError)
        -> Cursor
    {
        try snapshot().rows(from: lower, to: upper, reversed: reversed)
    }

    /// The store as it is now, for reads that must agree with each other.
    public func snapshot() throws(StoreError) -> Snapshot {
        try requireOpen()
        return Snapshot(tree.snapshot())
    }

    // MARK: The whole store

    /// Writes the rows that are in memory to tables. Durability does not need this, but the next
    /// opening has no log to replay.
    public func flush() throws(StoreError) { try requireCommitter().flush() }

    /// Removes deleted and overwritten rows from the tables of a range, by default from all. It
    /// returns when their space is free, except for files that a snapshot or cursor still holds.
    /// Reads and writes may go on.
    public func compact(
        from lower: some Sequence<UInt8> = [UInt8](), to upper: some Sequence<UInt8>
    ) throws(StoreError) {
        try compact(from: lower, to: Optional([UInt8](upper)))
    }

    /// The same, but with nil as `upper` the range is open at the top.
    public func compact(from lower: some Sequence<UInt8> = [UInt8](), to upper: [UInt8]? = nil)
        throws(StoreError)
    {
        let range = KeyBounds(lower: Array(lower), upper: upper)
        try range.checkLimits()
        try requireCommitter().compact(range)
    }

    /// Reads every table from the disk, and checks its checksums, order, index and filters. It
    /// throws the error of the first that fails. Reads and writes may go on.
    public func verify() throws(StoreError) {
        try requireOpen()
        if let error = tree.verifyTables().first { throw StoreError(error) }
    }

    /// The store's size and work. It reads no file, and its cost grows with the number of tables.
    public func statistics() throws(StoreError) -> Statistics {
        try requireOpen()
        return Statistics(tree, writer)
    }

    /// Makes an independent store in `target` with everything written so far. Writes may go on.
    ///
    /// The two stores share their tables by hard links, so `target` must be on the same file
    /// system. It must be missing or empty.
    public func checkpoint(to target: String) throws(StoreError) {
        try directory.withLock { directory throws(StoreError) in
            let committer = try requireCommitter()
            try directory.makeCheckpoint(at: target, linkTables: committer.linkTables)
        }
    }

    /// Finishes the writes under way, ends the store's threads and unlocks its directory. A store
    /// also closes when its last reference goes. Nothing is lost if a program ends without this.
    public func close() {
        directory.withLock { directory in
            guard isOpen.exchange(false, ordering: .relaxed) else { return }
            if let writer { writer.close() } else { tree.close() }
            directory.unlock()
        }
    }
}
