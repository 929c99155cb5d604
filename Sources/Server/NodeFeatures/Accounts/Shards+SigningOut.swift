import ChatEngine
import ChatModel
import NodeCore

extension Shards {
    /// The commands that sign a user's other devices out for safety. Whoever had one of those
    /// devices may have made invitations, so these end too.
    func signingOut(_ user: UserID, by commands: [Command]) -> [Command] {
        commands + [.people(.server(.revokeInvitations(of: user)))]
    }
}
