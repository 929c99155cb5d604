import ArgumentParser

/// `magpie-dump report`
struct ReportCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "report", abstract: "Writes a web page about a data directory.",
        discussion: Manual.page(
            """
            The page needs no network. It shows levels and key ranges, the tree's shape over time, \
            space by store and by conversation or prefix, dead bytes, compression, and the blocks \
            of each table. It contains no messages; titles, names and the library's keys appear \
            only with --text. The command reads all tables; damage is marked on the page.
            """,
            examples: "report ./data --out report.html", "report ./data --out report.html --text"))
    @Argument(help: "A data directory.", completion: .directory) var path: String
    @Option(help: "Write the page to this new file.", completion: .file()) var out: String
    @OptionGroup var common: CommonOptions

    func run() throws {
        try common.inspectTrees([path]) {
            try ReportPage($0).write($1, to: out, judgesDirectory: true)
        }
    }
}
