import Bytes
import Platform
import SimulatedPlatform
import TestSupport
import Testing

@testable import BlobStore

@Suite("Short blobs that are staged together")
struct BatchTests {
    private let disk = SimulatedFileSystem()

    private func has(_ numbers: [UInt64], count: Int, in store: BlobStore) -> Bool {
        numbers.allSatisfy {
            (try? store.bytes(BlobWorld.hash($0))) == BlobWorld.bytes($0, count)
        }
    }

    @Test("take one write and one sync, which leave out a blob that is there")
    func oneWrite() throws {
        let store = try BlobWorld.open(disk)
        let known = try BlobWorld.put(store, 2, count: 70_000)
        let before = disk.operationCount
        let locations = try BlobWorld.put(store, together: [1, 2, 3], count: 70_000)
        #expect(disk.operationCount == before + 2 && locations[1] == known)
        #expect(store.garbageBytes == 0)
        #expect(has([1, 2, 3], count: 70_000, in: try BlobWorld.open(disk)))
    }

    @Test("leave nothing on a full disk, and the next batch takes their place")
    func fullDisk() throws {
        let store = try BlobWorld.open(disk)
        try BlobWorld.put(store, 1, count: 70_000)
        disk.inject(DiskFault([.write], .noSpace))
        #expect(throws: BlobError.self) {
            try BlobWorld.put(store, together: [2, 3, 4], count: 70_000)
        }
        try BlobWorld.put(store, together: [5, 6], count: 70_000)
        let again = try BlobWorld.open(disk)
        #expect(again.count == 3 && again.torn.isEmpty && again.corruption.isEmpty)
        #expect(has([1, 5, 6], count: 70_000, in: again))
    }

    @Test(
        "stay after a power cut at any later operation, and show only whole",
        arguments: CrashPlan.Moment.allCases)
    func powerCuts(_ moment: CrashPlan.Moment) throws {
        let batches: [[UInt64]] = [[1], [2, 3], [4, 5], [6], [7, 8]]
        for index in 0... {
            let disk = SimulatedFileSystem()
            disk.plan(CrashPlan(index: index, moment: moment, seed: UInt64(index)))
            var finished: [UInt64] = []
            do {
                let store = try BlobWorld.open(disk)
                for batch in batches {
                    try BlobWorld.put(store, together: batch, count: 66_000)
                    finished += batch
                }
            } catch {}
            disk.powerCycle(seed: UInt64(index))
            let store = try BlobWorld.open(disk)
            let shown = batches.joined().filter { store.contains(BlobWorld.hash($0)) }
            #expect(store.corruption.isEmpty && shown.starts(with: finished), "operation \(index)")
            #expect(has(shown, count: 66_000, in: store), "operation \(index)")
            if finished.count == 8 { break }
        }
    }
}
