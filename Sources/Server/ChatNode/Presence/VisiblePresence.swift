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

extension Queries {
    func rights(
        of asker: UserID, toWatch users: [UserID], _ conversations: [ConversationID], _ names: Names
    ) throws -> WatchRights {
        try prefetch(conversations) { try isMember(asker, of: $0) }
        return WatchRights(
            users: try visiblePresence(of: users, for: asker, names),
            foreignConversations: try conversations.filter { id in
                try unlessSilent { try isMember(asker, of: id) } == false
            },
            isPartial: view.remote?.silent.isEmpty == false)
    }

    /// What the rows say about the presence of users, as far as the asker may see it.
    func visiblePresence(
        of users: [UserID], for asker: UserID, _ names: Names
    ) throws -> [VisiblePresence] {
        var peers: Set = [asker]
        var others: Set<UserID> = []
        let shown = try Set(users).sorted().filter { try $0 != asker && showsPresence($0) }
        try prefetch(shown) { try standing(of: asker, with: $0, names) }
        for user in shown {
            guard
                let (isFriend, isBlocked) = try unlessSilent({
                    try standing(of: asker, with: user, names)
                }), !isBlocked
            else { continue }
            if try isFriend || isContact(user, in: pair(asker, user, names)) {
                peers.insert(user)
            } else {
                others.insert(user)
            }
        }
        let known = try contacts(of: asker, among: others)
        return try users.map { user in
            let isVisible = peers.contains(user) || known.contains(user)
            return VisiblePresence(
                user: user, isVisible: isVisible,
                storedMs: isVisible ? try lastSeen(user, asker: asker) : nil)
        }
    }
}
