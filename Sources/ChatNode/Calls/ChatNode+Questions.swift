import ChatEngine
package import ChatModel
import FanOut
package import Session
import ShardStore

/// Questions: answered from a snapshot on a read lane; what the asker may not know is not found.
extension ChatNode {
    private static let noConversation = ServiceError(.notFound, "no such conversation")

    /// The users of these ids that exist, in the order asked.
    package func users(
        _ ids: [UserID], for identity: Identity, answer: @escaping Answer<[UserView]>
    ) {
        read(fresh(.slots(ids.map(\.slot)), for: identity), for: .user(identity.user), answer) {
            queries in
            try ids.compactMap { try queries.user($0, asker: identity.user) }
        }
    }

    /// The user of a name, or none.
    package func user(
        named name: String, for identity: Identity, answer: @escaping Answer<[UserView]>
    ) {
        users(names.users(name), for: identity) { found in
            answer(found.map { $0.filter { !$0.isDeleted } })
        }
    }

    /// The asker's signed-in devices.
    package func devices(_ identity: Identity, answer: @escaping Answer<[DeviceView]>) {
        read(fresh(identity.user, for: identity), for: .device(identity.device), answer) {
            queries in
            try queries.devices(identity.user)
        }
    }

    /// One conversation of the asker.
    package func conversation(
        _ id: ConversationID, for identity: Identity, answer: @escaping Answer<ConversationView>
    ) {
        read(fresh(id, for: identity), for: .user(identity.user), answer) { queries in
            guard let view = try queries.conversation(id, asker: identity.user) else {
                throw Self.noConversation
            }
            return view
        }
    }

    /// The asker's conversations, or the groups that they left; the one with the newest entry
    /// first.
    package func conversations(
        for identity: Identity, haveLeft: Bool, cursor: String?, limit: Int,
        answer: @escaping Answer<ListView<ConversationView>>
    ) {
        read(fresh(.all, for: identity), for: .user(identity.user), answer) { queries in
            try queries.conversations(
                of: identity.user, cursor: cursor, limit: limit, haveLeft: haveLeft)
        }
    }

    /// Members of a conversation of the asker.
    package func members(
        of id: ConversationID, for identity: Identity, cursor: String?, limit: Int,
        answer: @escaping Answer<ListView<MemberView>>
    ) {
        read(fresh(id, for: identity), for: .user(identity.user), answer) { queries in
            let members = try queries.members(
                of: id, asker: identity.user, cursor: cursor, limit: limit)
            guard let members else { throw Self.noConversation }
            return members
        }
    }

    /// Marks in a conversation of the asker.
    package func marks(
        of id: ConversationID, for identity: Identity, cursor: String?, limit: Int,
        answer: @escaping Answer<ListView<MarkView>>
    ) {
        read(fresh(id, for: identity), for: .user(identity.user), answer) { queries in
            let marks = try queries.marks(
                of: id, asker: identity.user, cursor: cursor, limit: limit)
            guard let marks else { throw Self.noConversation }
            return marks
        }
    }

    /// Entries of a conversation of the asker.
    package func page(
        _ id: ConversationID, _ anchor: PageAnchor, limit: Int, for identity: Identity,
        answer: @escaping Answer<PageView>
    ) {
        read(fresh(id, for: identity), for: .user(identity.user), answer) { queries in
            let page = try queries.page(
                of: id, asker: identity.user, anchor: anchor, limit: limit)
            guard let page else { throw Self.noConversation }
            return page
        }
    }

    /// What changed for the asker above a feed position. It is looked up behind what the apply lane
    /// was told before: a socket that was attached first hears what comes later than the answer,
    /// and one whose device was signed out meanwhile gets none.
    package func changes(
        since position: FeedPosition, after last: ConversationID?, for identity: Identity,
        answer: @escaping Answer<FeedChanges>
    ) {
        if let refusal = quotas.work.refusal(of: .user(identity.user)) {
            return refuse(answer, refusal)
        }
        let isQueued = store.run { [self] in
            read(.all, for: .user(identity.user), answer) { queries in
                guard try queries.device(identity.user, identity.device) != nil else {
                    throw ServiceError(.unauthenticated, "this device was signed out")
                }
                return try queries.changes(for: identity.user, since: position, after: last)
            }
        }
        if !isQueued { refuse(answer, .overloaded) }
    }

    /// How far events were handed to the event loops.
    package func feedPosition(answer: @escaping Answer<FeedPosition>) {
        let isQueued = store.run { [machine] in answer(.success(machine.flushEvents())) }
        if !isQueued { refuse(answer, .overloaded) }
    }

    /// Presence of users; those that are no contacts of the asker show as offline.
    package func presence(
        of users: [UserID], for identity: Identity, answer: @escaping Answer<[PresenceView]>
    ) {
        read(fresh(.all, for: identity), for: .user(identity.user), answer) { [self] queries in
            let visible = try visiblePresence(of: users, for: identity.user, queries)
            let isQueued = store.run { [machine] in answer(.success(visible.map(machine.show))) }
            if !isQueued { throw ServiceError.overloaded }
            return nil
        } then: {
        }
    }

    /// What the rows say about the presence of users, for one who asks.
    func visiblePresence(
        of users: [UserID], for asker: UserID, _ queries: Queries
    ) throws -> [VisiblePresence] {
        var peers: Set = [asker]
        var others: Set<UserID> = []
        for user in Set(users).sorted() where try user != asker && queries.showsPresence(user) {
            let (isFriend, isBlocked) = try queries.standing(of: asker, with: user, names)
            if isBlocked { continue }
            if try isFriend || queries.isContact(user, in: queries.pair(asker, user, names)) {
                peers.insert(user)
            } else {
                others.insert(user)
            }
        }
        let contacts = try queries.contacts(of: asker, among: others)
        return try users.map { user in
            let isVisible = peers.contains(user) || contacts.contains(user)
            return VisiblePresence(
                user: user, isVisible: isVisible,
                storedMs: isVisible ? try queries.lastSeen(user, asker: asker) : nil)
        }
    }

    /// Ends the watching of users whom a socket's user may not see any more.
    func recheckWatch(_ endpoint: SessionEndpoint, _ asker: UserID, _ users: [UserID]) {
        let isQueued = readers.run(for: .node) { [self] in
            let seen = attempt { try visiblePresence(of: users, for: asker, $0) }
            guard case .success(let seen) = seen else { return }
            endWatch(endpoint, seen.filter { !$0.isVisible }.map(\.user))
        }
        // A client can watch again.
        if !isQueued { endWatch(endpoint, users) }
    }

    private func endWatch(_ endpoint: SessionEndpoint, _ users: [UserID]) {
        if users.isEmpty { return }
        store.runCompletion { [machine] in
            machine.hub.unwatch(endpoint, conversations: [], users: users)
        }
    }
}

/// What the rows say about a user's presence; the presence table has the rest.
struct VisiblePresence: Sendable {
    let user: UserID
    /// False: shown as offline, never seen.
    let isVisible: Bool
    /// Last seen as stored.
    let storedMs: Milliseconds?
}
