import ChatEngine
import ChatModel
import ChatSearch
import Platform
import ShardStore

/// Does for ``ChatMachine`` the work that is too slow for the apply lane.
///
/// Each call leaves that lane, reads rows, and brings its result back to the
/// apply lane. A busy node may drop a call; each says what happens then.
final class LiveLookUps: Sendable {
    private let shards: Shards
    private let store: ShardStore
    private let readers: FairLanes
    private let work: WorkShares
    private let touches: SearchTouches
    private let names: Names

    init(
        shards: Shards, store: ShardStore, readers: FairLanes, work: WorkShares,
        touches: SearchTouches, names: Names
    ) {
        self.shards = shards
        self.store = store
        self.readers = readers
        self.work = work
        self.touches = touches
        self.names = names
    }

    /// Finds those of `users` whose presence the asker may not see. A busy node names all of them,
    /// since a client can watch again.
    func hidden(
        among users: [UserID], from asker: UserID, then next: @escaping @Sendable ([UserID]) -> Void
    ) {
        let bringBack: @Sendable ([UserID]) -> Void = { [store] hidden in
            if !hidden.isEmpty { store.runCompletion { next(hidden) } }
        }
        let isQueued = readers.run(for: .node) { [self] in
            let seen = shards.attempt { try $0.visiblePresence(of: users, for: asker, names) }
            guard case .success(let seen) = seen else { return }
            bringBack(seen.filter { !$0.isVisible }.map(\.user))
        }
        if !isQueued { bringBack(users) }
    }

    /// Finds the changes of presence whose users want to be seen, and always calls `next`. A busy
    /// node passes on only who is offline: that is never a secret, and no later event would say it.
    func shown(
        among changes: [PresenceView], then next: @escaping @Sendable ([PresenceView]) -> Void
    ) {
        let isQueued = readers.run(for: .node) { [self] in
            let shown = shards.attempt { queries in
                try changes.filter { try queries.showsPresence($0.user) }
            }
            store.runCompletion { next((try? shown.get()) ?? Self.departures(among: changes)) }
        }
        if !isQueued { store.runCompletion { next(Self.departures(among: changes)) } }
    }

    private static func departures(among changes: [PresenceView]) -> [PresenceView] {
        changes.filter { $0.state == .offline }
            .map { PresenceView(user: $0.user, state: .offline, lastSeenMs: nil) }
    }

    /// Finds who is to hear that a user has a new name or picture: the user, and those of `online`
    /// who share a conversation with them. Those whom a busy node misses hear of it when they
    /// reconnect.
    func audience(
        ofProfile user: UserID, among online: [UserID],
        then next: @escaping @Sendable ([UserID]) -> Void
    ) {
        _ = readers.run(for: .user(user)) { [self] in
            let known = work.measure(.user(user)) {
                let look = touches.unlisted.look()
                return shards.attempt { queries in
                    let unlisted = try look.all(queries, nowNs: shards.clock.monotonicNanoseconds())
                    return try queries.acquaintances(
                        of: user, among: Set(online), besides: unlisted.conversations)
                }
            }
            guard case .success(let users) = known else { return }
            let audience = users.union([user]).sorted()
            store.runCompletion { next(audience) }
        }
    }

    /// Finds the acquaintances of a user who changed their name or picture since a server time. A
    /// busy node finds none.
    func changedProfiles(
        since ms: Milliseconds, for user: UserID, then next: @escaping @Sendable ([UserID]) -> Void
    ) {
        _ = readers.run(for: .user(user)) { [self] in
            let known = work.measure(.user(user)) {
                shards.attempt { queries in
                    // The client's last node may have had another clock, and newer rows.
                    let changed = try queries.changedProfiles(
                        since: ms - min(ms, NodeLimits.profileSlackMs),
                        limit: NodeLimits.profileScanMax)
                    return try queries.acquaintances(of: user, among: Set(changed))
                }
            }
            guard case .success(let users) = known, !users.isEmpty else { return }
            let told = Array(users.sorted().prefix(NodeLimits.profilesMax))
            store.runCompletion { next(told) }
        }
    }

    /// Finds whether a user may be shown typing in a conversation, and passes on its members if it
    /// is small. A busy node drops the notice.
    func ifMayType(
        _ user: UserID, in id: ConversationID, then next: @escaping @Sendable (Audience?) -> Void
    ) {
        _ = readers.run(for: .user(user)) { [self] in
            let audience = shards.attempt { queries -> Audience?? in
                guard try queries.mayType(user, in: id) else { return nil }
                return .some(try queries.smallAudience(of: id, asker: user))
            }
            if case .success(let known?) = audience { _ = store.run { next(known) } }
        }
    }
}
