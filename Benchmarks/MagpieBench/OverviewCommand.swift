import ArgumentParser

/// `magpie-bench overview`: draws the saved results of the four stores.
struct OverviewCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "overview",
        abstract: "Draw the saved results of the four stores as a page, a plot and a table.",
        discussion: """
            Reads storage.jsonl, search.jsonl, presence.jsonl and blobs.jsonl, which are what \
            those commands print with --json, at any scale. Writes overview.html, overview.svg and \
            overview.md beside them, and prints the tables. A store without a file is named as not \
            measured. Tools/bench all measures all four and then runs this command.

            Example:
              magpie-bench presence --json > results/presence.jsonl
              magpie-bench overview results
            """)

    @Argument(help: "The folder with the results.")
    var folder: String

    func run() throws {
        try Renderer().run("overview", folder)
        Terminal.error(
            "Wrote \(folder)/overview.html, with overview.svg and overview.md beside it.")
    }
}
