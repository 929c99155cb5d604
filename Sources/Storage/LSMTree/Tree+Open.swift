package import Platform
import RecordLog
package import SortedTable
import Synchronization

/// What a tree directory held.
struct RecoveredTree {
    var keyspaces: [KeyspaceLevels]
    var lastSequence: SequenceNumber
    var state: [UInt8]?
    /// The names of tables that the manifest does not list, and of all manifests.
    var leftovers: [String]
}

extension Tree {
    private static let prefetchedPartitionsMax: Int = 512

    /// Reads and resumes the tree in `directory`, or makes one, for an owner that has no log to
    /// compare it with. Blocks on the disk.
    package static func open(
        fileSystem: any FileSystem, directory: String, options: TreeOptions,
        scheduler: any Scheduler, cache: BlockCache? = nil,
        onFailure: @escaping @Sendable (TreeError) -> Void,
        onCorruption: @escaping @Sendable (TreeError) -> Void = { _ in }
    ) throws(TreeError) -> Tree {
        let tree = try read(
            fileSystem: fileSystem, directory: directory, options: options, scheduler: scheduler,
            cache: cache, onFailure: onFailure, onCorruption: onCorruption)
        do {
            try tree.resume()
        } catch {
            tree.close()
            throw error
        }
        return tree
    }

    /// Opens the tree in `directory` for reading, and changes no file. Blocks on the disk.
    ///
    /// A manifest that has lost its end looks like that of an older tree. Only the owner's log can
    /// tell the two apart, so the owner checks ``installedState`` and ``unlistedTablesAhead()``
    /// before it calls ``resume()``.
    ///
    /// - Parameters:
    ///   - cache: shared with other trees; nil: one of the options' size.
    ///   - lostTables: the tree opens as it was before it had any of these tables.
    ///   - onFailure: called once, on a lane of the tree, when background work fails for good.
    ///   - onCorruption: called on a lane of the tree for each table that goes into quarantine.
    package static func read(
        fileSystem: any FileSystem, directory: String, options: TreeOptions,
        scheduler: any Scheduler, cache: BlockCache? = nil, before lostTables: Set<UInt64> = [],
        onFailure: @escaping @Sendable (TreeError) -> Void,
        onCorruption: @escaping @Sendable (TreeError) -> Void = { _ in }
    ) throws(TreeError) -> Tree {
        let installLane = scheduler.backgroundLane("tree-install")
        let compactionLane = scheduler.backgroundLane("tree-compact")
        let graveyard = Graveyard(
            fileSystem: fileSystem, directory: directory, lane: installLane)
        let store = TableStore(
            fileSystem: fileSystem, directory: directory, options: options,
            cache: cache ?? BlockCache(budgetBytes: options.blockCacheBytes),
            graveyard: graveyard)
        do throws(TreeError) {
            return Tree(
                options: options, store: store,
                manifest: Manifest(store, isCopied: options.copiesManifest),
                recovered: try recover(store, before: lostTables), installLane: installLane,
                compactionLane: compactionLane, scheduler: scheduler, onFailure: onFailure,
                onCorruption: onCorruption)
        } catch {
            installLane.stop()
            compactionLane.stop()
            throw error
        }
    }

    /// Whether the tree was opened beside tables that its manifest does not list.
    package var foundUnlistedTables: Bool { leftovers.contains { TableName.fileID($0) != nil } }

    /// Lets a tree that was read take writes, and starts its background work. Blocks on the disk.
    ///
    /// The manifest is written anew and synced, since what was read may have been page cache. Then
    /// the files that it does not list are removed.
    package func resume() throws(TreeError) {
        prefetchIndexes()
        try asTreeError(disk: { () throws(DiskError) in
            try store.fileSystem.makeDirectory(store.directory)
            try store.fileSystem.syncDirectory(FilePath.parent(of: store.directory))
        })
        try manifest.rewrite(
            state.withLock { $0.view.keyspaces }, lastSequence: lastSequence, state: installedState)
        // A file that cannot be removed does no harm, and the next start tries again.
        for name in leftovers { try? store.fileSystem.unlink(store.directory + "/" + name) }
        history?.record(ShapeChange(kind: .start), leaving: state.withLock { $0.view.keyspaces })
        store.alarm.listen { [weak self, options] finding in
            switch finding {
            case .corrupt(let fileID, let error): self?.noteCorruption(fileID, error)
            case .loads: if options.compactsForReads { self?.wakeCompaction() }
            case .deadRows: self?.state.withLock { $0.onCutDue }?.hear()
            }
        }
        // Noting the first one wakes compaction, which must not pick another one meanwhile.
        let damaged = damagedTables
        state.withLock { $0.quarantined.formUnion(damaged.map(\.fileID)) }
        for (fileID, error) in damaged { noteCorruption(fileID, error) }
        wakeCompaction()
        // A program that ends at once would throw the work away, in every run.
        guard options.reclaimsSpace else { return }
        compactionLane.submit(after: .seconds(1)) { [weak self] in
            self?.state.withLock { $0.spareSamples = Self.samplesPerFlush }
            self?.wakeCompaction()
        }
    }

