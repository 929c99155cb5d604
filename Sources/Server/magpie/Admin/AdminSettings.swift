import ArgumentParser
import ChatModel
import WireProtocol

extension Admin {
    /// `magpie admin settings`: the choices that are kept with the data, not in the settings file.
    struct Settings: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "settings",
            abstract: "Show or change who may join and invite, and who needs a second factor.",
            discussion: """
                Changes apply at once on all nodes. For all other settings see 'magpie config'.

                Examples:
                  magpie admin settings
                  magpie admin settings --members-may-invite yes
                  magpie admin settings --add-group ID
                  magpie admin settings --second-factor-required operators
                """)

        enum Choice: String, CaseIterable, ExpressibleByArgument {
            case yes, no
        }

        @Option(help: "Whether members may invite, too.") var membersMayInvite: Choice?

        @Option(help: "Whether newcomers need an invitation, even if 'registration' is open.")
        var invitationRequired: Choice?

        @Option(help: "Who must set up a second factor before they can do anything else.")
        var secondFactorRequired: SecondFactorRequirement?

        @Option(
            help: "The id of an open group for new accounts to join.",
            transform: ConversationID.typed)
        var addGroup: ConversationID?

        @Option(
            help: "The id of a group that new accounts should no longer join.",
            transform: ConversationID.typed)
        var removeGroup: ConversationID?

        @OptionGroup var target: Target

        func run() async throws {
            let changes: [ServerChange?] = [
                removeGroup.map { .setDefaultGroup($0, false) },
                addGroup.map { .setDefaultGroup($0, true) },
                membersMayInvite.map { .letMembersInvite($0 == .yes) },
                invitationRequired.map { .requireInvitation($0 == .yes) },
                secondFactorRequired.map { .requireSecondFactor($0) },
            ]
            let given = changes.compactMap(\.self)
            try await target.show(
                given.isEmpty ? SettingsCalls.getSettings() : SettingsCalls.updateSettings(given))
        }
    }
}

extension SettingsCalls.Choices: ShownAnswer {
    var lines: [String] {
        let groups = defaultGroups.map { "\($0.id) \($0.title)" }
        return labelled([
            "members may invite": membersMayInvite ? "yes" : "no",
            "invitation required": needsInvitation ? "yes" : nil,
            "second factor": secondFactor == .nobody ? nil : "required of \(secondFactor.name)",
        ])
            + (groups.isEmpty ? ["no group"] : groups).flatMap {
                labelled(["new accounts join": $0])
            } + missing("groups", if: isPartial)
    }
}
