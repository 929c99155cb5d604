import ArgumentParser

/// `magpie-dump manifest …`
struct ManifestCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "manifest", abstract: "The list of tables, and its history.",
        discussion: Manual.page(
            """
            In a directory, the commands read the manifest that CURRENT names; to read another, \
            give its path. docs/formats/manifest.md describes the format.
            """,
            examples: "manifest check ./data", "manifest dump ./data/tree/0000000000000001.manifest"
        ),
        subcommands: [Dump.self, Summarize.self, Check.self])

    struct Dump: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "dump",
            abstract: "Prints every record.",
            discussion: Manual.page(examples: "manifest dump ./data", "manifest dump ./data --hex"))
        @Argument(help: "Manifest files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTrees(paths) { try $0.dump($1) }
        }
    }

    struct Summarize: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "summarize",
            abstract: "Summarizes cuts, merges, moves, drops and write amplification.",
            discussion: Manual.page(
                """
                Records have no timestamps, so edits are totalled in runs of a fixed length. Write \
                amplification covers only tables: the bytes written by cuts and merges, per byte \
                written by cuts. A node begins a new manifest each time it starts.
                """,
                examples: "manifest summarize ./data", "manifest summarize ./data --every 50"))
        @Argument(help: "Manifest files or directories.", completion: .file())
        var paths: [String]
        @Option(help: "The number of edits in a run.") var every = 100
        @OptionGroup var common: CommonOptions

        func validate() throws {
            if every < 1 { throw ValidationError("--every is at least 1") }
        }

        func run() throws {
            try common.inspectTrees(paths) { try $0.summarize($1, every: every) }
        }
    }

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check",
            abstract: "Checks every record, and that together they form a valid tree.",
            discussion: Manual.page(examples: "manifest check ./data"))
        @Argument(help: "Manifest files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTrees(paths) { try $0.check($1) }
        }
    }
}
