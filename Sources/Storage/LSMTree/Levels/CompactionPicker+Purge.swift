import SortedTable

extension CompactionPicker {
    /// True for a table that a purge has still to look at.
    func isUnpurged(_ table: TableMetadata, _ request: CompactionRequest) -> Bool {
        purgedSequences[table.fileID] ?? 0 < request.sequence && !isQuarantined(table)
    }

    /// The next step of a purge. It goes from the top down, so that no merge brings an unpurged
    /// table into a purged one.
    func purge(_ request: CompactionRequest, _ levels: CompactionLevels) -> CompactionPlan? {
        let shape = levels.shapes[request.keyspace]
        for (level, tables) in shape.levels.enumerated() {
            for table in tables where isUnpurged(table, request) {
                let plan = purging(
                    table, on: level, of: request.keyspace, upTo: request.sequence, levels)
                if let plan { return plan }
            }
        }
        return nil
    }

    /// A purge of one table, or the merge of level 0 that must stand in for it.
    func purging(
        _ table: TableMetadata, on level: Int, of keyspace: Int, upTo sequence: SequenceNumber,
        reason: CompactionPlan.Reason = .requested, _ levels: CompactionLevels
    ) -> CompactionPlan? {
        let shape = levels.shapes[keyspace]
        guard level > 0 || keepsItsPlace(table, among: shape.levels[0]) else {
            return down(keyspace, reason, 0, movable(shape), levels)
        }
        return CompactionPlan(
            keyspace: keyspace, work: .purge(upTo: sequence), reason: reason, inputLevel: level,
            outputLevel: level, inputs: [table], outputs: [], tableBytes: levels.tableBytes)
    }

    /// Level 0 is ordered by each table's highest sequence, which a purge may lower. That changes
    /// no order among flushed tables, but may among those of an ingest or a repair.
    private func keepsItsPlace(_ table: TableMetadata, among levelZero: [TableMetadata]) -> Bool {
        let own = table.properties
        return levelZero.allSatisfy { other in
            let highest = other.properties.maxSequence
            return other.fileID == table.fileID || highest < own.minSequence
                || highest > own.maxSequence
        }
    }
}
