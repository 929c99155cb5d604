import ChatEngine
import ChatModel

/// What the rows say about a user's presence; the presence table has the rest.
struct VisiblePresence: Sendable {
    let user: UserID
    /// False: shown as offline, never seen.
    let isVisible: Bool
    /// Last seen as stored.
    let storedMs: Milliseconds?
}

extension Queries {
    /// What the rows say about the presence of users, as far as the asker may see it.
    func visiblePresence(
        of users: [UserID], for asker: UserID, _ names: Names
    ) throws -> [VisiblePresence] {
        var peers: Set = [asker]
        var others: Set<UserID> = []
        for user in Set(users).sorted() where try user != asker && showsPresence(user) {
            let (isFriend, isBlocked) = try standing(of: asker, with: user, names)
            if isBlocked { continue }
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
