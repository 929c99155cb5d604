import ArgumentParser

/// `magpie-dump sst …`
struct TableCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "sst", abstract: "Sorted tables.",
        discussion: Manual.page(
            """
            A table holds rows of one keyspace in key order; docs/formats/sorted-table.md \
            describes it.
            Nothing here needs a manifest: a table is self-describing.
            """,
            examples: "sst check ./data", "sst space ./data --by conversation --top 10"),
        subcommands: [
            Check.self, Verify.self, Scan.self, Find.self, Raw.self, Layout.self, Props.self,
            Space.self, Recompress.self,
        ])

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check",
            abstract: "Reads every byte and runs all checks.",
            discussion: Manual.page(
                """
                It checks the checksums, key order and separators, and that the blocks cover the \
                file exactly, the filters contain every key, and the properties match the rows.
                """,
                examples: "sst check ./data", "sst check 00000000000000ab.sst --json"))
        @Argument(help: "Table files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTables(paths) { try $0.check($1) }
        }
    }

    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Quickly checks block checksums and the digest of the whole file.",
            discussion: Manual.page(
                """
                This finds damage, but not a writer's bugs: `sst check` also examines the rows. If \
                the manifest beside the table lists it, their digests are compared.
                """,
                examples: "sst verify ./data", "sst verify ./data/tree/00000000000000ab.sst"))
        @Argument(help: "Table files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTables(paths) { try $0.verify($1) }
        }
    }

    struct Raw: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "raw",
            abstract: "Prints every block and row with its offset and parts.",
            discussion: Manual.page(
                "This is the dump kept beside the golden file, for anyone who writes a reader.",
                examples: "sst raw 00000000000000ab.sst | less"))
        @Argument(help: "Table files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTables(paths) { try $0.raw($1) }
        }
    }

    struct Layout: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "layout",
            abstract: "Prints the map of a table's blocks.",
            discussion: Manual.page(
                "One line per block: offset, role, bytes, encoding, expanded bytes, rows, bounds.",
                examples: "sst layout 00000000000000ab.sst"))
        @Argument(help: "Table files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTables(paths) { try $0.layout($1) }
        }
    }

    struct Props: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "props",
            abstract: "Prints a table's properties.",
            discussion: Manual.page(examples: "sst props ./data --json"))
        @Argument(help: "Table files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTables(paths) { try $0.properties($1) }
        }
    }
}
