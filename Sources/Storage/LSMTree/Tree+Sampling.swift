import Platform
import SortedTable
import Synchronization

// How the tree learns where its dead bytes are.
extension Tree {
    /// After a flush, so many tables are sampled although their properties give no cause. That
    /// finds a few dead rows that are very large, and deletes that all hit one table.
    static let samplesPerFlush: Int = 8
    /// The compaction lane looks for other work after so many tables.
    private static let samplesPerTurn: Int = 8

    /// ``garbage`` after a sample of every table that may have dead rows, so that overwritten rows
    /// count too. Blocks on the disk. Any thread.
    package func sampledGarbage() -> TreeGarbage {
        for (suspect, levels) in suspects() { sample(suspect, in: levels) }
        return garbage
    }

    /// True when a cut may free many more bytes of tables than it writes, as after many deletes or
    /// after large values were replaced by small ones. Linear in the number of tables.
    package var hidesMuch: Bool {
        let view = state.withLock { $0.view }
        guard options.reclaimsSpace, view.active.bytes > 0 else { return false }
        let hidden = zip(view.active.parts, view.keyspaces).reduce(0.0) { sum, keyspace in
            let (part, shape) = (keyspace.0, keyspace.1.shape)
            let rows = shape.levels.joined().reduce(1) { $0 + $1.properties.rows }
            // Rows beyond those of the tables hide rows of the memtable, which the log still holds.
            let share = Double(part.rows) / Double(rows)
            let isLarge = shape.bytes >= options.memtableBytes / 2
            return sum + (isLarge ? share : min(1, share)) * Double(shape.bytes)
        }
        return hidden >= Double(max(options.memtableBytes / 2, 2 * view.active.bytes))
    }

    /// On the compaction lane: samples some of the tables that are due for it. False if none is.
    func sampleSome() -> Bool {
        guard options.reclaimsSpace, let spare = state.withLock({ $0.spareSamples }) else {
            return false
        }
        let all = suspects().filter { $0.suspect.table.metadata.bytes >= options.smallBytes / 32 }
        var due = all.filter { suspect, _ in
            let (last, bytes) = (suspect.table.sample.withLock { $0 }, suspect.table.metadata.bytes)
            let growth = suspect.suspicion - min(suspect.suspicion, last.suspicion)
            return growth >= max(1, bytes / 32) && last.dead.weight + growth >= bytes / 12
        }
        if due.isEmpty {
            func age(_ suspect: GarbageEstimate.Suspect) -> (SequenceNumber, UInt64) {
                (suspect.table.sample.withLock { $0.sequence }, suspect.table.metadata.fileID)
            }
            due = Array(all.sorted { age($0.suspect) < age($1.suspect) }.prefix(spare))
            state.withLock { $0.spareSamples = 0 }
        }
        for (suspect, levels) in due.prefix(Self.samplesPerTurn) where !isStopping {
            sample(suspect, in: levels)
        }
        return !due.isEmpty
    }

    private func suspects() -> [(suspect: GarbageEstimate.Suspect, levels: KeyspaceLevels)] {
        state.withLock { $0.view }.keyspaces.flatMap { levels in
            GarbageEstimate(levels, horizon: 0).suspects.filter { !$0.table.health.isBad }
                .map { ($0, levels) }
        }
    }

    private func sample(_ suspect: GarbageEstimate.Suspect, in levels: KeyspaceLevels) {
        let younger = levels.younger(than: suspect.table, on: suspect.level)
        // A read that meets damage has put its table into quarantine.
        let dead = try? TableSample.deadBytes(of: suspect.table, under: younger)
        suspect.table.sample.withLock {
            $0 = TableSample(
                dead: dead ?? DeadBytes(), sequence: suspect.sequence, suspicion: suspect.suspicion)
        }
    }
}
