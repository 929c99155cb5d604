import Platform
package import SortedTable
import Synchronization

/// Replaces damaged tables with what their sound blocks hold. Everything blocks.
///
/// A damaged block leaves a *hole*: keys for which the table may have had a row or a delete. Rows
/// of older tables in a hole are *doubtful*, because the lost ones may have replaced them. No
/// program can tell, so the caller says whether they stay.
package struct TableRepair {
    /// Keys of `lower ..< upper` whose rows in one table are lost.
    package struct Hole: Sendable {
        /// The damaged table.
        package let file: String
        /// The table's keyspace.
        package let keyspace: Keyspace
        /// The first key that may be lost.
        package let lower: [UInt8]
        /// The first key behind the hole.
        package let upper: [UInt8]
        fileprivate let fileID: UInt64
    }

    /// The holes of all damaged tables.
    package private(set) var holes: [Hole] = []
    private let tree: Tree
    private var badBlocks: [UInt64: Set<UInt64>] = [:]

    /// Reads the damaged tables, and changes no file.
    ///
    /// - Parameters:
    ///   - tree: was read with ``TreeOptions/opensDespiteDamage``, and not resumed.
    ///   - damaged: the tables that have failed a full check.
    package init(_ tree: Tree, damaged: Set<UInt64>) throws(TableError) {
        self.tree = tree
        for table in tree.tables where table.health.isBad || damaged.contains(table.metadata.fileID)
        {
            let (id, damage) = (table.metadata.fileID, try TableDamage(table.reader))
            let path = tree.store.path(id)
            table.health.condemn(
                .corrupt(file: path, expected: "a table", found: "damage"))
            badBlocks[id] = damage.blocks
            holes += damage.holes.map(table.metadata.keys).map {
                Hole(
                    file: path, keyspace: Keyspace(rawValue: table.metadata.summary.keyspace),
                    lower: $0.lower, upper: $0.upper, fileID: id)
            }
        }
    }

    /// Visits the key of each doubtful row in a hole.
    package func visitDoubtfulRows(in hole: Hole, _ visit: (UnsafeRawBufferPointer) throws -> Void)
        throws
    {
        let snapshot = tree.snapshot()
        let all = try rows(of: snapshot, in: hole, withOlder: true)
        let younger = try rows(of: snapshot, in: hole, withOlder: false)
        while all.isValid {
            if younger.isValid, younger.key.elementsEqual(all.key) {
                try younger.next()
            } else {
                try visit(all.key)
            }
            try all.next()
        }
    }

    /// Whether the newest version of a row lay in a damaged block; nil if a whole table is gone
    /// that may have had it. The table's filter tells, so about one other key in a hundred passes.
    package func hasLost(_ keyspace: Keyspace, key: [UInt8]) -> Bool? {
        for table in tree.snapshot().tables(of: keyspace).levels.joined() {
            let id = table.metadata.fileID
            let isInHole = holes.contains {
                $0.fileID == id && !KeyOrder.less(key, $0.lower) && KeyOrder.less(key, $0.upper)
            }
            guard table.file != nil else {
                if isInHole { return nil } else { continue }
            }
            do {
                let found: Void? = try key.withUnsafeBytes {
                    try table.reader.get(userKey: $0, at: tree.lastSequence) { _, _, _ in }
                }
                if found != nil { return false }
            } catch {
                if isInHole { return true }
            }
        }
        return false
    }

    private func rows(of snapshot: Snapshot, in hole: Hole, withOlder: Bool) throws -> TreeIterator
    {
        var readable: [(level: Int, table: TableHandle)] = []
        levels: for (level, tables) in snapshot.tables(of: hole.keyspace).levels.enumerated() {
            for table in tables {
                let id = table.metadata.fileID
                if id == hole.fileID, !withOlder { break levels }
                guard table.file != nil else { continue }
                readable.append(
                    (level, badBlocks[id].map { TableHandle(table, passing: $0) } ?? table))
            }
        }
        var tables = KeyspaceLevels()
        tables.apply(remove: [], add: readable)
        let iterator = try snapshot.replacingTables(of: hole.keyspace, with: tables)
            .makeIterator(hole.keyspace, lower: hole.lower, upper: hole.upper)
        try iterator.seekToFirst()
        return iterator
    }

    /// Resumes the tree and repairs it. Doubtful rows are deleted before their hole closes, so a
    /// crash in between shows none of them.
    package func write(keepsDoubtful: Bool) throws {
        try tree.resume()
        for hole in holes where !keepsDoubtful {
            try visitDoubtfulRows(in: hole) { key in
                var batch = WriteBatch()
                batch.delete(hole.keyspace, key: key)
                tree.apply(batch)
                if tree.shouldCut { try tree.cutAndWait() }
            }
        }
        if tree.lastSequence > tree.installedSequence(tree.state.withLock { $0.view }) {
            try tree.cutAndWait()
        }
        // No merge may hold a plan with the tables that are replaced.
        tree.waitForQuiet()
        let done = Promise<Result<Void, any Error>>()
        tree.installLane.submit { [self] in done.fulfil(Result(catching: replaceTables)) }
        try done.wait().get()
    }

    private func replaceTables() throws {
        var removed: [(level: Int, table: TableHandle)] = []
        var added: [(level: Int, table: TableHandle)] = []
        let view = tree.state.withLock { $0.view }
        for (options, keyspace) in zip(tree.options.keyspaces, view.keyspaces) {
            for (level, tables) in keyspace.levels.enumerated() {
                for table in tables where badBlocks[table.metadata.fileID] != nil {
                    removed.append((level, table))
                    added += try copySoundRows(of: table, options).map { (level, $0) }
                }
            }
        }
        if removed.isEmpty { return }
        try tree.store.syncDirectory()
        guard tree.install(remove: removed, add: added) == .done else {
            throw tree.ending ?? .disk(DiskError(.noSpace, "pwrite", tree.store.directory))
        }
    }

    private func copySoundRows(of table: TableHandle, _ options: KeyspaceOptions) throws
        -> [TableHandle]
    {
        guard table.file != nil else { return [] }
        let output = TableOutput(tree.store, options, tombstones: table.metadata.tombstones)
        let rows = TableIterator(table.reader, usesCache: false)
        rows.passedBlocks = badBlocks[table.metadata.fileID] ?? []
        try rows.seekToFirst()
        while rows.isValid {
            try output.add(rows.key, rows.value)
            try rows.next()
        }
        try output.finish()
        return output.tables
    }
}
