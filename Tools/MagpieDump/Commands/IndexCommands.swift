import ArgumentParser

/// `magpie-dump index …`
struct IndexCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "index", abstract: "The search index.",
        discussion: Manual.page(
            """
            An index is a directory with a MANIFEST, segments and lists of dead documents; \
            docs/formats/search-manifest.md, search-segment.md and search-dead.md describe them. \
            It is derived from the messages: if you delete a stopped node's index, the node \
            rebuilds it.
            """,
            examples: "index check ./data/search", "index manifest ./data/search/1",
            "index terms ./data/search/1/0000000000000007.segment --prefix tea"),
        subcommands: [
            Check.self, Manifest.self, Props.self, Terms.self, Postings.self,
        ])

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check",
            abstract: "Reads every byte and runs all checks.",
            discussion: Manual.page(
                """
                For a whole index, it also checks that the files match the manifest and that no \
                document is live in two segments. An orphan is a file that a crash left behind; \
                the node removes it when it starts. A single segment or list of dead documents can \
                be checked too.
                """,
                examples: "index check ./data/search", "index check 0000000000000007.segment --json"
            ))
        @Argument(help: "Index directories or files.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectIndexes(paths) { try $0.check($1) }
        }
    }

    struct Manifest: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "manifest",
            abstract: "Prints an index's manifest.",
            discussion: Manual.page(
                "The cursor, in hexadecimal, shows how far messages have been indexed.",
                examples: "index manifest ./data/search", "index manifest ./data/search/1 --json"))
        @Argument(help: "Index directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectIndexes(paths) { try $0.manifest($1) }
        }
    }

    struct Props: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "props",
            abstract: "Prints the properties of segments.",
            discussion: Manual.page(
                "Counts, times in milliseconds since 1970, and the bytes of each section.",
                examples: "index props 0000000000000007.segment", "index props ./data/search --json"
            ))
        @Argument(help: "Segment files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectIndexes(paths) { try $0.properties($1) }
        }
    }

    struct Terms: ParsableCommand {
        enum Order: String, CaseIterable, ExpressibleByArgument {
            case term, frequency
        }

        static let configuration = CommandConfiguration(
            commandName: "terms",
            abstract: "Prints the terms of segments in order.",
            discussion: Manual.page(
                """
                A term is a word as the index stores it; see docs/formats/search-tokens.md. Terms \
                that start with a zero byte come first, and stand for a flag or a sender. Document \
                counts include dead documents. The output reveals words from messages.
                """,
                examples: "index terms 0000000000000007.segment --prefix tea",
                "index terms ./data/search --by frequency --limit 100"))
        @Argument(help: "Segment files or directories.", completion: .file())
        var paths: [String]
        @Option(help: "Only terms with this prefix: text, or 0x and hexadecimal digits.")
        var prefix = ""
        @Option(
            help: "The maximum number of terms per path; by frequency, per segment (20 by default)."
        )
        var limit: Int?
        @Option(help: "The sort order. By frequency, only words are shown.") var by: Order = .term
        @OptionGroup var common: CommonOptions

        func validate() throws {
            if let limit, limit < 0 { throw ValidationError("--limit is not negative") }
        }

        func run() throws {
            let prefix = try IndexInspector.term(prefix)
            try common.inspectIndexes(paths) { inspector, path in
                switch by {
                case .term: try inspector.terms(path, prefix: prefix, limit: limit ?? .max)
                case .frequency:
                    try inspector.commonestWords(path, prefix: prefix, limit: limit ?? 20)
                }
            }
        }
    }

    struct Postings: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "postings",
            abstract: "Prints the documents that contain TERM, with its positions.",
            discussion: Manual.page(
                """
                TERM is a word, which is folded as in a search, or 0x and hexadecimal digits. It \
                may also come before the path. The output includes dead documents.
                """,
                examples: "index postings 0000000000000007.segment tea",
                "index postings ./data/search 0xe69db1 --limit 10 --json"))
        @Argument(help: "A segment file or a directory.", completion: .file())
        var path: String
        @Argument(help: "A word, or a term in hexadecimal.") var term: String
        @Option(help: "The maximum number of documents.") var limit: Int?
        @OptionGroup var common: CommonOptions

        func validate() throws {
            if let limit, limit < 0 { throw ValidationError("--limit is not negative") }
        }

        func run() throws {
            // A word may happen to name a file, so a path with segments wins.
            let ranks = [path, term].map(Self.likeness)
            let (path, word) = ranks[1] > ranks[0] ? (term, path) : (path, term)
            let term = try IndexInspector.foldedTerm(word)
            try common.inspectIndexes([path]) { inspector, path in
                try inspector.postings(path, of: term, limit: limit ?? .max)
            }
        }

        /// How much an argument looks like the path.
        private static func likeness(_ argument: String) -> Int {
            guard let files = try? Places().files(argument, { $0.hasSuffix(".segment") }) else {
                return 0
            }
            return files.contains { $0.hasSuffix(".segment") } ? 2 : 1
        }
    }
}

extension CommonOptions {
    /// ``inspect(_:)`` for each path of a command about indexes.
    func inspectIndexes(_ paths: [String], _ body: (IndexInspector, String) throws -> Void) throws {
        try read(paths) { places, report, keys in
            let inspector = IndexInspector(places: places, report: report, isHex: keys.isHex)
            for path in paths { try body(inspector, path) }
        }
    }
}
