import Platform

/// Runs workloads on engines, interleaved: in every run, each family of workloads goes over all
/// engines before the next one, so that a slow minute of the machine hits all alike.
struct StorageRun {
    let workloads: [Workload]
    let engines: [EngineKind]
    let scale: Scale
    let directory: String
    let bodies: MessageBodies
    let seed: UInt64
    var isQuiet = false

    /// About how many seconds each row takes, in the order of ``perform()``; a family's first row
    /// takes the loading of its data too.
    static func weights(
        _ workloads: [Workload], _ engines: [EngineKind], _ scale: Scale
    ) -> [Double] {
        let once = Family.allCases.flatMap { family in
            let all = workloads.filter { $0.family == family }
            if family == .disk { return all.map { scale.seconds($0) } }
            return engines.flatMap { engine in
                let wanted = all.filter { $0.isOffered(by: engine) }
                var own = wanted.map { scale.seconds($0) }
                if !own.isEmpty { own[0] += scale.loadSeconds(family) }
                if family == .plain, let first = wanted.first, first != .fillrandom {
                    own[0] += scale.seconds(.fillrandom)
                }
                return own
            }
        }
        return (0..<scale.runs).flatMap { _ in once }
    }

    /// Measures; a result for each workload and engine, in the order of the workloads.
    func perform() throws -> [BenchResult] {
        let progress = Progress(weights: Self.weights(workloads, engines, scale), isQuiet: isQuiet)
        var all: [Measurement] = []
        defer { Files.remove(directory) }
        for run in 0..<scale.runs {
            for family in Family.allCases {
                let wanted = workloads.filter { $0.family == family }
                if wanted.isEmpty { continue }
                if family == .disk {
                    progress.step("\(Workload.bareFdatasync.rawValue), \(BareDisk.name)")
                    all.append(try performBare())
                    continue
                }
                // Another engine is first in each run.
                for place in engines.indices {
                    let engine = engines[(place + run) % engines.count]
                    let own = wanted.filter { $0.isOffered(by: engine) }
                    if own.isEmpty { continue }
                    var job = FamilyJob(
                        run: self, family: family, wanted: own,
                        directory: directory + "/" + engine.rawValue, progress: progress)
                    try engine.run(&job)
                    all += job.measurements
                }
            }
        }
        progress.end()
        return summarize(all)
    }

    private func performBare() throws -> Measurement {
        let place = directory + "/" + BareDisk.name
        try LinuxFileSystem().makeDirectory(place)
        defer { Files.remove(place) }
        return try BareDisk.perform(
            file: place + "/bare", fileBytes: 32 << 20, seconds: 60,
            countMax: scale.loneAppends)
    }

    private func summarize(_ all: [Measurement]) -> [BenchResult] {
        let names = engines.map(\.rawValue) + [BareDisk.name]
        var results: [BenchResult] = []
        for workload in workloads {
            for name in names {
                let own = all.filter { $0.workload == workload && $0.engine == name }
                if own.isEmpty { continue }
                let kind = EngineKind(rawValue: name)
                results.append(
                    BenchResult(
                        own, scale: scale, version: kind?.version ?? "Linux",
                        settings: kind?.settings ?? "fdatasync of 300 B in a prefilled file",
                        data: scale.data(of: workload, bodies: bodies.source)))
            }
        }
        return results
    }
}

/// The workloads of a family on one engine, in the order of the table.
struct FamilyJob: EngineJob {
    let run: StorageRun
    let family: Family
    let wanted: [Workload]
    let directory: String
    let progress: Progress
    private(set) var measurements: [Measurement] = []

    mutating func perform<Engine: StorageEngine>(
        _ kind: EngineKind, open: @escaping (EngineSetup) throws -> Engine
    ) throws {
        try LinuxFileSystem().makeDirectory(directory)
        defer { Files.remove(directory) }
        switch family {
        case .sequential, .plain: try performPlain(kind, open)
        case .chat, .cold, .expiry: try performChat(kind, open)
        case .restart, .tables:
            let restart = RestartRun(
                kind: kind, open: open, directory: directory, scale: run.scale, seed: run.seed)
            try measure(kind, restart.perform)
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
            try Self.reopen(&plain.engine, &setup, for: $0, open)
            return try plain.perform($0)
        }
    }

    private mutating func performChat<Engine: StorageEngine>(
        _ kind: EngineKind, _ open: (EngineSetup) throws -> Engine
    ) throws {
        var setup = EngineSetup(directory: directory, layout: .chat)
        let chat = ChatRun(
            engine: try open(setup), name: kind.rawValue, directory: directory, scale: run.scale,
            bodies: run.bodies, seed: run.seed)
        defer { chat.engine.close() }
        progress.note("loading messages, \(kind.rawValue)")
        try chat.load(family == .cold ? run.scale.coldMessages : run.scale.messages)
        try chat.engine.settle()
        try measure(kind) {
            try Self.reopen(&chat.engine, &setup, for: $0, open)
            return try chat.perform($0)
        }
    }

    /// Opens the store anew if a workload has another budget than the last.
    private static func reopen<Engine: StorageEngine>(
        _ engine: inout Engine, _ setup: inout EngineSetup, for workload: Workload,
        _ open: (EngineSetup) throws -> Engine
    ) throws {
        guard setup.budget != workload.budget else { return }
        try engine.settle()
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
