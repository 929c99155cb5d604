import ArgumentParser
import Foundation
import Presence

/// `magpie-bench presence`: the presence store beside Valkey.
struct PresenceCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "presence",
        abstract: "Measure the presence store beside Valkey.",
        discussion: """
            Each store takes all users, then refreshes and look-ups of drawn ones. Then a tenth of \
            the users fall due within one second. Magpie's store lives in the server's process, so \
            it is called directly; Valkey gets pipelines, and only its own processor time counts.

            The peer is valkey-server or redis-server from PATH. Tools/bench presence installs it.

            Examples:
              magpie-bench presence --scale quick
              magpie-bench presence --json > presence.jsonl
              magpie-bench presence --users 100000 3000000 --runs 5
            """)

    enum Size: String, ExpressibleByArgument, CaseIterable { case quick, full }

    @Option(
        help: """
            quick: one run with a million users, about 30 seconds; full: three runs with 1 and 10 \
            million, about 6 minutes and 1 GB of memory.
            """)
    var scale = Size.full

    @Option(parsing: .upToNextOption, help: "Numbers of users, instead of the scale's.")
    var users: [Int] = []

    @Option(help: "Interleaved runs, instead of the scale's; figures are their medians.")
    var runs: Int?

    @Flag(help: "One JSON object per result and line instead of tables; goals follow.")
    var json = false

    func validate() throws {
        let most = PresenceLimits().users
        guard users.allSatisfy((10_000...most).contains) else {
            throw ValidationError("--users: from 10000 to \(most), which is all that a node holds")
        }
        guard (1...100).contains(runs ?? 1) else { throw ValidationError("--runs: from 1 to 100") }
    }

    private static let patienceMs: UInt64 = 10_000

    private var runCount: Int { runs ?? (scale == .quick ? 1 : 3) }

    private var sizes: [Int] {
        if !users.isEmpty { return users.distinct }
        return scale == .quick ? [1_000_000] : [1_000_000, 10_000_000]
    }

    func run() throws {
        let (renderer, report) = (try Renderer(json: json), Report("presence"))
        // The path of a Unix socket must be short, and nothing here needs a disk.
        let directory = try Files.makeScratchDirectory(in: "/tmp")
        defer { Files.remove(directory) }
        let program = PeerProgram.find("valkey-server") ?? PeerProgram.find("redis-server")
        let peer = program.map { Peer(program: $0, directory: directory) }
        report.describe(
            "magpie", version: "Magpie \(Versions.magpie)", settings: MagpiePresence.settings)
        if let peer {
            report.describe(peer.name, version: peer.version, settings: ValkeyPresence.settings)
            report.note("A peer's lag of \(Self.patienceMs) ms stands for a longer one.")
        } else {
            report.note("Missing: Valkey. Run Tools/bench presence, or put valkey-server on PATH.")
        }
        report.note("Rounds: \(runCount).")
        try measure(beside: peer, in: directory, report: report)
        try renderer.show(report, measuredIn: directory)
    }

    private struct Peer {
        let program: String
        let version: String
        var name: String { version.hasPrefix("Redis") ? "redis" : "valkey" }

        init(program: String, directory: String) {
            self.program = program
            version = PeerProgram.version(program, log: directory + "/version")
        }
    }

    private func measure(beside peer: Peer?, in directory: String, report: Report) throws {
        // A run takes about as long for its waits as for five million users.
        let progress = Progress(
            weights: sizes.flatMap { Array(repeating: Double($0) + 5e6, count: runCount) })
        defer { progress.end() }
        for users in sizes {
            let run = PresenceRun(
                users: users, operations: min(2 * users, 2_000_000), patienceMs: Self.patienceMs)
            let workload = "\(users.grouped) users"
            for number in 1...runCount {
                progress.step("magpie, \(workload), run \(number)")
                report.add(workload, "magpie", try run.measure(MagpiePresence()))
                guard let peer else { continue }
                progress.note("\(peer.name), \(workload), run \(number)")
                let store = try ValkeyPresence(program: peer.program, directory: directory)
                report.add(workload, peer.name, try run.measure(store))
            }
        }
    }
}
