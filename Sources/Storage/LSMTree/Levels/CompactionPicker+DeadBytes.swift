import SortedTable

extension CompactionPicker {
    /// A merge may read so many bytes for each that it frees.
    private static let readPerFreed: UInt64 = 10

    /// Frees the dead bytes of the table that has the most, of those that have too many.
    ///
    /// A purge rewrites only that table. Merging the level above into it also removes the
    /// tombstones, and is work that would come anyway, so it goes first if it frees enough.
    func reclaiming(_ levels: CompactionLevels) -> CompactionPlan? {
        if deadBytes.isEmpty { return nil }
        var due: [(keyspace: Int, level: Int, table: TableMetadata)] = []
        for (keyspace, shape) in levels.shapes.enumerated() {
            for (level, tables) in shape.levels.enumerated() {
                for table in tables
                where deadBytes[table.fileID]?.isDue(in: table.bytes) == true
                    && !isQuarantined(table)
                {
                    due.append((keyspace, level, table))
                }
            }
        }
        due.sort { (dead([$1.table]), $0.table.fileID) < (dead([$0.table]), $1.table.fileID) }
        for (keyspace, level, table) in due {
            let shape = levels.shapes[keyspace]
            if level == 0 || level == levels.targets[keyspace].base,
                let plan = down(keyspace, .deadBytes, 0, movable(shape), levels),
                plan.bytes <= Self.readPerFreed * dead(plan.inputs + plan.outputs), fits(plan)
            {
                return plan
            }
            let newest = shape.levels.joined().map(\.properties.maxSequence).max() ?? 0
            let plan = purging(
                table, on: level, of: keyspace, upTo: newest, reason: .deadBytes, levels)
            if let plan, fits(plan) { return plan }
        }
        return nil
    }

    private func dead(_ tables: [TableMetadata]) -> UInt64 {
        tables.reduce(0) { $0 + min($1.bytes, deadBytes[$1.fileID]?.all ?? 0) }
    }

    /// The live rows are on the disk twice until the plan is done.
    private func fits(_ plan: CompactionPlan) -> Bool {
        plan.bytes - dead(plan.inputs + plan.outputs) <= freeBytes / 2
    }
}
