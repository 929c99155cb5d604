import ArgumentParser
import ChatModel
import WireProtocol

/// `magpie admin conversation`: groups and direct conversations, without their messages.
struct AdminConversation: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "conversation",
        abstract: "List conversations and their members, and add an owner to a group.",
        discussion: """
            Examples:
              magpie admin conversation list
              magpie admin conversation add-owner ID bea
            """,
        subcommands: [List.self, Show.self, Members.self, AddOwner.self])
}

extension AdminConversation {
    /// The conversation that a command is about.
    struct Named: ParsableArguments {
        @Argument(
            help: "Its id, or its address in the web client.", transform: ConversationID.typed)
        var conversation: ConversationID
        @OptionGroup var target: Admin.Target
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List all conversations with their ids, or those of one account.",
            discussion: """
                A line ends with a group's title and owners, or with the two people of a direct \
                conversation.

                Examples:
                  magpie admin conversation list | grep -i 'hut weekend'
                  magpie admin conversation list --user bea --json
                """)
        @Option(help: "Only those that this account belongs or belonged to.") var user: String?
        @OptionGroup var target: Admin.Target

        func validate() throws {
            if user?.isEmpty == true { throw ValidationError("the user name is empty") }
        }

        private func page(_ listing: Listing) -> ClientCall<ConversationList> {
            guard let user else { return InventoryCalls.listAllConversations(listing) }
            return InventoryCalls.listAccountConversations(user, listing)
        }

        func run() async throws {
            try await target.list(
                page, key: "conversations", heading: ConversationFacts.heading, lines: { [$0.row] })
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show one conversation.",
            discussion: """
                Example:
                  magpie admin conversation show ID
                """)
        @OptionGroup var named: Named

        func run() async throws {
            try await named.target.show(InventoryCalls.showConversation(named.conversation))
        }
    }

    struct Members: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "members",
            abstract: "List a conversation's members, with their roles.",
            discussion: """
                Example:
                  magpie admin conversation members ID
                """)
        @OptionGroup var named: Named

        func run() async throws {
            try await named.target.list(
                { InventoryCalls.showMembers(named.conversation, $0) },
                key: "members", heading: MemberFacts.heading, lines: \.lines)
        }
    }

    struct AddOwner: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add-owner",
            abstract: "Make a member an owner of a group, for example if its owner is disabled.",
            discussion: """
                The members see the change. The other owners stay owners until the new one changes \
                that. To add someone who is not a member, use 'magpie admin invite create \
                --conversation ID'.

                Example:
                  magpie admin conversation add-owner ID bea
                """)
        @OptionGroup var named: Named
        @Argument(help: "The member's user name, or the account's id.") var name: String

        func validate() throws {
            if name.isEmpty { throw ValidationError("the user name is empty") }
        }

        func run() async throws {
            try await named.target.change(
                ModerationCalls.addOwner(named.conversation, name), saying: "\(name) owns the group"
            )
        }
    }
}

extension ConversationFacts: ShownAnswer {
    /// The owners of a group, or the people of a direct conversation.
    fileprivate var names: String {
        people.map { $0.state == "active" ? $0.handle : "\($0.handle) (\($0.state))" }
            .joined(separator: ", ")
    }

    var lines: [String] {
        labelled([
            "id": id, "kind": open ? "open \(kind)" : kind, "title": title.nonEmpty,
            kind == "group" ? "owners" : "people": names.nonEmpty, "members": memberCount,
            "messages": messageCount, "last entry": lastAt,
            "retention": exempt ? "exempt" : nil,
        ])
    }

    fileprivate static let heading =
        column("id", 38) + "kind    members  messages  last entry  title and owners, or people"
    fileprivate var row: String {
        let cells = [
            column(id, 38), column(kind, 8), column("\(memberCount)", 9),
            column("\(messageCount)", 10), column(String(lastAt.prefix(10)), 12),
            [title, names].compactMap(\.nonEmpty).joined(separator: ": "),
        ]
        return cells.joined()
    }
}

extension MemberFacts: ShownAnswer {
    fileprivate static let heading = "user                role      state      name"

    /// What other commands take for this member.
    fileprivate var handle: String { username.nonEmpty ?? id }

    var lines: [String] {
        [column(handle, 20) + column(role, 10) + column(state, 11) + displayName]
    }
}
