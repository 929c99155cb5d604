internal import Bytes
package import Platform
internal import Synchronization

/// An open table: its root, properties and range tombstones are in memory, the other blocks come
/// through the cache. Safe to use from any number of threads.
package final class TableReader: Sendable {
    /// What is true of all rows.
    package let properties: TableProperties
    /// The range tombstones, sorted by (lower, sequence descending, upper).
    package let rangeTombstones: [RangeTombstone]
    /// Bytes of the file.
    package let bytes: UInt64
    /// The file's id.
    package let fileID: UInt64
    let loader: BlockLoader
    let footer: TableFooter
    let cache: BlockCache
    /// The same and its gate, for reads that must not count references.
    private let lentCache: Unmanaged<BlockCache>
    private let lentGate: Unmanaged<EpochGate>
    private let loadedRoot: LoadedBlock
    private let fixedBytes: Int
    private let onCorruption: @Sendable (TableError) -> Void
    private let onLoads: @Sendable () -> Void
    private let loaded = Atomic<UInt64>(0)

    /// Bytes of data blocks that were read from the file because the cache lacked them.
    package var loadedBytes: UInt64 { loaded.load(ordering: .relaxed) }

    /// Valid as long as the reader is.
    @inline(__always)
    var root: TableBlock { loadedRoot.block }

    private init(
        loader: BlockLoader, footer: TableFooter, properties: TableProperties,
        tombstones: [RangeTombstone], root: consuming LoadedBlock, cache: BlockCache,
        onCorruption: @escaping @Sendable (TableError) -> Void,
        onLoads: @escaping @Sendable () -> Void
    ) {
        self.loader = loader
        self.footer = footer
        self.properties = properties
        self.rangeTombstones = tombstones
        self.cache = cache
        self.onCorruption = onCorruption
        self.onLoads = onLoads
        lentCache = .passUnretained(cache)
        lentGate = .passUnretained(cache.gate)
        let rootBytes = root.block.totalBytes
        loadedRoot = root
        fileID = loader.fileID
        bytes = loader.endOffset + UInt64(TableFormat.footerBytes)
        let tombstoneBytes = tombstones.reduce(0) { $0 + $1.lower.count + $1.upper.count + 88 }
        fixedBytes = rootBytes + tombstoneBytes + 512
        cache.chargeFixed(fixedBytes)
    }

    deinit { cache.chargeFixed(-fixedBytes) }

    /// Opens a table: reads footer, properties, root and range tombstones. The reader keeps the
    /// file; who opened it closes it after the last use.
    ///
    /// - Parameters:
    ///   - onCorruption: told what a later read finds corrupt, on the read's thread and before the
    ///     read throws it.
    ///   - onLoads: called by a read whenever ``loadedBytes`` has grown by the file's size.
    package static func open(
        file: any File, fileID: UInt64, cache: BlockCache,
        onCorruption: @escaping @Sendable (TableError) -> Void = { _ in },
        onLoads: @escaping @Sendable () -> Void = {}
    ) throws(TableError) -> TableReader {
        let tail = try FileTail.read(file)
        let (loader, footer) = try TableFooter.read(tail, file, fileID: fileID)
        let propertiesBlock = try loader.load(footer.properties, .properties, tail)
        let properties: TableProperties
        do {
            var reader = ByteReader(propertiesBlock.block.content)
            properties = try TableProperties(from: &reader)
            try reader.expectEnd()
        } catch {
            throw loader.corrupt(footer.properties.offset, "table properties", "\(error)")
        }
        guard properties.fileID == fileID else {
            throw loader.corrupt(
                footer.properties.offset, "file id \(fileID)", "\(properties.fileID)")
        }
        let root = try loader.load(footer.root, .root, tail)
        let tombstones = try readTombstones(loader, footer.tombstones, tail)
        guard UInt64(tombstones.count) == properties.rangeDeletes else {
            throw loader.corrupt(
                footer.tombstones.offset, "\(properties.rangeDeletes) range tombstones",
                "\(tombstones.count)")
        }
        return TableReader(
            loader: loader, footer: footer, properties: properties, tombstones: tombstones,
            root: root, cache: cache, onCorruption: onCorruption, onLoads: onLoads)
    }

    /// A reader without blocks, which holds the place of a table that does not open. Its owner
    /// must refuse all reads.
    package static func standIn(for summary: TableSummary, path: String, cache: BlockCache)
        -> TableReader
    {
        TableReader(
            loader: BlockLoader(file: AbsentFile(path: path), fileID: summary.fileID, endOffset: 0),
            footer: TableFooter(properties: .none, root: .none, tombstones: .none),
            properties: summary.properties, tombstones: [], root: LoadedBlock(count: 0),
            cache: cache, onCorruption: { _ in }, onLoads: {})
    }

    private static func readTombstones(
        _ loader: BlockLoader, _ handle: BlockHandle, _ tail: borrowing FileTail
    ) throws(TableError) -> [RangeTombstone] {
        if handle == .none { return [] }
        let loaded = try loader.load(handle, .tombstones, tail)
        do {
            return try RangeTombstone.decode(loaded.block.content)
        } catch {
            throw loader.corrupt(handle.offset, "range tombstones", "\(error)")
        }
    }

    /// The block at `handle`, from the cache or the disk; it is there until the guard of the
    /// cache's gate ends. No lock is held during the read; two threads that miss at once both read,
    /// and one result is kept.
    @inline(__always)
    func block(
        _ handle: BlockHandle, _ role: TableFormat.Role, _ epochGuard: EpochGate.Guard
    ) throws(TableError) -> TableBlock {
        let found = lentCache._withUnsafeGuaranteedRef {
            $0.find(fileID: fileID, offset: handle.offset, epochGuard)
        }
        if let found { return found }
        return try load(handle, role, epochGuard)
    }

    @inline(never)
    private func load(
        _ handle: BlockHandle, _ role: TableFormat.Role, _ epochGuard: EpochGate.Guard
    ) throws(TableError) -> TableBlock {
        do throws(TableError) {
            let block = try loader.load(handle, role)
            if role == .data {
                let (before, after) = loaded.wrappingAdd(handle.totalBytes, ordering: .relaxed)
                if before / bytes != after / bytes { onLoads() }
            }
            return cache.insert(block, fileID: fileID, offset: handle.offset, epochGuard)
        } catch {
            throw told(error)
        }
    }

    /// A data block from the disk, which the cache does not get.
    func uncachedBlock(_ handle: BlockHandle) throws(TableError) -> LoadedBlock {
        do throws(TableError) {
            return try loader.load(handle, .data)
        } catch {
            throw told(error)
        }
    }

    /// The error of a read, after it was told.
    func told(_ error: TableError) -> TableError {
        if case .corrupt = error { onCorruption(error) }
        return error
    }

    /// The block at `handle`, which stays until ``TableBlock/unpin()``.
    func pinnedBlock(
        _ handle: BlockHandle, _ role: TableFormat.Role
    ) throws(TableError) -> TableBlock {
        let epochGuard = lentGate._withUnsafeGuaranteedRef { $0.enter() }
        defer { lentGate._withUnsafeGuaranteedRef { $0.leave(epochGuard) } }
        let block = try block(handle, role, epochGuard)
        block.pin()
        return block
    }

    /// Asks the disk for the filters and indexes of the first `limit` partitions, and returns for
    /// how many it has.
    package func prefetchIndexes(limit: Int) -> Int {
        let count = min(limit, root.rowCount)
        for partition in 0..<count {
            // The filters of a partition stand before its index.
            let (index, filter) = (root.handle(partition), root.handle(partition, part: 1))
            let start = filter.bytes > 0 ? min(filter.offset, index.offset) : index.offset
            let bytes = min(index.offset - start, 1 << 20) + min(index.totalBytes, 1 << 20)
            loader.file.prefetch(Int(bytes), at: start)
        }
        return count
    }

    /// A new iterator over all rows, which stands nowhere until it is moved. For one thread at a
    /// time.
    package func makeIterator() -> TableIterator {
        TableIterator(self)
    }
}

