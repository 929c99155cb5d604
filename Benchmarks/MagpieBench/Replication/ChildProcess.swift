import Foundation
import Glibc
import Platform

/// A child process: a server, a search driver or a probe.
final class ChildProcess {
    private let process = Process()
    private let log: String

    /// Starts it. It writes to `log`, except that standard output goes to `pipe` if there is one.
    init(_ path: String, _ arguments: [String], log: String, pipe: Pipe? = nil) throws {
        self.log = log
        guard FileManager.default.createFile(atPath: log, contents: nil),
            let output = FileHandle(forWritingAtPath: log)
        else { throw EngineError("\(log) cannot be written") }
        process.executableURL = URL(fileURLWithPath: path)
        process.arguments = arguments
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = output
        if let pipe { process.standardOutput = pipe }
        process.standardError = output
        try process.run()
    }

    /// Starts a server that gets SIGTERM when this program ends: a child has a process group of
    /// its own, which Ctrl-C does not reach.
    static func server(_ path: String, _ arguments: [String], log: String) throws -> ChildProcess {
        guard let setpriv = PeerProgram.find("setpriv") else {
            return try ChildProcess(path, arguments, log: log)
        }
        return try ChildProcess(setpriv, ["--pdeathsig", "TERM", path] + arguments, log: log)
    }

    /// Runs a program to its end and returns its standard output.
    static func output(_ path: String, _ arguments: [String], log: String) throws -> Data {
        let pipe = Pipe()
        let process = try ChildProcess(path, arguments, log: log, pipe: pipe)
        let output = pipe.fileHandleForReading.readDataToEndOfFile()
        guard process.wait() == 0 else { throw EngineError("\(path): \(process.lastWords)") }
        return output
    }

    var identifier: Int32 { process.processIdentifier }
    var isRunning: Bool { process.isRunning }

    /// Waits for its end, and returns its exit code.
    @discardableResult
    func wait() -> Int32 {
        if process.isRunning { process.waitUntilExit() }
        return process.terminationStatus
    }

    /// The last line that it said.
    var lastWords: Substring { Files.lines(log).last ?? "it said nothing" }

    /// Whether a line of its log starts with a word.
    func hasSaid(_ word: String) -> Bool {
        Files.lines(log).contains { $0.prefix { $0 != " " } == word }
    }

    /// SIGTERM, and SIGKILL when that does not help within 20 seconds.
    func stop() {
        guard process.isRunning else { return }
        process.terminate()
        for _ in 0..<400 where process.isRunning { Pause.milliseconds(50) }
        kill()
    }

    /// Sends a signal that ends it, if it still runs; returns when it has ended.
    func kill(_ signal: Int32 = SIGKILL) {
        if process.isRunning { Glibc.kill(identifier, signal) }
        wait()
    }
}

/// Waiting, on the command's own thread.
enum Pause {
    static func milliseconds(_ count: Int) { _ = Latch(1).wait(.milliseconds(count)) }

    static func seconds(_ count: Double) { _ = Latch(1).wait(.milliseconds(Int64(count * 1_000))) }

    /// Asks until `condition` holds; false after `seconds`.
    static func until(_ seconds: Int, everyMs: Int = 50, _ condition: () throws -> Bool) rethrows
        -> Bool
    {
        let end = Meter.now() &+ UInt64(seconds) * 1_000_000_000
        while Meter.now() < end {
            if try condition() { return true }
            milliseconds(everyMs)
        }
        return false
    }
}

/// What a cluster's processes and the disk have used so far.
struct ServerMeter {
    /// Seconds of processor of all servers, with children that ended.
    var cpuSeconds = 0.0
    /// Seconds of processor of this process: the load generator.
    let clientCPUSeconds = Meter.cpuSeconds()
    /// Bytes and flushes that the device took, from the whole machine.
    let device: (bytes: UInt64, flushes: UInt64)
    var residentBytes: UInt64 = 0
    /// Seconds of processor of the whole machine.
    let machineCPUSeconds = Self.machineCPUSeconds

    init(servers: [Int32], directory: String) {
        for server in servers {
            cpuSeconds += Self.cpuSeconds(of: server)
            residentBytes += Self.residentBytes(of: server)
        }
        device = Meter.deviceCounters(Meter.deviceFile(directory))
    }

    /// Seconds of processor of everybody but the servers and this process.
    var othersCPUSeconds: Double { machineCPUSeconds - cpuSeconds - clientCPUSeconds }

    /// What is left to do of starting and signing in must not count for the first measurement.
    static func waitUntilQuiet(over seconds: Double = 1.5, _ meter: () -> ServerMeter) {
        _ = Pause.until(40) {
            let before = meter().cpuSeconds
            Pause.seconds(seconds)
            return meter().cpuSeconds - before < 0.1
        }
    }

    /// A process and all its descendants.
    static func tree(of root: Int32) -> [Int32] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        let children = Dictionary(grouping: names.compactMap { Int32($0) }) { process in
            status(of: process).dropFirst().first.flatMap { Int32($0) } ?? 0
        }
        func below(_ parent: Int32) -> [Int32] {
            [parent] + (children[parent] ?? []).flatMap(below)
        }
        return below(root)
    }

    /// The fields of proc(5) from the third on: the state, the parent and so on.
    private static func status(of process: Int32) -> ArraySlice<Substring> {
        let text = Files.text("/proc/\(process)/stat")
        // What follows the name, which may hold blanks.
        guard let end = text.lastIndex(of: ")") else { return [] }
        return text[end...].split(separator: " ").dropFirst()
    }

    static func isSuspended(_ process: Int32) -> Bool { status(of: process).first == "T" }

    static func cpuSeconds(of process: Int32) -> Double {
        // utime, stime, cutime and cstime are fields 14 to 17.
        let fields = status(of: process).dropFirst(11).prefix(4)
        return fields.compactMap { Double($0) }.reduce(0, +) / Double(sysconf(Int32(_SC_CLK_TCK)))
    }

    private static var machineCPUSeconds: Double {
        let line = Files.lines("/proc/stat").first ?? ""
        // proc(5): user, nice, system, idle, iowait, irq, softirq, steal.
        let ticks = line.split(separator: " ").dropFirst().prefix(8).compactMap { Double($0) }
        guard ticks.count == 8 else { return 0 }
        let busy = ticks.reduce(0, +) - ticks[3] - ticks[4]
        return busy / Double(sysconf(Int32(_SC_CLK_TCK)))
    }

    private static func residentBytes(of process: Int32) -> UInt64 {
        let pages = Files.text("/proc/\(process)/statm").split(separator: " ").dropFirst().first
        return (pages.flatMap { UInt64($0) } ?? 0) * UInt64(sysconf(Int32(_SC_PAGESIZE)))
    }

    /// The load average of the last minute.
    static var loadAverage: Double {
        Files.text("/proc/loadavg").split(separator: " ").first.flatMap { Double($0) } ?? 0
    }
}
