import SortedTable

/// One keyspace's tables, level by level. Immutable.
struct KeyspaceLevels: Sendable {
    /// Level 0: newest first, may overlap. Below: ascending, disjoint.
    private(set) var levels: [[TableHandle]]
    /// Range tombstones of each level below 0, over all its tables; nil when there are none.
    private(set) var tombstones: [RangeTombstoneSet?]
    /// The metadata alone, for picking.
    private(set) var shape = LevelShape()

    init() {
        levels = Array(repeating: [], count: TreeOptions.levelCount)
        tombstones = Array(repeating: nil, count: TreeOptions.levelCount)
    }

    /// The tables that may hide rows of `table`, which stands on `level`, youngest first. Those in
    /// quarantine are left out.
    func younger(than table: TableHandle, on level: Int) -> YoungerTables {
        let above = levels[...level].joined().prefix { $0 !== table }
        return YoungerTables(
            all: above.filter { !$0.health.isBad && $0.metadata.overlaps(table.metadata) })
    }

    /// Removes and adds tables and brings every level into order.
    mutating func apply(remove: Set<UInt64>, add: [(level: Int, table: TableHandle)]) {
        for level in levels.indices {
            let additions = add.filter { $0.level == level }.map(\.table)
            let isTouched =
                !additions.isEmpty || levels[level].contains { remove.contains($0.metadata.fileID) }
            guard isTouched else { continue }
            levels[level] =
                levels[level].filter { !remove.contains($0.metadata.fileID) } + additions
            sort(level)
            if level > 0 { tombstones[level] = Self.concatenate(levels[level]) }
            shape.set(level, levels[level].map(\.metadata))
        }
    }

    /// Adds tables that a manifest lists; answers one that overlaps another of its level, if any.
    mutating func addChecked(_ add: [(level: Int, table: TableHandle)]) -> TableHandle? {
        for item in add { levels[item.level].append(item.table) }
        for level in levels.indices {
            sort(level)
            shape.set(level, levels[level].map(\.metadata))
            if level == 0 { continue }
            for (left, right) in zip(levels[level], levels[level].dropFirst())
            where !left.metadata.endsBefore(right.metadata.smallest) {
                return right
            }
            tombstones[level] = Self.concatenate(levels[level])
        }
        return nil
    }

    private mutating func sort(_ level: Int) {
        if level == 0 {
            // Cuts install in order, so later rows have higher sequences; about ingests see
            // Tree+Ingest.
            levels[0].sort { left, right in
                left.metadata.properties.maxSequence > right.metadata.properties.maxSequence
            }
        } else {
            levels[level].sort { KeyOrder.less($0.metadata.smallest, $1.metadata.smallest) }
        }
    }

    private static func concatenate(_ tables: [TableHandle]) -> RangeTombstoneSet? {
        guard tables.contains(where: { $0.tombstones != nil }) else { return nil }
        var set = RangeTombstoneSet(keepsHistory: false)
        for table in tables {
            for fragment in table.tombstones?.fragments ?? [] { set.appendLast(fragment) }
        }
        return set
    }
}
