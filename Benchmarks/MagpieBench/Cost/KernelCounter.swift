import Foundation
import Glibc

/// Counts what processes ask of the kernel, while they run at full speed.
///
/// Valgrind runs one thread at a time and strace stops a thread at each call, so both would change
/// who sleeps and who must be woken. Here the kernel does the counting: thread switches in `/proc`,
/// and system calls at the tracepoints that perf opens.
final class KernelCounter: CostCounter {
    private static let events: [(name: String, metric: CostMetric)] = [
        ("raw_syscalls:sys_enter", .systemCalls), ("syscalls:sys_enter_fdatasync", .syncs),
        ("syscalls:sys_enter_fsync", .syncs),
    ]
    private static let perf: [String] =
        ["LC_ALL=C", "perf", "stat", "-x,"] + events.flatMap { ["-e", $0.name] }

    let wrapper: [String] = []
    let clock: HeldClock? = nil
    private let directory: String
    private let hasPerf: Bool

    /// Without perf, it counts only thread switches.
    init(in directory: String, hasPerf: Bool) {
        self.directory = directory
        self.hasPerf = hasPerf
    }

    /// Why system calls cannot be counted here, and the remedy; nil if they can.
    static func obstacle(log: String) -> String? {
        if PeerProgram.find("perf") == nil {
            return "perf is not installed; apt-get install linux-perf"
        }
        let output = try? ChildProcess.output("/usr/bin/env", perf + ["--", "true"], log: log)
        return output == nil ? "perf cannot open the kernel's tracepoints; run this as root" : nil
    }

    func begin(in servers: [Int32]) {}

    func sample(_ servers: [Int32], named name: String?, during work: () throws -> Void) throws
        -> CostSample
    {
        var (switches, seconds) = (0, 0.0)
        var counts = try countCalls(of: servers) {
            let (before, start) = (Self.switchesByThread(of: servers), Meter.now())
            try work()
            seconds = Double(Meter.now() - start) / 1e9
            for (thread, count) in Self.switchesByThread(of: servers) {
                switches += count - (before[thread] ?? 0)
            }
        }
        counts[.threadSwitches] = switches
        return CostSample(counts: counts, seconds: seconds)
    }

    /// perf counts while its command runs, which here reads a named pipe until that is closed.
    private func countCalls(of servers: [Int32], during work: () throws -> Void) throws
        -> [CostMetric: Int]
    {
        guard hasPerf else {
            try work()
            return [:]
        }
        let (pipe, output) = (directory + "/perf.pipe", directory + "/perf.csv")
        guard mkfifo(pipe, 0o600) == 0 else { throw EngineError("cannot create \(pipe)") }
        defer { Files.remove(pipe) }
        let processes = servers.map { "\($0)" }.joined(separator: ",")
        let perf = try ChildProcess(
            "/usr/bin/env", Self.perf + ["-o", output, "-p", processes, "--", "cat", pipe],
            log: directory + "/perf.log")
        defer { perf.stop() }
        var writer: Int32 = -1
        _ = Pause.until(60) {
            // This fails until the pipe has a reader.
            writer = open(pipe, O_WRONLY | O_NONBLOCK | O_CLOEXEC)
            return writer >= 0 || !perf.isRunning
        }
        guard writer >= 0 else { throw EngineError("perf does not start: \(perf.lastWords)") }
        do {
            defer { close(writer) }
            try work()
        }
        guard perf.wait() == 0 else { throw EngineError("perf: \(perf.lastWords)") }
        return try Self.calls(inPerfOutput: Files.text(output))
    }

    /// Reads the CSV format of perf-stat(1), whose lines begin with count, unit and event.
    static func calls(inPerfOutput text: String) throws(EngineError) -> [CostMetric: Int] {
        let lines = text.split(separator: "\n").map { $0.components(separatedBy: ",") }
        var counts: [CostMetric: Int] = [:]
        for (name, metric) in events {
            guard let fields = lines.first(where: { $0.count > 2 && $0[2] == name }),
                let count = Int(fields[0])
            else { throw EngineError("perf has not counted \(name)") }
            counts[metric, default: 0] += count
        }
        return counts
    }

    private static func switchesByThread(of servers: [Int32]) -> [String: Int] {
        var counts: [String: Int] = [:]
        for tasks in servers.map({ "/proc/\($0)/task" }) {
            for thread in (try? FileManager.default.contentsOfDirectory(atPath: tasks)) ?? [] {
                counts[thread] = switches(inStatus: Files.text("\(tasks)/\(thread)/status"))
            }
        }
        return counts
    }

    /// How often a thread has left a processor, by its own will or not; nil if it has ended.
    static func switches(inStatus text: String) -> Int? {
        let counts = text.split(separator: "\n").filter { $0.contains("voluntary_ctxt_switches:") }
            .compactMap { $0.split(separator: "\t").last.flatMap { Int($0) } }
        return counts.isEmpty ? nil : counts.reduce(0, +)
    }
}
