import SortedTable

/// One keyspace's tables, level by level. Immutable.
struct KeyspaceLevels: Sendable {
    /// Level 0: newest first, may overlap. Below: ascending, disjoint.
    private(set) var levels: [[TableHandle]]
    /// Range tombstones of each level below 0, over all its tables; nil when there are none.
    private(set) var tombstones: [RangeTombstoneSet?]
    /// The metadata alone, for picking.
    private(set) var shape = LevelShape()
    /// Sorted runs in level 0: a key is in at most one of the tables that an ingest brought, and
    /// those share their highest sequence, which no two flushed tables do.
    private(set) var levelZeroRuns = 0

    init() {
        levels = Array(repeating: [], count: TreeOptions.levelCount)
        tombstones = Array(repeating: nil, count: TreeOptions.levelCount)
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
            noteChange(level)
        }
    }

    /// Adds tables that a manifest lists; answers one that overlaps another of its level, if any.
    mutating func addChecked(_ add: [(level: Int, table: TableHandle)]) -> TableHandle? {
        for item in add { levels[item.level].append(item.table) }
        for level in levels.indices {
            sort(level)
            noteChange(level)
            if level == 0 { continue }
            for (left, right) in zip(levels[level], levels[level].dropFirst())
            where !left.metadata.endsBefore(right.metadata.smallest) {
                return right
            }
            tombstones[level] = Self.concatenate(levels[level])
        }
        return nil
    }

    private mutating func noteChange(_ level: Int) {
        shape.set(level, levels[level].map(\.metadata))
        if level > 0 { return }
        let tables = levels[0].map(\.metadata.properties.maxSequence)
        levelZeroRuns = zip(tables, tables.dropFirst()).reduce(min(1, tables.count)) { sum, pair in
            pair.0 == pair.1 ? sum : sum + 1
        }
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
