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
        (0..<scale.runs).flatMap { run in
            Family.allCases.flatMap { family in
                let all = workloads.filter { $0.family == family }
                if family == .disk { return all.map { scale.seconds($0) } }
                return engines.flatMap { engine in
                    let wanted = all.filter { $0.isOffered(by: engine) }
                    var own = wanted.map { scale.seconds($0) }
                    if !own.isEmpty, run == 0 || family == .chat {
                        own[0] += scale.loadSeconds(family)
                    }
                    if family == .plain, let first = wanted.first, first != .fillrandom {
                        own[0] += scale.seconds(.fillrandom)
                    }
                    return own
                }
            }
        }
    }

    /// Measures. In the report, workloads and engines have the order of their lists.
    func perform() throws -> Report {
        let report = Report("storage")
        let progress = Progress(weights: Self.weights(workloads, engines, scale), isQuiet: isQuiet)
        var all: [Measurement] = []
        defer { Files.remove(directory) }
        for run in 0..<scale.runs {
            for (turn, family) in Family.allCases.enumerated() {
                let wanted = workloads.filter { $0.family == family }
                if wanted.isEmpty { continue }
                if family == .disk {
                    progress.step("\(Workload.bareFdatasync.rawValue), \(BareDisk.name)")
                    all.append(try performBare())
                    continue
                }
                // Another engine is first in each family, in each run, and with each seed.
                let first = turn + run + Int(seed % UInt64(engines.count))
                for place in engines.indices {
                    let engine = engines[(first + place) % engines.count]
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
        add(all, to: report)
        return report
    }

    private func performBare() throws -> Measurement {
        let place = directory + "/" + BareDisk.name
        try LinuxFileSystem().makeDirectory(place)
        defer { Files.remove(place) }
        return try BareDisk.perform(
            file: place + "/bare", fileBytes: 32 << 20, seconds: 60,
            countMax: scale.loneAppends)
    }

    private func add(_ all: [Measurement], to report: Report) {
        for kind in engines {
            report.describe(kind.rawValue, version: kind.version ?? "", settings: kind.settings)
        }
        report.note("Scale \(scale.name). Rounds: \(scale.runs).")
        for workload in workloads {
            for name in engines.map(\.rawValue) + [BareDisk.name] {
                for one in all where one.workload == workload && one.engine == name {
                    report.add(one)
                }
            }
            report.note("Data: \(scale.data(of: workload, bodies: bodies.source)).")
        }
    }
}
