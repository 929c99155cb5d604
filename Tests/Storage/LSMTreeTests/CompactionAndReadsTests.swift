import Platform
import SimulatedPlatform
import SortedTable
import Testing

@testable import LSMTree

/// What compactions and reads do to each other.
@Suite struct CompactionAndReadsTests {
    /// Two overlapping tables in level 0, of 200 blocks each.
    private func makeStage(cacheBytes: Int) throws -> TreeStage {
        var options = TreeOptions(keyspaces: Harness.keyspaces)
        options.sizeForNode(memtableBytes: 1 << 20)
        (options.blockBytes, options.blockCacheBytes) = (500, cacheBytes)
        options.isCompressed = false
        let stage = try TreeStage(seed: 1, options)
        for table in 0..<2 as Range<UInt8> {
            stage.flush { batch in
                for row in 0..<200 as Range<UInt8> {
                    let value = [UInt8](repeating: row, count: 500)
                    batch.put(Harness.heads, key: [row, table], value: value)
                }
            }
        }
        return stage
    }

    @Test("a merge puts no data block into the cache")
    func mergePassesCache() throws {
        let stage = try makeStage(cacheBytes: 8 << 20)
        stage.sink(Harness.heads)
        let statistics = stage.tree.statistics
        #expect(statistics.counters.merges == 1 && statistics.cache.insertions < 10)
        #expect(try stage.difference() == nil)
    }

    @Test("a query that must not wait for the disk has an answer only from cached blocks")
    func memoryOnly() throws {
        let stage = try makeStage(cacheBytes: 8 << 20)
        func read() throws -> Int? {
            try stage.tree.snapshot().get(Harness.heads, key: [7, 0])?.count
        }
        #expect(MemoryOnly.attempt(read) == .none)
        #expect(MemoryOnly.attempt { (try? read()) ?? 0 } == nil)
        #expect(try read() == 500)
        #expect(MemoryOnly.attempt(read) == 500)
    }

    @Test("a read that is kept from the disk does not count towards a merge")
    func refusedLoads() throws {
        let stage = try makeStage(cacheBytes: 8 << 20)
        func read(_ row: UInt8) throws -> Int? {
            try stage.tree.snapshot().get(Harness.heads, key: [row, 0])?.count
        }
        // This brings the filter and the index into the cache, so that only a data block lacks.
        #expect(try read(7) == 500)
        let before = stage.tree.tables.map(\.reader.loadedBytes)
        #expect(MemoryOnly.attempt { try read(9) } == .none)
        #expect(stage.tree.tables.map(\.reader.loadedBytes) == before)
        #expect(try read(9) == 500)
        #expect(stage.tree.tables.map(\.reader.loadedBytes) != before)
    }

    private func mergesAfterEachScan(_ stage: TreeStage) throws -> [UInt64] {
        try (0..<4).map { _ in
            let rows = try stage.tree.snapshot().makeIterator(Harness.heads)
            try rows.seekToFirst()
            while rows.isValid { try rows.next() }
            stage.scheduler.runUntilIdle()
            return stage.tree.statistics.counters.merges
        }
    }

    @Test("level 0 is merged once reads have loaded more than all of it")
    func loads() throws {
        let stage = try makeStage(cacheBytes: 0)
        #expect(try mergesAfterEachScan(stage) == [0, 1, 1, 1])
        #expect(try stage.difference() == nil)
    }

    @Test("reads from the cache cause no merge")
    func hits() throws {
        #expect(try mergesAfterEachScan(makeStage(cacheBytes: 8 << 20)) == [0, 0, 0, 0])
    }

    @Test("reads cause no merge on a nearly full disk")
    func nearlyFull() throws {
        let stage = try makeStage(cacheBytes: 0)
        stage.files.setCapacity(1 << 20)
        #expect(try mergesAfterEachScan(stage) == [0, 0, 0, 0])
        #expect(stage.tree.isQuiet)
    }
}
