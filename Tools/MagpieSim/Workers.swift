import Bytes
import Foundation
import Simulation

/// Runs seeds in child processes, some at a time: a seed that traps takes only its own process with
/// it, and is reported like any other broken promise.
enum Workers {
    /// Seeds for one process: enough that its start costs nothing.
    private static let seedsPerProcess: UInt64 = 10
    /// What a child prints in front of what it has to say.
    static let seedMark = "seed: "
    static let reportMark = "report: "

    /// Runs all seeds, or until one fails, and shows the progress.
    static func run(_ plan: SimulationPlan) -> SimulationReport {
        SimulationBatch(plan).run(
            seedsPerPart: seedsPerProcess,
            progress: { Console.progress($0.progress(of: plan.seedCount)) }, runChild)
    }

    private static func runChild(_ part: SimulationPlan) -> SimulationReport {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/proc/self/exe")
        process.arguments = arguments(part)
        let pipe = Pipe()
        process.standardOutput = pipe
        process.standardError = pipe
        var output: [Substring] = []
        do {
            try process.run()
            let data = pipe.fileHandleForReading.readDataToEndOfFile()
            output = String(decoding: data, as: UTF8.self).split(separator: "\n")
            process.waitUntilExit()
        } catch {
            output = ["cannot start a worker: \(error)"]
        }
        for line in output.reversed() where line.hasPrefix(Self.reportMark) {
            let json = Data(line.dropFirst(Self.reportMark.count).utf8)
            if let report = try? JSONDecoder().decode(SimulationReport.self, from: json) {
                return report
            }
        }
        return trapped(part, output)
    }

    private static func arguments(_ part: SimulationPlan) -> [String] {
        var arguments = [
            "--worker", "--seed", "\(part.firstSeed)", "--seeds", "\(part.seedCount)",
            "--replay-every", "\(part.replayEvery)",
        ]
        if let nodes = part.nodes { arguments += ["--nodes", "\(nodes)"] }
        if let plant = part.plant { arguments += ["--plant", plant.rawValue] }
        if part.dropsLearners { arguments.append("--learners-off") }
        if let events = part.traceEvents { arguments += ["--trace", "\(events)"] }
        if part.isVerbose { arguments.append("--verbose") }
        return arguments
    }

    /// The child ended without a report: the last seed it named is to blame.
    private static func trapped(_ part: SimulationPlan, _ output: [Substring]) -> SimulationReport {
        let seeds = output.filter { $0.hasPrefix(Self.seedMark) }
        let last = seeds.last.flatMap { UInt64($0.dropFirst(Self.seedMark.count)) }
        let seed = last ?? part.firstSeed
        let lines = output.filter { !$0.hasPrefix(Self.seedMark) }.map(String.init)
        let reason = lines.first { $0.contains("Fatal error") || $0.contains("cannot start") }
        var report = SimulationReport()
        report.seeds = UInt64(max(1, seeds.count))
        report.failure = SimulationFailure(
            seed: seed, options: part.options(of: seed).description,
            violation: Violation(invariant: .traps, text: reason ?? "the process was ended"),
            trace: Array(lines.prefix(60)), plant: part.plant)
        return report
    }
}
