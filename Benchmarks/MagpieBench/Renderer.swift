import Foundation

/// Hands results to `Benchmarks/report`, which compares, judges and draws them. That program is in
/// Python so that `Tools/bench draw` can make the manual's pages without a build.
struct Renderer {
    private let command: [String]

    /// Fails at once, and not after the measuring, if results could not be shown.
    init(json: Bool = false, html: String? = nil, plot: String? = nil) throws {
        let folder = URL(fileURLWithPath: Files.inCheckout("Benchmarks/report"))
        guard FileManager.default.fileExists(atPath: folder.path) else {
            throw UsageError("Benchmarks/report is missing; run this in a checkout of Magpie")
        }
        guard let python = PeerProgram.find("python3") else {
            throw UsageError("python3 is not on PATH; apt-get install python3")
        }
        let checkout = folder.deletingLastPathComponent().deletingLastPathComponent().path
        var command = ["PYTHONPATH=\(checkout)", "PYTHONUTF8=1", python, "-B", "-m"]
        command += ["Benchmarks.report"] + (json ? ["--json"] : [])
        for case (let option, let path?) in [("--html", html), ("--plot", plot)] {
            try Files.write("", to: path)
            command.append("\(option)=\(path)")
        }
        self.command = command
    }

    /// Prints a report whose data was in `directory`, and writes its page and plot.
    func show(_ report: Report, measuredIn directory: String) throws {
        report.noteMachine(directory)
        let lines = try report.jsonLines()
        do {
            try Files.write(lines, to: Self.temporary + ".jsonl")
            defer { Files.remove(Self.temporary + ".jsonl") }
            try run(report.suite, Self.temporary + ".jsonl")
        } catch {
            // The measuring may have taken hours.
            Terminal.out(String(lines.dropLast()))
            throw EngineError("the results are printed as JSON, since drawing failed: \(error)")
        }
    }

    /// Prints what the renderer makes of a file or folder.
    func run(_ subject: String, _ path: String) throws {
        let (log, pipe) = (Self.temporary + ".log", Pipe())
        defer { Files.remove(log) }
        let process = try ChildProcess(
            "/usr/bin/env", command + ["--", subject, path], log: log, pipe: pipe)
        let text = pipe.fileHandleForReading.readDataToEndOfFile()
        guard process.wait() == 0 else { throw UsageError(String(process.lastWords)) }
        Terminal.out(String(decoding: text.dropLast(), as: UTF8.self))
    }

    private static let temporary: String = NSTemporaryDirectory() + "magpie-report-\(UUID())"
}
