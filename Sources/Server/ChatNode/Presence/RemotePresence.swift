import ChatModel
import Replication
import ShardStore

/// The presence of users whom other nodes own. It asks their owners, and keeps a copy for those
/// users whom sockets here watch. It belongs to the live lane.
final class RemotePresence {
    typealias Views = [UserID: PresenceView]

    private struct Request {
        var missing: Set<UserID>
        var views: Views = [:]
        /// Each second without an answer, the next owner is asked.
        var tries = 0
        let done: (Views) -> Void
    }

    /// An owner may hold its answer back for as long as its census lasts.
    private static let triesMax = LeaseCensus.ticksMax + 3

    private let cluster: ClusterLinks
    private var requests: [UInt64: Request] = [:]
    private var lastRequest: UInt64 = 0
    /// Only the owner that answered last is believed, so that changes keep their order.
    private var copies: [UserID: (state: PresenceState, source: NodeNumber)] = [:]

    init(_ cluster: ClusterLinks) { self.cluster = cluster }

    var requestCount: Int { requests.count }

    func state(of user: UserID) -> PresenceState? { copies[user]?.state }

    /// Notes what watchers have been told, so that they hear it if an owner says otherwise.
    func assume(_ state: PresenceState, of user: UserID) {
        if copies[user] == nil { copies[user] = (state, 0) }
    }

    /// No owner has answered for these users, so they count as offline. Returns what is news.
    func giveUp(_ users: [UserID]) -> [PresenceView] {
        users.filter { state(of: $0) ?? .offline != .offline }.map { user in
            copies[user] = (.offline, 0)
            return PresenceView(user: user, state: .offline, lastSeenMs: nil)
        }
    }

    /// Forgets the copy of a user whom this node owns by now, and returns what watchers were told.
    func release(_ user: UserID) -> PresenceState? { copies.removeValue(forKey: user)?.state }

    func keepCopies(where isKept: (UserID) -> Bool) { copies = copies.filter { isKept($0.key) } }

    /// Subscribes to users. `done` gets those whose owners answer within some seconds.
    func ask(_ users: [UserID], in ring: PresenceRing, done: @escaping (Views) -> Void) {
        lastRequest += 1
        requests[lastRequest] = Request(missing: Set(users), done: done)
        advance(lastRequest, in: ring)
    }

    func tick(in ring: PresenceRing) {
        for number in requests.keys.sorted() { advance(number, in: ring) }
    }

    /// Takes an owner's answer or changes, and returns what is news to watchers.
    func take(
        _ views: [PresenceView], request number: UInt64, from node: NodeNumber,
        isWatched: (UserID) -> Bool
    ) -> [PresenceView] {
        var request = requests.removeValue(forKey: number)
        var news: [PresenceView] = []
        for view in views {
            let isAnswer = request?.missing.remove(view.user) != nil
            if isAnswer { request?.views[view.user] = view }
            let copy = copies[view.user]
            guard isAnswer || copy?.source == node else { continue }
            copies[view.user] = isWatched(view.user) ? (view.state, node) : nil
            if let copy, copy.state != view.state { news.append(view) }
        }
        if let request, request.missing.isEmpty {
            request.done(request.views)
        } else {
            requests[number] = request
        }
        return news
    }

    private func advance(_ number: UInt64, in ring: PresenceRing) {
        guard var request = requests.removeValue(forKey: number) else { return }
        let connected = cluster.connected
        let ready = connected.filter(cluster.isReady)
        let map = cluster.map
        let near = ready.filter { map.site(of: $0).region == map.site(of: cluster.node).region }
        let far = ready.filter { !near.contains($0) }
        let starting = connected.filter { !ready.contains($0) }
        var asked: [NodeNumber: [UserID]] = [:]
        for user in request.missing.sorted() where request.tries < Self.triesMax {
            let owners = ring.owners(of: user)
            let turns = [near, far, starting].flatMap { nodes in owners.filter(nodes.contains) }
            if !turns.isEmpty {
                asked[turns[request.tries % turns.count], default: []].append(user)
            }
        }
        if asked.isEmpty { return request.done(request.views) }
        request.tries += 1
        requests[number] = request
        for node in connected {
            guard let users = asked[node] else { continue }
            _ = cluster.send(NodeFrame.subscribe(request: number, users).encoded(), to: node)
        }
    }
}
