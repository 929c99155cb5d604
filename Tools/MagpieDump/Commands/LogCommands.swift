import ArgumentParser

/// `magpie-dump log …`
struct LogCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "log", abstract: "The replicated log.",
        discussion: Manual.page(
            """
            One log holds the entries, terms and votes of all groups on a node; \
            docs/formats/record-log.md and raft-log.md describe it.
            """,
            examples: "log verify ./data", "log gaps ./data"),
        subcommands: [Dump.self, Gaps.self, Verify.self])

    struct Dump: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "dump",
            abstract: "Prints every record.",
            discussion: Manual.page(
                examples: "log dump ./data --text", "log dump ./data/log --payload --hex"))
        @Argument(help: "Segment files or directories.", completion: .file())
        var paths: [String]
        @Flag(help: "Print payloads. They hold secrets, so this needs --hex.") var payload = false
        @OptionGroup var common: CommonOptions

        func run() throws {
            if payload, !common.hex {
                MagpieDump.complain("note: payloads hold secrets; add --hex to print them")
            }
            try common.inspectLogs(paths) { try $0.dump($1, showsPayload: payload && common.hex) }
        }
    }

    struct Gaps: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "gaps",
            abstract: "Prints each group's entries in the log, by term, and the gaps.",
            discussion: Manual.page(
                """
                It also shows how much of each segment is known to be durable. A gap is normal if \
                a copy of the whole tail follows. Entries that are neither in the log nor, \
                according to the manifest, in the tables mean corruption.
                """,
                examples: "log gaps ./data", "log gaps ./data/log --json"))
        @Argument(help: "Segment files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectLogs(paths) { try $0.gaps($1) }
        }
    }

    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Checks every record and the links between segments.",
            discussion: Manual.page(
                """
                A tail torn by a power cut is not corruption; a hole below a durable mark is.
                """,
                examples: "log verify ./data"))
        @Argument(help: "Segment files or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectLogs(paths) { try $0.verify($1) }
        }
    }
}
