import Foundation

/// Counts what one process executes, with valgrind's callgrind.
final class Callgrind {
    static let advice = "apt-get install valgrind"

    private let directory: String
    private var dumpCount = 0

    /// Its pipes and profiles go into `directory`.
    init(in directory: String) { self.directory = directory }

    static func requireInstalled() throws(UsageError) {
        for name in ["valgrind", "vgdb"] where PeerProgram.find(name) == nil {
            throw UsageError("\(name) is not installed; \(advice)")
        }
    }

    /// The words before a program's own. The program runs uncounted until ``begin(in:)``.
    var launcher: [String] {
        [
            "valgrind", "--quiet", "--tool=callgrind", "--instr-atstart=no",
            "--compress-strings=no", "--compress-pos=no", "--vgdb-prefix=\(directory)/vgdb",
            "--callgrind-out-file=\(directory)/profile",
        ]
    }

    /// The file of the last sample.
    var lastProfile: String { "\(directory)/profile.\(dumpCount)" }

    /// Makes the process countable, and several times slower.
    func begin(in process: Int32) throws { try tell(process, "instrumentation", "on") }

    /// Counts the process for as long as `work` takes.
    func sample(_ process: Int32, during work: () throws -> Void) throws -> CostSample {
        try tell(process, "zero")
        let start = Meter.now()
        try work()
        let seconds = Double(Meter.now() - start) / 1e9
        try tell(process, "dump")
        dumpCount += 1
        let counts = try CallgrindCounts(profile: Files.text(lastProfile))
        return CostSample(counts: counts, seconds: seconds)
    }

    private func tell(_ process: Int32, _ words: String...) throws {
        _ = try ChildProcess.output(
            "/usr/bin/env",
            ["vgdb", "--vgdb-prefix=\(directory)/vgdb", "--pid=\(process)"] + words,
            log: directory + "/vgdb.log")
    }
}
