import Bytes
import Glibc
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

    @Test("end with a block if they are large, and small ones waste no space")
    func padding() throws {
        let store = try BlobWorld.open(disk)
        let path = store.files.path(1)
        try BlobWorld.put(store, together: [1, 2], count: 56)
        #expect(disk.contents(path)?.count == 3 * 128)
        try BlobWorld.put(store, together: [3, 4], count: 70_000)
        #expect(disk.contents(path)?.count == 35 * 4_096)
        try store.mark()
        let last = try #require(store.location(BlobWorld.hash(4)))
        let scan = try #require(try store.files.scan(1))
        #expect(scan.blobs.count == 4 && scan.end == scan.size && scan.corruption.isEmpty)
        #expect(scan.mark >= last.offset + BlobFormat.recordBytes(last.length))
    }

    /// Whether each page of a file is in the page cache.
    private func residence(of file: any File) throws -> [Bool] {
        let mapped = try file.map()
        defer { withExtendedLifetime(mapped) {} }
        var flags = [UInt8](repeating: 0, count: (mapped.bytes.count + 4_095) / 4_096)
        let start = UnsafeMutableRawPointer(mutating: mapped.bytes.baseAddress)
        try #require(mincore(start, mapped.bytes.count, &flags) == 0)
        return flags.map { $0 & 1 == 1 }
    }

    /// /tmp may be in memory, and /dev/shm always is.
    @Test("go past the page cache of a real disk", arguments: ["/var/tmp", "/dev/shm"])
    func linux(folder: String) throws {
        let files = LinuxFileSystem()
        let directory = "\(folder)/magpie-blob-tests-\(Hex.encode(SystemRandom().bytes(8)))"
        defer { try? files.removeAll(directory) }
        let store = try BlobStore.open(
            fileSystem: files, directory: directory, random: SystemRandom())
        try BlobWorld.put(store, 0, count: 70_000)
        try BlobWorld.put(store, together: [1, 2, 3], count: 70_000)
        try BlobWorld.put(store, together: [4, 5], count: 70_000)
        var status = stat()
        try #require(stat(directory, &status) == 0)
        if folder == "/var/tmp", getpagesize() == 4_096, status.st_blksize == 4_096 {
            let isCached = try residence(of: files.open(store.files.path(1), .read))
            #expect(isCached.dropFirst(18).count { $0 } <= 2, "the ends of two batches")
        }
        try BlobWorld.put(store, 6, count: 70_000)
        let again = try BlobStore.openReadOnly(fileSystem: files, directory: directory)
        #expect(again.torn.isEmpty && again.corruption.isEmpty)
        #expect([store, again].allSatisfy { has(Array(0...6), count: 70_000, in: $0) })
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
