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

    /// Says that a durable manifest no longer lists the table.
    func markObsolete() {
        isObsolete.store(true, ordering: .releasing)
        graveyard.expect(bytes: metadata.bytes)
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
            graveyard.bury(fileID: metadata.fileID, bytes: metadata.bytes, cache: cache)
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
        /// Reads have loaded so much of a table that a compaction may be due.
        case loads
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

/// Table files that are no part of the tree any more.
package struct ObsoleteFiles: Equatable, Sendable {
    /// How many.
    package var files = 0
    /// Their bytes.
    package var bytes: UInt64 = 0
}

/// Removes files on the install lane, whoever let go of them last: a reader must not wait for the
/// disk, and must not fail when a removal does.
final class Graveyard: Sendable {
    private let fileSystem: any FileSystem
    private let directory: String
    private let lane: any Lane
    private let isClosed = Atomic<Bool>(false)
    /// Files that no manifest lists any more and that are still there.
    private let obsolete = Mutex(ObsoleteFiles())

    init(fileSystem: any FileSystem, directory: String, lane: any Lane) {
        self.fileSystem = fileSystem
        self.directory = directory
        self.lane = lane
    }

    /// Ends removals: the lane stops. What is left is removed at the next open.
    func close() {
        isClosed.store(true, ordering: .releasing)
    }

    /// Files that wait for their readers, or for the lane, to be removed; and those whose removal
    /// failed.
    var waiting: ObsoleteFiles { obsolete.withLock { $0 } }

    /// A file of so many bytes will be buried when its readers are gone.
    func expect(bytes: UInt64) {
        obsolete.withLock { obsolete in
            obsolete.files += 1
            obsolete.bytes += bytes
        }
    }

    func bury(fileID: UInt64, bytes: UInt64, cache: BlockCache) {
        cache.removeAll(fileID: fileID)
        if isClosed.load(ordering: .acquiring) { return }
        lane.submit { [self] in
            do throws(DiskError) {
                try fileSystem.unlink(directory + "/" + TableName.make(fileID))
            } catch {
                // A file that stays is an orphan, and the next open removes it.
                return
            }
            obsolete.withLock { obsolete in
                obsolete.files -= 1
                obsolete.bytes -= bytes
            }
        }
    }
}
