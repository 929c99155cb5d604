import Foundation
import Platform
import Synchronization

/// Stores that are opened: after a kill, and with many tables.
struct RestartRun<Engine: StorageEngine> {
    let kind: EngineKind
    let open: (EngineSetup) throws -> Engine
    let directory: String
    let scale: Scale
    let seed: UInt64

    /// Performs one workload.
    func perform(_ workload: Workload) throws -> Measurement {
        workload == .restart ? try restart() : try openTables()
    }

    /// Another process loads messages, all of them in its log and memtable, and is killed; then the
    /// store is opened here and a page of a conversation read.
    private func restart() throws -> Measurement {
        let place = directory + "/restart"
        try LinuxFileSystem().makeDirectory(place)
        try Victim.loadAndKill(kind, place, scale: scale, seed: seed)
        let bodies = try MessageBodies(corpus: nil, seed: seed)
        let tables = Meter.tables(in: place).count
        let meter = Meter(place)
        let start = Meter.now()
        let engine = try open(EngineSetup(directory: place, layout: .chat))
        defer { engine.close() }
        let opened = Meter.now()
        _ = try engine.page(ConversationName(number: 0), 1..<51)
        let read = Meter.now()
        let reading = meter.reading
        let chat = ChatRun(
            engine: engine, name: kind.rawValue, directory: place, scale: scale, bodies: bodies,
            seed: seed)
        chat.noteLoaded(scale.backlog)
        for number in 0..<scale.conversations {
            let seqs = chat.page(of: number)
            guard try engine.page(ConversationName(number: number), seqs).count == seqs.count else {
                throw EngineError("\(kind.rawValue): messages are missing after the kill")
            }
        }
        var measurement = Measurement(
            .restart, kind.rawValue, operations: scale.backlog, reading,
            seconds: Double(read &- start) / 1e9)
        measurement.details["tables at the kill"] = Double(tables)
        measurement.details["ms to open"] = Double(opened &- start) / 1e6
        measurement.details["ms to first read"] = Double(read &- start) / 1e6
        return measurement
    }

    /// Tables of about 1 MB that do not overlap, none of it in the page cache.
    private func openTables() throws -> Measurement {
        let place = directory + "/tables"
        try LinuxFileSystem().makeDirectory(place)
        let setup = EngineSetup(directory: place, layout: .plain, tableBytes: 1 << 20)
        try fill(setup)
        PageCacheDropper.drop(place)
        let meter = Meter(place)
        let start = Meter.now()
        let engine = try open(setup)
        defer { engine.close() }
        let opened = Meter.now()
        var keys = PlainKeys()
        // A table has about 1,000 rows, in every engine, so this step passes over none.
        for number in stride(from: 0, to: UInt64(scale.tables) * 1_000, by: 800) {
            guard try keys.with(number, { try engine.get($0) }) != nil else {
                throw EngineError("\(kind.rawValue): a key is missing")
            }
        }
        let read = Meter.now()
        let reading = meter.reading
        let files = Meter.tables(in: place).count
        var measurement = Measurement(
            .openTables, kind.rawValue, operations: files, reading,
            seconds: Double(read &- start) / 1e9)
        measurement.details["ms to open"] = Double(opened &- start) / 1e6
        measurement.details["ms to read from all"] = Double(read &- start) / 1e6
        measurement.details["tables"] = Double(files)
        return measurement
    }

    /// Ascending keys with values that do not compress: a table after the other.
    private func fill(_ setup: EngineSetup) throws {
        let engine = try open(setup)
        defer { engine.close() }
        try LargeRows.fill(engine, numbers: 0..<scale.tables * 1_000, seed: seed)
    }
}

/// The process that is killed: this program with the command `storage-victim`.
enum Victim {
    static let readyLine = "loaded"

    /// Runs the process until its messages are durable, and kills it.
    static func loadAndKill(
        _ kind: EngineKind, _ directory: String, scale: Scale, seed: UInt64
    ) throws {
        let process = try ChildProcess(
            try program(),
            [
                "storage-victim", "--engine", kind.rawValue, "--data", directory,
                "--messages", "\(scale.backlog)", "--conversations", "\(scale.conversations)",
                "--seed", "\(seed)",
            ], log: directory + ".log")
        defer { process.kill() }
        let isReady = Pause.until(600) { process.hasSaid(readyLine) || !process.isRunning }
        guard isReady, process.isRunning else {
            throw EngineError("storage-victim is not ready: \(process.lastWords)")
        }
    }

    /// This program's file; in tests, the program that lies beside them.
    private static func program() throws -> String {
        // The tests' file may lie one folder deeper than the programs.
        let programs = ["/magpie-bench", "/../magpie-bench"].map { Files.programDirectory + $0 }
        guard let found = programs.first(where: FileManager.default.isExecutableFile) else {
            throw UsageError("there is no magpie-bench beside \(Files.program.path)")
        }
        return found
    }
}
