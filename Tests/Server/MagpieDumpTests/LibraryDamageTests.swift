import MagpieStore
import ShardStore
import SimulatedPlatform
import TestSupport
import Testing

@testable import MagpieDump

@Suite struct LibraryDamageTests {
    private func open(_ disk: SimulatedFileSystem) throws -> Store {
        var setup = StoreSetup(memoryBudget: 0)
        setup.options.sizeLogForNode(segmentBytes: 64 << 10)
        return try Store(directory: "/store", setup: setup, files: disk)
    }

    @Test("A repair leaves the store of a later version alone")
    func laterFormat() throws {
        let disk = SimulatedFileSystem(seed: 1)
        try open(disk).close()
        disk.setContents("/store/STORE", Array("magpie-store 2 tree log\n".utf8))
        let before = disk.paths.map(disk.contents)
        let (_, problems) = try disk.inspect {
            try RepairInspector(places: $0, report: $1).repair("/store", .init(writes: true))
        }
        let isUnchanged = disk.paths.map(disk.contents) == before
        #expect(problems == 1 && isUnchanged)
    }

    @Test(
        "An older copy over a store costs no newer row, unless the repair is told to drop them",
        arguments: [RepairInspector.Source.automatic, .manifest])
    func olderCopy(source: RepairInspector.Source) throws {
        let disk = SimulatedFileSystem(seed: 1)
        let store = try open(disk)
        for key in UInt8(0)..<2 { try store.put([key], value: [0]) }
        let older = disk.copy()
        try store.put([0], value: [1])
        try store.delete([1])
        store.close()
        for path in older.paths { disk.setContents(path, older.contents(path) ?? []) }
        let table = try #require(disk.paths(ending: ".sst").first)

        let refusal = #expect(throws: StoreError.self) { try open(disk) }
        #expect(refusal?.code == .damaged && refusal?.description.contains(table) == true)
        let (lines, _) = try disk.inspect {
            try DirectoryCheck(inspector: ManifestInspector(places: $0, report: $1)).check("/store")
        }
        #expect(lines.last?.contains("does not open") == true, "\(lines)")
        _ = try disk.inspect {
            try RepairInspector(places: $0, report: $1).repair(
                "/store", .init(source: source, writes: true))
        }
        let repaired = try open(disk)
        defer { repaired.close() }
        let values = try [repaired.get([0]), repaired.get([1])]
        #expect(values == (source == .manifest ? [[0], [0]] : [[1], nil]))
    }

    @Test("The summary names a missing table, although the store opens without it")
    func missingTable() throws {
        let disk = SimulatedFileSystem(seed: 1)
        let store = try open(disk)
        try store.put([0], value: [0])
        store.close()
        let table = try #require(disk.paths(ending: ".sst").first)
        disk.lose(table)
        let (lines, problems) = try disk.inspect { try SummaryCommand.summarize("/store", $0, $1) }
        let verdict = lines.first { $0.contains("Verdict: damaged. The store opens") }
        #expect(problems == 1 && verdict?.contains(table) == true, "\(lines)")
    }

    /// A store that was closed once has each row twice: in a table, and in its log.
    @Test(
        "The check foretells whether a store opens, and the repair of any one file loses nothing",
        arguments: FileMishap.allCases)
    func sweep(mishap: FileMishap) throws {
        let sound = SimulatedFileSystem(seed: 1)
        let store = try open(sound)
        let earlier = sound.copy()
        for key in UInt8(0)..<20 { try store.put([key], value: [key, key]) }
        try store.delete([7])
        store.close()
        var refusals = 0
        for path in sound.paths {
            let disk = sound.copy()
            mishap.strike(path, on: disk, earlier: earlier)
            let (lines, problems) = try disk.inspect {
                try DirectoryCheck(inspector: ManifestInspector(places: $0, report: $1)).check(
                    "/store")
            }
            let before = disk.paths.map(disk.contents)
            let opens = (try? open(disk).close()) != nil
            #expect(opens == lines.last?.contains("The store opens"), "\(path): \(lines)")
            if !opens {
                refusals += 1
                let isUnchanged = disk.paths.map(disk.contents) == before
                #expect(problems > 0 && isUnchanged, "\(path)")
                _ = try disk.inspect {
                    try RepairInspector(places: $0, report: $1).repair(
                        "/store", .init(writes: true))
                }
            }
            let repaired = try open(disk)
            defer { repaired.close() }
            for key in UInt8(0)..<20 {
                #expect(try repaired.get([key]) == (key == 7 ? nil : [key, key]), "\(path)")
            }
        }
        #expect(refusals >= 2)
    }
}
