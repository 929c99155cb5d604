import Foundation
import Platform

/// The workloads of a family on one engine, in the order of the table.
struct FamilyJob: EngineJob {
    let run: StorageRun
    let family: Family
    let wanted: [Workload]
    let directory: String
    let progress: Progress
    private(set) var measurements: [Measurement] = []
    private var files: LinuxFileSystem { LinuxFileSystem() }

    mutating func perform<Engine: StorageEngine>(
        _ kind: EngineKind, open: @escaping (EngineSetup) throws -> Engine
    ) throws {
        try files.makeDirectory(directory)
        // Otherwise this engine's first sync would commit the removal of the last one's files.
        try files.syncDirectory(run.directory)
        defer { Files.remove(directory) }
        switch family {
        case .sequential, .plain: try performPlain(kind, open)
        case .chat, .cold, .expiry, .space: try performChat(kind, open)
        case .restart, .tables:
            let restart = RestartRun(
                kind: kind, open: open, directory: directory, scale: run.scale, seed: run.seed)
            try measure(kind, restart.perform)
        case .library:
            let library = LibraryRun(
                kind: kind, open: open, directory: directory, scale: run.scale.library,
                seed: run.seed)
            try measure(kind, library.perform)
        case .disk: preconditionFailure("the bare disk has no engine")
        }
    }

    private mutating func performPlain<Engine: StorageEngine>(
        _ kind: EngineKind, _ open: (EngineSetup) throws -> Engine
    ) throws {
        var setup = EngineSetup(directory: directory, layout: .plain)
        var plain = PlainRun(
            engine: try open(setup), name: kind.rawValue, directory: directory, scale: run.scale,
            seed: run.seed)
        defer { plain.engine.close() }
        // Reads need rows, whether their making is asked for or not.
        if family == .plain, !wanted.contains(.fillrandom) {
            progress.note("fillrandom, \(kind.rawValue), unmeasured")
            _ = try plain.perform(.fillrandom)
        }
        try measure(kind) {
            try Self.prepare(&plain.engine, &setup, for: $0, open)
            return try plain.perform($0)
        }
    }

    private mutating func performChat<Engine: StorageEngine>(
        _ kind: EngineKind, _ open: (EngineSetup) throws -> Engine
    ) throws {
        let messages = family == .cold ? run.scale.coldMessages : run.scale.messages
        var setup = EngineSetup(directory: directory, layout: .chat)
        let chat: ChatRun<Engine>
        if family == .chat {
            // Appends need a store that has stayed open: only then has RocksDB logs to reuse.
            chat = try load(messages, kind, into: open(setup))
        } else {
            // The other families start from a copy of a store that is loaded once for all runs.
            let original = "\(directory)-\(messages)"
            if try !files.exists(original) {
                let engine = try open(EngineSetup(directory: original, layout: .chat))
                try load(messages, kind, into: engine).engine.close()
            }
            try copyStore(from: original)
            setup.budget = wanted[0].budget
            chat = chatRun(kind, on: try open(setup))
            chat.noteLoaded(messages)
        }
        defer { chat.engine.close() }
        try measure(kind) {
            try Self.prepare(&chat.engine, &setup, for: $0, open)
            return try chat.perform($0)
        }
    }

    private func chatRun<Engine>(_ kind: EngineKind, on engine: Engine) -> ChatRun<Engine> {
        ChatRun(
            engine: engine, name: kind.rawValue, directory: engine.directory, scale: run.scale,
            bodies: run.bodies, seed: run.seed)
    }

    private func load<Engine>(
        _ messages: Int, _ kind: EngineKind, into engine: Engine
    ) throws -> ChatRun<Engine> {
        progress.note("loading messages, \(kind.rawValue)")
        let chat = chatRun(kind, on: engine)
        do {
            try chat.load(messages)
            try engine.settleAndCompact()
        } catch {
            engine.close()
            throw error
        }
        return chat
    }

    /// No engine changes a table, so links do for those.
    private func copyStore(from original: String) throws {
        for (source, _) in Meter.files(of: original) {
            let target = directory + source.dropFirst(original.count)
            try files.makeDirectory(FilePath.parent(of: target))
            if Meter.isTable(source) {
                try files.link(source, as: target)
            } else {
                try files.replace(target, with: [UInt8](Files.read(source)))
            }
        }
    }

    /// Lets the store finish what earlier workloads left to do, and opens it anew if a workload has
    /// another budget than the last.
    private static func prepare<Engine: StorageEngine>(
        _ engine: inout Engine, _ setup: inout EngineSetup, for workload: Workload,
        _ open: (EngineSetup) throws -> Engine
    ) throws {
        try engine.settle()
        guard setup.budget != workload.budget else { return }
        engine.close()
        setup.budget = workload.budget
        engine = try open(setup)
        try engine.settle()
    }

    private mutating func measure(
        _ kind: EngineKind, _ body: (Workload) throws -> Measurement
    ) rethrows {
        for workload in wanted {
            progress.step("\(workload.rawValue), \(kind.rawValue)")
            measurements.append(try body(workload))
        }
    }
}
