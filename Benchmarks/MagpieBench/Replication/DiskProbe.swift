import ArgumentParser
import Foundation

/// How many syncs a second this disk gives to several processes at once: the bound of every engine
/// that syncs. Each appends 300 bytes to a file that was filled before, then fdatasync.
enum DiskProbe {
    /// Syncs a second of each of `count` processes that run at the same time.
    static func perform(processes count: Int, directory: String, seconds: Double) throws -> [Double]
    {
        let running = try (0..<count).map { number in
            let file = "\(directory)/probe-\(number)-of-\(count)"
            let arguments = ["disk-probe", "--file", file, "--seconds", "\(seconds)"]
            return try ChildProcess(Files.program.path, arguments, log: file + ".log")
        }
        return try running.map { process in
            guard process.wait() == 0, let rate = Double(process.lastWords) else {
                throw EngineError("the disk probe failed in \(directory): \(process.lastWords)")
            }
            return rate
        }
    }
}

/// What `replication` starts three times at once, to see what the disk gives.
struct DiskProbeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "disk-probe", abstract: "Sync one file as fast as the disk allows.",
        shouldDisplay: false)

    @Option(help: "The file; overwritten.")
    var file: String

    @Option(help: "How long.")
    var seconds: Double

    func run() throws {
        let measurement = try BareDisk.perform(file: file, fileBytes: 8 << 20, seconds: seconds)
        Terminal.out("\(measurement.rate)")
    }
}
