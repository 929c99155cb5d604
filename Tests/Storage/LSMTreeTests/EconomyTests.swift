import Bytes
import Platform
import SimulatedPlatform
import SortedTable
import TestSupport
import Testing

@testable import LSMTree

/// How much a tree writes and keeps for what it is given. The sizes are a hundredth of a library's.
@Suite final class EconomyTests {
    private static var options: TreeOptions {
        var options = TreeOptions(keyspaces: Harness.keyspaces)
        options.sizeForNode(memtableBytes: 160_000)
        (options.tableBytes, options.blockBytes) = (160_000, 1_000)
        options.compactionBytesPerSecond = 0
        return options
    }

    private let stage: TreeStage
    private let space = Harness.heads
    private var generator = SplitMix64(seed: 1)
    private var statistics: TreeStatistics { stage.tree.statistics }
    private var levels: [TreeStatistics.Level] { statistics.keyspaces[1].levels }

    init() throws { stage = try TreeStage(seed: 1, Self.options) }

    deinit { stage.tree.close() }

    private func key(_ row: Int) -> [UInt8] { withUnsafeBytes(of: row.bigEndian) { Array($0) } }

    private func put(_ rows: some Sequence<Int>, bytes: Int = 100, into batch: inout WriteBatch) {
        for row in rows {
            let value = (0..<bytes).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
            batch.put(space, key: key(row), value: value)
        }
    }

    /// About 600 kB in the last level, under the multiples of `step` below `5_000 * step`.
    private func fill(step: Int = 1) {
        for part in 0..<5 {
            stage.flush { put((part * 1_000..<(part + 1) * 1_000).map { $0 * step }, into: &$0) }
        }
        stage.sink(space)
    }

    private func merged(by work: () throws -> Void) rethrows -> UInt64 {
        let before = statistics.counters.mergeWrittenBytes
        try work()
        return statistics.counters.mergeWrittenBytes - before
    }

    @Test("a few rows, flushed again and again, never rewrite the base level")
    func quietStore() throws {
        fill()
        let written = merged {
            for round in 0..<24 {
                stage.flush { batch in
                    put([round, 4_999 - round], into: &batch)
                    if round % 2 == 0 {
                        for row in 1...3 { batch.delete(space, key: key(row * 1_000 + round)) }
                    }
                }
                #expect(levels[0].tables < 4)
            }
        }
        #expect(written < 60_000, "\(written)")
        #expect(try stage.difference() == nil)
    }

    @Test("level 0 goes down once it has grown, so that the writes stay in proportion")
    func proportion() throws {
        fill(step: 2)
        let written = merged {
            for _ in 0..<200 {
                stage.flush { put((0..<10).map { _ in Int(generator.next() % 10_000) }, into: &$0) }
            }
        }
        #expect(levels[0].bytes < 100_000 && written < 25 * 200 * 10 * 120, "\(written)")
        #expect(try stage.difference() == nil)
    }

    @Test("tables of the base level into which no key falls are left alone")
    func spared() throws {
        fill()
        let before = Set(stage.tables)
        stage.flush { batch in
            put([0, 4_999], into: &batch)
            batch.deleteRange(space, from: key(4_990), to: key(4_995))
        }
        stage.sink(space)
        #expect(before.subtracting(stage.tables).count == 2 && before.count > 3)
        #expect(levels[0].tables == 0)
        #expect(try stage.difference() == nil)
    }

    @Test("ascending keys are moved down without being written again")
    func ascending() throws {
        fill()
        #expect(statistics.counters.merges == 0 && statistics.counters.moves >= 5)
        #expect(try stage.difference() == nil)
    }

    @Test("short runs pay for level 0 when they close", arguments: [false, true])
    func shortRuns(isAscending: Bool) throws {
        fill()
        stage.tree.close()
        var written: UInt64 = 0
        for run in 0..<60 {
            // No background job runs before the tree closes.
            let tree = try Harness.open(stage.files, Self.options, SimulatedScheduler(seed: 1))
            var batch = WriteBatch()
            put([isAscending ? 5_000 + run : Int(generator.next() % 5_000)], into: &batch)
            tree.apply(batch)
            tree.cut(state: []) { _ in }
            tree.close(isFlushing: true)
            written += tree.statistics.counters.mergeWrittenBytes
            #expect(stage.tables.count < 5 + 4 && tree.levelZeroTables < 4)
        }
        #expect(written < 100_000, "\(written)")
    }

    enum Removal: CaseIterable { case ranges, oneRange, keys, smallValues, fewLargeRows }

    @Test("the space of dead rows returns unasked", arguments: Removal.allCases)
    func deadBytes(_ removal: Removal) throws {
        let large = stride(from: 0, to: 5_000, by: 100)
        if removal == .fewLargeRows {
            stage.flush { batch in
                put(0..<5_000, bytes: 1, into: &batch)
                put(large, bytes: 20_000, into: &batch)
            }
            stage.sink(space)
        } else {
            fill()
        }
        let before = statistics.tableBytes
        stage.flush { batch in
            switch removal {
            case .ranges:
                for start in stride(from: 0, to: 5_000, by: 500) {
                    batch.deleteRange(space, from: key(start), to: key(start + 450))
                }
            case .oneRange: batch.deleteRange(space, from: key(1), to: key(4_999))
            case .keys:
                for row in 0..<5_000 where row % 10 != 0 { batch.delete(space, key: key(row)) }
            case .smallValues: put(0..<5_000, bytes: 1, into: &batch)
            case .fewLargeRows: for row in large { batch.delete(space, key: key(row)) }
            }
        }
        #expect(statistics.tableBytes < before / 5, "\(statistics.tableBytes) of \(before)")
        #expect(stage.tree.garbage.deadBytes == 0)
        #expect(try stage.difference() == nil)
    }

