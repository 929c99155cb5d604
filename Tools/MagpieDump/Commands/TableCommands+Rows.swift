import ArgumentParser

extension TableCommands {
    struct Scan: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "scan",
            abstract: "Prints rows in order.",
            discussion: Manual.page(
                """
                \(KeyLookup.help)

                In a row, `put #32` gives the tree's sequence number. A damaged block is reported \
                and skipped.

                People's text and the values of the library need --text, and secrets show as \
                <secret>. --hex prints the stored bytes, which hide nothing.
                """,
                examples: "sst scan 00000000000000ab.sst --from 0x0005c0ff --limit 50",
                "sst scan ./store --from job/100 --to job/200 --text",
                "sst scan ./data --keys-only --hex", "sst scan ./data --text | grep -i lantern"))
        @Argument(help: "Table files or directories.", completion: .file())
        var paths: [String]
        @Option(help: ArgumentHelp("The first key.", valueName: "key")) var from: String?
        @Option(help: ArgumentHelp("Stop before this key.", valueName: "key")) var to: String?
        @Option(help: "The maximum number of rows per path.") var limit: Int?
        @Flag(help: "Leave out the values.") var keysOnly = false
        @OptionGroup var common: CommonOptions

        func validate() throws {
            if let limit, limit < 0 { throw ValidationError("--limit is not negative") }
        }

        func run() throws {
            try common.inspectTables(paths) { inspector, path in
                try scan(path, with: inspector)
            }
        }

        func scan(_ path: String, with inspector: TableInspector) throws {
            func key(_ text: String) throws -> [UInt8] {
                try KeyLookup.prefix(text, around: paths[0], places: inspector.places)
            }
            try inspector.scan(
                path, from: from.map(key), to: to.map(key), limit: limit ?? .max,
                showsValues: !keysOnly)
        }
    }

    struct Find: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "find",
            abstract: "Prints all versions of the keys that start with KEY.",
            discussion: Manual.page(
                KeyLookup.help + " Range deletes over the keys are shown too.",
                examples: "sst find 8a6e0804-2bd0-4672-b79d-d97027f9071a ./data"))
        @Argument(help: "A title, an identifier, CONVERSATION/SEQ, @NAME or bytes.") var key: String
        @Argument(help: "Table files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTables(paths) {
                try $0.find(KeyLookup.prefix(key, around: paths[0], places: $0.places), $1)
            }
        }
    }

    struct Space: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "space",
            abstract: "Prints what takes up the space in tables.",
            discussion: Manual.page(
                """
                Bytes of keys and values are counted exactly. Bytes on disk are the file sizes, \
                divided among the groups in proportion to their raw bytes; overhead is the index, \
                filters, properties and footer. `db space` also says how much is dead.
                """,
                examples: "sst space ./data", "sst space ./data --by conversation --top 10"))
        @Argument(help: "Table files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var space: SpaceOptions
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectTables(paths) {
                try $0.space($1, by: space.by, depth: space.depth, top: space.top)
            }
        }
    }

    struct Recompress: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "recompress",
            abstract: "Prints a table's size with other block sizes and encodings.",
            discussion: Manual.page(
                """
                Rewrites each table in memory with each block size and encoding, and reads it \
                back. It prints the bytes, their ratio to keys and values, the blocks that did not \
                shrink by an eighth (refused), and the seconds taken. No file is changed.
                """,
                examples: "sst recompress 00000000000000ab.sst",
                "sst recompress ./data --block-sizes 4096,32768 --encodings lz4 --json"))
        @Argument(help: "Table files or directories.", completion: .file())
        var paths: [String]
        @Option(help: "Block sizes in bytes, separated by commas.")
        var blockSizes = "4096,8192,16384,32768,65536"
        @Option(help: "Any of raw, lz4 and zstd, separated by commas.") var encodings = "raw,lz4"
        @OptionGroup var common: CommonOptions

        func run() throws {
            let packings = try Packing.parse(blockBytes: blockSizes, encodings: encodings)
            try common.inspectTables(paths) { try $0.recompress($1, packings) }
        }
    }
}

/// What the `space` commands take.
struct SpaceOptions: ParsableArguments {
    @Option(help: "Group by keyspace, level, conversation, user or prefix.")
    var by: SpaceGrouping = .keyspace

    @Option(
        help: ArgumentHelp(
            "The number of parts in a prefix, for a store of the library.",
            discussion: "A part ends with / or :. In a key with neither, each byte is a part."))
    var depth: Int = 1

    @Option(help: "The maximum number of lines; the rest are totalled.")
    var top = 20

    func validate() throws {
        if top < 0 { throw ValidationError("--top is not negative") }
        if depth < 1 { throw ValidationError("--depth is at least 1") }
        if depth > 1, by != .prefix { throw ValidationError("--depth needs --by prefix") }
    }
}

extension SpaceGrouping: ExpressibleByArgument {}
