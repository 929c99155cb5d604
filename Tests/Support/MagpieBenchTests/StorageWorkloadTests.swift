import Foundation
import Testing

@testable import MagpieBench

/// What the storage rows take for granted of each engine, and what they report.
@Suite struct StorageWorkloadTests {
    static let engines = StorageRunTests.engines
    let directory = FileManager.default.temporaryDirectory.path + "/rows-\(UUID().uuidString)"

    @Test("Magpie is not idle while a table that a merge has replaced is on the disk")
    func replacedTables() throws {
        defer { Files.remove(directory) }
        let engine = try MagpieEngine(EngineSetup(directory: directory, layout: .chat))
        defer { engine.close() }
        let chat = ChatRun(
            engine: engine, name: "magpie", directory: directory, scale: .smoke,
            bodies: try MessageBodies(corpus: nil, seed: 1), seed: 1)
        for _ in 0..<2 {
            try chat.load(300)
            try engine.settle()
        }
        let merged = Set(Meter.tables(in: directory).map(\.path))
        let reader = try engine.rows()
        try engine.compact()
        #expect(Pause.until(60) { Meter.tables(in: directory).count > merged.count })
        withExtendedLifetime(reader) { #expect(!engine.isIdle) }
        _ = consume reader
        try engine.waitForRest()
        #expect(Meter.tables(in: directory).count == 3)
    }

    @Test("Settling moves all rows to tables", arguments: engines)
    func settling(kind: EngineKind) throws {
        struct Job: EngineJob {
            let directory: String

            func perform<Engine: StorageEngine>(
                _ kind: EngineKind, open: @escaping (EngineSetup) throws -> Engine
            ) throws {
                let engine = try open(EngineSetup(directory: directory, layout: .plain))
                defer { engine.close() }
                try LargeRows.fill(engine, numbers: 0..<1_000, seed: 1)
                #expect((1_000_000..<1_200_000).contains(Meter.tableBytes(directory)))
            }
        }
        defer { Files.remove(directory) }
        var job = Job(directory: directory)
        try kind.run(&job)
    }

    @Test("A quiet store and short runs are judged by the bytes written", arguments: engines)
    func bytesWritten(kind: EngineKind) throws {
        for measurement in try perform([.quietStore, .shortRuns], kind).measurements {
            #expect(measurement.value == measurement.details["kB written"])
            // Five flushes or runs have at least five rows of 117 bytes.
            #expect(measurement.value > 0.585)
            #expect(measurement.details["bytes of tables per live byte"] ?? 0 > 0.95)
        }
    }

    @Test("Each run finds the loaded store whole", arguments: engines)
    func loadedOnce(kind: EngineKind) throws {
        let runs = try perform([.chatExpirySpace], kind, runs: 2).measurements
        #expect(runs[0].operations > 0)
        #expect(runs[0].operations == runs[1].operations)
    }

    private func perform(
        _ workloads: [Workload], _ kind: EngineKind, runs: Int = 1
    ) throws -> FamilyJob {
        defer { Files.remove(directory) }
        let run = StorageRun(
            workloads: workloads, engines: [kind], scale: .smoke, directory: directory,
            bodies: try MessageBodies(corpus: nil, seed: 1), seed: 1)
        var job = FamilyJob(
            run: run, family: workloads[0].family, wanted: workloads,
            directory: directory + "/store", progress: .init(weights: [1], isQuiet: true))
        for _ in 0..<runs { try kind.run(&job) }
        return job
    }
}
