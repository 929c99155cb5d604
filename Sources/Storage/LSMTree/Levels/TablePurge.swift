import SortedTable

/// Takes out of one table the rows that younger tables hide, so that erased text leaves the disk.
///
/// Merging a keyspace to the bottom would do that too, but one new row in each conversation makes
/// such a merge rewrite the whole history. A purge first looks up the younger tables' new rows in
/// its table, mostly in its filters. Only if one of them hides a row is the table written again,
/// alone and on its own level. Confined to the compaction lane.
final class TablePurge {
    private enum Phase {
        /// These younger tables are still to be searched, the first from where the iterator stands.
        case searching(ArraySlice<TableHandle>, TableIterator?)
        case copying(TableIterator)
    }

    private let table: TableHandle
    private let younger: YoungerTables
    private let store: TableStore
    private let output: TableOutput
    /// Rows up to this sequence are known to hide nothing in the table.
    private let floor: SequenceNumber
    private var phase: Phase

    /// A younger table in quarantine is left out, and what it hides stays.
    init(
        _ table: TableHandle, of plan: CompactionPlan, _ levels: KeyspaceLevels,
        _ store: TableStore, floor: SequenceNumber
    ) {
        let level = plan.inputLevel
        younger = levels.younger(than: table, on: level)
        (self.table, self.store, self.floor) = (table, store, floor)
        output = TableOutput(
            store, store.options.keyspaces[plan.keyspace], tombstones: table.metadata.tombstones,
            usesZstd: store.usesZstd && levels.shape.isLowest(level))
        let unsearched = younger.all.filter { $0.metadata.properties.maxSequence > floor }
        phase = .searching(unsearched[...], nil)
    }

    /// Works through about `bytes` of rows, and calls `pause` between them. With the last of them,
    /// it returns what is to stand in the table's place: the table itself if nothing is hidden.
    func step(bytes: Int, pause: () -> Void) throws(TableError) -> [TableHandle]? {
        var left = bytes
        while left > 0 {
            let before = left
            switch phase {
            case .searching(let tables, let rows):
                guard let other = tables.first else { return [table] }
                if let rows {
                    try search(rows, then: tables.dropFirst(), &left)
                } else {
                    try beginSearch(of: other, among: tables)
                }
            case .copying(let rows):
                guard rows.isValid else {
                    try output.finish()
                    if !output.tables.isEmpty { try store.syncDirectory() }
                    return output.tables
                }
                left -= rows.key.count + rows.value.count
                if try younger.hider(of: rows.shown.pointee) == nil {
                    try output.add(rows.key, rows.value)
                }
                try rows.next()
            }
            if before / Rewriter.stepBytes != left / Rewriter.stepBytes { pause() }
        }
        return nil
    }

    /// True once one of the younger tables has turned out to be damaged.
    var readsDamage: Bool { younger.all.contains { $0.health.isBad } }

    /// Removes what was written.
    func discard() { output.discard() }

    // MARK: Searching

    private func beginSearch(
        of other: TableHandle, among tables: ArraySlice<TableHandle>
    ) throws(TableError) {
        for tombstone in other.metadata.tombstones
        where tombstone.sequence > floor
            && table.metadata.overlaps(tombstone.lower, tombstone.upper)
        {
            if try hasPut(under: tombstone) { return try beginCopy() }
        }
        let rows = TableIterator(other.reader, usesCache: false)
        rows.passedSequence = floor
        try rows.seek(userKey: table.bounds.smallest, trailer: .max)
        phase = .searching(tables, rows)
    }

    /// Looks at one row of a younger table.
    private func search(
        _ rows: TableIterator, then others: ArraySlice<TableHandle>, _ left: inout Int
    ) throws(TableError) {
        let row = rows.shown.pointee
        guard row.isValid, !table.metadata.endsBefore(row.userKey) else {
            phase = .searching(others, nil)
            return
        }
        left -= row.internalKey.count + row.value.count
        if row.sequence > floor, let own = try table.find(row.userKey), own.kind == .put,
            own.sequence < row.sequence
        {
            return try beginCopy()
        }
        try rows.next()
    }

    private func hasPut(under tombstone: RangeTombstone) throws(TableError) -> Bool {
        let rows = TableIterator(table.reader, usesCache: false)
        try tombstone.lower.withRaw { raw throws(TableError) in
            try rows.seek(userKey: raw, trailer: .max)
        }
        while rows.isValid, KeyOrder.compare(tombstone.upper, rows.shown.pointee.userKey) > 0 {
            let row = rows.shown.pointee
            if !row.isDelete, row.sequence < tombstone.sequence { return true }
            try rows.next()
        }
        return false
    }

    // MARK: Copying

    private func beginCopy() throws(TableError) {
        let rows = TableIterator(table.reader, usesCache: false)
        try rows.seekToFirst()
        phase = .copying(rows)
    }
}
