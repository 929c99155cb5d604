import ArgumentParser
import Foundation

/// `magpie-bench width`: what every route, frame and command costs, and how that grows.
struct WidthCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "width",
        abstract: "Time every route, frame and command, at a usual size and at ten times that.",
        discussion: """
            Fills one node of Magpie, and takes it through the rows of \(WidthTable.path). A \
            figure is the processor time of the server, and of the command if there is one. A \
            round takes about four minutes. If a call is refused, the run prints the other rows \
            and fails.

            Examples:
              magpie-bench width
              magpie-bench width --only 'search|inbox' --runs 3 --json
              magpie-bench width --baseline "$(Tools/build-released 69bca017 magpie magpie-dump)"
              magpie-bench width --list
            """)

    @Option(help: ArgumentHelp("Time only the rows whose names match.", valueName: "REGEX"))
    var only: String?

    @Option(help: "Multiples of the usual size, from 1 to 10, ascending, after commas.")
    var scales: String = "1,10"

    @Option(help: "Rounds. In each, all scales and both sets of programs take turns.")
    var runs: Int = 1

    @Option(
        help: ArgumentHelp(
            "The folder with magpie and magpie-dump; otherwise that of --magpie.", valueName: "DIR")
    )
    var programs: String?

    @Option(
        help: ArgumentHelp(
            "Older programs to compare with. The rows that they refuse are left out, and named.",
            valueName: "DIR"))
    var baseline: String?

    @Option(
        help: ArgumentHelp(
            "JSON lines with a key \"text\"; otherwise the words are made up.", valueName: "FILE"))
    var corpus: String?

    @Flag(help: "Only list the rows, and what has none. Fails if something lacks a reason too.")
    var list: Bool = false

    @OptionGroup var servers: ServerOptions

    func validate() throws {
        try ServerOptions.check(runs, in: 1...100, "--runs")
        try validating { _ = (try sizes(), try filter()) }
    }

    /// Beyond ten, the group would be too large for its members to get each other's marks.
    private func sizes() throws -> [Int] {
        try ServerOptions.numbers(scales, in: 1...10, "--scales").distinct.sorted()
    }

    private func filter() throws -> (String) -> Bool {
        guard let only else { return { _ in true } }
        guard let pattern = try? Regex(only) else {
            throw UsageError("--only: \"\(only)\" is no regular expression")
        }
        return { $0.contains(pattern) }
    }

    private func folder(_ given: String?, _ option: String) throws -> String {
        let folder =
            try given ?? URL(fileURLWithPath: servers.program()).deletingLastPathComponent().path
        for name in ["magpie", "magpie-dump"] where !Files.isProgram("\(folder)/\(name)") {
            throw UsageError(
                "\(folder) has no \(name); run `Tools/build \(name)`, or give a folder to \(option)"
            )
        }
        return URL(fileURLWithPath: folder).path
    }

    func run() throws {
        var engines = [(name: "magpie", folder: try folder(programs, "--programs"))]
        if baseline != nil { engines.append(("baseline", try folder(baseline, "--baseline"))) }
        let (table, surface) = try table(of: engines[0].folder)
        var gaps = table.gaps
        if list {
            gaps += Set(table.reasons.keys).subtracting(surface.all).sorted().map {
                "\($0) has a reason, but does not exist"
            }
        }
        guard gaps.isEmpty else {
            throw EngineError("mend \(WidthTable.path):\n" + gaps.joined(separator: "\n"))
        }
        let titles = table.titles.filter(try filter())
        guard !titles.isEmpty else { throw UsageError("--only matches no row; --list names all") }
        guard list else { return try measure(table, titles, engines) }
        let reasons = table.reasons.map { "not timed: \($0): \($1)" }.sorted()
        Terminal.out((titles + (only == nil ? reasons : [])).joined(separator: "\n"))
    }

    private func table(of folder: String) throws -> (WidthTable, WidthSurface) {
        let text = String(
            decoding: try Files.read(Files.inCheckout(WidthTable.path)), as: UTF8.self)
        let scratch = try Files.makeScratchDirectory(in: servers.directory)
        let programs = try WidthPrograms(in: folder, scratch: scratch, port: servers.port)
        let client = WidthClient(port: servers.port)
        defer {
            client.close()
            programs.stop(byKill: true)
            Files.remove(scratch)
        }
        try programs.start()
        let surface = try WidthSurface(client, programs: folder, log: scratch + "/help.log")
        return (try WidthTable(text, surface), surface)
    }

    private func measure(
        _ table: WidthTable, _ titles: [String], _ engines: [(name: String, folder: String)]
    ) throws {
        let (scales, bodies) = (try sizes(), try MessageBodies(corpus: corpus, seed: 1))
        // Most rows take as long at any scale.
        let weights = scales.flatMap { scale in engines.map { _ in Double(4 + scale) } }
        let progress = Progress(weights: (0..<runs).flatMap { _ in weights })
        try servers.measure("width") { root, report in
            defer { progress.end() }
            report.note("Texts: \(bodies.source).")
            for (name, folder) in engines {
                let version = PeerProgram.version(folder + "/magpie", log: root + "/version.log")
                report.describe(name, version: version)
            }
            var failures: [String] = []
            for round in 1...runs {
                var costs: [String: [Int: [String: WidthRun.Cost]]] = [:]
                for scale in scales {
                    for (name, folder) in round % 2 == 1 ? engines : engines.reversed() {
                        let what = "round \(round), \(name) at scale \(scale)"
                        progress.step(what)
                        let programs = try WidthPrograms(
                            in: folder, scratch: root + "/node", port: servers.port)
                        defer { Files.remove(programs.scratch) }
                        let run = WidthRun(
                            programs, port: servers.port, scale: scale, bodies: bodies)
                        do {
                            try run.perform(table, wanted: Set(titles).contains) {
                                progress.note("\(what): \($0)")
                            }
                        } catch {
                            failures.append("\(what): \(error)")
                        }
                        if name == "baseline" {
                            for refusal in run.refusals {
                                report.note("Left out of the baseline: \(refusal.prefix(160))")
                            }
                        } else if !run.refusals.isEmpty {
                            failures += ["\(what), these rows were refused:"] + run.refusals
                        }
                        costs[name, default: [:]][scale] = run.costs
                    }
                }
                for title in titles {
                    for (name, _) in engines {
                        let found = scales.map { ($0, costs[name]?[$0]?[title]) }
                        report.add(title, name, Self.figures(found))
                    }
                }
            }
            guard failures.isEmpty else { throw EngineError(failures.joined(separator: "\n")) }
        }
    }

    /// A row's figures at each scale, and their growth from the first scale to the last.
    static func figures(_ costs: [(scale: Int, cost: WidthRun.Cost?)]) -> [Figure] {
        let sized = costs.flatMap { scale, cost in
            [
                Figure("time at scale \(scale)", "µs", cost?.microseconds),
                Figure("bytes at scale \(scale)", "", cost?.bytes),
            ]
        }
        guard costs.count > 1, let first = costs.first?.cost, let last = costs.last?.cost else {
            return sized
        }
        let growth = last.microseconds / first.microseconds
        let allowed = max(1, last.bytes / max(first.bytes, 1))
        return sized + [
            Figure("growth", "×", growth), Figure("growth beyond bytes", "×", growth / allowed),
        ]
    }
}
