import ArgumentParser
import ChatModel

/// `magpie-dump trace …`
struct TraceCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "trace",
        abstract: "Follows one message through log, tables, search index and volumes.",
        discussion: Manual.page(
            """
            Each location is a file and an offset: of a record in the log or in a volume, or of a \
            block in a table or in the index. `db export` prints the seq of each message.
            """,
            examples: "trace 'Hut weekend/2' ./data --text",
            "trace 8a6e0804-2bd0-4672-b79d-d97027f9071a/2 ./data --json"))
    @Argument(help: "CONVERSATION/SEQ, where CONVERSATION is an identifier or a title.")
    var message: String
    @Argument(help: "A data directory.", completion: .directory) var path: String
    @OptionGroup var common: CommonOptions

    func run() throws {
        guard let (name, seq) = KeyText.splitEntry(message)
        else { throw UsageMistake("name a message as CONVERSATION/SEQ, as in 'Hut weekend/2'") }
        try common.read([path]) { places, report, _ in
            let rows = try PresentRows(around: path, places: places, report: report)
            try MessageTrace(
                conversation: KeyLookup.conversation(name, in: rows), seq: seq, rows: rows,
                places: places, report: report, showsText: common.text
            ).write()
        }
    }
}
