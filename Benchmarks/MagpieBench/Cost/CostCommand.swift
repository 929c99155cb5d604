import ArgumentParser

/// `magpie-bench cost`: what one message costs one node or three, in counts instead of times.
struct CostCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cost",
        abstract: "Count the instructions, system calls and thread switches of one message.",
        discussion: """
            Sends messages to people who are online, alone and in batches of \
            \(CostLoad.batch.messagesPerStep). One node gets 300 random bytes, in protobuf and in \
            JSON. Three nodes get the texts of --corpus, in protobuf. Each runs twice: under \
            valgrind's callgrind for instructions and allocations, and at full speed for system \
            calls, thread switches and syncs. It counts all threads of all nodes, with the work \
            that follows later, and subtracts what they use when idle. Each program takes about \
            four minutes. Prints tables in Markdown.

            Needed: the program magpie (built beside this one), a C compiler, and valgrind:
              \(Callgrind.advice)
            Only root can count system calls and syncs, with perf:
              apt-get install linux-perf

            Examples:
              magpie-bench cost
              magpie-bench cost --nodes 3 --baseline "$(Tools/build-released 69bca017)"
              magpie-bench cost --nodes 3 --shards 1 --only lone --no-valgrind
              magpie-bench cost --nodes 1 --only lone --encoding json --profiles ./profiles
              callgrind_annotate profiles/1-lone-json.callgrind | swift demangle
            """)

    @Option(
        name: [.customLong("against"), .long],
        help: ArgumentHelp(
            "An older magpie or its folder, for ratios and goals. Further ones are only counted.",
            valueName: "PATH"))
    var baseline: [String] = []

    @Option(help: "Count only 1 node, or only 3.")
    var nodes: Int?

    @Option(help: "Data shards of the three nodes, numbers after commas.")
    var shards: String = "1,16"

    @Option(help: "Count only lone messages, or only batches.")
    var only: CostLoad?

    @Option(help: "Count only one encoding on one node.")
    var encoding: CostEncoding?

    @Flag(help: "Leave out instructions and allocations, which take most of the time.")
    var noValgrind: Bool = false

    @Option(
        help: ArgumentHelp(
            "JSON lines with a key \"text\"; otherwise the words are made up.", valueName: "FILE"))
    var corpus: String?

    @Option(
        help: ArgumentHelp(
            "Keep callgrind's profiles there, numbered by program.", valueName: "DIR"))
    var profiles: String?

    @OptionGroup var servers: ServerOptions

    private var loads: [CostLoad] { only.map { [$0] } ?? CostLoad.allCases }
    private var encodings: [CostEncoding] { encoding.map { [$0] } ?? CostEncoding.allCases }

    func validate() throws {
        try validating { _ = try setups() }
        if noValgrind, profiles != nil {
            throw ValidationError("--profiles needs valgrind; leave out --no-valgrind")
        }
    }

    private func setups() throws -> [CostSetup] {
        let clusters = try ServerOptions.shardCounts(shards).map { CostSetup.cluster(shards: $0) }
        let chosen = ([.single] + clusters).filter { $0.nodes == nodes ?? $0.nodes }
        guard !chosen.isEmpty else { throw UsageError("--nodes: 1 or 3") }
        return chosen
    }

    func run() throws {
        let (programs, setups) = (
            try [servers.program()] + baseline.map(Self.program), try setups()
        )
        if !noValgrind { try Callgrind.requireInstalled() }
        if let profiles, (try? Files.makeDirectory(profiles)) == nil {
            throw UsageError("--profiles: cannot create the directory \(profiles)")
        }
        let bodies = try MessageBodies(corpus: corpus, seed: 1)
        try servers.measure("cost") { root, report in
            if nodes != 1 { report.note("Texts of three nodes: \(bodies.source).") }
            let obstacle = KernelCounter.obstacle(log: root + "/perf.log")
            if let obstacle { report.note("System calls and syncs are not counted: \(obstacle).") }
            let weights: [Double] = noValgrind ? [1] : [1, 4]
            let progress = Progress(
                weights: (0..<setups.count * programs.count).flatMap { _ in weights })
            defer { progress.end() }
            let shared = Shared(
                root: root, bodies: bodies, hasPerf: obstacle == nil, report: report,
                progress: progress)
            for setup in setups {
                for (number, program) in zip(1..., programs) {
                    try count(program, number: number, setup, shared)
                }
            }
        }
    }

    /// What the counts of all programs and setups have in common.
    private struct Shared {
        let root: String
        let bodies: MessageBodies
        let hasPerf: Bool
        let report: Report
        let progress: Progress
    }

    /// Runs a program with each counter. Programs are numbered from 1.
    private func count(_ program: String, number: Int, _ setup: CostSetup, _ shared: Shared) throws
    {
        let engine = [1: "magpie", 2: "baseline"][number] ?? "program \(number)"
        let version = PeerProgram.version(program, log: shared.root + "/version.log")
        shared.report.describe(engine, version: version, settings: program)
        let encodings = setup.encodings(of: encodings)
        var figures: [String: [Figure]] = [:]
        for isSlowed in noValgrind ? [false] : [false, true] {
            let what = "\(engine), \(setup.title)\(isSlowed ? ", under valgrind" : "")"
            shared.progress.step(what)
            let directory = try Files.makeDirectory(shared.root + "/nodes")
            defer { Files.remove(directory) }
            let counter: any CostCounter =
                isSlowed
                ? try Callgrind(in: directory, keptPrefix: profiles.map { "\($0)/\(number)-" })
                : KernelCounter(in: directory, hasPerf: shared.hasPerf)
            let run = try CostRun(
                program, setup, counter, directory: directory, port: servers.port,
                text: Self.texts(of: setup, shared.bodies))
            let counted = try run.perform(loads, encodings) {
                shared.progress.note("\(what): \($0)")
            }
            // Instructions come first in the results.
            figures.merge(counted) { $1 + $0 }
        }
        for encoding in encodings {
            for workload in loads.map({ setup.workload($0, encoding) }) {
                shared.report.add(workload, engine, figures[workload] ?? [])
            }
        }
    }

    private static func texts(of setup: CostSetup, _ bodies: MessageBodies)
        -> @Sendable (UInt64) -> String
    {
        if setup == .single { return { String(decoding: Bodies.body($0), as: UTF8.self) } }
        return { String(decoding: bodies.body($0), as: UTF8.self) }
    }

    private static func program(_ path: String) throws -> String {
        guard let program = [path, path + "/magpie"].first(where: Files.isProgram) else {
            throw UsageError(
                "--baseline: \(path) is no program; Tools/build-released COMMIT builds a release")
        }
        return program
    }
}

extension CostLoad: ExpressibleByArgument {}
extension CostEncoding: ExpressibleByArgument {}
