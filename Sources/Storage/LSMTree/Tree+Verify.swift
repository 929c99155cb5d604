import SortedTable

extension Tree {
    /// Does a whole round of the scrub's checks on this thread, and returns the error of each table
    /// that fails them. Corrupt tables go into quarantine.
    package func verifyTables() -> [TreeError] {
        tables.compactMap { table in
            do throws(TableError) {
                try table.requireSound()
                var walk = TableWalk(table.reader)
                while try walk.step() != nil {}
                return nil
            } catch {
                if case .corrupt = error { table.health.condemn(error) }
                return TreeError(error)
            }
        }
    }
}
