import ArgumentParser

/// `magpie-bench cost`: the instructions and allocations of one message.
struct CostCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cost",
        abstract: "Count the instructions and allocations that one message costs a server.",
        discussion: """
            Runs one node under valgrind's callgrind, and sends messages of 300 bytes to people \
            who are online: alone and in batches of \(CostLoad.batch.messagesPerStep), in protobuf \
            and in JSON. It counts all threads, with the work that follows later, and subtracts \
            what the node uses when idle. The counts hardly depend on what else the machine does. \
            Each program takes about two minutes. Prints tables in Markdown.

            Needed: the program magpie (built beside this one), a C compiler, and valgrind:
              \(Callgrind.advice)

            Examples:
              magpie-bench cost
              magpie-bench cost --against "$(Tools/build-released 69bca017)/magpie"
              magpie-bench cost --only lone --encoding json --profiles ./profiles
              callgrind_annotate profiles/1-lone-json.callgrind | swift demangle
            """)

    @Option(
        help: ArgumentHelp(
            "Another magpie to count, for ratios. May be repeated.", valueName: "PATH"))
    var against: [String] = []

    @Option(help: "Count only lone messages, or only batches.")
    var only: CostLoad?

    @Option(help: "Count only one encoding.")
    var encoding: CostEncoding?

    @Option(
        help: ArgumentHelp(
            "Keep callgrind's profiles there, numbered by program.", valueName: "DIR"))
    var profiles: String?

    @OptionGroup var servers: ServerOptions

    var loads: [CostLoad] { only.map { [$0] } ?? CostLoad.allCases }
    var encodings: [CostEncoding] { encoding.map { [$0] } ?? CostEncoding.allCases }

    func run() throws {
        let programs = try [servers.program()] + against.map(Self.program)
        try Callgrind.requireInstalled()
        if let profiles, (try? Files.makeDirectory(profiles)) == nil {
            throw UsageError("--profiles: cannot create the directory \(profiles)")
        }
        try servers.measure("cost") { root, report in
            let progress = Progress(steps: programs.count * CostRun.steps(of: self))
            defer { progress.end() }
            for (index, program) in programs.enumerated() {
                try CostRun(program, number: index + 1, self, in: root, progress).perform(report)
            }
        }
    }

    private static func program(_ path: String) throws -> String {
        guard Files.isProgram(path) else {
            throw UsageError(
                "--against: \(path) is no program; Tools/build-released COMMIT builds a release")
        }
        return path
    }
}

extension CostLoad: ExpressibleByArgument {}
extension CostEncoding: ExpressibleByArgument {}