    /// While the start waits for its syncs, the disk fetches what the first reads will need. The
    /// smallest tables come first, since most reads ask those of the upper levels.
    private func prefetchIndexes() {
        compactionLane.submit { [weak self] in
            var left = Self.prefetchedPartitionsMax
            for table in (self?.tables ?? []).sorted(by: { $0.metadata.bytes < $1.metadata.bytes })
            {
                left -= table.reader.prefetchIndexes(limit: left)
            }
        }
    }

    private static func recover(_ store: TableStore, before lostTables: Set<UInt64>)
        throws(TreeError) -> RecoveredTree
    {
        let (fileSystem, directory) = (store.fileSystem, store.directory)
        let names = try asTreeError(disk: { () throws(DiskError) in
            try fileSystem.listIfPresent(directory)
        })
        // The copy is read first, because a tool may look at a manifest that still grows.
        let copy = ManifestCopy(fileSystem, directory: directory).contents
        var contents = ManifestContents()
        if let id = try ManifestReader.currentID(fileSystem: fileSystem, directory: directory) {
            let path = directory + "/" + ManifestFormat.name(id)
            contents = try ManifestContents(fileSystem, path: path, id: id)
            if let loss = contents.loss(comparedWith: copy, path: path) { throw loss }
            store.raiseFileIDs(to: contents.nextFileID)
            if !lostTables.isEmpty {
                contents = try ManifestContents(fileSystem, path: path, id: id, before: lostTables)
            }
        } else if let table = names.first(where: { TableName.fileID($0) != nil }) {
            // CURRENT is durable before the first table is made.
            throw .corrupt(
                file: directory + "/" + ManifestFormat.currentName,
                expected: "a manifest id, as there is a table \(table)", found: "no file")
        }
        let keyspaces = try openTables(store, contents)
        let highest = names.compactMap { TableName.fileID($0) ?? ManifestFormat.id($0) }.max() ?? 0
        store.raiseFileIDs(to: max(highest + 1, copy?.nextFileID ?? 0))
        let live = Set(contents.listed.map(\.summary.fileID))
        let unlisted = names.filter { TableName.fileID($0).map { !live.contains($0) } ?? false }
        // Unless the copy shows that the manifest is whole, a merge whose record is lost may have
        // put the rows of a missing table into the unlisted ones, which must not be removed.
        if !unlisted.isEmpty, copy.map({ $0.progress != contents.progress }) ?? true {
            for table in keyspaces.flatMap({ $0.levels.joined() }) {
                if let error = table.health.corruption { throw TreeError(error) }
            }
        }
        let others = names.filter {
            ManifestFormat.id($0) != nil || $0 == RescuedFile.temporaryName
                || ($0 == ManifestCopy.name && !store.options.copiesManifest)
        }
        return RecoveredTree(
            keyspaces: keyspaces, lastSequence: contents.lastSequence, state: contents.state,
            leftovers: unlisted + others)
    }

    private static func openTables(
        _ store: TableStore, _ contents: ManifestContents
    ) throws(TreeError) -> [KeyspaceLevels] {
        let places = KeyspacePlaces(store.options)
        var keyspaces = store.options.keyspaces.map { _ in KeyspaceLevels() }
        var added: [[(level: Int, table: TableHandle)]] = keyspaces.map { _ in [] }
        let listed = contents.listed
        let tables: [TableHandle]
        do throws(TableError) {
            tables = try store.open(listed.map(\.summary))
        } catch {
            throw TreeError(error)
        }
        for (item, table) in zip(listed, tables) {
            guard let place = places.find(item.summary.keyspace) else {
                throw .unknownKeyspace(item.summary.keyspace)
            }
            added[place].append((item.level, table))
        }
        for place in keyspaces.indices {
            if let disorder = keyspaces[place].addChecked(added[place]) {
                throw .corrupt(
                    file: store.path(disorder.metadata.fileID),
                    expected: "tables of a level that do not overlap", found: "an overlap")
            }
        }
        return keyspaces
    }
}
