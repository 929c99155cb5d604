import ChatEngine
import ChatModel
import FanOut
import NodeCore
import NodeFeatures
import Replication
import Routing
import Session
import ShardStore
import Synchronization
import WireProtocol

/// The way from live sessions to ``Switchboard``: attaching, resuming, watching, typing and
/// presence.
///
/// The switchboard belongs to the live lane, so each call ends as a job there. What a session hears
/// therefore has one order with the entries of the log.
final class LiveSessions: Feature {
    private let shards: Shards
    private let store: ShardStore
    private let switchboard: Switchboard
    private let lookUps: LiveLookUps
    private let quotas: Quotas
    private let names: Names

    init(
        shards: Shards, store: ShardStore, switchboard: Switchboard, lookUps: LiveLookUps,
        quotas: Quotas, names: Names
    ) {
        self.shards = shards
        self.store = store
        self.switchboard = switchboard
        self.lookUps = lookUps
        self.quotas = quotas
        self.names = names
    }

    // MARK: Notices

    /// Acts on a session's notice. A busy node drops all but `attach` and `detach`.
    func tell(_ notice: SessionNotice, from endpoint: SessionEndpoint) {
        switch notice {
        case .attach(let identity):
            shards.live.runCompletion { [switchboard] in switchboard.attach(endpoint, identity) }
        case .detach(let isClean):
            shards.live.runCompletion { [switchboard] in
                switchboard.detach(endpoint, isClean: isClean)
            }
        case .refreshPresence(let isActive):
            _ = shards.live.runBrief { [switchboard] in
                switchboard.presence.note(isActive ? .active : .away, of: endpoint)
            }
        case .unwatch(let conversations, let users):
            _ = shards.live.runBrief { [switchboard] in
                switchboard.hub.unwatch(endpoint, conversations: conversations, users: users)
                switchboard.reviews.forget(endpoint, users: users)
            }
        case .typing(let conversation, let identity, let thread):
            typing(conversation, thread, by: identity)
        case .missesProfiles(let sinceMs, let identity):
            lookUps.changedProfiles(since: sinceMs, for: identity.user) { [switchboard] users in
                switchboard.tellProfiles(of: users, to: [identity.user])
            }
        }
    }

    /// Tells the other members that the user types, on all nodes, unless the user says it too
    /// often.
    func typing(_ id: ConversationID, _ thread: EntrySequence?, by identity: Identity) {
        guard quotas.admitsTyping(identity.user) else { return }
        let isKnown = shards.isKnownSignedIn(identity)
        let show: Answer<Void> = { [self] result in
            guard case .success = result else { return }
            showTyping(id, identity.user, thread, mayLookHere: isKnown)
            let (frame, cluster) = (
                NodeFrame.typing(id, identity.user, thread: thread), store.cluster
            )
            for node in cluster.connected
            where thread == nil || cluster.level(with: node).knowsTypingInThreads {
                _ = cluster.send(frame.encoded(), to: node)
            }
        }
        if isKnown { return show(.success(())) }
        shards.read(.slots([]), by: identity, show) { _ in }
    }

    /// Tells sockets of this node that a user types, here or on another node. For a remote shard,
    /// its source does that.
    ///
    /// - Parameter mayLookHere: the calling thread has time for a brief query. Consensus has none.
    func showTyping(
        _ id: ConversationID, _ user: UserID, _ thread: EntrySequence?, mayLookHere: Bool = false
    ) {
        guard shards.isLocal(shards.shard(of: id.slot)) else { return }
        lookUps.ifMayType(user, in: id, isReply: thread != nil, mayLookHere: mayLookHere) {
            [switchboard] audience in
            switchboard.type(id, user, thread, audience)
            switchboard.flow.subscribers.type(id, user, thread, audience)
        }
    }

    /// Takes what another node says about presence.
    func take(_ frame: NodeFrame, from node: NodeNumber) {
        _ = shards.live.run { [switchboard] in switchboard.presence.take(frame, from: node) }
    }

