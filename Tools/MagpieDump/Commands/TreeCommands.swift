import ArgumentParser

/// `magpie-dump db …`
struct TreeCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "db", abstract: "A whole data directory.",
        discussion: Manual.page(
            "All commands except `db repair` also work while the node runs.",
            examples: "db check ./data", "db space ./data --by conversation --top 10"),
        subcommands: [
            Check.self, Props.self, Levels.self, Find.self, Space.self, Positions.self,
            Slots.self, Export.self, Verify.self, Repair.self,
        ])

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check",
            abstract: "Runs a node's startup checks on a directory, and then reads every file.",
            discussion: Manual.page(
                """
                It checks the manifest, tables, log, search index and volumes, and that the \
                uploads which messages refer to exist. The last line gives a verdict and a remedy.
                """,
                examples: "db check ./data"))
        @Argument(help: "Data directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTrees(paths) { try DirectoryCheck(inspector: $0).check($1) }
        }
    }

    struct Props: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "props",
            abstract: "Prints totals for each keyspace and level, and each shard's position.",
            discussion: Manual.page(examples: "db props ./data --json"))
        @Argument(help: "Data directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTrees(paths) {
                try $0.databaseProperties($1)
                $0.report.noteLogTail(around: $1, $0.places)
            }
        }
    }

    struct Levels: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "lsm", abstract: "Prints the tables of each level.",
            discussion: Manual.page(
                """
                Level 0 is listed from new to old, and the others by key. With --html it writes \
                the page of `magpie-dump report`.
                """,
                examples: "db lsm ./data", "db lsm ./data --html shape.html"))
        @Argument(help: "Data directories.", completion: .file())
        var paths: [String]
        @Option(help: "Write a page to this new file.") var html: String?
        @OptionGroup var common: CommonOptions

        func validate() throws {
            if html != nil, paths.count != 1 {
                throw ValidationError("--html is for one directory")
            }
        }

        func run() throws {
            try common.inspectTrees(paths) { inspector, path in
                if let html {
                    try ReportPage(inspector).write(path, to: html)
                } else {
                    try inspector.levels(path)
                    inspector.report.noteLogTail(around: path, inspector.places)
                }
            }
        }
    }

    struct Find: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "find",
            abstract:
                "Prints the manifest records, tables and log entries of keys starting with KEY.",
            discussion: Manual.page(
                KeyLookup.help,
                examples: "db find 8a6e0804-2bd0-4672-b79d-d97027f9071a ./data"))
        @Argument(help: "A title, an identifier, CONVERSATION/SEQ, @NAME or bytes.") var key: String
        @Argument(help: "Data directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTrees(paths) {
                try $0.find(KeyLookup.prefix(key, around: paths[0], places: $0.places), $1)
            }
        }
    }

    struct Space: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "space",
            abstract: "Prints what takes up the space, and how much of it is dead.",
            discussion: Manual.page(
                """
                It covers the listed tables and the log. Bytes of keys and values are counted \
                exactly; bytes on disk are the file sizes, divided in proportion to raw bytes. \
                `conversation` counts messages, heads, members, marks, dedup, media shown and \
                pending work; `user` counts accounts, feeds and presence. `prefix` groups a node's \
                keys by keyspace and partition, and the library's by their start, such as job/.

                Dead bytes are those of deleted, replaced and expired rows, which a merge will \
                free. By keyspace or level they are estimated from a sample; the other \
                groupings read all rows and count them.
                """,
                examples: "db space ./data --by conversation --top 10 --text",
                "db space ./store --by prefix --text", "db space ./data --by level --json"))
        @Argument(help: "Data directories.", completion: .file())
        var paths: [String]
        @OptionGroup var space: SpaceOptions
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTrees(paths) {
                try $0.space($1, by: space.by, depth: space.depth, top: space.top)
            }
        }
    }

    struct Positions: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "positions",
            abstract: "Prints each shard's position in the tables and log of each directory.",
            discussion: Manual.page(
                """
                With several directories, it says which has the most of each shard. Use this when \
                a quorum is lost.
                """,
                examples: "db positions /srv/magpie-1 /srv/magpie-2"))
        @Argument(help: "Data directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.read(paths) { places, report, _ in
                try PositionInspector(places: places, report: report).positions(paths)
            }
        }
    }
}