extension TableFooter {
    /// Finds and checks the footer at the end of a file.
    static func read(
        _ tail: borrowing FileTail, _ file: any File, fileID: UInt64
    ) throws(TableError) -> (BlockLoader, TableFooter) {
        let footerBytes = UInt64(TableFormat.footerBytes)
        guard tail.fileBytes >= footerBytes else {
            throw .corrupt(
                file: file.path, expected: "at least \(footerBytes) bytes",
                found: "\(tail.fileBytes)")
        }
        let offset = tail.fileBytes - footerBytes
        let loader = BlockLoader(file: file, fileID: fileID, endOffset: offset)
        var bytes = [UInt8](repeating: 0, count: TableFormat.footerBytes)
        let isThere = bytes.withUnsafeMutableBytes { tail.copy(into: $0, from: offset) }
        precondition(isThere, "the tail of a file has its footer")
        return (loader, try decode(bytes, at: offset, loader))
    }

    private static func decode(
        _ bytes: [UInt8], at offset: UInt64, _ loader: BlockLoader
    ) throws(TableError) -> TableFooter {
        func word(_ at: Int) -> UInt64 {
            (0..<8).reduce(0) { $0 | UInt64(bytes[at + $1]) &<< UInt64(8 * $1) }
        }
        func check(
            _ at: Int, _ name: String, _ expected: UInt64, from start: Int? = nil
        ) throws(TableError) {
            if word(at) == expected { return }
            throw loader.corrupt(
                offset + UInt64(start ?? at), "\(name) \(Hex.encode(word: expected))",
                Hex.encode(word: word(at)))
        }
        func handle(_ at: Int) -> BlockHandle {
            BlockHandle(offset: word(at), bytes: UInt32(truncatingIfNeeded: word(at + 8)))
        }
        try check(60, "magic", TableFormat.magic)
        let version = word(36) >> 32
        guard version == UInt64(TableFormat.version) else {
            throw loader.corrupt(
                offset + 40, "a table of version \(TableFormat.version)", "version \(version)")
        }
        try check(36, "zero and version", UInt64(TableFormat.version) << 32)
        try check(fileIDOffset, "file id", loader.fileID)
        let seed = Checksum.seed(file: loader.fileID, offset: offset)
        try check(52, "footer checksum", Checksum.xxh3([UInt8](bytes[..<52]), seed: seed), from: 0)
        return TableFooter(properties: handle(0), root: handle(12), tombstones: handle(24))
    }
}

extension TableReader {
    /// The file id that the end of a file states, unchecked; for tools that meet a renamed table.
    package static func storedFileID(_ file: any File) throws(DiskError) -> UInt64? {
        let size = try file.size()
        let place = UInt64(TableFormat.footerBytes - TableFooter.fileIDOffset)
        guard size >= place else { return nil }
        let bytes = try file.read(8, at: size - place)
        return try? ByteReader.readAll(bytes) { try $0.readFixed(UInt64.self) }
    }
}
