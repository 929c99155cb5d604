import ArgumentParser
import ChatModel
import WireProtocol

/// `magpie admin bot`: accounts of programs that read and write.
struct AdminBot: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bot",
        abstract: "Add and change bots.",
        discussion: """
            A bot that was written for Slack needs its tokens and this server's URL with /api/ at \
            the end. People add it to groups like any other user. "magpie admin user" disables and \
            deletes it. docs/use/integrations.md has an example.

            Examples:
              magpie admin bot add robin --command /deploy
              magpie admin bot list
            """,
        subcommands: [Add.self, List.self, Set.self, NewToken.self, Test.self])
}

extension AdminBot {
    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Create a bot, and print its secrets.",
            discussion: """
                The secrets are shown only once. Without --events-url, the bot receives its events \
                through Socket Mode.

                Examples:
                  magpie admin bot add robin --command /deploy
                  magpie admin bot add robin --events-url https://bot.example.org/slack/events
                """)
        @Argument(help: "Its user name.") var name: String
        @Option(help: "The name that people see.") var displayName: String?
        @Option(help: "Where its events are posted.") var eventsUrl: String?
        @Option(help: "A slash command; may be repeated.") var command: [String] = []
        @OptionGroup var target: Admin.Target

        func run() async throws {
            let settings = BotSettings(eventsURL: eventsUrl, commands: command)
            try await target.show(
                ProgramCalls.adminCreateBot((name, displayName, settings))
            )
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List all bots.",
            discussion: """
                Example:
                  magpie admin bot list --json
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.list({ ProgramCalls.adminListBots($0) }, key: "bots", lines: \.lines)
        }
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Change a bot's name, URL or commands.",
            discussion: """
                Examples:
                  magpie admin bot set robin --add-command /status --remove-command /deploy
                  magpie admin bot set robin --events-url ''
                """)
        @Argument(help: "Its user name.") var name: String
        @Option(help: "The name that people see.") var displayName: String?
        @Option(help: "Where its events are posted; empty for Socket Mode.") var eventsUrl: String?
        @Option(help: "A slash command to add; may be repeated.")
        var addCommand: [String] = []
        @Option(help: "A slash command to remove; may be repeated.")
        var removeCommand: [String] = []
        @OptionGroup var target: Admin.Target

        private var changes: [BotChange] {
            let all =
                [BotChange(displayName: displayName, eventsURL: eventsUrl)]
                + removeCommand.map { BotChange(removeCommand: $0) }
                + addCommand.map { BotChange(addCommand: $0) }
            return all.filter { $0 != BotChange() }
        }

        func validate() throws {
            if changes.isEmpty { throw ValidationError("say what to change; see --help") }
        }

        func run() async throws {
            let requests = changes.map { ProgramCalls.adminChangeBot(name, $0) }
            for request in requests.dropLast() { try await target.access.find().ask(request) }
            if let last = requests.last { try await target.show(last) }
        }
    }

    struct NewToken: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "new-token",
            abstract: "Replace a bot's secrets, and print the new ones.",
            discussion: """
                The old tokens stop working, and the bot's sockets close.

                Example:
                  magpie admin bot new-token robin
                """)
        @Argument(help: "Its user name.") var name: String
        @OptionGroup var target: Admin.Target
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let bot = try await target.access.find().ask(ProgramCalls.adminGetBot(name))
            let loss = "The tokens and the signing secret of \(bot.user.handle) will be replaced."
            return Destruction(
                losses: bot.hasToken ? [loss] : [], question: "Replace them?", destroysData: false,
                keepsOutputClean: true,
                perform: { try await target.show(ProgramCalls.adminRenewBotToken(name)) })
        }
    }

    struct Test: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "test",
            abstract: "Post a signed test event to a bot's URL.",
            discussion: """
                Example:
                  magpie admin bot test robin
                """)
        @Argument(help: "Its user name.") var name: String
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.change(
                ProgramCalls.adminTestBot(name), seconds: 20, saying: "the bot took the test event")
        }
    }
}

extension BotView: ShownAnswer {
    var lines: [String] {
        let facts: [String?] = [
            user.displayName, eventsURL.map { "events to \($0)" } ?? "events by Socket Mode",
            user.commands.joined(separator: " ").nonEmpty,
            hasToken ? nil : "disabled or signed out: see 'magpie admin bot new-token'",
        ]
        let line = column(user.handle, 20) + facts.compactMap(\.self).joined(separator: ", ")
        guard let secrets else { return [line] }
        return [
            line, "Its secrets, shown this once:", "", "SLACK_BOT_TOKEN=\(secrets.token)",
            "SLACK_APP_TOKEN=\(secrets.appToken)", "SLACK_SIGNING_SECRET=\(secrets.signingSecret)",
        ]
    }
}
