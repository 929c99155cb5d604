import ArgumentParser
import SortedTable

extension TreeCommands {
    struct Repair: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "repair",
            abstract: "Repairs a damaged manifest, tables or log.",
            discussion: Manual.page(
                """
                Without --write it only says what is lost, and names the command that repairs it. \
                It refuses to work while the node runs. A node of a cluster needs no repair: it \
                rebuilds itself from its peers.
                A manifest is rebuilt from its copy, or else from the tables. A damaged table is \
                rebuilt from the log if the log has its rows; otherwise its intact blocks are \
                kept. The intact records of a damaged log are applied.
                Older versions of lost rows, and log entries after lost ones, are doubtful: they \
                may hold what was erased. If there are any, you must choose with --doubtful.
                Replaced files are kept in a folder damaged-repair-N.
                The exit status is 1 while something is lost or the repair is not written.
                """,
                examples: "db repair ./data", "db repair ./data --write",
                "db repair ./data --from tables --leave-out 00000000000000ab.sst --write"))
        @Argument(help: "A data directory.", completion: .file())
        var path: String
        @Flag(help: "Write the repair to disk.") var write = false
        @Option(help: "What to rebuild the manifest from: auto, manifest or tables.")
        var from: RepairInspector.Source = .automatic
        @Option(help: "A table to leave out of the manifest; may be repeated.")
        var leaveOut: [String] = []
        @Flag(help: "Infer lost positions from the log. For a node without peers.")
        var positionsFromLog = false
        @Option(help: "keep or drop: what becomes of doubtful rows and log entries.")
        var doubtful: RepairInspector.Doubtful?
        @Flag(help: "The node's peers are lost for good: make it the first of a new cluster.")
        var alone: Bool = false
        @OptionGroup var common: CommonOptions

        func run() throws {
            var wishes = RepairInspector.Wishes(
                source: from, writes: write, takesPositionsFromLog: positionsFromLog,
                doubtful: doubtful, isAlone: alone)
            for name in leaveOut {
                guard let id = TableName.fileID(Places.name(name)) else {
                    throw UsageMistake("'\(name)' is no table's name")
                }
                wishes.leftOut.insert(id)
            }
            try common.inspect { _, report, keys in
                let inspector = RepairInspector(places: .asOwner, report: report, keys: keys)
                try inspector.repair(path, wishes)
            }
        }
    }
}

extension RepairInspector.Source: ExpressibleByArgument {}
extension RepairInspector.Doubtful: ExpressibleByArgument {}
