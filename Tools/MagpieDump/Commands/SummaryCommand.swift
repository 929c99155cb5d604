import ArgumentParser
import Platform

/// `magpie-dump PATH`
struct SummaryCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "summary",
        abstract: "Summarizes a data directory or one of its files, with a verdict.",
        discussion: Manual.page(
            """
            The word `summary` may be left out. A file is read in full. In a directory, it reads \
            only what a node reads at startup, and a sample of rows to estimate the dead bytes; \
            `db check` reads the rest.
            """,
            examples: "./data", "./data/tree/00000000000000ab.sst --json"))
    @Argument(help: "Data directories or files.", completion: .file()) var paths: [String]
    @OptionGroup var common: CommonOptions

    func run() throws {
        // The title already says whether the node runs.
        let report = Report(isJSON: common.json, sink: ProgressLine.print)
        try Places().reading(paths, report: report) { places in
            for path in paths { try Self.summarize(path, places, report) }
        }
        if report.problems > 0 { throw ExitCode(1) }
    }

    static func summarize(_ path: String, _ places: Places, _ report: Report) throws {
        guard try places.fileSystem.exists(path) else {
            throw UsageMistake(
                "'\(path)' is neither a command nor a file: see `magpie-dump --help`")
        }
        try places.expectAccess(path)
        let screen = Screen(report: report)
        if places.names(path) == nil {
            try FileSummary(path: path, places: places, screen: screen).write()
        } else if let data = places.dataDirectory(around: path) {
            DirectorySummary(data: data, places: places, screen: screen).write()
        } else {
            throw UsageMistake("\(path) is no data directory: it has no SUPERBLOCK, STORE or tree")
        }
    }
}
