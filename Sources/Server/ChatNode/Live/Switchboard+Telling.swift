import ChatModel
import ClusterControl
import FanOut
import NodeCore
import NodeFeatures
import Session
import Synchronization

/// What happened, told to those whom it concerns.
extension Switchboard {
    /// So many who join at once are told of one by one. Above it each hears of their own joining,
    /// and how far the conversation has come: everybody hearing of everybody would be the square.
    private static let joiningMax = 8

    /// Tells of what one entry of the log did, in its order. Only marks pass each other, to form
    /// runs. No run outlasts the call, so the node's position never comes before one.
    func publish(_ events: [Event]) {
        var runs = MarkRuns()
        var next = 0
        while next < events.count {
            if case .mark(let conversation, let mark, let audience) = events[next] {
                if let audience, !audience.isPair {
                    runs.add(mark, in: conversation, for: audience.members)
                    next += 1
                    continue
                }
            } else if !runs.isEmpty {
                for run in runs.take() { tell(run) }
            }
            let joining = Self.joining(in: events[next]).map { place in
                events[next...].prefix { Self.joining(in: $0) == place }
            }
            if let joining, joining.count > Self.joiningMax {
                for event in joining { charge(for: event) { tellNewcomer(event) } }
                if let last = joining.last { charge(for: last) { tellHead(last) } }
                next += joining.count
            } else {
                let event = events[next]
                charge(for: event) { tell(event) }
                next += 1
            }
        }
        if !runs.isEmpty { for run in runs.take() { tell(run) } }
    }

    func noteRemote(_ events: [Event]) {
        for event in events { workers.note(event) }
    }

    /// The conversation that somebody joins by an event.
    private static func joining(in event: Event) -> ConversationID? {
        guard case .entry(let entry, _) = event, !entry.isMessage,
            case .membership(_, .joined, _) = entry.body
        else { return nil }
        return entry.conversation
    }

    private func tellNewcomer(_ event: Event) {
        guard case .entry(let entry, _) = event, case .membership(let user, _, _) = entry.body
        else { return }
        hub.publish(SharedEvent(.frame(.entry(entry))), to: user)
    }

    private func tellHead(_ event: Event) {
        guard case .entry(let entry, let audience) = event else { return }
        if !audience.bots.isEmpty { workers.bots.note(entry, bots: audience.bots) }
        hub.publish(
            SharedEvent(.frame(.gap(entry.conversation, head: entry.seq))), to: audience.members)
    }

    /// Whoever caused an event is charged for each socket that hears of it, and so is its
    /// conversation.
    private func charge(for event: Event, _ telling: () -> Void) {
        let before = hub.deliveredCount
        telling()
        let (conversation, author): (ConversationID, UserID)
        switch event {
        case .entry(let entry, _): (conversation, author) = (entry.conversation, entry.from)
        case .mark(let id, let mark, _): (conversation, author) = (id, mark.user)
        default: return
        }
        charge(author, in: conversation, told: Int(hub.deliveredCount &- before))
    }

    private func charge(_ author: UserID, in conversation: ConversationID, told: Int) {
        busyConversations.note(conversation, deliveries: told)
        if told > 0, author != .server { shares.charge(.user(author), WorkShares.telling * told) }
    }

    /// The members who have a mark in a run share its cost.
    private func tell(_ run: MarkRuns.Run) {
        let before = hub.deliveredCount
        hub.publish(SharedEvent(.marks(run.conversation, run.marks)), to: run.audience)
        let share = (Int(hub.deliveredCount &- before) + run.marks.count - 1) / run.marks.count
        for mark in run.marks { charge(mark.user, in: run.conversation, told: share) }
    }

    private func tell(_ event: Event) {
        switch event {
        case .entry(let entry, let audience):
            if !audience.bots.isEmpty { workers.bots.note(entry, bots: audience.bots) }
            if entry.isMessage {
                hub.publish(SharedEvent(.frame(.entry(entry))), to: audience.members)
                break
            }
            let body = entry.body
            if let target = body.target, body.withoutContent != nil {
                let (readers, newcomers) = audience.split(at: target)
                hub.publish(SharedEvent(.frame(.entry(entry))), to: readers)
                if !newcomers.isEmpty {
                    hub.publish(SharedEvent(.frame(.entry(entry.withoutContent))), to: newcomers)
                }
                break
            }
            hub.publish(SharedEvent(.frame(.entry(entry))), to: audience.members)
            if case .membership(let user, let change, _) = body,
                change == .left || change == .removed
            {
                hub.endWatching(entry.conversation, by: user)
                recheckWatches(user, audience)
            } else if case .expiry = body, entry.from != .server {
                // The conversation is deleted, so its members may be nobody's contacts now.
                for user in audience.members { recheckWatches(user, audience) }
            }
        case .mark(let conversation, let mark, let audience):
            if let audience {
                hub.publish(SharedEvent(.frame(.mark(conversation, mark))), to: audience.members)
            } else {
                hub.publish(SharedEvent(.frame(.mark(conversation, mark))), to: mark.user)
            }
        case .entries(let conversation, let seqs, let audience):
            let gap = SharedEvent(.frame(.gap(conversation, head: seqs.upperBound)))
            hub.publish(gap, to: audience?.members ?? [])
        case .listed(let user, let conversation, let head):
            hub.publish(SharedEvent(.listed(conversation, head: head)), to: user)
        case .deviceRevoked(let user, let device):
            hub.publish(SharedEvent(.deviceRevoked(device)), to: user)
        case .accountClosed(let user): hub.publish(SharedEvent(.accountDisabled(user)), to: user)
        case .relation(let user, let relation):
            relationChanges.add(1, ordering: .releasing)
            tell(relation, to: user)
        case .own(let user, let conversation, let own):
            hub.publish(SharedEvent(.frame(.mine(conversation, own))), to: user)
        case .unlisted, .bot, .blob, .map, .key, .pushCursor, .erasure: break
        case .profile(let user):
            lookUps.audience(ofProfile: user, among: hub.onlineUsers()) { [self] in
                tellProfiles(of: [user], to: $0)
            }
        case .hidden(let user):
            publish(PresenceView(user: user, state: .offline, lastSeenMs: nil))
        }
    }
}

extension Audience {
    /// Two people hear each other's marks and typing at once, as in a direct conversation. So do
    /// the members of a group of whom a source names only two, since the others are elsewhere.
    var isPair: Bool { members.count <= 2 }
}
