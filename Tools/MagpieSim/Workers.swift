import Bytes
import Foundation
import Simulation

/// Runs seeds in child processes, some at a time: a seed that traps takes only its own process with
/// it, and is reported like any other broken promise.
enum Workers {
    /// What a child prints in front of its report.
    static let reportMark = "report: "

    /// Runs all seeds, or until one fails, and shows the progress.
    static func run(_ plan: SimulationPlan) -> SimulationReport {
        SimulationBatch(plan).run(
            progress: { Console.progress($0.progress(of: plan.seedCount)) },
            { runChild($0, of: plan) })
    }

    private static func runChild(_ seed: UInt64, of plan: SimulationPlan) -> SimulationReport {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/proc/self/exe")
        process.arguments = arguments(seed, of: plan)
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
        return trapped(seed, of: plan, output)
    }

    private static func arguments(_ seed: UInt64, of plan: SimulationPlan) -> [String] {
        var arguments = [
            "--worker", "--seed", "\(seed)", "--seeds", "1",
            "--replay-every", "\(plan.replayEvery)",
        ]
        if let nodes = plan.nodes { arguments += ["--nodes", "\(nodes)"] }
        if let plant = plan.plant { arguments += ["--plant", plant.rawValue] }
        if plan.dropsLearners { arguments.append("--learners-off") }
        if let events = plan.traceEvents { arguments += ["--trace", "\(events)"] }
        if plan.isVerbose { arguments.append("--verbose") }
        return arguments
    }

    /// The report for a child that ended without one.
    private static func trapped(_ seed: UInt64, of plan: SimulationPlan, _ output: [Substring])
        -> SimulationReport
    {
        let lines = output.map(String.init)
        let reason = lines.first { $0.contains("Fatal error") || $0.contains("cannot start") }
        var report = SimulationReport()
        report.seeds = 1
        report.failure = SimulationFailure(
            seed: seed, options: plan.options(of: seed).description,
            violation: Violation(invariant: .traps, text: reason ?? "the process was ended"),
            trace: Array(lines.prefix(60)), plant: plan.plant)
        return report
    }
}
