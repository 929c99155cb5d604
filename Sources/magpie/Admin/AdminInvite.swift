import ArgumentParser

extension Admin {
    /// `magpie admin invite`: links that let people in.
    struct Invite: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create, list and revoke invitations.",
            discussion: """
                Examples:
                  magpie admin invite create --uses 30 --expires 2w
                  magpie admin invite list
                """,
            subcommands: [Create.self, List.self, Revoke.self])
    }
}

extension Admin.Invite {
    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print a link with which people make an account.",
            discussion: """
                Without options it lets one person in, within seven days. With --conversation \
                they also join that group, and so can people who have an account. With --guests \
                as well, the link makes guests: they have no password and see only that group.

                Examples:
                  magpie admin invite create
                  magpie admin invite create --uses 30 --expires 12h --json
                  magpie admin invite create --conversation ID --guests 3d --uses 0
                """)
        @Option(help: "How many people may use it; 0 for no limit.") var uses: UInt32 = 1

        @Option(
            help: "How long it works, such as 12h or 2w. (default: 7d)", transform: TimeSpan.init)
        var expires: TimeSpan?

        @Option(help: "A group: its id, or its address in the web client.", transform: TypedID.init)
        var conversation: TypedID?

        @Option(
            help: ArgumentHelp(
                "Make guests, who stay so long from now, such as 3d.", valueName: "time"),
            transform: TimeSpan.init)
        var guests: TimeSpan?

        @OptionGroup var target: Admin.Target

        func validate() throws {
            guard guests == nil || conversation != nil else {
                throw ValidationError("--guests goes with --conversation")
            }
        }

        func run() async throws {
            try await target.show(
                ShownInvitation.self, "/admin/invites", method: "POST",
                fields: [
                    "uses": uses, "expiresMs": expires?.milliseconds,
                    "conversation": conversation?.description, "guestUntilMs": guests?.milliseconds,
                ])
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List everybody's invitations that still work.",
            discussion: """
                Example:
                  magpie admin invite list --json
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.list(ShownInvitation.self, "/admin/invites", key: "invites")
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "End an invitation.",
            discussion: """
                People who have already used it stay.

                Examples:
                  magpie admin invite revoke CODE
                  magpie admin invite revoke 'https://chat.example.org/#invite=CODE'
                """)
        @Argument(help: "Its code or its link.", transform: TypedID.init) var code: TypedID
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.change(
                "/admin/invites/\(code)", method: "DELETE", saying: "the invitation is revoked")
        }
    }
}

/// An invitation in an answer.
struct ShownInvitation: ShownAnswer {
    let url: String
    let by: ShownUser?
    let account: ShownUser?
    let conversation: String?
    let title: String?
    let uses: Int
    let used: Int
    let expiresMs: ShownTime
    let guestUntilMs: ShownTime?

    var lines: [String] {
        let terms: [String?] = [
            uses == 0 ? "used by \(used), no limit" : "used by \(used) of \(uses)",
            "expires \(expiresMs)", guestUntilMs.map { "for guests until \($0)" },
            by.map { "made by \($0)" }, conversation.map { "leads to \(title ?? $0)" },
            account.map { "gives away the account \($0)" },
        ]
        return [url, "  " + terms.compactMap(\.self).joined(separator: ", ")]
    }
}
