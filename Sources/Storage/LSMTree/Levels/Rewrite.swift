import SortedTable

/// A merge of tables into new ones, which can be left and taken up again.
final class Rewrite {
    /// Keep the tables of `runs`.
    private let handles: [TableHandle]
    /// What the cursor reads; freed with this.
    private let runs: [ReadPlan.Run]
    private let store: TableStore
    private let output: TableOutput
    private var cursor: MergeCursor
    private var rewriter: Rewriter
    private var isStarted: Bool = false

    init(
        _ plan: CompactionPlan, _ levels: KeyspaceLevels, _ inputs: [TableHandle],
        _ outputs: [TableHandle], sparing spared: [TableMetadata], _ store: TableStore,
        horizon: UInt64
    ) {
        self.store = store
        handles = inputs + outputs
        let groups =
            (plan.inputLevel == 0 ? Self.runs(inputs) : [inputs])
            + (outputs.isEmpty ? [] : [outputs])
        runs = groups.map { ReadPlan.Run($0, level: plan.inputLevel) }
        let keyspace = store.options.keyspaces[plan.keyspace]
        let older = OlderTables(levels.shape, below: plan)
        let kept = Self.tombstones(of: inputs + outputs)?.newestTombstones.filter {
            older.mayHold($0)
        }
        let next = plan.outputLevel + 1
        let below = next < TreeOptions.levelCount ? levels.shape.levels[next] : []
        // Level 0 counts its runs, so what stays there is one table.
        let cutter =
            plan.outputLevel == 0
            ? nil : OutputCutter(store.options, tableBytes: plan.tableBytes, below: below)
        output = TableOutput(
            store, keyspace, tombstones: kept ?? [],
            usesZstd: store.usesZstd && plan.outputLevel == LevelShape.last,
            cutter: cutter, borders: spared.map(\.smallest))
        cursor = MergeCursor(capacity: runs.count, at: InternalKey.sequenceMax)
        for (place, run) in runs.enumerated() {
            // With nothing below, nobody needs what is dead in the oldest tables.
            let mayPass = older.isEmpty && place + 1 == runs.count
            cursor.add(
                MergeSource(
                    run.all, tombstones: Self.tombstones(of: groups[place]),
                    expiryHorizon: mayPass ? (keyspace.isExpiring ? horizon : 0) : nil,
                    usesCache: false))
        }
        rewriter = Rewriter(options: keyspace, horizon: horizon, older: older)
    }

    deinit {
        for run in runs { run.deallocate() }
    }

    /// The new tables once all rows went through.
    func step(bytes: Int, pause: () -> Void) throws(TableError) -> [TableHandle]? {
        if !isStarted { try Rewriter.start(&cursor) }
        isStarted = true
        guard try rewriter.run(&cursor, output, bytes: bytes, pause: pause) else { return nil }
        if !output.tables.isEmpty { try store.syncDirectory() }
        return output.tables
    }

    func discard() { output.discard() }

    /// The runs of level 0: a flushed table, or all tables of an ingest, which are disjoint and
    /// share their highest sequence. (Tables that a repair found may share it and overlap: then
    /// each is a run.)
    private static func runs(_ tables: [TableHandle]) -> [[TableHandle]] {
        var runs: [[TableHandle]] = []
        var rest = tables[...]
        while let first = rest.first {
            let sequence = first.metadata.properties.maxSequence
            let run = rest.prefix { $0.metadata.properties.maxSequence == sequence }
            rest = rest.dropFirst(run.count)
            let sorted = run.sorted { KeyOrder.less($0.metadata.smallest, $1.metadata.smallest) }
            let areDisjoint = zip(sorted, sorted.dropFirst()).allSatisfy { left, right in
                left.metadata.endsBefore(right.metadata.smallest)
            }
            runs += areDisjoint ? [sorted] : run.map { [$0] }
        }
        return runs
    }

    private static func tombstones(of tables: [TableHandle]) -> RangeTombstoneSet? {
        var set = RangeTombstoneSet(keepsHistory: false)
        for table in tables {
            if let own = table.tombstones { set.insert(own) }
        }
        return set.isEmpty ? nil : set
    }
}
