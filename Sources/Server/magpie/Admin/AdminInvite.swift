import ArgumentParser
import ChatModel
import WireProtocol

/// `magpie admin invite`: links that let people in.
struct AdminInvite: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "invite",
        abstract: "Create, list and revoke invitations.",
        discussion: """
            Examples:
              magpie admin invite create --uses 30 --expires 2w
              magpie admin invite list
            """,
        subcommands: [Create.self, First.self, List.self, Revoke.self])
}

extension AdminInvite {
    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Print a link that lets people create an account.",
            discussion: """
                Without options it lets one person in, within seven days. With --conversation they \
                also join that group, and people who already have an account can use the link too. \
                With --guests as well, the link admits guests: they have no password and see only \
                that group.

                Examples:
                  magpie admin invite create
                  magpie admin invite create --uses 30 --expires 12h --json
                  magpie admin invite create --conversation ID --guests 3d --uses 0
                """)
        @Option(help: "How many people may use it; 0 for no limit.") var uses: UInt32 = 1

        @Option(
            help: "How long it works, such as 12h or 2w. (default: 7d)", transform: TimeSpan.init)
        var expires: TimeSpan?

        @Option(
            help: "A group: its id, or its address in the web client.",
            transform: ConversationID.typed)
        var conversation: ConversationID?

        @Option(
            help: ArgumentHelp(
                "Admit guests for this long from now, such as 3d.", valueName: "time"),
            transform: TimeSpan.init)
        var guests: TimeSpan?

        @OptionGroup var target: Admin.Target

        func validate() throws {
            guard guests == nil || conversation != nil else {
                throw ValidationError("--guests goes with --conversation")
            }
        }

        func run() async throws {
            var terms = Invitation.Terms()
            terms.uses = UInt64(uses)
            terms.conversation = conversation
            terms.guestUntilMs = guests?.milliseconds
            if let expires { terms.expiresMs = expires.milliseconds }
            try await target.show(InvitationCalls.addInvite(terms))
        }
    }

    struct First: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "first",
            abstract: "Print the link for a server's first account, which is an operator.",
            discussion: """
                It works once, within seven days, and only while the server has no account.

                Example:
                  magpie admin invite first
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.show(InvitationCalls.inviteFirstAccount())
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List all valid invitations.",
            discussion: """
                Example:
                  magpie admin invite list --json
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.list(
                { InvitationCalls.listAllInvites($0) }, key: "invites", lines: \.lines)
        }
    }

    struct Revoke: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke",
            abstract: "Revoke an invitation.",
            discussion: """
                People who have already used it stay.

                Examples:
                  magpie admin invite revoke CODE
                  magpie admin invite revoke 'https://chat.example.org/#invite=CODE'
                """)
        @Argument(help: "Its code or its link.", transform: InvitationID.typed)
        var code: InvitationID
        @OptionGroup var target: Admin.Target
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let invitation = try await target.access.find().ask(InvitationCalls.showInvite(code))
            // The first line is the link, which a script's log must not get in a dry run.
            let facts = invitation.lines.dropFirst()
            return Destruction(
                losses: ["1 invitation will be revoked."] + facts, question: "Revoke it?",
                destroysData: false, keepsOutputClean: true,
                perform: {
                    try await target.change(
                        InvitationCalls.revokeInvite(code), saying: "the invitation is revoked")
                })
        }
    }
}

extension InvitationView: ShownAnswer {
    var lines: [String] {
        let (terms, used) = (invitation.terms, invitation.used)
        let facts: [String?] = [
            terms.uses == 0 ? "used by \(used), no limit" : "used by \(used) of \(terms.uses)",
            "expires \(shownTime(terms.expiresMs))",
            terms.guestUntilMs.map { "for guests until \(shownTime($0))" },
            maker.map { "made by \($0.handle)" },
            terms.conversation.map { "leads to \(title.nonEmpty ?? $0.description)" },
            account.map { "gives away the account \($0.handle)" },
        ]
        return [url, "  " + facts.compactMap(\.self).joined(separator: ", ")]
    }
}
