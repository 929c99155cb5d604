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

    private var runCount: Int { runs ?? (scale == .quick ? 1 : 3) }

    private var sizes: [Int] {
        if !users.isEmpty { return users.distinct }
        return scale == .quick ? [1_000_000] : [1_000_000, 10_000_000]
    }

    func run() throws {
        // The path of a Unix socket must be short, and nothing here needs a disk.
        let directory = try Files.makeScratchDirectory(in: "/tmp")
        defer { Files.remove(directory) }
        let program = PeerProgram.find("valkey-server") ?? PeerProgram.find("redis-server")
        let peer = program.map { Peer(program: $0, directory: directory) }
        let setting = [
            "magpie: Magpie \(Versions.magpie); \(MagpiePresence.settings).",
            peer.map { "\($0.name): \($0.version); \(ValkeyPresence.settings)." }
                ?? "Missing: Valkey. Run Tools/bench presence, or put valkey-server on PATH.",
            "Runs: \(runCount).",
            "\(Meter.processor), kernel \(Meter.kernel), load average \(ServerMeter.loadAverage) "
                + "before, magpie-bench \(Versions.bench).",
        ]
        let report = PresenceReport(results: try measure(beside: peer, in: directory))
        let objects: [any Encodable] = [SettingLine(lines: setting)] + report.results + report.goals
        let lines =
            json
            ? try objects.map { try JSONLine.of($0) } : report.sections.flatMap(\.lines) + setting
        for line in lines { Terminal.out(line) }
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

    private func measure(beside peer: Peer?, in directory: String) throws -> [PresenceResult] {
        // A run takes about as long for its waits as for five million users.
        let progress = Progress(
            weights: sizes.flatMap { Array(repeating: Double($0) + 5e6, count: runCount) })
        defer { progress.end() }
        return try sizes.flatMap { users in
            let run = PresenceRun(
                users: users, operations: min(2 * users, 2_000_000), patienceMs: 10_000)
            var samples: [String: [[PresenceMeasure: Double]]] = [:]
            for number in 1...runCount {
                let what = "\(ResultTable.number(Double(users))) users, run \(number)"
                progress.step("magpie, \(what)")
                samples["magpie", default: []].append(try run.measure(MagpiePresence()))
                guard let peer else { continue }
                progress.note("\(peer.name), \(what)")
                let store = try ValkeyPresence(program: peer.program, directory: directory)
                samples[peer.name, default: []].append(try run.measure(store))
            }
            return PresenceMeasure.allCases.flatMap { measure in
                samples.sorted { $0.key < $1.key }.compactMap { engine, samples in
                    let values = samples.compactMap { $0[measure] }
                    return values.isEmpty
                        ? nil : PresenceResult(measure, of: engine, in: run, values)
                }
            }
        }
    }
}
