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
                if level > 0 || keepsItsPlace(table, among: tables) {
                    return CompactionPlan(
                        keyspace: request.keyspace, work: .purge(upTo: request.sequence),
                        reason: .requested, inputLevel: level, outputLevel: level, inputs: [table],
                        outputs: [], tableBytes: levels.tableBytes)
                }
                if let plan = down(request.keyspace, .requested, 0, movable(shape), levels) {
                    return plan
                }
            }
        }
        return nil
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
