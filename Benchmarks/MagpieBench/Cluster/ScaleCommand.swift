import ArgumentParser

/// `magpie-bench scale`: whether a node's share of the work falls as nodes are added.
struct ScaleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "scale",
        abstract: "Measure what a message costs each node, in clusters of several sizes.",
        discussion: """
            Starts each cluster on this machine with --learners off, and sends the same messages \
            through all its nodes. Prints each node's processor time and bytes for a message, and \
            calculates from them what 16 machines would carry. A size takes about a minute.

            Examples:
              magpie-bench scale --plot scale.svg
              magpie-bench scale --nodes 3,6 --messages 20000 --json
            """)

    @Option(help: "Sizes of clusters, ascending, after commas. Ratios are to the first.")
    var nodes = "3,6,9"

    @Option(help: "Messages for each cluster.")
    var messages = 150_000

    @Option(help: "Data shards that each cluster starts with.")
    var shards = 6

    @Option(help: "Messages under way at once, for each of the 18 senders.")
    var inFlight = 32

    @Option(help: ArgumentHelp("Write a plot to this file, as SVG.", valueName: "FILE"))
    var plot: String?

    @OptionGroup var servers: ServerOptions

    func validate() throws {
        try ServerOptions.check(messages, in: 5_000...100_000_000, "--messages")
        try ServerOptions.check(shards, in: 1...32, "--shards")
        try ServerOptions.check(inFlight, in: 1...64, "--in-flight")
        try validating { _ = try sizes() }
    }

    private func sizes() throws -> [Int] {
        let sizes = try ServerOptions.numbers(nodes, in: 3...16, "--nodes")
        guard sizes == Set(sizes).sorted() else { throw UsageError("--nodes: sizes must ascend") }
        return sizes
    }

    func run() throws {
        let sizes = try sizes()
        try servers.measure("scale", plot: plot) { root, report in
            var results: [ScaleResult] = []
            let progress = Progress(steps: sizes.count)
            defer { progress.end() }
            for size in sizes {
                progress.step("\(size) nodes")
                let directory = "\(root)/\(size)"
                defer { Files.remove(directory) }
                results.append(try ScaleRun(self, size: size, directory: directory).perform())
            }
            for result in results {
                report.add("\(result.nodes.count) nodes", "magpie", result.figures)
            }
            guard results.count > 1, let large = results.last else { return }
            let forecast = ScaleForecast(small: results[results.count - 2], large: large)
            for sentence in forecast.sentences { report.note(sentence) }
        }
    }
}
