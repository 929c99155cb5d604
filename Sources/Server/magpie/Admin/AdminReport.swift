import ArgumentParser
import ChatModel
import WireProtocol

/// `magpie admin report`: what users complain about.
struct AdminReport: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report",
        abstract: "Read and close users' reports, and erase reported messages.",
        discussion: """
            Examples:
              magpie admin report list
              magpie admin report erase ID
              magpie admin report close ID
            """,
        subcommands: [List.self, Erase.self, Close.self])
}

extension AdminReport {
    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the open reports, oldest first.",
            discussion: """
                Example:
                  magpie admin report list --json
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.list(
                { ModerationCalls.listReports($0) }, key: "reports", lines: \.lines)
        }
    }

    struct Erase: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "erase",
            abstract: "Erase a reported message and its files for everybody.",
            discussion: """
                It shows the message and asks first. The report stays open, with its copy of the \
                text, until you close it.

                Examples:
                  magpie admin report erase ID
                  magpie admin report erase ID --yes
                """)
        @Argument(help: "The report's id, as the list shows it.", transform: ReportID.typed)
        var id: ReportID
        @OptionGroup var target: Admin.Target
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let server = try await target.access.find()
            let report = try await server.ask(ModerationCalls.showReport(id))
            guard let place = report.entry?.conversation else {
                throw CommandFailure("this report is about a person, not a message")
            }
            var losses = report.lines + ["1 message of \(report.user.handle) will be erased."]
            if try await server.ask(RetentionCalls.getRetention()).exempt
                .contains(place)
            {
                losses.append("It lies in \(place), which is exempt from retention.")
            }
            return Destruction(
                losses: losses, question: "Erase it? This cannot be undone.",
                keepsOutputClean: true,
                perform: {
                    try await target.change(
                        ModerationCalls.eraseReportedMessage(id),
                        saying: "the message is erased; see: magpie admin report close \(id)")
                })
        }
    }

    struct Close: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "close",
            abstract: "Remove a report from the list.",
            discussion: """
                The reported account and message stay as they are, and nobody is notified. The \
                report's copy of the text is erased.

                Example:
                  magpie admin report close ID
                """)
        @Argument(help: "Its id, as the list shows it.", transform: ReportID.typed)
        var id: ReportID
        @OptionGroup var target: Admin.Target
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let report = try await target.access.find().ask(ModerationCalls.showReport(id))
            // A script's log must not keep the message beyond its erasure.
            let facts = "It is by \(report.reporter.handle), about \(report.user.handle)"
            return Destruction(
                losses: ["1 report will be removed. \(facts): \(report.reason)"],
                question: "Close it?",
                keepsOutputClean: true,
                perform: {
                    try await target.change(
                        ModerationCalls.closeReport(id), saying: "the report is closed")
                })
        }
    }
}

extension ReportView: ShownAnswer {
    var lines: [String] {
        let message: Message? = if case .message(let message) = entry?.body { message } else { nil }
        let words = message?.content.encrypted == nil ? message?.content.text : "(encrypted)"
        let text = message?.isErased == true ? "(erased)" : words?.nonEmpty
        let files = message?.content.media.map { $0.name.nonEmpty ?? "(no name)" } ?? []
        let isAsReported = message?.isErased == false && message?.editedAtMs == nil
        return labelled([
            "report": id, "time": shownTime(id.high), "by": reporter.handle, "about": user.handle,
            "reason": reason, "group": group.nonEmpty, "thread": threadWords.nonEmpty,
            "message": text,
            "files": files.joined(separator: ", ").nonEmpty,
            "when reported": isAsReported || copy?.isQuoted == true ? nil : copy?.text,
            "reporter's quote": copy?.isQuoted == true ? copy?.text : nil,
        ]) + [""]
    }
}
