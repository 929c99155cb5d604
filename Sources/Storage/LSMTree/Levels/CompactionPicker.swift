import SortedTable

/// Chooses the next compaction. A pure function of its inputs: no clock, no randomness, no state,
/// so a test can ask it anything.
///
/// In this order: tables that can go unread (wholly expired, or covered by a newer range delete);
/// level 0 of the keyspace that has the most of it, unless the level it would go into is further
/// over its own target; the level that is furthest over its target; requested ranges and
/// purges; tables with many dead bytes; tables rich in deletes, if they meet little below;
/// tombstones that lie at the bottom already; small neighbours when there are too many tables;
/// merges that reads have paid for.
///
/// A table in quarantine is in no plan that would read it, nor in one that would put newer rows
/// below it. Level 0 is compacted into a level above such tables; where it has one itself, what is
/// older than it or beside it goes down, and then it sinks unread, so that what is newer can.
///
/// A pick costs time linear in the tables, with small factors: some hundred microseconds for 2,000.
struct CompactionPicker {
    let options: TreeOptions
    /// Rows of expiring keyspaces with an expiry at or below this are absent.
    let horizon: UInt64
    /// File ids of tables that must not be read.
    var quarantined: Set<UInt64> = []
    /// What reads have spent on a table that a merge would spare them, by file id. The unit is a
    /// byte that a merge reads.
    var readCosts: [UInt64: UInt64] = [:]
    /// What samples have found, by file id.
    var deadBytes: [UInt64: DeadBytes] = [:]
    /// The free bytes of the disk, which limit the merges that are optional.
    var freeBytes: UInt64 = .max
    /// Each table's ``TableHandle/purgedSequence`` by file id, if a purge is requested.
    var purgedSequences: [UInt64: SequenceNumber] = [:]
    /// Tables of the last level are zstd, so none can be moved there as it is.
    var usesZstd: Bool = false

    func pick(_ shapes: [LevelShape], requests: [CompactionRequest]) -> CompactionPlan? {
        for (keyspace, shape) in shapes.enumerated() {
            if let plan = expired(keyspace, shape) ?? covered(keyspace, shape) { return plan }
        }
        let levels = CompactionLevels(shapes, options, quarantined)
        if let plan = levelZero(levels) { return plan }
        if let plan = oversized(levels) { return plan }
        for request in requests {
            if let plan = requested(request, levels) { return plan }
        }
        if let plan = reclaiming(levels) { return plan }
        for keyspace in shapes.indices {
            if let plan = tombstones(keyspace, levels) { return plan }
        }
        for keyspace in shapes.indices {
            if let plan = elision(keyspace, levels) { return plan }
        }
        return crowded(levels) ?? muchRead(levels)
    }

    /// A compaction of level 0 that is due and can go before `running`, which is deeper.
    func urgent(_ shapes: [LevelShape], before running: CompactionPlan) -> CompactionPlan? {
        levelZero(CompactionLevels(shapes, options, quarantined), before: running)
    }

    /// True when nothing of the request lies above the last level any more, or is left to purge.
    func isDone(_ request: CompactionRequest, _ shape: LevelShape) -> Bool {
        if request.isPurge { return !shape.levels.joined().contains { isUnpurged($0, request) } }
        return !shape.levels[..<LevelShape.last].contains { level in
            level.contains { concerns($0, request) }
        }
    }

    /// Bytes that compaction must still read and write until every level is at its target: what is
    /// too much on a level, with what it meets on the next one, and so on down.
    func debt(_ shapes: [LevelShape]) -> UInt64 {
        let levels = CompactionLevels(shapes, options, quarantined)
        var debt: UInt64 = 0
        for (shape, targets) in zip(shapes, levels.targets) {
            var coming: UInt64 = 0
            if zeroScore(shape) >= 1, !isSmall(shape, base: targets.base) {
                coming = shape.bytes(0)
                debt += coming + shape.bytes(targets.base)
            }
            for level in targets.base..<LevelShape.last {
                let size = shape.bytes(level) + coming
                guard size > targets.bytes[level] else { break }
                coming = size - targets.bytes[level]
                let share = Double(coming) / Double(size)
                debt += coming + UInt64(Double(shape.bytes(level + 1)) * share)
            }
        }
        return debt
    }

    // MARK: Without reading

    private func expired(_ keyspace: Int, _ shape: LevelShape) -> CompactionPlan? {
        guard options.keyspaces[keyspace].isExpiring, horizon > 0 else { return nil }
        for level in shape.levels.indices {
            let dead = shape.levels[level].indices.filter { index in
                shape.levels[level][index].isExpired(at: horizon)
                    && hidesOnlyExpired(shape, level, index)
            }
            if !dead.isEmpty {
                return drop(keyspace, .expired, level, dead.map { shape.levels[level][$0] })
            }
        }
        return nil
    }

