import ArgumentParser
import ChatModel
import MagpieServer
import WireProtocol

/// `magpie admin user`: accounts, as their operator sees them.
struct AdminUser: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "user",
        abstract: "List, create, disable and delete accounts, and reset passwords.",
        discussion: """
            Examples:
              magpie admin user list
              magpie admin user reset-password bea
            """,
        subcommands: [
            List.self, Show.self, Add.self, ResetPassword.self, SignOut.self, Disable.self,
            Enable.self, Delete.self, MakeAdmin.self, RemoveAdmin.self, Invite.self,
            RemoveSecondFactor.self, Restrict.self, Unrestrict.self,
        ])
}

extension AdminUser {
    /// The account that a command is about.
    struct Named: ParsableArguments {
        @Argument(help: "The user name, or the account's id.") var name: String
        @OptionGroup var target: Admin.Target

        func validate() throws {
            if name.isEmpty { throw ValidationError("the user name is empty") }
        }

        func change(_ call: ClientCall<AccountView>, saying result: String) async throws {
            try await target.change(call, saying: "\(name) \(result)")
        }
    }

    struct Invite: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "invite",
            abstract: "Print a link that lets someone claim an imported account.",
            discussion: """
                Whoever opens it within 30 days gets the account and its conversations.

                Example:
                  magpie admin user invite bea
                """)
        @OptionGroup var account: Named

        func run() async throws {
            try await account.target.show(InvitationCalls.handOverAccount(account.name))
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List accounts by user name, or search for them.",
            discussion: """
                Examples:
                  magpie admin user list
                  magpie admin user list ray --json
                """)
        @Argument(help: "The beginning of a word in the user name or display name.")
        var query: String?
        @OptionGroup var target: Admin.Target

        func run() async throws {
            let count = try await target.list(
                { AccountAdminCalls.listAccounts($0) }, key: "accounts",
                query: query ?? "", heading: AccountView.heading, lines: { [$0.row] })
            if query?.isEmpty == false, count == Admin.Target.pageMax {
                say("these are the first \(count) matches: type more of the name")
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show one account.",
            discussion: """
                Example:
                  magpie admin user show bea
                """)
        @OptionGroup var account: Named

        func run() async throws {
            try await account.target.show(AccountAdminCalls.showAccount(account.name))
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Create an account, regardless of the registration mode.",
            discussion: """
                The account's first password is shown only once. Give it to the person, who can \
                change it in the web client.

                Examples:
                  magpie admin user add bea
                  magpie admin user add bea --display-name "Bea Ray" --json
                """)
        @Argument(help: "The user name.") var name: String
        @Option(help: "The name that others see.") var displayName: String?
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.show(AccountAdminCalls.addAccount(name, displayName))
        }
    }

    struct Enable: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "enable",
            abstract: "Let a disabled account sign in again.",
            discussion: """
                Example:
                  magpie admin user enable bea
                """)
        @OptionGroup var account: Named

        func run() async throws {
            let server = try await account.target.access.find()
            let found = try await server.ask(AccountAdminCalls.showAccount(account.name))
            let isLockedOut = found.guestUntilMs != nil && found.devices == 0
            let result =
                found.user.isBot && found.devices == 0
                ? "is enabled, but its token has ended: see 'magpie admin bot new-token'"
                : isLockedOut
                    ? "is enabled, but a guest has no password: they need a new link"
                    : found.guestUntilMs == nil ? "can sign in" : "is enabled"
            try await account.change(AccountAdminCalls.enableAccount(account.name), saying: result)
        }
    }

    struct MakeAdmin: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "make-admin",
            abstract: "Make an account an operator.",
            discussion: """
                Operators get the Server page in the web client. They can reset anybody's \
                password, and so gain access to that account.

                Example:
                  magpie admin user make-admin bea
                """)
        @OptionGroup var account: Named

        func run() async throws {
            try await account.change(
                AccountAdminCalls.makeOperator(account.name), saying: "is an operator")
        }
    }

    struct Restrict: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restrict",
            abstract: "Limit an account to the conversations that others add it to.",
            discussion: """
                It keeps its conversations, but cannot find people or open groups, and never \
                inherits a group. An import restricts the guests of Slack and Mattermost in this \
                way.

                Example:
                  magpie admin user restrict agnes
                """)
        @OptionGroup var account: Named

        func run() async throws {
            try await account.change(
                AccountAdminCalls.restrictAccount(account.name), saying: "is restricted")
        }
    }

    struct Unrestrict: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unrestrict",
            abstract: "Make a restricted account an ordinary one.",
            discussion: """
                It can then find everybody and read all open groups. No import restricts it again.

                Example:
                  magpie admin user unrestrict agnes
                """)
        @OptionGroup var account: Named

        func run() async throws {
            try await account.change(
                AccountAdminCalls.unrestrictAccount(account.name), saying: "is not restricted")
        }
    }
}

extension AccountView: ShownAnswer {
    private var role: String {
        if user.isRestricted { return "restricted" }
        return isOperator
            ? "operator" : user.isBot ? "bot" : guestUntilMs == nil ? "member" : "guest"
    }

    private var state: String {
        user.isDeleted
            ? "deleted" : isDisabled ? "disabled" : user.isUnclaimed ? "unclaimed" : "active"
    }

    private var files: String? {
        usage.map { sized($0.usedBytes) + ($0.quotaBytes.map { " of \(sized($0))" } ?? "") }
    }

    var lines: [String] {
        labelled([
            "user": user.username.nonEmpty, "name": user.displayName.nonEmpty, "id": user.id,
            "role": role, "state": state, "guest until": guestUntilMs.map(shownTime),
            "signs in with": usesProvider ? "OpenID Connect" : nil, "devices": devices,
            "second factor": hasSecondFactor ? "on" : nil, "files": files,
        ]) + missing("files", if: usage?.isPartial == true)
    }

    fileprivate static let heading = "user                role        state     devices  name"

    fileprivate var row: String {
        column(user.handle, 20) + column(role, 12) + column(state, 10) + column("\(devices)", 9)
            + user.displayName
    }
}

extension AccountAdminCalls.NewPassword: ShownAnswer {
    var lines: [String] { ["The password of \(username), shown this once:", "", password] }
}
