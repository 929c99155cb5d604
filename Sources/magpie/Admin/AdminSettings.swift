import ArgumentParser

extension Admin {
    /// `magpie admin settings`: the choices that are kept with the data, not in the settings file.
    struct Settings: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show or change who may invite, and which groups new accounts join.",
            discussion: """
                Changes hold at once on all nodes. For all other settings see 'magpie config'.

                Examples:
                  magpie admin settings
                  magpie admin settings --members-may-invite yes
                  magpie admin settings --add-group ID
                """)

        enum Choice: String, CaseIterable, ExpressibleByArgument {
            case yes, no
        }

        @Option(help: "Whether members may invite, too.") var membersMayInvite: Choice?

        @Option(help: "The id of an open group for new accounts to join.", transform: TypedID.init)
        var addGroup: TypedID?

        @Option(help: "The id of a group that they no longer join.", transform: TypedID.init)
        var removeGroup: TypedID?

        @OptionGroup var target: Target

        func run() async throws {
            // Without fields it changes nothing, and leaves no audit line.
            try await target.show(
                Choices.self, "/admin/settings", method: "PATCH",
                fields: [
                    "membersMayInvite": membersMayInvite.map { $0 == .yes },
                    "addGroup": addGroup?.description, "removeGroup": removeGroup?.description,
                ])
        }
    }
}

private struct Choices: ShownAnswer {
    struct Group: Decodable {
        let id: String
        let title: String?
    }

    let membersMayInvite: Bool
    let defaultGroups: [Group]?

    var lines: [String] {
        let groups = defaultGroups?.map { "\($0.id) \($0.title ?? "")" } ?? ["no group"]
        return labelled(["members may invite": membersMayInvite ? "yes" : "no"])
            + groups.flatMap { labelled(["new accounts join": $0]) }
    }
}
