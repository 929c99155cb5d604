import Foundation

/// Counts what processes execute, with valgrind's callgrind.
final class Callgrind: CostCounter {
    static let advice = "apt-get install valgrind"

    let clock: HeldClock?
    /// The nodes run uncounted until ``begin(in:)``.
    let wrapper: [String]
    private let directory: String
    private let keptPrefix: String?
    private var dumpCount = 0

    /// Its pipes and profiles go into `directory`. Copies of the profiles of named samples get
    /// paths that begin with `keptPrefix`.
    init(in directory: String, keptPrefix: String?) throws {
        self.directory = directory
        self.keptPrefix = keptPrefix
        let clock = try HeldClock(in: directory)
        self.clock = clock
        let valgrind = [
            "valgrind", "--quiet", "--tool=callgrind", "--instr-atstart=no",
            "--compress-strings=no", "--compress-pos=no", "--vgdb-prefix=\(directory)/vgdb",
            "--callgrind-out-file=\(directory)/profile.%p",
        ]
        wrapper = ["/usr/bin/env", "SWIFT_DETERMINISTIC_HASHING=1"] + clock.environment + valgrind
    }

    static func requireInstalled() throws(UsageError) {
        for name in ["valgrind", "vgdb"] where PeerProgram.find(name) == nil {
            throw UsageError("\(name) is not installed; \(advice)")
        }
    }

    /// Holds the clock first: the processes become several times slower, and would miss heartbeats.
    func begin(in servers: [Int32]) throws {
        try clock?.hold()
        for server in servers { try tell(server, "instrumentation", "on") }
    }

    func sample(_ servers: [Int32], named name: String?, during work: () throws -> Void) throws
        -> CostSample
    {
        for server in servers { try tell(server, "zero") }
        let start = Meter.now()
        try work()
        let seconds = Double(Meter.now() - start) / 1e9
        for server in servers { try tell(server, "dump") }
        dumpCount += 1
        var counts: [CostMetric: Int] = [:]
        for (index, server) in servers.enumerated() {
            let profile = Files.text("\(directory)/profile.\(server).\(dumpCount)")
            let own = try CallgrindCounts(profile: profile)
            counts[.instructions, default: 0] += own.instructions
            counts[.allocations, default: 0] += own.allocations
            guard let keptPrefix, let name else { continue }
            let node = servers.count == 1 ? "" : "-node-\(index + 1)"
            try Files.write(profile, to: "\(keptPrefix)\(name)\(node).callgrind")
        }
        return CostSample(counts: counts, seconds: seconds)
    }

    private func tell(_ process: Int32, _ words: String...) throws {
        _ = try ChildProcess.output(
            "/usr/bin/env",
            ["vgdb", "--vgdb-prefix=\(directory)/vgdb", "--pid=\(process)"] + words,
            log: directory + "/vgdb.log")
    }
}
