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
    /// The public channels that this run has made groups of, and those that were here before.
    private var (foundedCount, foundCount) = (0, 0)

    /// `isWanted` is the option `--open-public`.
    init(_ survey: ImportSurvey, isWanted: Bool) {
        self.isWanted = isWanted
        publicCount = survey.conversations.count { $0.source.isPublic }
    }

    /// Whether the conversation becomes an open group, if it is new here.
    func opens(_ source: Conversation) -> Bool { isWanted && source.isPublic }

    /// What it becomes, for `--dry-run`.
    func kind(of source: Conversation) -> String {
        if source.isDirect { return "a private chat" }
        if opens(source) { return "an open group, which everybody but guests can join and read" }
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
        if try await server?.ask(SignInCalls.getRegistration()).needsInvitation == false {
            lines.append(
                "Anyone who reaches this server can sign up, and so read them. To prevent that, "
                    + "first run 'magpie admin settings --invitation-required yes'.")
        }
        return lines
    }

    /// Counts a group that the import has reached.
    mutating func note(_ source: Conversation, isNew: Bool) {
        guard source.isPublic else { return }
        if isNew { foundedCount += 1 } else { foundCount += 1 }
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
        return lines + (foundCount > 0 || foundedCount > 0 && !isWanted ? [Self.remedy] : [])
    }
}
