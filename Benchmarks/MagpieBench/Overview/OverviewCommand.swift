import ArgumentParser

/// `magpie-bench overview`: draws the saved results of the four stores.
struct OverviewCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "overview",
        abstract: "Draw the saved results of the four stores as a page, a plot and a table.",
        discussion: """
            Reads storage.jsonl, search.jsonl, presence.jsonl and blobs.jsonl, which are what \
            those commands print with --json, at any scale. Writes overview.html, overview.svg and \
            overview.md beside them, and prints the table. A store without a file is named as not \
            measured. Tools/bench all measures all four and then runs this command.

            Example:
              magpie-bench presence --json > results/presence.jsonl
              magpie-bench overview results
            """)

    @Argument(help: "The folder with the results.")
    var folder: String

    func run() throws {
        let stores = try StoreSummary.Store.allCases.map { store in
            let path = "\(folder)/\(store.rawValue).jsonl"
            return try StoreSummary(store, SavedResults(Files.text(path), path: path))
        }
        if stores.allSatisfy(\.rows.isEmpty) {
            throw UsageError("\(folder) has no results; make them with: Tools/bench all \(folder)")
        }
        let overview = Overview(stores: stores)
        try Files.write(overview.page.text, to: folder + "/overview.html")
        try Files.write(overview.svg, to: folder + "/overview.svg")
        try Files.write(overview.markdown + "\n", to: folder + "/overview.md")
        Terminal.out(overview.markdown)
        Terminal.error(
            "Wrote \(folder)/overview.html, with overview.svg and overview.md beside it.")
    }
}
