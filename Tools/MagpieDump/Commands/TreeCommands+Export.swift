import ArgumentParser
import ChatModel
import Glibc

extension TreeCommands {
    struct Export: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "export",
            abstract: "Prints conversations, or the live rows of the library, as JSON lines.",
            discussion: Manual.page(
                """
                It reads the tables and the log. Conversations have the format of `magpie export`, \
                and `blob show` copies a file out. A row has "key" and "value", or "keyHex" and \
                "valueHex" for bytes that are not UTF-8. A message or row whose last change may \
                not be committed has "isCommitted":false. Damage is skipped, and reported on \
                standard error.
                """,
                examples: "db export ./data --conversation 8a6e0804-2bd0-4672-b79d-d97027f9071a",
                "db export ./data --user anna", "db export ./store --prefix job/", kindField: "type"
            ))
        @Argument(help: "A data directory.", completion: .file())
        var path: String
        @Option(help: "Only this conversation, by identifier or title.") var conversation: String?
        @Option(help: "Only what this user may read, by user name.") var user: String?
        @Option(
            help: ArgumentHelp(
                "Only the library's keys with this prefix: text, or 0x and hexadecimal digits.",
                valueName: "key"))
        var prefix: String?
        @Flag(help: "Has no effect: the output is always JSON.") var json = false

        func run() throws {
            let report = Report(
                isJSON: false, notes: MagpieDump.complain, sink: MagpieDump.complain)
            try Places().reading([path], report: report) { places in
                try export(PresentRows(around: path, places: places, report: report)) {
                    if isatty(STDOUT_FILENO) == 1 { ProgressLine.clear() }
                    print($0, terminator: "")
                }
            }
            if report.problems > 0 { throw ExitCode(1) }
        }

        func export(_ rows: PresentRows, to write: @escaping (String) -> Void) throws {
            if KeyLookup.isOfLibrary(rows.data, rows.places) {
                guard conversation == nil, user == nil else {
                    throw UsageMistake(
                        "\(path) is a store of the library, which has no conversations or users: "
                            + "choose rows with --prefix")
                }
                let start = try prefix.map {
                    try KeyLookup.prefix($0, around: rows.data, places: rows.places)
                }
                return try RowExporter(rows: rows, write: write).export(prefix: start ?? [])
            }
            guard prefix == nil else {
                throw UsageMistake(
                    "--prefix is for a store of the library: choose with --conversation or --user")
            }
            let exporter = Exporter(rows, reader: try user.map(rows.user(named:)), write: write)
            guard let conversation else {
                try exporter.exportAll()
                return try rows.requireRows()
            }
            let id = try KeyLookup.conversation(conversation, in: rows)
            try rows.requireRows(of: id)
            guard exporter.export(id) else {
                throw UsageMistake("there is no such conversation: \(conversation)")
            }
        }
    }
}
