import ChatEngine
import ChatModel
import NodeCore

/// What the rows say about a user's presence; the presence table has the rest.
struct VisiblePresence: Sendable {
    let user: UserID
    /// False: shown as offline, never seen.
    let isVisible: Bool
    /// Last seen as stored.
    let storedMs: Milliseconds?
}

/// What a user may watch.
struct WatchRights: Sendable {
    let users: [VisiblePresence]
    /// Those of which the user is known to be no member.
    let foreignConversations: [ConversationID]
    /// A shard is down, so some users may be hidden only for that reason.
    let isPartial: Bool
}

/// What a user may know of the presence of others.
struct PresenceQueries {
    let chat: Queries
    let asker: UserID
    let names: Names
    /// The conversation that most of the users are expected to be members of.
    var likely: ConversationID?

    func rights(toWatch users: [UserID], _ conversations: [ConversationID]) throws -> WatchRights {
        try chat.prefetch(conversations) { try chat.isMember(asker, of: $0) }
        return WatchRights(
            users: try visible(of: users),
            foreignConversations: try conversations.filter { id in
                try chat.unlessSilent { try chat.isMember(asker, of: id) } == false
            },
            isPartial: chat.view.remote?.silent.isEmpty == false)
    }

    /// What the rows say about the presence of users, as far as the asker may see it.
    func visible(of users: [UserID]) throws -> [VisiblePresence] {
        let shown = try chat.relations.showingPresence(
            to: asker, among: users, likely: likely, names)
        return try users.map { user in
            let isVisible = shown.contains(user)
            return VisiblePresence(
                user: user, isVisible: isVisible,
                storedMs: isVisible ? try chat.lastSeen(user, asker: asker) : nil)
        }
    }
}
