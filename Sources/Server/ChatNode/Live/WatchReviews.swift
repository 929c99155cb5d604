import ChatModel
import FanOut
import Synchronization

/// Looks again whether sockets may watch what they do, a few at a time.
///
/// A watch that the rows forbid ends. One of which they cannot tell, because a shard is down or the
/// node is busy, is *suspended*: its user shows as offline until a later look has decided.
// Confined to the live lane.
final class WatchReviews: @unchecked Sendable {
    private struct Review {
        let asker: UserID
        var users: Set<UserID> = []
        var conversations: Set<ConversationID> = []
        /// Events were lost that may have ended these watches.
        var isDoubt = false
    }

    private static let runningMax = 32
    private static let retrySeconds = 5

    private unowned let switchboard: Switchboard
    private var waiting: [SessionEndpoint: Review] = [:]
    private var order: ArraySlice<SessionEndpoint> = []
    private var running = 0
    private var doubts = 0
    private var suspended: [SessionEndpoint: (number: Int, review: Review)] = [:]
    var hasSuspended: Bool { !suspended.isEmpty }
    private var suspensions = 0
    private var seconds = 0

    init(_ switchboard: Switchboard) { self.switchboard = switchboard }

    /// True while presence might reach somebody who is blocked.
    var hasDoubts: Bool { doubts > 0 }

    func review(
        _ endpoint: SessionEndpoint, of asker: UserID, users: [UserID],
        conversations: [ConversationID] = [], isDoubt: Bool = false
    ) {
        if users.isEmpty, conversations.isEmpty { return }
        if waiting[endpoint] == nil { order.append(endpoint) }
        var review = waiting.removeValue(forKey: endpoint) ?? Review(asker: asker)
        review.users.formUnion(users)
        review.conversations.formUnion(conversations)
        if isDoubt, !exchange(&review.isDoubt, with: true) { doubts += 1 }
        waiting[endpoint] = review
        advance()
    }

    /// Keeps watches that are not in force for a later look.
    func suspend(
        _ endpoint: SessionEndpoint, of asker: UserID, users: [UserID],
        conversations: [ConversationID] = []
    ) {
        guard !users.isEmpty || !conversations.isEmpty,
            switchboard.hub.endpoints(of: asker).contains(endpoint)
        else { return }
        var review = suspended[endpoint]?.review ?? Review(asker: asker)
        review.users.formUnion(users.prefix(max(0, HubLimits().watchedUsers - review.users.count)))
        if !conversations.isEmpty { review.conversations = Set(conversations) }
        suspensions += 1
        suspended[endpoint] = (suspensions, review)
    }

    /// The socket does not want these users any more, or with nil, is gone.
    func forget(_ endpoint: SessionEndpoint, users: [UserID]? = nil) {
        if let users {
            suspended[endpoint]?.review.users.subtract(users)
        } else {
            suspended[endpoint] = nil
        }
    }

    /// The switchboard calls it each second.
    func tick() {
        seconds += 1
        guard seconds.isMultiple(of: Self.retrySeconds) else { return }
        suspended = suspended.filter {
            !$1.review.users.isEmpty || !$1.review.conversations.isEmpty
        }
        for (endpoint, (_, due)) in suspended.sorted(by: { $0.value.number < $1.value.number }) {
            review(
                endpoint, of: due.asker, users: Array(due.users),
                conversations: Array(due.conversations))
        }
    }

    private func advance() {
        while running < Self.runningMax, let endpoint = order.popFirst() {
            guard let review = waiting.removeValue(forKey: endpoint) else { continue }
            running += 1
            let changes = switchboard.relationChanges.load(ordering: .acquiring)
            switchboard.lookUps.rights(
                of: review.asker, toWatch: review.users.sorted(), review.conversations.sorted()
            ) { [self, switchboard = self.switchboard] rights in
                running -= 1
                if review.isDoubt { doubts -= 1 }
                finish(
                    review, of: endpoint, rights,
                    isCurrent: switchboard.relationChanges.load(ordering: .acquiring) == changes)
                advance()
            }
        }
        if order.startIndex > order.count { order = Array(order)[...] }
    }

    private func finish(
        _ review: Review, of endpoint: SessionEndpoint, _ rights: WatchRights?, isCurrent: Bool
    ) {
        let visible = rights?.users.filter(\.isVisible) ?? []
        let hidden = review.users.subtracting(visible.map(\.user))
        let ended = switchboard.hub.watched(by: endpoint).users.filter(hidden.contains)
        switchboard.hub.unwatch(
            endpoint, conversations: rights?.foreignConversations ?? [], users: ended)
        if rights?.isPartial == false {
            forget(endpoint, users: Array(hidden))
            suspended[endpoint]?.review.conversations.subtract(review.conversations)
        } else {
            suspend(
                endpoint, of: review.asker, users: ended,
                conversations: switchboard.hub.watched(by: endpoint).conversations)
        }
        if review.isDoubt || rights?.isPartial != false {
            tell(endpoint, ended.map { PresenceView(user: $0, state: .offline, lastSeenMs: nil) })
        }
        let resumed = visible.filter { suspended[endpoint]?.review.users.contains($0.user) == true }
        // A block that came in between found no watch to end, so the next look decides.
        guard isCurrent, !resumed.isEmpty else { return }
        forget(endpoint, users: resumed.map(\.user))
        switchboard.watch(endpoint, conversations: [], users: resumed) { [self] in
            tell(endpoint, (try? $0.get()) ?? [])
        }
    }

    /// What the hub has collected goes first.
    private func tell(_ endpoint: SessionEndpoint, _ views: [PresenceView]) {
        if views.isEmpty { return }
        switchboard.hub.flush()
        endpoint.loop.deliver(
            views.map {
                Delivery(event: SharedEvent(.frame(.presence($0))), slots: [endpoint.slot])
            })
    }
}
