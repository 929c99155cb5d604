import ChatEngine
package import ChatModel
import ChatSearch
package import FanOut
import Platform
import Presence
package import Session
import ShardStore
import Synchronization

/// Live sessions: everything goes to the store's apply lane, in order.
extension ChatNode {
    /// Only `attach` and `detach` are never dropped when the node is busy.
    package func tell(_ notice: SessionNotice, from endpoint: SessionEndpoint) {
        switch notice {
        case .attach(let identity):
            store.runCompletion { [machine] in machine.attach(endpoint, identity) }
        case .detach(let isClean):
            store.runCompletion { [machine] in machine.detach(endpoint, isClean: isClean) }
        case .refreshPresence(let isActive):
            _ = store.run { [machine] in machine.refresh(endpoint, isActive: isActive) }
        case .unwatch(let conversations, let users):
            _ = store.run { [machine] in
                machine.hub.unwatch(endpoint, conversations: conversations, users: users)
            }
        case .typing(let conversation, let identity): typing(conversation, by: identity)
        case .missesProfiles(let sinceMs, let identity):
            repeatProfiles(since: sinceMs, for: identity)
        }
    }

    /// Tells the other members that the user types; dropped when the node is busy, and when it was
    /// told often enough.
    func typing(_ id: ConversationID, by identity: Identity) {
        let nowMs = seams.clock.wallMilliseconds()
        if configuration.limits.isRateLimited,
            quotas.typing.take(identity.user, nowMs: nowMs) != nil
        {
            return
        }
        showTyping(id, identity.user)
        cluster.tellAll(NodeFrame.typing(id, identity.user).encoded)
    }

    /// Tells sockets of this node that a user types, here or on another node.
    func showTyping(_ id: ConversationID, _ user: UserID) {
        _ = readers.run(for: .user(user)) { [self] in
            let audience = attempt { queries -> Audience?? in
                guard try queries.mayType(user, in: id) else { return nil }
                return .some(try queries.smallAudience(of: id, asker: user))
            }
            if case .success(let known?) = audience {
                _ = store.run { [machine] in machine.type(id, user, known) }
            }
        }
    }

    /// Lets a socket hear ephemeral events of conversations and users, as far as its user may.
    package func watch(
        _ endpoint: SessionEndpoint, conversations: [ConversationID], users: [UserID],
        for identity: Identity, answer: @escaping Answer<[PresenceView]>
    ) {
        let most = NodeLimits.presenceUsersMax
        guard users.count <= most, conversations.count <= most else {
            return refuse(answer, ServiceError(.invalidArgument, "watch: at most \(most) at once"))
        }
        let user = identity.user
        let changes = machine.relationChanges.load(ordering: .acquiring)
        read(fresh(.all, for: identity), for: .user(user), answer) { [self] queries in
            for conversation in conversations {
                guard try queries.isMember(user, of: conversation) else {
                    throw ServiceError(.notFound, "no such conversation")
                }
            }
            let seen = try visiblePresence(of: users, for: user, queries)
            let isQueued = store.run { [self] in
                machine.watch(endpoint, conversations: conversations, users: seen, answer: answer)
                // A block that came in between found no watch to end.
                if machine.relationChanges.load(ordering: .acquiring) != changes {
                    recheckWatch(endpoint, user, users)
                }
            }
            if !isQueued { throw ServiceError.overloaded }
            return nil
        } then: {
        }
    }

    /// Takes what the front end did for a user out of their share.
    package func charge(_ user: UserID, microseconds: Int) -> Milliseconds? {
        quotas.work.charge(.user(user), microseconds)
    }

    /// Writes last seen times behind: one command per user, acknowledged together.
    func writeLastSeen(_ rows: [LastSeenRow]) {
        let tally = Tally(rows.count) { [store, machine] isGood in
            store.runCompletion { machine.noteLastSeen(rows, isWritten: isGood) }
        }
        for row in rows {
            propose(.setLastSeen(user: row.user, atMs: row.atMs)) { result in
                let isGood = if case .success = result { true } else { false }
                tally.count(if: isGood)
            }
        }
    }

    /// Shows a change to watchers if its user wants to be seen. That somebody is gone may always be
    /// said, and nobody says it twice.
    func checkPresence(_ change: PresenceView) {
        let isQueued = readers.run(for: .node) { [self] in
            guard case .success(true) = attempt({ try $0.showsPresence(change.user) }) else {
                return
            }
            store.runCompletion { [machine] in machine.publishIfStill(change) }
        }
        guard !isQueued, change.state == .offline else { return }
        let gone = PresenceView(user: change.user, state: .offline, lastSeenMs: nil)
        store.runCompletion { [machine] in machine.publishIfStill(gone) }
    }

    /// Tells those of `online` who share a conversation with a user that they have another name or
    /// picture. Who is missed when the node is too busy hears of it when they come back.
    func tellProfile(of user: UserID, _ online: [UserID]) {
        _ = readers.run(for: .user(user)) { [self] in
            let known = quotas.work.measure(.user(user)) {
                let look = touches.unlisted.look()
                return attempt { queries in
                    let unlisted = try look.all(queries, nowNs: seams.clock.monotonicNanoseconds())
                    return try queries.acquaintances(
                        of: user, among: Set(online), besides: unlisted.conversations)
                }
            }
            guard case .success(let users) = known else { return }
            let audience = users.union([user]).sorted()
            store.runCompletion { [machine] in machine.tellProfiles(of: [user], to: audience) }
        }
    }

    /// Tells a user's sockets again who changed their name or picture since a server time.
    private func repeatProfiles(since ms: Milliseconds, for identity: Identity) {
        let user = identity.user
        _ = readers.run(for: .user(user)) { [self] in
            let known = quotas.work.measure(.user(user)) {
                attempt { queries in
                    // Clocks of nodes differ, and rows may be here later than on the one before.
                    let changed = try queries.changedProfiles(
                        since: ms - min(ms, NodeLimits.profileSlackMs),
                        shards: shards.all.map { UInt16($0) },
                        limit: NodeLimits.profileScanMax / Int(shards.dataShards))
                    return try queries.acquaintances(of: user, among: Set(changed))
                }
            }
            guard case .success(let users) = known, !users.isEmpty else { return }
            let told = users.sorted().prefix(NodeLimits.profilesMax)
            store.runCompletion { [machine] in
                machine.tellProfiles(of: Array(told), to: [user])
            }
        }
    }
}
