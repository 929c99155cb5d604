import SortedTable
import Synchronization

/// Everything a reader sees apart from a sequence: the tables, and the memtables before them.
///
/// A snapshot holds one of these, so no file and no memtable that it can see goes away. That is why
/// compaction may drop every row that a newer one hides, whatever snapshots are open: **a snapshot
/// pins files, never rows**.
final class View: Sendable {
    /// The memtable that takes writes.
    let active: Memtable
    /// Frozen memtables, newest first.
    let frozen: [FrozenMemtable]
    /// One per keyspace, in the order of the options.
    let keyspaces: [KeyspaceLevels]
    /// The same for look-ups: as many.
    // Filled by init, freed by deinit.
    nonisolated(unsafe) let plans: UnsafeMutablePointer<ReadPlan>
    /// Nil when the tree holds all keys.
    let held: HeldRanges?
    /// How many views the tree has shown before. It is set before readers can take the view.
    let number: Atomic<UInt64> = Atomic(0)

    init(
        active: Memtable, frozen: [FrozenMemtable], keyspaces: [KeyspaceLevels], held: HeldRanges?
    ) {
        self.held = held
        self.active = active
        self.frozen = frozen
        self.keyspaces = keyspaces
        plans = .allocate(capacity: keyspaces.count)
        let memtables = [active] + frozen.map(\.memtable)
        for (place, levels) in keyspaces.enumerated() {
            (plans + place).initialize(to: ReadPlan(memtables.map { $0.parts[place] }, levels))
        }
    }

    deinit {
        for place in keyspaces.indices { plans[place].deallocate() }
        plans.deallocate()
    }
}

/// A memtable that takes no more writes, with what its cut will make durable.
struct FrozenMemtable: Sendable {
    let memtable: Memtable
    /// The last sequence in it or in an older one.
    let lastSequence: SequenceNumber
    /// The owner's bytes for the manifest record.
    let state: [UInt8]
    /// Durable tables of an ingest that the record adds as well; then the memtable is empty.
    var ingested: [TableHandle] = []
    /// Called after that record is durable.
    let installed: @Sendable ([UInt8]) -> Void
}