    /// A row that an expired table hides must not come back: what is older and overlaps must be
    /// expired as well.
    private func hidesOnlyExpired(_ shape: LevelShape, _ level: Int, _ index: Int) -> Bool {
        let table = shape.levels[level][index]
        if level == 0 {
            let older = shape.levels[0][(index + 1)...]
            let isLive = older.contains { $0.overlaps(table) && !$0.isExpired(at: horizon) }
            if isLive { return false }
        }
        let span = KeySpan(table)
        return shape.levels.indices.dropFirst(level + 1).allSatisfy { deeper in
            shape.tables(deeper, overlapping: span).allSatisfy { $0.isExpired(at: horizon) }
        }
    }

    /// Tables of one level that lie wholly under range deletes of one younger table.
    private func covered(_ keyspace: Int, _ shape: LevelShape) -> CompactionPlan? {
        for level in shape.levels.indices {
            for index in shape.levels[level].indices
            where !shape.levels[level][index].tombstones.isEmpty {
                let tombstones = shape.levels[level][index].tombstones
                if level == 0 {
                    let dead = shape.levels[0][(index + 1)...].filter { $0.isCovered(tombstones) }
                    if !dead.isEmpty { return drop(keyspace, .covered, 0, Array(dead)) }
                }
                for deeper in shape.levels.indices.dropFirst(level + 1) {
                    let dead = covered(shape, deeper, tombstones)
                    if !dead.isEmpty { return drop(keyspace, .covered, deeper, dead) }
                }
            }
        }
        return nil
    }

    private func covered(
        _ shape: LevelShape, _ level: Int, _ tombstones: [RangeTombstone]
    ) -> [TableMetadata] {
        let count = shape.levels[level].count
        if count == 0 { return [] }
        var dead: [TableMetadata] = []
        for tombstone in tombstones {
            var place = shape.firstIndex(level, startingAtOrAfter: tombstone.lower)
            while place < count, shape.levels[level][place].endsBefore(tombstone.upper) {
                let table = shape.levels[level][place]
                if table.properties.maxSequence < tombstone.sequence { dead.append(table) }
                place += 1
            }
        }
        return dead
    }

    private func drop(
        _ keyspace: Int, _ reason: CompactionPlan.Reason, _ level: Int, _ tables: [TableMetadata]
    ) -> CompactionPlan {
        CompactionPlan(
            keyspace: keyspace, work: .drop, reason: reason, inputLevel: level, outputLevel: level,
            inputs: tables, outputs: [], tableBytes: options.tableBytes)
    }

    // MARK: By size

    private func oversized(_ levels: CompactionLevels) -> CompactionPlan? {
        var due: [(score: Double, keyspace: Int, level: Int)] = []
        for keyspace in levels.shapes.indices {
            for level in levels.targets[keyspace].base..<LevelShape.last {
                let score = levels.score(keyspace, level)
                if score > 1 { due.append((score, keyspace, level)) }
            }
        }
        due.sort { ($1.score, $0.keyspace, $0.level) < ($0.score, $1.keyspace, $1.level) }
        for item in due {
            if let plan = smallest(item.keyspace, item.level, levels) { return plan }
        }
        return nil
    }

    /// Moves the table of a level down that drags the fewest bytes of the next level along, per
    /// own byte.
    func smallest(
        _ keyspace: Int, _ level: Int, _ levels: CompactionLevels
    ) -> CompactionPlan? {
        let shape = levels.shapes[keyspace]
        if level == LevelShape.last { return nil }
        var best: (ratio: Double, plan: CompactionPlan)?
        for table in shape.levels[level] {
            let overlap = shape.bytes(level + 1, overlapping: KeySpan(table))
            let ratio = Double(overlap) / Double(max(1, table.bytes))
            guard ratio < best?.ratio ?? .infinity else { continue }
            if let plan = down(keyspace, .size, level, [table], levels) { best = (ratio, plan) }
        }
        return best?.plan
    }

