import ArgumentParser
import Platform

extension TreeCommands {
    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Prints digests of the rows, or compares them with another directory's.",
            discussion: Manual.page(
                """
                Replicas have different tables, but the same rows at the same positions. For one \
                directory, it prints a digest for each keyspace and range of slots, to compare by \
                eye with another machine's. With --against, it compares key by key; a difference \
                at equal positions is corruption. It reads only the rows in tables, so stop the \
                nodes gracefully: then no row is only in a log.
                """,
                examples: "db verify ./data", "db verify ./data --against /mnt/other/data"))
        @Argument(help: "A data directory.", completion: .file())
        var path: String
        @Option(help: "Another data directory.") var against: String?
        @OptionGroup var common: CommonOptions

        func run() throws {
            let paths = [path, against].compactMap(\.self)
            try common.read(paths) { places, report, keys in
                for path in paths { report.noteLogTail(around: path, places) }
                let comparison = TreeComparison(
                    places: places, report: report, keys: keys,
                    now: LinuxClock().wallMilliseconds())
                if let against {
                    try comparison.compare(path, with: against)
                } else {
                    try comparison.digest(path)
                }
            }
        }
    }
}
