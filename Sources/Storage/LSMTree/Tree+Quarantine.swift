import Platform
package import SortedTable
import Synchronization

// Tables in which corruption was found.
//
// Whoever reads a bad block, a reader, a merge or the scrub, puts the whole table into
// **quarantine**: from then on a read that would have to look into the table fails with the one
// error that was found first, and every other read goes on. That is stricter than refusing the bad
// block alone, since corruption of one kind (order, separators) makes sound blocks answer wrongly.
//
// Compaction does not read the table any more; ``CompactionPicker`` works around it. It goes when
// it can go unread, expired or under a range delete. Nothing of this is on disk: after a restart
// the next read or the scrub finds the corruption again. A read error may pass, so such a
// quarantine ends when the place can be read again.
extension Tree {
    /// Any thread, also in the middle of a read: no I/O, no waiting.
    func noteCorruption(_ fileID: UInt64, _ error: TableError) {
        state.withLock { _ = $0.quarantined.insert(fileID) }
        installLane.submit { [weak self] in self?.quarantine(fileID, error) }
    }

    /// On the install lane: has look-ups refuse the table, and tells the owner.
    private func quarantine(_ fileID: UInt64, _ error: TableError) {
        let isListed = state.withLock { state in
            if state.isClosed { return false }
            let old = state.view
            let isListed = old.keyspaces.contains { levels in
                levels.levels.joined().contains { $0.metadata.fileID == fileID }
            }
            // A snapshot met it in a table that sound ones have replaced meanwhile.
            guard isListed else {
                state.quarantined.remove(fileID)
                return false
            }
            show(
                View(
                    active: old.active, frozen: old.frozen, keyspaces: old.keyspaces, held: old.held
                ),
                in: &state)
            return true
        }
        guard isListed else { return }
        dropRetiredViews()
        onCorruption(TreeError(error))
        compactionLane.submit { [scrubber] in scrubber.saveProgress(isDamaged: true) }
        // A table of level 0 may have to make way.
        wakeCompaction()
    }

    var tables: [TableHandle] {
        state.withLock { $0.view }.keyspaces.flatMap { $0.levels.joined() }
    }

    /// Whether a table is part of the tree now. One that is still being written is not.
    package func hasTable(_ fileID: UInt64) -> Bool {
        tables.contains { $0.metadata.fileID == fileID }
    }

    /// The tables in quarantine, each with the first corruption that was found in it.
    package var damagedTables: [(fileID: UInt64, error: TableError)] {
        tables.compactMap { table in table.health.corruption.map { (table.metadata.fileID, $0) } }
    }

    /// On the compaction lane, so that no merge is between its error and ``isQuarantined(_:)``:
    /// ends the quarantine of tables that the disk reads again, and returns their paths.
    func acquitReadableTables() -> [String] {
        tables.compactMap { table in
            guard case .corrupt(let corruption) = table.health.corruption,
                corruption.found == TableError.readError,
                (try? table.file?.read(1 << 20, at: corruption.offset)) != nil
            else { return nil }
            state.withLock { _ = $0.quarantined.remove(table.metadata.fileID) }
            table.health.acquit()
            compactor.trustsPurges = false
            wakeCompaction()
            return corruption.file
        }
    }

    /// True when a merge met what put a table into quarantine.
    func isQuarantined(_ error: TableError) -> Bool {
        guard let file = error.corruption?.file else { return false }
        return state.withLock { state in
            state.quarantined.contains { store.path($0) == file }
        }
    }

    /// On the compaction lane: gives up merges of tables that went into quarantine meanwhile.
    func discardCorrupt() {
        if compactor.runs.isEmpty { return }
        let quarantined = state.withLock { $0.quarantined }
        if quarantined.isEmpty { return }
        let isCorrupt = compactor.runs.contains { run in
            (run.plan.inputs + run.plan.outputs).contains { quarantined.contains($0.fileID) }
        }
        if isCorrupt { compactor.discard() }
    }

    /// True while a table is in quarantine.
    package var hasCorruption: Bool { state.withLock { !$0.quarantined.isEmpty } }

    /// True when a read of a key of `lower ..< upper` may need a table that is in quarantine, in
    /// whatever keyspace.
    package func isCorrupt(_ lower: [UInt8], _ upper: [UInt8]?) -> Bool {
        let view = state.withLock { $0.view }
        return view.keyspaces.contains { levels in
            levels.levels.joined().contains {
                $0.health.isBad && $0.metadata.overlaps(lower, upper)
            }
        }
    }
}
