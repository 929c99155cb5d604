import ArgumentParser
import ChatModel
import WireProtocol

/// `magpie admin webhook`: URLs at which programs post to a group.
struct AdminWebhook: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "webhook",
        abstract: "Create, list and revoke incoming webhooks.",
        discussion: """
            A webhook is a secret URL that takes messages in Slack's format and posts them to \
            one group. docs/use/integrations.md has recipes.

            Examples:
              magpie admin webhook create --conversation ID --name Alerts
              magpie admin webhook list
            """,
        subcommands: [Create.self, List.self, Revoke.self])
}

extension AdminWebhook {
    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Print a new URL that posts to a group.",
            discussion: """
                The URL is shown only once. "magpie admin conversation list" shows the groups.

                Example:
                  magpie admin webhook create --conversation ID --name Alerts
                """)
        @Option(
            help: "The group: its id, or its address in the web client.",
            transform: ConversationID.typed)
        var conversation: ConversationID
        @Option(help: "The name above its messages.") var name: String
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.show(ProgramCalls.adminCreateWebhook(conversation, name))
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the webhooks of all groups.",
            discussion: """
                Example:
                  magpie admin webhook list --json
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.list(
                { ProgramCalls.adminListWebhooks($0) }, key: "webhooks", lines: \.lines)
        }
    }

    struct Revoke: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke",
            abstract: "Revoke a webhook.",
            discussion: """
                Its URL stops working, and its messages stay.

                Example:
                  magpie admin webhook revoke ID
                """)
        @Argument(help: "Its id, as the list shows it.", transform: UserID.typed) var id: UserID
        @OptionGroup var target: Admin.Target
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let found = try await target.access.find().ask(ProgramCalls.adminGetWebhook(id))
            return Destruction(
                losses: ["1 webhook will be revoked."] + found.lines, question: "Revoke it?",
                destroysData: false,
                keepsOutputClean: true,
                perform: {
                    try await target.change(
                        ProgramCalls.adminRevokeWebhook(id), saying: "the webhook is revoked")
                })
        }
    }
}

extension WebhookView: ShownAnswer {
    var lines: [String] {
        let group = title.nonEmpty ?? conversation.description
        let facts: [String?] = [
            "\(name) posts to \(group)",
            "made \(shownTime(createdAtMs))", maker.map { "by \($0.handle)" },
        ]
        let line = "\(id)  " + facts.compactMap(\.self).joined(separator: ", ")
        return [line] + (url.map { ["Its URL, shown this once:", "", $0] } ?? [])
    }
}
