import ArgumentParser
import ChatEngine
import ChatModel

extension TreeCommands {
    struct Export: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Prints conversations as JSON lines, as `magpie export` has them.",
            discussion: Manual.page(
                """
                It reads the tables, which lack the last ten minutes of a node that was killed. \
                `blob show` copies a file out.
                """,
                examples: "db export ./data --conversation 8a6e0804-2bd0-4672-b79d-d97027f9071a",
                "db export ./data --user anna", kindField: "type"))
        @Argument(help: "A data directory.") var path: String
        @Option(help: "Only this conversation, by its identifier.") var conversation: String?
        @Option(help: "Only what this user may read, by user name.") var user: String?
        @Flag(help: "Changes nothing: the lines are JSON anyway.") var json = false

        func run() throws {
            try export(TableRows(around: path, places: Places())) { print($0, terminator: "") }
        }

        func export(_ rows: TableRows, to write: (String) -> Void) throws {
            let (queries, reader) = (rows.queries, try user.map(rows.user(named:)))
            if let conversation {
                if let id = ConversationID(conversation) { try rows.requireRows(of: id) }
                guard let id = ConversationID(conversation),
                    try Self.export(id, reader, queries, write)
                else { throw UsageMistake("the tables have no such conversation: \(conversation)") }
            } else if let reader {
                for id in try queries.conversations(ever: reader) {
                    _ = try Self.export(id, reader, queries, write)
                }
            } else {
                var last: ConversationID?
                let slots = Slot(rawValue: 0)...Slot(rawValue: .max)
                while let id = try queries.conversations(in: slots, after: last, limit: 1).first {
                    _ = try Self.export(id, nil, queries, write)
                    last = id
                }
            }
            if conversation == nil { try rows.requireRows() }
        }

        /// False when there is no such conversation.
        private static func export(
            _ id: ConversationID, _ reader: UserID?, _ queries: ChatQueries<TableRows>,
            _ write: (String) -> Void
        ) throws -> Bool {
            guard let head = try queries.exportHead(of: id, for: reader) else { return false }
            write(head.line)
            var member: UserID?
            repeat {
                let page = try queries.exportMembers(of: id, for: reader, from: member)
                write(page.lines)
                member = page.next
            } while member != nil
            var last: EntrySequence? = 0
            while let seq = last {
                let page = try queries.exportMessages(of: id, for: reader, after: seq)
                write(try page.messages.map(queries.exportLine).joined())
                last = page.last
            }
            return true
        }
    }
}