    /// Takes what a source says. A frame that a busy node drops ends its link.
    func take(_ frame: SourceFrame<NoteFromSource>, from node: NodeNumber) {
        _ = shards.live.run { [switchboard] in switchboard.flow.sources.take(frame, from: node) }
    }

    /// The same for a node that has this one as its source.
    func take(_ frame: SourceFrame<NoteToSource>, from node: NodeNumber) {
        _ = shards.live.run { [switchboard] in switchboard.flow.subscribers.take(frame, from: node)
        }
    }

    // MARK: Resuming

    /// What changed for the asker above a feed position. It is looked up behind what the live lane
    /// was told before: a socket that was attached first hears what comes later than the answer,
    /// and one whose device was signed out meanwhile gets none.
    func changes(
        since position: FeedPosition, after last: ConversationID?, for identity: Identity,
        answer: @escaping Answer<FeedChanges>
    ) {
        if let refusal = quotas.work.refusal(of: .user(identity.user)) {
            return shards.refuse(answer, refusal)
        }
        let isQueued = shards.live.runBrief { [self] in
            shards.read(.all, by: identity, answer) {
                try $0.feeds.changes(for: identity.user, since: position, after: last)
            }
        }
        if !isQueued { shards.refuse(answer, .overloaded) }
    }

    /// How far events were handed to the event loops.
    func feedPosition(answer: @escaping Answer<FeedPosition>) {
        let isQueued = shards.live.runBrief { [switchboard] in
            answer(.success(switchboard.flushEvents()))
        }
        if !isQueued { shards.refuse(answer, .overloaded) }
    }

    // MARK: Presence

    func addRoutes(to routes: inout FeatureRoutes) {
        routes.table.on(ProfileCalls.getPresence, reading: .all) { [self] in
            presence(of: $0.input, for: $0.identity, answer: $1)
        }
    }

    /// Presence of users; those who are no contacts of the asker show as offline.
    private func presence(
        of users: [UserID], for identity: Identity, answer: @escaping Answer<[PresenceView]>
    ) {
        let user = identity.user
        shards.read(.all, by: identity, orRefuse: answer) {
            [names] in
            try PresenceQueries(chat: $0, asker: user, names: names).visible(of: users)
        } then: { [shards, switchboard] visible in
            let isQueued = shards.live.runBrief {
                switchboard.presence.show(visible, answer: answer)
            }
            if !isQueued { answer(.failure(.overloaded)) }
        }
    }

    /// Lets a socket hear ephemeral events of conversations and users, as far as its user may.
    func watch(
        _ endpoint: SessionEndpoint, conversations: [ConversationID], users: [UserID],
        for identity: Identity, answer: @escaping Answer<[PresenceView]>
    ) {
        let most = NodeLimits.presenceUsersMax
        guard users.count <= most, conversations.count <= most else {
            let error = ServiceError.invalid("watch", "at most \(most) at once")
            return shards.refuse(answer, error)
        }
        let user = identity.user
        let changes = switchboard.relationChanges.load(ordering: .acquiring)
        shards.readBriefly(.all, by: identity, orRefuse: answer) { [names] queries in
            try queries.prefetch(conversations) { try queries.isMember(user, of: $0) }
            for conversation in conversations {
                guard try queries.isMember(user, of: conversation) else {
                    throw ServiceError.noConversation
                }
            }
            return try PresenceQueries(
                chat: queries, asker: user, names: names, likely: conversations.first
            ).rights(
                toWatch: users, [])
        } then: { [shards, switchboard] rights in
            let isQueued = shards.live.runBrief {
                let seen = rights.users
                if rights.isPartial {
                    switchboard.reviews.suspend(
                        endpoint, of: user, users: seen.filter { !$0.isVisible }.map(\.user))
                }
                switchboard.watch(
                    endpoint, conversations: conversations, users: seen, answer: answer)
                // A block or a departure that came in between found no watch to end.
                if switchboard.relationChanges.load(ordering: .acquiring) != changes {
                    switchboard.reviews.review(
                        endpoint, of: user, users: users, conversations: conversations)
                }
            }
            if !isQueued { answer(.failure(.overloaded)) }
        }
    }
}
