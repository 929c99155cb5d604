import Bytes
import SimulatedPlatform
import Testing

@testable import LSMTree

/// Watches of rows that were read from a snapshot.
@Suite struct RowWatchTests {
    private let run: IngestRun
    private let one = Harness.keyspaces[0].keyspace
    private let other = Harness.keyspaces[1].keyspace

    init() throws { run = try IngestRun(seed: 1, SimulatedFileSystem(seed: 1)) }

    private func watch(_ key: [UInt8], in snapshot: Snapshot? = nil) -> RowWatch {
        var watch = (snapshot ?? run.tree.snapshot()).watch()
        watch.add(one, key: key)
        return watch
    }

    private func apply(_ fill: (inout WriteBatch) -> Void) {
        var batch = WriteBatch()
        fill(&batch)
        run.tree.apply(batch)
    }

    @Test("A write ends the watches of its key and no others")
    func keys() {
        let (first, second) = (watch([1]), watch([2]))
        apply { $0.put(other, key: [1], value: [7]) }
        #expect(first.isUnchanged && second.isUnchanged)
        apply { $0.put(one, key: [1], value: [7]) }
        #expect(!first.isUnchanged && second.isUnchanged && watch([1]).isUnchanged)
        apply { $0.delete(one, key: [2]) }
        #expect(!second.isUnchanged)
    }

    @Test("A write between a snapshot and the tree's first watch is not missed")
    func late() {
        let snapshot = run.tree.snapshot()
        apply { $0.put(one, key: [1], value: [7]) }
        #expect(!watch([1], in: snapshot).isUnchanged)
    }

    @Test("A range delete ends a watch, and so does giving up keys")
    func ranges() {
        let first = watch([1, 5])
        apply { $0.deleteRange(one, from: [1], to: [2]) }
        #expect(!first.isUnchanged)
        let second = watch([1, 5])
        #expect(second.isUnchanged)
        run.tree.hold(HeldRanges([:]))
        #expect(!second.isUnchanged)
    }

    @Test("No watch misses a change among batches, cuts, merges and ingests", arguments: 0..<12)
    func neverMisses(seed: UInt64) throws {
        var run = try IngestRun(seed: seed, SimulatedFileSystem(seed: seed), small: seed % 2 == 0)
        var generator = SplitMix64(seed: seed)
        var watched: [(watch: RowWatch, key: [UInt8], value: [UInt8]?)] = []
        var (kept, changed) = (0, 0)
        for step in 0..<400 {
            let before = run.tree.snapshot()
            for _ in 0..<20 {
                let key = Harness.key(&generator)
                watched.append((watch(key, in: before), key, try before.get(one, key: key)))
            }
            run.step()
            let after = run.tree.snapshot()
            for (watch, key, value) in watched where try after.get(one, key: key) != value {
                try #require(!watch.isUnchanged, "seed \(seed), step \(step)")
                changed += 1
            }
            watched = watched.filter(\.watch.isUnchanged).suffix(200)
            kept += watched.count
        }
        #expect(kept > 0 && changed > 0 && run.installs > 0, "seed \(seed)")
    }
}
