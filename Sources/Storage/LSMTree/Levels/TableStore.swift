import Platform
import SortedTable
import Synchronization

/// Makes, opens and removes the tree's files.
final class TableStore: Sendable {
    /// The end of a table, with its root and about its last index and filter.
    private static let endBytes: UInt64 = 16 << 10

    let fileSystem: any FileSystem
    let directory: String
    let options: TreeOptions
    let cache: BlockCache
    let graveyard: Graveyard
    let alarm = TableAlarm()
    private let nextID = Atomic<UInt64>(1)

    init(
        fileSystem: any FileSystem, directory: String, options: TreeOptions, cache: BlockCache,
        graveyard: Graveyard
    ) {
        self.fileSystem = fileSystem
        self.directory = directory
        self.options = options
        self.cache = cache
        self.graveyard = graveyard
    }

    /// Ids from here on were never given out.
    var nextFileID: UInt64 { nextID.load(ordering: .acquiring) }

    /// A file id that no other file ever had.
    func takeFileID() -> UInt64 {
        nextID.wrappingAdd(1, ordering: .relaxed).oldValue
    }

    /// Never gives out ids below `floor`; before any is taken.
    func raiseFileIDs(to floor: UInt64) {
        if floor > nextFileID { nextID.store(floor, ordering: .releasing) }
    }

    func path(_ fileID: UInt64) -> String { directory + "/" + TableName.make(fileID) }

    var usesZstd: Bool { options.isCompressed && options.allowsZstd }

    func tableOptions(_ keyspace: KeyspaceOptions, usesZstd: Bool) -> TableOptions {
        let compression: TableCompression = usesZstd && keyspace.allowsZstd ? .zstd : .lz4
        return TableOptions(
            keyspace: keyspace.keyspace.rawValue, blockBytes: options.blockBytes,
            compression: options.isCompressed ? compression : .none, fields: keyspace.fields,
            filterBitsPerKey: options.filterBitsPerKey,
            filterPrefixLength: keyspace.filterPrefixLength, isNumbered: keyspace.isNumbered,
            isExpiring: keyspace.isExpiring, isPointRead: keyspace.isPointRead)
    }

    func create(_ fileID: UInt64) throws(TableError) -> any File {
        do {
            return try fileSystem.open(path(fileID), .create)
        } catch {
            throw .disk(error)
        }
    }

    /// Opens a table that was just written.
    func open(_ summary: TableSummary, _ file: any File) throws(TableError) -> TableHandle {
        let health = TableHealth(fileID: summary.fileID, alarm: alarm)
        let reader = try TableReader.open(
            file: file, fileID: summary.fileID, cache: cache, onCorruption: { health.condemn($0) },
            onLoads: { [alarm] in alarm.sound(.loads) })
        return TableHandle(
            summary: summary, reader: reader, health: health, file: file, cache: cache,
            graveyard: graveyard)
    }

    /// Opens the tables that the manifest lists. The disk is asked for the ends of all files before
    /// the first is read, so that a cold start does not wait for them one by one.
    func open(_ summaries: [TableSummary]) throws(TableError) -> [TableHandle] {
        let files = summaries.map { summary in
            Result { () throws(TableError) in try openFile(summary) }
        }
        return try zip(summaries, files).map { summary, file throws(TableError) in
            do throws(TableError) {
                let handle = try open(summary, file.get())
                guard handle.reader.properties == summary.properties else {
                    throw .corrupt(
                        file: path(summary.fileID),
                        expected: "the properties in the manifest", found: "others")
                }
                return handle
            } catch {
                guard options.opensDespiteDamage, case .corrupt = error else { throw error }
                return standIn(for: summary, error)
            }
        }
    }

    /// The manifest knows the table's keys, so reads of them fail and older rows stay hidden.
    private func standIn(for summary: TableSummary, _ error: TableError) -> TableHandle {
        let health = TableHealth(fileID: summary.fileID, alarm: alarm)
        health.condemn(error)
        return TableHandle(
            summary: summary,
            reader: .standIn(for: summary, path: path(summary.fileID), cache: cache),
            health: health, file: nil, cache: cache, graveyard: graveyard)
    }

    private func openFile(_ summary: TableSummary) throws(TableError) -> any File {
        let file: any File
        let size: UInt64
        do throws(DiskError) {
            file = try fileSystem.open(path(summary.fileID), .read)
            size = try file.size()
        } catch {
            guard error.reason == .notFound else { throw TableError(reading: error, at: 0) }
            // The manifest is older than the files: its end is corrupt, or a file was removed.
            throw .corrupt(
                file: path(summary.fileID), expected: "a table that the manifest lists",
                found: "no file")
        }
        if size != summary.bytes {
            throw .corrupt(
                file: file.path, expected: "\(summary.bytes) bytes", found: "\(size) bytes")
        }
        let count = min(size, Self.endBytes)
        file.prefetch(Int(count), at: size - count)
        return file
    }

    /// Removes a file that nobody needs; one that stays is removed at the next open.
    func remove(_ fileID: UInt64) {
        cache.removeAll(fileID: fileID)
        try? fileSystem.unlink(path(fileID))
    }

    /// Makes the names of new tables durable.
    func syncDirectory() throws(TableError) {
        do {
            try fileSystem.syncDirectory(directory)
        } catch {
            throw .disk(error)
        }
    }
}
