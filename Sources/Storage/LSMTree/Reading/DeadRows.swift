import SortedTable
import Synchronization

/// What scans lose by stepping over deletes, as when they look for the head of a queue.
///
/// Each step is charged to the memtable or table that holds the delete. Once the steps have cost
/// as much as removing the deletes will, the memtable is cut or the table is merged down.
enum DeadRows {
    /// A scan reports its steps in bundles of this size.
    static let stepsPerCharge: UInt64 = 64
    /// A merge reads about so many bytes in the time of one step.
    static let mergedBytesPerStep: UInt64 = 8
    /// A flush takes about so many steps' time for each row.
    private static let stepsPerFlushedRow: UInt64 = 8
    /// The files and syncs of the smallest flush or merge cost about as much as so many steps.
    private static let stepsMin: UInt64 = 1 << 16

    /// True if a flush is to look for the deletes of `part` that hide nothing.
    static func hinderScans(in part: Memtable.Part) -> Bool {
        part.deadSteps.load(ordering: .relaxed) >= stepsMin
    }

    static func charge(_ table: TableHandle, _ alarm: TableAlarm) {
        let (before, after) = table.deadSteps.wrappingAdd(stepsPerCharge, ordering: .relaxed)
        let hasDoubled = before.leadingZeroBitCount != after.leadingZeroBitCount
        if hasDoubled, after >= stepsMin { alarm.sound(.loads) }
    }

    static func charge(_ part: Memtable.Part, of memtable: Memtable, _ alarm: TableAlarm) {
        let steps = part.deadSteps.wrappingAdd(stepsPerCharge, ordering: .relaxed).newValue
        guard steps >= stepsMin, !memtable.isClogged,
            steps >= stepsPerFlushedRow * UInt64(memtable.parts.reduce(0) { $0 + $1.rows })
        else { return }
        memtable.clogged.store(true, ordering: .releasing)
        alarm.sound(.deadRows)
    }
}