    @Test("new keys between the old ones are not taken for dead rows")
    func interleaved() throws {
        fill(step: 2)
        let written = merged { stage.flush { put(stride(from: 1, to: 10_000, by: 2), into: &$0) } }
        #expect(written == 0 && stage.tree.garbage.deadBytes == 0)
    }

    @Test("a small range delete rewrites nothing, and a nearly full disk is not filled")
    func restraint() throws {
        fill()
        #expect(merged { stage.flush { $0.deleteRange(space, from: key(7), to: key(20)) } } == 0)
        stage.files.setCapacity(statistics.tableBytes + 60_000)
        let written = merged {
            stage.flush { $0.deleteRange(space, from: key(100), to: key(500)) }
        }
        #expect(written == 0 && stage.tree.isQuiet && stage.tree.shortage == nil)
        #expect(stage.tree.garbage.deadBytes > 30_000)
    }

    @Test("freeing tables that a snapshot holds stops before the disk is full")
    func pinned() throws {
        fill()
        let (bytes, snapshot) = (statistics.tableBytes, stage.tree.snapshot())
        stage.files.setCapacity(bytes + 4 * 160_000 + 250_000)
        stage.flush { batch in
            for start in stride(from: 0, to: 5_000, by: 500) {
                batch.deleteRange(space, from: key(start), to: key(start + 150))
            }
        }
        #expect(statistics.counters.merges > 0 && stage.tree.garbage.deadBytes > 0)
        #expect(try stage.files.freeBytes(Harness.directory) >= 4 * 160_000)
        withExtendedLifetime(snapshot) {}
    }

    @Test("a sample tells overwritten rows, which the tables' properties cannot")
    func sampled() throws {
        let stage = try TreeStage(seed: 2, Harness.manualOptions)
        defer { stage.tree.close() }
        stage.flush { put(0..<2_000, into: &$0) }
        let bytes = Double(stage.tree.statistics.tableBytes)
        stage.flush { put(stride(from: 0, to: 2_000, by: 3), into: &$0) }
        #expect(stage.tree.garbage.deadBytes == 0)
        #expect(abs(Double(stage.tree.sampledGarbage().deadBytes) / bytes - 0.33) < 0.1)
    }

    @Test("a memtable says when its rows hide many more bytes than they take")
    func hidesMuch() throws {
        stage.flush { put(0..<500, bytes: 1_000, into: &$0) }
        var batch = WriteBatch()
        put(1_000..<1_100, bytes: 1_000, into: &batch)
        stage.write(batch)
        #expect(!stage.tree.hidesMuch)
        stage.flush()
        batch.removeAll()
        for row in 0..<400 { batch.delete(space, key: key(row)) }
        stage.write(batch)
        #expect(stage.tree.hidesMuch)
    }

    @Test("deletes count although the memtable is nearly as large as the tables")
    func hidesMuchOfItself() throws {
        stage.flush { put(0..<170, bytes: 1_000, into: &$0) }
        var batch = WriteBatch()
        put(170..<300, bytes: 1_000, into: &batch)
        for row in 0..<300 where row % 10 != 0 { batch.delete(space, key: key(row)) }
        stage.write(batch)
        #expect(stage.tree.hidesMuch)
    }

    // MARK: A queue

    private func lookAtHead(times: Int) throws {
        for _ in 0..<times {
            let rows = try stage.tree.snapshot().makeIterator(space, lower: key(1_000_001))
            try rows.seekToFirst()
            try #require(rows.isValid)
        }
    }

    private func doJobs() {
        var batch = WriteBatch()
        for job in 1_000_001...1_002_000 {
            put([job + 1], bytes: 1, into: &batch)
            batch.delete(space, key: key(job))
        }
        stage.write(batch)
    }

    @Test("looks at the head of a queue cause a cut, which drops the deletes that hide nothing")
    func queueInMemory() throws {
        fill(step: 1_000_000)
        let calls = Recorded<Bool>()
        stage.tree.onCutDue { calls.add(true) }
        doJobs()
        try lookAtHead(times: 10)
        #expect(calls.all.isEmpty)
        try lookAtHead(times: 90)
        #expect(calls.all.count == 1 && stage.tree.shouldCut)
        #expect(merged { stage.flush() } == 0)
        #expect(levels[0].tombstones < 60 && !stage.tree.shouldCut)
        #expect(try stage.difference() == nil)
    }

    @Test("looks at the head of a queue pay for the merge of deletes that are in a table")
    func queueInTable() throws {
        fill(step: 1_000_000)
        stage.flush { put([4_000_000_001], into: &$0) }
        doJobs()
        stage.flush()
        try #require(levels[0].tombstones == 2_000)
        try lookAtHead(times: 100)
        stage.scheduler.runUntilIdle()
        #expect(levels.allSatisfy { $0.tombstones == 0 })
        #expect(try stage.difference() == nil)
    }
}
