import LSMTree
import MagpieStore
import Platform
import SimulatedPlatform
import Synchronization
import Testing

@testable import MagpieDump

/// Reading a directory whose owner goes on writing.
@Suite struct LiveTests {
    /// A segment whose first read misses a record that is just being written.
    private final class OvertakenFile: File {
        let path: String
        private let file: any File
        private let isFirstRead: Atomic<Bool> = Atomic(true)

        init(_ file: any File) { (self.file, path) = (file, file.path) }

        func read(into target: UnsafeMutableRawBufferPointer, at offset: UInt64) throws(DiskError)
            -> Int
        {
            let count = try file.read(into: target, at: offset)
            if isFirstRead.exchange(false, ordering: .relaxed) {
                target[200..<300].initializeMemory(as: UInt8.self, repeating: 0)
            }
            return count
        }

        func size() throws(DiskError) -> UInt64 { try file.size() }
        func write(_ source: UnsafeRawBufferPointer, at offset: UInt64) {}
        func sync() {}
        func preallocate(_ size: UInt64) {}
        func truncate(_ size: UInt64) {}
        func close() {}
    }

    private func faults(on files: any FileSystem) -> [String] {
        Report.faults(of: "/data") {
            try TableInspector(places: Places(files), report: $0).check("/data")
            try LogInspector(places: Places(files), report: $0).verify("/data")
        }
    }

    @Test("A writer that overtakes the reader is no damage")
    func overtaken() throws {
        let fixture = try DataFixture()
        let last = try #require(fixture.files(".log").max())
        func racing() throws -> FrozenFiles {
            var files = FrozenFiles(over: fixture.disk)
            let file = try FrozenFile(OvertakenFile(fixture.disk.open(last, .read)))
            files["/data/log"] = FrozenFiles.Folder(
                names: Set(try fixture.disk.list("/data/log")), files: [Places.name(last): file])
            return files
        }
        let plain = try LogInspector(places: Places(racing()), report: .silent)
            .readRaftRecords(last) { _, _ in }
        #expect(!plain.isReadable)
        #expect(try faults(on: Freezer.freeze("/data", on: racing())) == [])
    }

    @Test("Unfinished tables, merges and reused segments do not disturb a reader")
    func changing() throws {
        let fixture = try DataFixture()
        try fixture.disk.open("/data/tree/00000000000000ff.sst", .create).write([1], at: 0)
        #expect(faults(on: fixture.disk).count == 1)
        let frozen = try Freezer.freeze("/data", on: fixture.disk)
        for table in fixture.files(".sst") { try fixture.disk.unlink(table) }
        for segment in fixture.files(".log") {
            try fixture.disk.open(segment, .readWrite).write(
                [UInt8](repeating: 0, count: 99), at: 0)
        }
        #expect(faults(on: frozen) == [])
    }

    @Test("An open store of the library shows the changes in its log")
    func library() throws {
        let disk = SimulatedFileSystem(seed: 1)
        let setup = StoreSetup(memoryBudget: 0)
        let first = try Store(directory: "/a", setup: setup, files: disk)
        for key: UInt8 in [1, 2] { try first.put([key], value: [key]) }
        first.close()
        let store = try Store(directory: "/a", setup: setup, files: disk)
        defer { store.close() }
        try store.delete([2])
        try store.put([3], value: [3])
        let places = Places(try Freezer.freeze("/a", on: disk))
        let rows = try PresentRows(around: "/a", places: places)
        #expect(try [1, 2, 3].map { try rows.get(.store, [$0]) } == [[1], nil, [3]])
        #expect(Verdict.of(directory: "/a", places).faults == [])
    }
}
