import ChatEngine
import ChatMedia
import ChatModel
import FanOut
import LSMTree
import NodeCore
import NodeFeatures
import Presence
import Replication
import Session
import ShardStore
import Synchronization

/// Live sessions: who is attached, who watches whom, who is here.
extension Switchboard {
    func attach(_ endpoint: SessionEndpoint, _ identity: Identity) {
        guard identity.key >= generation else {
            let event = SharedEvent(.closed(.deviceRevoked))
            return endpoint.loop.deliver([Delivery(event: event, slots: [endpoint.slot])])
        }
        let wasOnline = hub.isOnline(identity.user)
        guard hub.attach(endpoint, user: identity.user, device: identity.device) else { return }
        if !wasOnline { flow.sources.note(identity.user, isOnline: true) }
        presence.attach(endpoint, for: identity.user)
    }

    func detach(_ endpoint: SessionEndpoint, isClean: Bool) {
        if let user = hub.detach(endpoint)?.user, !hub.isOnline(user) {
            flow.sources.note(user, isOnline: false)
        }
        reviews.forget(endpoint)
        presence.note(isClean ? .left : .lost, of: endpoint)
    }

    func onlineUsers() -> [UserID] { hub.onlineUsers() }

    func noteMissed() {
        workers.bots.noteGap()
        if lacksShards { workers.media.compare() }
        hub.publish(SharedEvent(.missed), to: hub.onlineUsers())
        recheckAllWatches()
    }

    /// Makes up for blocks and departures of which no event has told.
    func recheckAllWatches() {
        relationChanges.add(1, ordering: .releasing)
        for user in hub.onlineUsers() {
            for endpoint in hub.endpoints(of: user) {
                let (conversations, users) = hub.watched(by: endpoint)
                reviews.review(
                    endpoint, of: user, users: users, conversations: conversations, isDoubt: true)
            }
        }
    }

    /// Closes the sockets of these users for which the rows have no device any more.
    func dismissSignedOut(_ users: [UserID]) {
        if users.isEmpty { return }
        let queries = ChatQueries(tree.snapshot())
        for user in users {
            if (try? queries.isActive(user)) == false {
                hub.publish(SharedEvent(.accountDisabled(user)), to: user)
            }
            guard let devices = try? queries.devices(user).map(\.id) else { continue }
            for device in hub.devices(of: user) where !devices.contains(device) {
                leases.noteClosed(user, nowMs: Self.moment(clock).nowMs)
                hub.publish(SharedEvent(.deviceRevoked(device)), to: user)
            }
        }
    }

    /// Tells a user of a relation, and stops the other from watching them where it ends that.
    func tell(_ relation: RelationView, to user: UserID) {
        hub.publish(SharedEvent(.frame(.relation(relation))), to: user)
        for (endpoint, watcher) in hub.watchers(of: user) where watcher == relation.user {
            if relation.isBlocked {
                hub.unwatch(endpoint, conversations: [], users: [user])
                let gone = PresenceView(user: user, state: .offline, lastSeenMs: nil)
                hub.publish(SharedEvent(.frame(.presence(gone))), to: watcher)
            } else {
                reviews.review(endpoint, of: watcher, users: [user])
            }
        }
    }

    /// The members of a small conversation hear it, of a large one those who watch it.
    func type(
        _ conversation: ConversationID, _ user: UserID, _ thread: EntrySequence?,
        _ audience: Audience?
    ) {
        let isPair = audience?.isPair == true
        let event = SharedEvent(
            isPair
                ? .frame(.typing(conversation, user, thread: thread))
                : .typingInGroup(conversation, user, thread: thread))
        if let audience {
            hub.publish(event, to: audience.members, except: user)
        } else {
            hub.publish(event, toWatchersOf: conversation, except: user)
        }
    }

    /// - Parameter users: what the socket's user may see of those it wishes to watch.
    func watch(
        _ endpoint: SessionEndpoint, conversations: [ConversationID], users: [VisiblePresence],
        answer: @escaping Answer<[PresenceView]>
    ) {
        let isTaken = hub.watch(
            endpoint, conversations: conversations,
            users: users.filter(\.isVisible).map(\.user))
        guard isTaken else {
            let error = ServiceError.invalid(
                "watch", "more conversations or users than one socket may watch")
            return answer(.failure(error))
        }
        presence.show(users, answer: answer)
    }

    /// Watchers hear of a change.
    func announce(_ changes: [PresenceView], then next: @escaping @Sendable () -> Void) {
        let watched = changes.filter { hub.isWatched($0.user) }
        if watched.isEmpty { return next() }
        publishShown(among: presenceBarrier.hold(watched), then: next)
    }

    /// Not everybody wants to be seen, which the rows know: so changes go by a read lane first.
    func publishShown(among changes: [PresenceView], then next: @escaping @Sendable () -> Void) {
        if changes.isEmpty { return next() }
        lookUps.shown(among: changes) { [self] shown in
            for change in shown { publishIfStill(change) }
            next()
        }
    }

    /// Who has left a conversation, and those who are still there, may have been each other's
    /// contacts by that alone.
    func recheckWatches(_ user: UserID, _ members: Audience) {
        relationChanges.add(1, ordering: .releasing)
        if members.members.count > smallGroupMembers { return }
        for (endpoint, watched) in hub.watches(of: user) {
            let concerned = watched.filter(members.contains)
            if !concerned.isEmpty { reviews.review(endpoint, of: user, users: concerned) }
        }
        for (endpoint, watcher) in hub.watchers(of: user) where members.contains(watcher) {
            reviews.review(endpoint, of: watcher, users: [user])
        }
    }

    func tellProfiles(of users: [UserID], to audience: [Acquaintance]) {
        let byRole = Dictionary(grouping: audience, by: \.role)
        for role in Availability.Onlooker.allCases {
            guard let alike = byRole[role] else { continue }
            tellProfiles(
                of: users.map { Acquaintance(user: $0, role: role) }, to: alike.map(\.user))
        }
    }

    /// The names are read here, where changes have one order: who was asked about first by a read
    /// lane may be told last.
    func tellProfiles(of users: [Acquaintance], to audience: [UserID]) {
        let queries = ChatQueries(tree.snapshot())
        for shown in users {
            guard let view = try? lookUps.profile(of: shown.user, for: shown.role, queries) else {
                continue
            }
            hub.publish(SharedEvent(.frame(.user(view))), to: audience)
        }
    }

    /// A change went by a read lane: what it says may be over.
    func publishIfStill(_ change: PresenceView) {
        if presence.isCurrent(change) { publish(change) }
    }

    func publish(_ change: PresenceView) {
        hub.publish(SharedEvent(.frame(.presence(change))), toWatchersOf: change.user)
    }
}