    /// More tables than may be open: joins a run of neighbours, the most tables per byte.
    private func crowded(_ levels: CompactionLevels) -> CompactionPlan? {
        guard levels.shapes.reduce(0, { $0 + $1.tableCount }) > options.tablesMax / 4 * 3 else {
            return nil
        }
        let limit = 4 * levels.tableBytes
        var best: (gain: Double, keyspace: Int, level: Int, range: Range<Int>)?
        for (keyspace, shape) in levels.shapes.enumerated() {
            for level in 1...LevelShape.last {
                let tables = shape.levels[level]
                var first = 0
                var bytes = 0
                for last in tables.indices {
                    if isQuarantined(tables[last]) {
                        (first, bytes) = (last + 1, 0)
                        continue
                    }
                    bytes += Int(clamping: tables[last].bytes)
                    while bytes > limit {
                        bytes -= Int(clamping: tables[first].bytes)
                        first += 1
                    }
                    // At most: outputs are also cut at half their size and by what lies below.
                    var saved = last - first - 2 * bytes / levels.tableBytes
                    if saved <= 0 { continue }
                    if level < LevelShape.last, let span = KeySpan([tables[first], tables[last]]) {
                        let below = shape.bytes(level + 1, overlapping: span)
                        saved -=
                            Int(clamping: below) / (options.grandparentTables * levels.tableBytes)
                    }
                    let gain = Double(saved) / Double(max(1, bytes))
                    if saved > 0, gain > best?.gain ?? 0 {
                        best = (gain, keyspace, level, first..<last + 1)
                    }
                }
            }
        }
        guard let best else { return nil }
        return CompactionPlan(
            keyspace: best.keyspace, work: .merge, reason: .count, inputLevel: best.level,
            outputLevel: best.level,
            inputs: Array(levels.shapes[best.keyspace].levels[best.level][best.range]),
            outputs: [], tableBytes: levels.tableBytes)
    }

    /// A scan loads a block from each table of level 0, and steps over the deletes of any level.
    /// Without writes, both would stay for ever. Waiting until reads have cost as much as the merge
    /// will bounds what merging wastes.
    private func muchRead(_ levels: CompactionLevels) -> CompactionPlan? {
        if readCosts.isEmpty { return nil }
        for (keyspace, shape) in levels.shapes.enumerated() {
            for level in 0..<LevelShape.last {
                for inputs in level == 0 ? [movable(shape)] : shape.levels[level].map({ [$0] }) {
                    let cost = inputs.reduce(0) { $0 + readCosts[$1.fileID, default: 0] }
                    guard cost > 0, let plan = down(keyspace, .reads, level, inputs, levels),
                        plan.inputs.count + plan.outputs.count > 1,
                        plan.bytes <= min(cost, freeBytes / 10)
                    else { continue }
                    return plan
                }
            }
        }
        return nil
    }

    // MARK: By content

    private func concerns(_ table: TableMetadata, _ request: CompactionRequest) -> Bool {
        table.properties.minSequence <= request.sequence
            && table.overlaps(request.lower, request.upper)
    }

    private func requested(
        _ request: CompactionRequest, _ levels: CompactionLevels
    ) -> CompactionPlan? {
        if request.isPurge { return purge(request, levels) }
        let shape = levels.shapes[request.keyspace]
        let zero = movable(shape)
        if zero.contains(where: { concerns($0, request) }),
            let plan = down(request.keyspace, .requested, 0, zero, levels)
        {
            return plan
        }
        for level in 1..<LevelShape.last {
            for table in shape.levels[level].reversed() where concerns(table, request) {
                if let plan = down(request.keyspace, .requested, level, [table], levels) {
                    return plan
                }
            }
        }
        return nil
    }

    private func tombstones(_ keyspace: Int, _ levels: CompactionLevels) -> CompactionPlan? {
        let shape = levels.shapes[keyspace]
        for level in 0..<LevelShape.last {
            let tables = level == 0 ? movable(shape) : shape.levels[level]
            for table in tables where table.isRichInDeletes {
                let inputs = level == 0 ? tables : [table]
                guard let plan = down(keyspace, .tombstones, level, inputs, levels) else {
                    continue
                }
                // A level is a fan-out larger than the one above it, give or take the borders.
                if plan.outputs.bytes <= 2 * options.levelFanOut * inputs.bytes { return plan }
            }
        }
        return nil
    }

    /// A table below level 0 with tombstones and nothing under it: rewriting drops them all.
    private func elision(_ keyspace: Int, _ levels: CompactionLevels) -> CompactionPlan? {
        let shape = levels.shapes[keyspace]
        for level in 1...LevelShape.last {
            for table in shape.levels[level]
            where table.hasTombstones && !isQuarantined(table)
                && !shape.hasDeeper(than: level, overlapping: table)
            {
                return CompactionPlan(
                    keyspace: keyspace, work: .merge, reason: .elision, inputLevel: level,
                    outputLevel: level, inputs: [table], outputs: [],
                    tableBytes: levels.tableBytes)
            }
        }
        return nil
    }

    // MARK: Plans

