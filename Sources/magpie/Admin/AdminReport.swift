import ArgumentParser

extension Admin {
    /// `magpie admin report`: what users complain about.
    struct Report: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Read and close users' reports about others.",
            discussion: """
                Examples:
                  magpie admin report list
                  magpie admin report close ID
                """,
            subcommands: [List.self, Close.self])
    }
}

extension Admin.Report {
    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the open reports, oldest first.",
            discussion: """
                Example:
                  magpie admin report list --json
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.list(OpenReport.self, "/admin/reports", key: "reports")
        }
    }

    struct Close: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove a report from the list.",
            discussion: """
                The reported account and message stay as they are, and nobody is notified.

                Example:
                  magpie admin report close ID
                """)
        @Argument(help: "Its id, as the list shows it.", transform: TypedID.init) var id: TypedID
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.change(
                "/admin/reports/\(id)", method: "DELETE", saying: "the report is closed")
        }
    }
}

private struct OpenReport: ShownAnswer {
    struct Entry: Decodable {
        let message: Message
    }

    struct Message: Decodable {
        let text: String?
        let media: [File]?
        let erased: Bool?
    }

    struct File: Decodable {
        let name: String?
    }

    let id: String
    let by: ShownUser
    let user: ShownUser
    let reason: String?
    let atMs: ShownTime
    let entry: Entry?

    var lines: [String] {
        let message = entry?.message
        let files = message?.media?.map { $0.name ?? "(no name)" }.joined(separator: ", ")
        return labelled([
            "report": id, "time": atMs, "by": by, "about": user, "reason": reason,
            "message": message?.erased == true ? "(erased)" : message?.text, "files": files,
        ]) + [""]
    }
}
