import Simulation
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

    @Test("level 0 is merged once reads have loaded more than all of it", arguments: [true, false])
    func readsCauseMerge(fitsCache: Bool) throws {
        let stage = try makeStage(cacheBytes: fitsCache ? 8 << 20 : 0)
        let merges = try (0..<4).map { _ in
            let rows = try stage.tree.snapshot().makeIterator(Harness.heads)
            try rows.seekToFirst()
            while rows.isValid { try rows.next() }
            stage.scheduler.runUntilIdle()
            return stage.tree.statistics.counters.merges
        }
        #expect(merges == (fitsCache ? [0, 0, 0, 0] : [0, 1, 1, 1]))
        #expect(try stage.difference() == nil)
    }
}
