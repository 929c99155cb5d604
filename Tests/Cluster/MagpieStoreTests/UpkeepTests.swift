import Bytes
import Foundation
import MagpieStore
import Platform
import SimulatedPlatform
import TestSupport
import Testing

@Suite struct UpkeepTests {
    private let disk = SimulatedFileSystem(seed: 1)

    private var bytesOfTables: Int {
        disk.paths(ending: ".sst").reduce(0) { $0 + (disk.contents($1)?.count ?? 0) }
    }

    /// Writes rows that do not compress, each with a key of one byte.
    private func fill(_ store: Store, _ keys: Range<UInt8>) throws {
        var dice = Dice(generator: SplitMix64(seed: 1))
        var batch = Store.Batch()
        for key in keys { batch.put([key], value: (0..<500).map { _ in UInt8(dice.below(256)) }) }
        try store.write(batch)
        try store.flush()
    }

    /// A closed store whose log no longer has the rows of its tables. The first table is returned.
    private func makeColdStore() throws -> String {
        let store = try Store.tiny(disk, "/warm")
        try fill(store, 0..<5)
        try fill(store, 5..<10)
        try store.checkpoint(to: "/store")
        store.close()
        try disk.removeAll("/warm")
        return try #require(disk.paths(ending: ".sst").min())
    }

    @Test("When compact returns, the space is free, except for what a snapshot holds")
    func compact() throws {
        let store = try Store.tiny(disk)
        try fill(store, 0..<200)
        let full = try store.statistics()
        #expect(full.tableBytes > 100_000 && full.memtableBytes < 500 && full.logBytes > 0)
        #expect(full.batches == 1 && full.deadBytes == 0)
        var snapshot: Store.Snapshot? = try store.snapshot()
        try store.deleteRange(from: [100], to: nil)
        try store.compact(from: Data([100]), to: Data([255]))
        #expect(try store.statistics().obsoleteBytes > 50_000)
        #expect(try snapshot?.all().count == 200)
        snapshot = nil
        try store.deleteRange(from: [10], to: [100])
        try store.compact()
        let left = try store.statistics()
        #expect(left.tableBytes == bytesOfTables && left.tableBytes < full.tableBytes / 10)
        #expect(left.deadBytes == 0 && left.obsoleteBytes == 0)
        #expect(try store.all().count == 10)
    }

    @Test("Statistics count deleted rows as dead bytes")
    func deadBytes() throws {
        let store = try Store.tiny(disk)
        try fill(store, 0..<200)
        try store.compact()
        try store.deleteRange(from: [20], to: [40])
        try store.checkpoint(to: "/copy")
        let sizes = try Store.tiny(disk, "/copy", mode: .readOnly).statistics()
        // Compaction may have freed them already.
        #expect((85_000..<130_000).contains(sizes.tableBytes - sizes.deadBytes))
    }

    @Test("Flush and compact return while others write")
    func besideWriters() throws {
        let store = try Store.tiny(disk)
        let enough = Latch(100)
        let writers = WriterTests.write(to: store, padding: 10) { _ in enough.countDown() }
        enough.wait()
        try store.flush()
        try store.compact()
        try store.verify()
        #expect(try store.statistics().tables > 0)
        store.close()
        for writer in writers { writer.stop() }
        for call in [store.flush, store.verify, { try store.compact() }] as [() throws -> Void] {
            #expect(code(saying: "closed", call) == .closed)
        }
    }

    @Test("On a full disk, flush and compact throw")
    func fullDisk() throws {
        let store = try Store.tiny(disk)
        try store.put([1], value: 0..<200)
        disk.setCapacity(disk.usedBytes)
        #expect(code(saying: "disk is full", store.flush) == .diskFull)
        #expect(code(saying: "disk is full") { try store.compact() } == .diskFull)
    }

