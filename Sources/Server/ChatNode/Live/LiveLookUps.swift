import ChatEngine
import ChatModel
import ChatSearch
import NodeCore
import Platform

/// The other one of two users, of whom one is shown the other's profile.
struct Acquaintance: Sendable {
    let user: UserID
    /// What the one who looks is to the one who is shown.
    let role: Availability.Onlooker
}

/// Does for ``Switchboard`` the work that is too slow for the live lane.
///
/// Each call leaves that lane, reads rows, and brings its result back to the
/// live lane. A busy node may drop a call; each says what happens then.
final class LiveLookUps: Sendable {
    private let shards: Shards
    private let touches: SearchTouches
    private let names: Names

    init(shards: Shards, touches: SearchTouches, names: Names) {
        self.shards = shards
        self.touches = touches
        self.names = names
    }

    /// Finds what the asker may watch, and always calls `next`: with nil if the node is busy.
    func rights(
        of asker: UserID, toWatch users: [UserID], _ conversations: [ConversationID],
        then next: @escaping @Sendable (WatchRights?) -> Void
    ) {
        let bringBack: Answer<WatchRights> = { [shards] rights in
            shards.live.runCompletion { next(try? rights.get()) }
        }
        shards.readAdmitted(.any, for: .node, bringBack) { [names] in
            try PresenceQueries(chat: $0, asker: asker, names: names).rights(
                toWatch: users, conversations)
        }
    }

    /// Finds the changes of presence whose users want to be seen, and always calls `next`. A busy
    /// node passes on only who is offline: that is never a secret, and no later event would say it.
    func shown(
        among changes: [PresenceView], then next: @escaping @Sendable ([PresenceView]) -> Void
    ) {
        let bringBack: Answer<[PresenceView]> = { [shards] shown in
            shards.live.runCompletion {
                next((try? shown.get()) ?? Self.departures(among: changes))
            }
        }
        shards.readAdmitted(.any, for: .node, bringBack) { queries in
            try changes.filter { try queries.showsPresence($0.user) }
        }
    }

    private static func departures(among changes: [PresenceView]) -> [PresenceView] {
        changes.filter { $0.state == .offline }
            .map { PresenceView(user: $0.user, state: .offline, lastSeenMs: nil) }
    }

    /// Finds who is to hear of a user's new profile: the user, and those of `online` who share a
    /// conversation with them. Strangers do not even hear that an availability has changed. Those
    /// whom a busy node misses hear of it when they reconnect.
    func audience(
        ofProfile user: UserID, among online: [UserID],
        then next: @escaping @Sendable ([Acquaintance]) -> Void
    ) {
        let look = touches.unlisted.look()
        shards.readAdmitted(.any, for: .user(user), bringBack(to: next)) { [self] queries in
            let (relations, online) = (queries.relations, Set(online))
            let roles = try relations.roles(of: online, towards: user, names)
            var all = Set(roles.keys).union([user])
            if try !relations.hasOnlyNewAvailability(user, slackMs: NodeLimits.profileSlackMs) {
                let unlisted = try look.all(queries, nowNs: shards.clock.monotonicNanoseconds())
                all.formUnion(
                    try relations.acquaintances(
                        of: user, among: online, besides: unlisted.conversations))
            }
            return all.sorted().map { Acquaintance(user: $0, role: roles[$0] ?? .stranger) }
        }
    }

    private func bringBack(
        to next: @escaping @Sendable ([Acquaintance]) -> Void
    ) -> Answer<[Acquaintance]> {
        { [shards] result in
            if case .success(let users) = result, !users.isEmpty {
                shards.live.runCompletion { next(users) }
            }
        }
    }

    /// Finds the acquaintances of a user who changed their profile since a server time. New names
    /// and pictures come first, and availabilities get the room that is left. A busy node finds
    /// none.
    func changedProfiles(
        since ms: Milliseconds, for user: UserID,
        then next: @escaping @Sendable ([Acquaintance]) -> Void
    ) {
        shards.readAdmitted(.any, for: .user(user), bringBack(to: next)) { [names] queries in
            // The client's last node may have had another clock, and newer rows.
            let sinceMs = ms - min(ms, NodeLimits.profileSlackMs)
            let (relations, limit) = (queries.relations, NodeLimits.profileScanMax)
            let changed = try relations.changedProfiles(since: sinceMs, limit: limit)
            let renamed = try relations.acquaintances(of: user, among: Set(changed))
            let others = try relations.changedAvailabilities(
                since: sinceMs, limit: limit, knownTo: user)
            let roles = try relations.roles(of: user, towards: Array(renamed) + others, names)
            let rest = others.filter { roles[$0] != nil && !renamed.contains($0) }
            return (renamed.sorted() + rest).prefix(NodeLimits.profilesMax).map {
                Acquaintance(user: $0, role: roles[$0] ?? .stranger)
            }
        }
    }

    /// A user as those in a role see them now. Unlike the others, this reads on the caller's lane.
    func profile(
        of user: UserID, for role: Availability.Onlooker, _ queries: ChatQueries<some RowView>
    ) throws
        -> UserView?
    {
        var view = try queries.user(user)
        view?.availability = try queries.relations.availability(of: user)
            .shown(to: role, atMs: shards.wallMs)
        return view
    }

    /// Finds whether a user may be shown typing in a conversation, and passes on its members if it
    /// is small. A busy node drops the notice. With `mayLookHere`, the caller looks by itself if
    /// the rows are few and in memory.
    func ifMayType(
        _ user: UserID, in id: ConversationID, isReply: Bool, mayLookHere: Bool,
        then next: @escaping @Sendable (Audience?) -> Void
    ) {
        @Sendable func audience(_ queries: Queries) throws -> Audience?? {
            guard try queries.mayType(user, in: id, isReply: isReply) else { return nil }
            return .some(try queries.smallAudience(of: id, asker: user))
        }
        @Sendable func show(_ audience: Audience??) {
            if let audience { _ = shards.live.runBrief { next(audience) } }
        }
        if mayLookHere, let found = shards.attemptBriefly(audience) { return show(found) }
        _ = shards.readLane(for: .user(user))({ [shards] in
            if case .success(let found) = shards.attempt(audience) { show(found) }
        })
    }
}
