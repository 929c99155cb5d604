import SortedTable

// Level 0 is due by its number of tables, since reads visit each. But merging it down rewrites all
// that it overlaps, so a tree that is flushed long before its memtable is full would write its base
// level again for a handful of rows. While level 0 is small, it is merged with itself instead.
extension CompactionPicker {
    /// How due level 0 is; from 1 on it is. One tiny table does not count, so that a few rows do
    /// not set off the merge of several full memtables.
    func zeroScore(_ shape: LevelShape) -> Double {
        let count = shape.levels[0].count - min(1, shape.tinyTables)
        let tables = Double(count) / Double(options.levelZeroTables)
        let bytes = Double(shape.bytes(0)) / Double(max(1, options.levelBaseBytes))
        return count > 1 ? max(tables, bytes) : tables
    }

    func levelZero(
        _ levels: CompactionLevels, before running: CompactionPlan? = nil
    ) -> CompactionPlan? {
        let due = levels.shapes.enumerated().map { (score: zeroScore($1), keyspace: $0) }
            .filter { $0.score >= 1 }
            .sorted { ($1.score, $0.keyspace) < ($0.score, $1.keyspace) }
        for (score, keyspace) in due {
            // What goes down meets all of a base level that is never emptied: then that comes
            // first. Twice its target is no reason yet.
            let base = levels.score(keyspace, levels.targets[keyspace].base)
            if running == nil, base > max(2, score),
                let plan = smallest(keyspace, levels.targets[keyspace].base, levels)
            {
                return plan
            }
            guard let plan = emptying(keyspace, levels) else { continue }
            if running?.stands(beside: plan) ?? true { return plan }
        }
        return nil
    }

    /// What a tree does before it closes, so that a program which runs only briefly pays for its
    /// tables: a merge of level 0 with itself, or one that earlier runs have left undone.
    func owed(_ shapes: [LevelShape], bytesMax: UInt64) -> CompactionPlan? {
        let levels = CompactionLevels(shapes, options, quarantined)
        for (keyspace, shape) in shapes.enumerated() where zeroScore(shape) >= 1 {
            guard let plan = emptying(keyspace, levels) else { continue }
            let isOverdue = shape.levelZeroRuns >= options.levelZeroTables + 2
            if plan.outputLevel == 0 || isOverdue, plan.bytes <= bytesMax { return plan }
        }
        return nil
    }

    /// True when level 0 is too small to be merged down: it would drag more than a fan-out of its
    /// own bytes along, or add a tiny table to those below.
    func isSmall(_ shape: LevelShape, base: Int) -> Bool {
        let bytes = shape.bytes(0)
        guard options.levelZeroTables > 1, bytes < options.levelBaseBytes, !shape.isLowest(0),
            !shape.levels[0].contains(where: isQuarantined), let span = KeySpan(shape.levels[0])
        else { return false }
        return bytes < options.smallBytes
            || bytes * options.levelFanOut < shape.bytes(base, overlapping: span)
    }

    /// The plan that leaves fewer tables in a level 0 that is due.
    private func emptying(_ keyspace: Int, _ levels: CompactionLevels) -> CompactionPlan? {
        let shape = levels.shapes[keyspace]
        let zero = shape.levels[0]
        let tiny = Array(zero[..<shape.tinyTables])
        let inputs: [TableMetadata]
        // A tiny table of an ingest shares its sequence with the large ones, so it stays.
        if tiny.count > 1, !zero.contains(where: isQuarantined),
            tiny.allSatisfy({ $0.properties.minSequence > zero[tiny.count].properties.maxSequence })
        {
            inputs = tiny
        } else if isSmall(shape, base: levels.targets[keyspace].base) {
            inputs = joined(zero, atLeast: zero.count - options.levelZeroTables + 2)
        } else {
            return sinking(keyspace, shape) ?? down(keyspace, .levelZero, 0, movable(shape), levels)
        }
        return CompactionPlan(
            keyspace: keyspace, work: .merge, reason: .levelZero, inputLevel: 0, outputLevel: 0,
            inputs: inputs, outputs: [], tableBytes: levels.tableBytes)
    }

    /// The newest tables, as many as leave each older table larger than all before it. So a large
    /// table is rewritten only when it has doubled.
    private func joined(_ zero: [TableMetadata], atLeast least: Int) -> [TableMetadata] {
        var count = least
        for place in zero.indices.dropFirst(count) where zero[place].bytes <= zero[..<place].bytes {
            count = place + 1
        }
        // The order of level 0 is that of the highest sequences, and the merge may drop any row.
        // Only tables of an ingest or a repair have sequences that interleave.
        while count < zero.count,
            zero[..<count].contains(where: {
                $0.properties.minSequence <= zero[count].properties.maxSequence
            })
        {
            count += 1
        }
        return Array(zero[..<count])
    }
}
