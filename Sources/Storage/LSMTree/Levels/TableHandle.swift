import Platform
import SortedTable
import Synchronization

/// An open table. Versions share handles; the file of one that no version lists any more is removed
/// when the last snapshot lets go of it.
final class TableHandle: Sendable {
    let metadata: TableMetadata
    let reader: TableReader
    /// The first and last user key, for look-ups.
    let bounds: TableBounds
    /// Fragments of the table's range tombstones, or nil.
    let tombstones: RangeTombstoneSet?
    let health: TableHealth
    /// In a handle of a ``Salvage``: the handle that owns the file, and the blocks to pass by.
    let salvaged: (owner: TableHandle, blocks: Set<UInt64>)?
    /// Nil for a table that did not open, and is in quarantine from the start.
    let file: (any File)?
    private let cache: BlockCache
    private let graveyard: Graveyard
    private let isObsolete = Atomic<Bool>(false)
    private let purged: Atomic<SequenceNumber> = Atomic(0)
    /// What the last look at a sample of its rows has found.
    let sample: Mutex<TableSample> = Mutex(TableSample())
    /// How many of its deletes scans have stepped over.
    let deadSteps: Atomic<UInt64> = Atomic(0)

    init(
        summary: TableSummary, reader: TableReader, health: TableHealth, file: (any File)?,
        cache: BlockCache, graveyard: Graveyard
    ) {
        let tombstones = reader.rangeTombstones
        let set = RangeTombstoneSet(tombstones)
        metadata = TableMetadata(summary: summary, tombstones: set.newestTombstones)
        bounds = TableBounds(metadata)
        self.reader = reader
        self.health = health
        self.tombstones = set.isEmpty ? nil : set
        self.file = file
        self.cache = cache
        self.graveyard = graveyard
        salvaged = nil
    }

    /// A second handle of a table in quarantine, whose scans pass the damaged blocks by.
    init(_ owner: TableHandle, passing blocks: Set<UInt64>) {
        (metadata, reader, tombstones) = (owner.metadata, owner.reader, owner.tombstones)
        (health, file, cache, graveyard) = (owner.health, owner.file, owner.cache, owner.graveyard)
        bounds = TableBounds(owner.metadata)
        salvaged = (owner, blocks)
    }

    /// No row or range delete up to this sequence hides a put of this table. It is not stored, so
    /// the first purge after a start searches every table.
    var purgedSequence: SequenceNumber {
        get { purged.load(ordering: .relaxed) }
        set { purged.store(newValue, ordering: .relaxed) }
    }

    /// The kind and the sequence of the table's row for `key`.
    func find(_ key: UnsafeRawBufferPointer) throws(TableError) -> (
        kind: RowKind, sequence: SequenceNumber
    )? {
        let epochGuard = cache.gate.enter()
        defer { cache.gate.leave(epochGuard) }
        return try reader.find(
            userKey: key, hash: TableReader.filterHash(key), at: InternalKey.sequenceMax, epochGuard
        ).map { ($0.kind, $0.sequence) }
    }

    /// Says that a durable manifest no longer lists the table.
    func markObsolete() {
        isObsolete.store(true, ordering: .releasing)
        graveyard.expect(fileID: metadata.fileID, bytes: metadata.bytes)
    }

    /// Throws what was found wrong with the table, if anything was.
    @inline(__always)
    func requireSound() throws(TableError) {
        if health.isBad, salvaged == nil { try health.refuse() }
    }

    deinit {
        bounds.deallocate()
        if salvaged == nil { file?.close() }
        if isObsolete.load(ordering: .acquiring) {
            graveyard.bury(fileID: metadata.fileID, cache: cache)
        }
    }
}

/// Whether a table is in quarantine: any thread that finds corruption says so here.
final class TableHealth: Sendable {
    private let fileID: UInt64
    private let alarm: TableAlarm
    private let isCondemned = Atomic<Bool>(false)
    private let finding = Mutex<TableError?>(nil)

    init(fileID: UInt64, alarm: TableAlarm) {
        self.fileID = fileID
        self.alarm = alarm
    }

    /// True once corruption was found.
    var isBad: Bool { isCondemned.load(ordering: .acquiring) }

    /// The first corruption that was found.
    var corruption: TableError? { finding.withLock { $0 } }

    func refuse() throws(TableError) {
        if let corruption { throw corruption }
    }

    /// Ends the quarantine.
    func acquit() {
        finding.withLock {
            $0 = nil
            isCondemned.store(false, ordering: .releasing)
        }
    }

    /// Notes corruption; the first is told.
    func condemn(_ error: TableError) {
        let isFirst = finding.withLock { finding in
            if finding != nil { return false }
            finding = error
            isCondemned.store(true, ordering: .releasing)
            return true
        }
        guard isFirst else { return }
        alarm.sound(.corrupt(fileID: fileID, error))
    }
}

/// Who hears what reads find out about tables: the tree, as soon as there is one.
final class TableAlarm: Sendable {
    enum Finding {
        case corrupt(fileID: UInt64, TableError)
        /// Reads have spent so much on a table that a compaction may be due.
        case loads
        /// Scans have stepped over so many deletes of the memtable that a cut is due.
        case deadRows
    }

    /// A closure in a struct: a mutex over a bare closure wraps it anew at every access.
    private struct Listener {
        let hear: @Sendable (Finding) -> Void
    }

    private let listener = Mutex<Listener?>(nil)

    func listen(_ hear: @escaping @Sendable (Finding) -> Void) {
        listener.withLock { $0 = Listener(hear: hear) }
    }

    func sound(_ finding: Finding) {
        listener.withLock { $0 }?.hear(finding)
    }
}

/// Copies of a table's first and last user key that readers look at without touching an array.
// Sendable: never written after init.
struct TableBounds: @unchecked Sendable {
    let smallest: UnsafeRawBufferPointer
    let largest: UnsafeRawBufferPointer
    private let memory: UnsafeMutableRawBufferPointer

    init(_ metadata: TableMetadata) {
        let split = metadata.smallest.count
        memory = .allocate(byteCount: split + metadata.largest.count, alignment: 8)
        memory.copyBytes(from: metadata.smallest + metadata.largest)
        smallest = UnsafeRawBufferPointer(rebasing: memory[..<split])
        largest = UnsafeRawBufferPointer(rebasing: memory[split...])
    }

    func deallocate() { memory.deallocate() }
}
