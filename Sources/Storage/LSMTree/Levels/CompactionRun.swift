import SortedTable
import Synchronization

/// Carries out a plan, slice by slice, up to the point where the manifest must say so. Confined to
/// the compaction lane.
final class CompactionRun {
    /// What installs the result.
    struct Result: Sendable {
        var remove: [(level: Int, table: TableHandle)]
        var add: [(level: Int, table: TableHandle)]
    }

    let plan: CompactionPlan
    private let inputs: [TableHandle]
    private var outputs: [TableHandle]
    private let levels: KeyspaceLevels
    private let store: TableStore
    private let horizon: UInt64
    private var rewrite: Rewrite?
    private var purge: TablePurge?

    /// - Parameter levels: the keyspace's tables when the plan was made. What changes meanwhile is
    ///   level 0, by tables that are newer wherever they overlap, and, when this gives way to a
    ///   compaction of level 0, that one's output level: see ``CompactionPlan/stands(beside:)``.
    init(
        _ plan: CompactionPlan, _ levels: KeyspaceLevels, _ store: TableStore, horizon: UInt64,
        trustsPurges: Bool
    ) {
        (self.plan, self.levels, self.store, self.horizon) = (plan, levels, store, horizon)
        inputs = Self.handles(levels, plan.inputLevel, plan.inputs)
        outputs = Self.handles(levels, plan.outputLevel, plan.outputs)
        if case .purge = plan.work {
            let floor = trustsPurges ? inputs[0].purgedSequence : 0
            purge = TablePurge(inputs[0], of: plan, levels, store, floor: floor)
        }
    }

    /// Works through about `bytes` of rows. The answer comes with the last of them: its tables are
    /// synced, their directory as well. It is empty if nothing changes. It calls `pause` between
    /// rows.
    func step(bytes: Int, pause: () -> Void) throws(TableError) -> Result? {
        if plan.work == .merge, rewrite == nil { try beginMerge() }
        let removed =
            inputs.map { (level: plan.inputLevel, table: $0) }
            + outputs.map { (level: plan.outputLevel, table: $0) }
        switch plan.work {
        case .drop:
            return Result(remove: removed, add: [])
        case .move:
            return Result(remove: removed, add: inputs.map { (plan.outputLevel, $0) })
        case .merge:
            guard let tables = try rewrite?.step(bytes: bytes, pause: pause) else { return nil }
            let purged = (inputs + outputs).map(\.purgedSequence).min() ?? 0
            for table in tables { table.purgedSequence = purged }
            if plan.outputLevel == 0, let table = tables.first { inheritDeadSteps(table) }
            return Result(remove: removed, add: tables.map { (plan.outputLevel, $0) })
        case .purge(let sequence):
            guard let tables = try purge?.step(bytes: bytes, pause: pause) else { return nil }
            for table in tables { table.purgedSequence = sequence }
            if tables.first === inputs[0] {
                inputs[0].sample.withLock { $0 = TableSample() }
                return Result(remove: [], add: [])
            }
            return Result(remove: removed, add: tables.map { (plan.outputLevel, $0) })
        }
    }

    /// Tables of the output level into which no key falls stay as they are.
    private func beginMerge() throws(TableError) {
        var spared: [TableMetadata] = []
        for table in outputs where try canSpare(table.metadata) { spared.append(table.metadata) }
        let ids = Set(spared.map(\.fileID))
        outputs.removeAll { ids.contains($0.metadata.fileID) }
        rewrite = Rewrite(plan, levels, inputs, outputs, sparing: spared, store, horizon: horizon)
    }

    /// Small tables are better joined with their neighbours, and dead rows better dropped.
    private func canSpare(_ table: TableMetadata) throws(TableError) -> Bool {
        guard table.bytes >= store.options.smallBytes, !table.hasTombstones,
            table.properties.minExpiry > horizon
        else { return false }
        for input in inputs where input.metadata.overlaps(table) {
            if input.metadata.tombstones.contains(where: { table.overlaps($0.lower, $0.upper) }) {
                return false
            }
            let rows = TableIterator(input.reader, usesCache: false)
            try table.smallest.withRaw { key throws(TableError) in
                try rows.seek(userKey: key, trailer: .max)
            }
            if rows.isValid, !table.endsBefore(rows.shown.pointee.userKey) { return false }
        }
        return true
    }

    /// What scans have paid for the deletes that stay in level 0 still counts towards their merge.
    private func inheritDeadSteps(_ table: TableHandle) {
        let deletes = inputs.reduce(1) { $0 + $1.metadata.properties.deletes }
        let steps = inputs.reduce(0) { $0 &+ $1.deadSteps.load(ordering: .relaxed) }
        let kept = min(deletes, table.metadata.properties.deletes)
        table.deadSteps.store(steps / deletes * kept, ordering: .relaxed)
    }

    /// True if a damaged table is read beside those of the plan. It may have left the tree since,
    /// and is then in no quarantine.
    var readsOtherDamage: Bool { purge?.readsDamage ?? false }

    /// Removes what was written.
    func discard() {
        rewrite?.discard()
        purge?.discard()
    }

    private static func handles(
        _ levels: KeyspaceLevels, _ level: Int, _ tables: [TableMetadata]
    ) -> [TableHandle] {
        let wanted = Set(tables.map(\.fileID))
        let found = levels.levels[level].filter { wanted.contains($0.metadata.fileID) }
        precondition(found.count == wanted.count, "a plan's inputs stay until it is installed")
        return found
    }
}