    /// Inputs of `level` into the next filled level: the base for level 0, the next one below it.
    /// Nil when there are none.
    func down(
        _ keyspace: Int, _ reason: CompactionPlan.Reason, _ level: Int, _ inputs: [TableMetadata],
        _ levels: CompactionLevels
    ) -> CompactionPlan? {
        guard let span = KeySpan(inputs) else { return nil }
        let shape = levels.shapes[keyspace]
        let output = level == 0 ? levels.targets[keyspace].base : level + 1
        let outputs = shape.tables(output, overlapping: span)
        if !quarantined.isEmpty, (inputs + outputs).contains(where: isQuarantined) { return nil }
        var plan = CompactionPlan(
            keyspace: keyspace, work: .merge, reason: reason, inputLevel: level,
            outputLevel: output, inputs: inputs, outputs: outputs, tableBytes: levels.tableBytes)
        if canMove(plan, shape) { plan.work = .move }
        return plan
    }

    /// Tables go down unread when they meet neither each other nor anything there. Several small
    /// ones are better joined.
    private func canMove(_ plan: CompactionPlan, _ shape: LevelShape) -> Bool {
        guard plan.outputs.isEmpty else { return false }
        let tables = plan.inputs.sorted { KeyOrder.less($0.smallest, $1.smallest) }
        return zip(tables, tables.dropFirst()).allSatisfy { left, right in
            left.endsBefore(right.smallest) && min(left.bytes, right.bytes) >= options.smallBytes
        } && tables.allSatisfy { canMove($0, plan, shape) }
    }

    /// The table is compressed as its new level wants, it is not much larger than tables are made,
    /// nor a burden for the level after, and rewriting it would drop nothing.
    private func canMove(_ table: TableMetadata, _ plan: CompactionPlan, _ shape: LevelShape)
        -> Bool
    {
        let properties = table.properties
        let isTried = properties.compressedBlocks + properties.refusedBlocks > 0
        if options.isCompressed && !isTried { return false }
        let keyspace = options.keyspaces[plan.keyspace]
        if usesZstd, keyspace.allowsZstd, plan.outputLevel == LevelShape.last { return false }
        if table.bytes > UInt64(4 * plan.tableBytes) { return false }
        if table.hasTombstones && !shape.hasDeeper(than: plan.outputLevel, overlapping: table) {
            return false
        }
        if keyspace.isExpiring && properties.minExpiry <= horizon { return false }
        guard plan.outputLevel < LevelShape.last else { return true }
        let burden = shape.bytes(plan.outputLevel + 1, overlapping: KeySpan(table))
        return burden <= UInt64(options.grandparentTables * plan.tableBytes)
    }
}

/// All keyspaces' tables with what follows from their sizes.
struct CompactionLevels {
    let shapes: [LevelShape]
    let targets: [LevelTargets]
    /// Where outputs are cut: it grows with the data, so that their number does not.
    let tableBytes: Int

    init(_ shapes: [LevelShape], _ options: TreeOptions, _ quarantined: Set<UInt64> = []) {
        self.shapes = shapes
        targets = shapes.map { shape in
            LevelTargets(shape, options, ceiling: shape.firstLevel(with: quarantined) ?? .max)
        }
        tableBytes = options.tableBytes(holding: shapes.reduce(0) { $0 + $1.bytes })
    }

    /// How many times its target a level below 0 holds; 0 for the last.
    func score(_ keyspace: Int, _ level: Int) -> Double {
        if level == LevelShape.last { return 0 }
        let target = max(1, targets[keyspace].bytes[level])
        return Double(shapes[keyspace].bytes(level)) / Double(target)
    }
}

extension TreeOptions {
    /// A table below this size is not worth a file of its own in a sorted level.
    var smallBytes: UInt64 { min(UInt64(tableBytes), levelBaseBytes) / 8 }

    /// Where compaction cuts its outputs in a tree of `total` bytes: a quarter of the tables that
    /// may be open would hold them. The rest is for tables that are not full, for those written
    /// when the tree was smaller, and for level 0.
    func tableBytes(holding total: UInt64) -> Int {
        max(tableBytes, Int(clamping: total) / max(1, tablesMax / 4))
    }
}

extension TableMetadata {
    /// True when deletes are half of the rows, or half of the rows in a tenth of the blocks: scans
    /// are slow there.
    var isRichInDeletes: Bool {
        if properties.rows > 0 && properties.deletes * 2 >= properties.rows { return true }
        return properties.deleteDenseBlocks * 10 >= max(10, properties.dataBlocks)
    }

    /// True when one of `tombstones` (disjoint, ascending) hides every row of the table.
    func isCovered(_ tombstones: [RangeTombstone]) -> Bool {
        let low = tombstones.partitionPoint { !KeyOrder.less(smallest, $0.lower) }
        guard low > 0 else { return false }
        let tombstone = tombstones[low - 1]
        return properties.maxSequence < tombstone.sequence && endsBefore(tombstone.upper)
    }
}