    @Test(
        "A store opens without a table, and fails only the reads that need it",
        arguments: [false, true], [Store.Mode.existing, .readOnly])
    func lostTable(isMissing: Bool, mode: Store.Mode) throws {
        let table = try makeColdStore()
        let size = try #require(disk.contents(table)).count
        if isMissing {
            try disk.unlink(table)
        } else {
            disk.flipBit(table, offset: size - 3, bit: 1)
        }
        var setup = StoreSetup.tiny
        let noticed = Latch()
        setup.notice = { if $0.contains(table) { noticed.countDown() } }
        let store = try Store(directory: "/store", mode: mode, setup: setup, files: disk)
        #expect(noticed.wait(.seconds(300)))
        #expect(code(saying: table) { try store.get([0]) } == .damaged)
        #expect(code(saying: table, store.verify) == .damaged)
        #expect(try store.rows(from: [5], to: nil).rest().count == 5)
        #expect(try store.statistics().damagedTables == 1)
        guard mode == .existing else { return }
        try store.put([0], value: [1])
        #expect(try store.get([0]) == [1])
        #expect(code(saying: table) { try store.compact() } == .damaged)
        #expect(code(saying: table) { try store.compact(from: [9]) } == .damaged)
        if isMissing {
            #expect(code(saying: "missing") { try store.checkpoint(to: "/copy") } == .damaged)
        }
    }

    @Test("Verify and the scrub find damage that no read has met", arguments: [false, true])
    func coldDamage(isScrubbed: Bool) throws {
        let table = try makeColdStore()
        try Store.tiny(disk, mode: .readOnly).verify()
        disk.flipBit(table, offset: 50, bit: 1)
        var setup = StoreSetup.tiny
        let noticed = Latch()
        setup.notice = { if $0.contains(table) { noticed.countDown() } }
        let store = try Store(directory: "/store", setup: setup, files: disk)
        if !isScrubbed { #expect(code(saying: table, store.verify) == .damaged) }
        #expect(noticed.wait(.seconds(300)))
        #expect(try store.statistics().damagedTables == 1)
    }

    @Test("A store that is dropped after an async call can be opened again at once")
    func droppedAfterAsync() async throws {
        func use(round: Int) async throws {
            let store = try Store.tiny(disk)
            if round % 2 == 0 {
                try await store.async.verify()
            } else {
                _ = try await store.async.transaction { _ in try store.get([1]) }
            }
        }
        for round in 0..<100 { try await use(round: round) }
    }

    @Test("Only the default mode creates a store", arguments: [Store.Mode.existing, .readOnly])
    func missingStore(mode: Store.Mode) throws {
        #expect(
            code(saying: "no store in /store") { try Store.tiny(disk, mode: mode) } == .notFound)
        #expect(try !disk.exists("/store"))
    }

    @Test("A read-only store has the rows of tables and log, and changes no file")
    func readOnly() throws {
        let store = try Store.tiny(disk)
        try fill(store, 0..<5)
        try store.delete([0])
        let killed = disk.copy()
        let before = (killed.paths, killed.paths.map(killed.contents))
        let reader = try Store.tiny(killed, mode: .readOnly)
        #expect(try reader.all() == store.all())
        let calls: [() throws -> Any?] = [
            { try reader.delete([1]) }, { try reader.transaction { _ in } }, { try reader.flush() },
            { try reader.compact() }, { try reader.checkpoint(to: "/copy") },
        ]
        for call in calls { #expect(code(saying: "reading only", call) == .readOnly) }
        reader.close()
        let isUnchanged = (killed.paths, killed.paths.map(killed.contents)) == before
        #expect(isUnchanged)
    }

    @Test("Readers share a directory with each other, but not with a writer")
    func readersAndWriter() throws {
        let path = temporaryPath()
        defer { try? FileManager.default.removeItem(atPath: path) }
        let writer = try Store(directory: path)
        try writer.put([1], value: [1])
        #expect(code(saying: "in use") { try Store(directory: path, mode: .readOnly) } == .locked)
        writer.close()
        try Data("stale".utf8).write(to: URL(filePath: path + "/LOCK"))
        let readers = try (0..<2).map { _ in try Store(directory: path, mode: .readOnly) }
        #expect(code(saying: "in use") { try Store(directory: path) } == .locked)
        for reader in readers {
            #expect(try reader.get([1]) == [1])
            reader.close()
        }
        #expect(FileManager.default.contents(atPath: path + "/LOCK") == Data("stale".utf8))
        #expect(try Store(directory: path, mode: .existing).get([1]) == [1])
    }
}
