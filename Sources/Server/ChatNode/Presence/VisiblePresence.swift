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
        var peers: Set = [asker]
        var others: Set<UserID> = []
        let shown = try Set(users).sorted().filter { try $0 != asker && chat.showsPresence($0) }
        try chat.prefetch(shown) { try chat.relations.standing(of: asker, with: $0, names) }
        for user in shown {
            guard
                let (isFriend, isBlocked) = try chat.unlessSilent({
                    try chat.relations.standing(of: asker, with: user, names)
                }), !isBlocked
            else { continue }
            if try isFriend
                || chat.relations.isContact(user, in: chat.relations.pair(asker, user, names))
            {
                peers.insert(user)
            } else {
                others.insert(user)
            }
        }
        let known = try chat.relations.contacts(of: asker, among: others)
        return try users.map { user in
            let isVisible = peers.contains(user) || known.contains(user)
            return VisiblePresence(
                user: user, isVisible: isVisible,
                storedMs: isVisible ? try chat.lastSeen(user, asker: asker) : nil)
        }
    }
}
