import ChatImport
import ChatModel
import Foundation
import WireProtocol

/// Which groups of an import are open, and how that is told to the operator.
///
/// Public channels stay closed unless the operator asks, as in every release: a server where anyone
/// can sign up would otherwise publish them. Closed history must not come as a surprise either, so
/// the command speaks of it before and after.
struct ImportOpenness {
    private static let remedy =
        #"To open one, its owner chooses "Open group" and then "Open the past" in its details, or "#
        + #"calls PATCH /v1/conversations/ID {"open": true, "openPast": true}."#

    private let isWanted: Bool
    private let publicCount: Int
    private let hasGeneral: Bool
    /// What this run has done about the general channel.
    private var remarks: [String] = []
    /// The public channels that this run has made groups of, and those that were here before.
    private var (foundedCount, foundCount) = (0, 0)

    /// `isWanted` is the option `--open-public`.
    init(_ survey: ImportSurvey, isWanted: Bool) {
        self.isWanted = isWanted
        publicCount = survey.conversations.count { $0.source.isPublic }
        hasGeneral = survey.conversations.contains { $0.source.isPublic && $0.source.isGeneral }
    }

    /// Whether the conversation becomes an open group, if it is new here.
    func opens(_ source: Conversation) -> Bool { isWanted && source.isPublic }

    /// What it becomes, for `--dry-run`.
    func kind(of source: Conversation) -> String {
        if source.isDirect { return "a private chat" }
        if opens(source) {
            return source.isGeneral
                ? "an open group, which every new account but a guest's joins"
                : "an open group, which everybody but guests can join and read"
        }
        return source.isPublic
            ? "a closed group, or an open one with --open-public" : "a closed group"
    }

    /// What the operator should know before the import. Only a dry run has no `server`.
    func warnings(on server: OperatorAccess?) async throws -> [String] {
        guard publicCount > 0 else {
            if isWanted {
                print("The export shows no channel as public, so all groups are closed.")
            }
            return []
        }
        let start = "The export has \(counted(publicCount, "public channel"))."
        guard isWanted else {
            return [
                "\(start) New groups are closed, so colleagues who come later cannot read their "
                    + "history. Give --open-public to make these open."
            ]
        }
        var lines = [
            "\(start) Those that are new here become open groups: everybody but guests can join "
                + "them and read them from the first message, also the export's former members."
        ]
        if hasGeneral {
            lines.append(
                "If the general channel is new here, new accounts but guests' will join it.")
        }
        if try await server?.ask(SignInCalls.getRegistration()).needsInvitation == false {
            lines.append(
                "Anyone who reaches this server can sign up, and so read them. To prevent that, "
                    + "first run 'magpie admin settings --invitation-required yes'.")
        }
        return lines
    }

    /// Counts a group that the import has reached, and has new accounts join the general channel.
    /// A later import leaves that choice as the operator has it. Blocks.
    mutating func note(
        _ source: Conversation, as group: ConversationID, isNew: Bool, on server: OperatorAccess
    ) {
        guard source.isPublic else { return }
        if isNew { foundedCount += 1 } else { foundCount += 1 }
        guard isNew, opens(source), source.isGeneral else { return }
        do {
            try server.addDefaultGroup(group)
            remarks.append(
                "New accounts join \(source.title). To end that, run 'magpie admin settings "
                    + "--remove-group \(group)'.")
        } catch {
            // Stopping would not help: the next run finds the group, and leaves the choice alone.
            remarks.append(
                "New accounts do not join \(source.title): \(error). To have them join it, run "
                    + "'magpie admin settings --add-group \(group)'.")
        }
    }

    /// What has become of the public channels.
    var result: [String] {
        var lines: [String] = []
        if foundedCount > 0 {
            let kind = isWanted ? "open" : "closed"
            lines.append("Public channels that became \(kind) groups: \(foundedCount).")
        }
        if foundCount > 0 {
            lines.append(
                "Public channels that were here already: \(foundCount). An import opens no group "
                    + "that exists.")
        }
        lines += remarks
        return lines + (foundCount > 0 || foundedCount > 0 && !isWanted ? [Self.remedy] : [])
    }
}
