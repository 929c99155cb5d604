import Bytes
import ChatModel
import FanOut
import NodeCore
import Platform
import Presence
import Replication
import ShardStore

/// The sockets of this node that listen to presence. All members are used on the live lane.
protocol PresenceAudience: AnyObject {
    var hub: Hub { get }
    /// Tells those who watch, and then calls `next` on the lane.
    func announce(_ changes: [PresenceView], then next: @escaping @Sendable () -> Void)
}

/// This node's part of who is here.
///
///     sockets ──▶ SocketLeases ── notes ──▶ the tables of the user's owners (PresenceRing)
///     a table ── changes ──▶ sockets here, and PresenceSubscribers ──▶ their RemotePresence
///            └── last seen ──▶ LastSeenWriter
///
/// Frames may be lost with their channel. So leases and subscriptions are sent again whenever a
/// channel opens or the ring changes.
// Confined to the live lane.
final class PresenceStore: PresenceOwner, @unchecked Sendable {
    private static let renewalTicks = 30
    private static let renewalsPerTick = 16_384
    /// Questions that wait for the census or for other nodes.
    private static let questionsMax = 4_096

    var presence: PresenceTable
    weak var audience: (any PresenceAudience)?

    private let shards: Shards
    private let store: ShardStore
    private let writer: LastSeenWriter
    private let remote: RemotePresence
    private let expiry = ExpiryPacer()
    private var ring: PresenceRing
    private var leases: SocketLeases
    private var census: LeaseCensus
    private var subscribers = PresenceSubscribers()
    private var waitingForCensus: [() -> Void] = []
    /// Nodes that have missed a note or asked for all leases. One pass at the next tick serves all.
    private var behind: Set<NodeNumber> = []
    private var unrenewed: ArraySlice<UserID> = []
    private var ticksToRenewal = 0

    init(shards: Shards, store: ShardStore, limits: Limits) {
        let cluster = store.cluster
        self.shards = shards
        self.store = store
        presence = PresenceTable(
            limits: PresenceLimits(limits: limits), startingAt: shards.monotonicMs)
        writer = LastSeenWriter(shards: shards)
        remote = RemotePresence(cluster)
        ring = PresenceRing(cluster.map, own: cluster.node)
        leases = SocketLeases(node: cluster.node, leaseMs: limits.presenceMs)
        census = LeaseCensus(cluster, peers: ring.peers)
    }

    private var cluster: ClusterLinks { store.cluster }

    var recordCount: Int { presence.userCount }

    // MARK: This node's sockets

    func attach(_ endpoint: SessionEndpoint, for user: UserID) {
        store.ticker.wake()
        leases.open(endpoint, for: user)
        note(.active, of: endpoint)
    }

    func note(_ what: SocketLeases.Note.What, of endpoint: SessionEndpoint) {
        guard let note = leases.note(what, of: endpoint, nowMs: shards.monotonicMs) else { return }
        if ring.isOwn(note.user) { record([note], from: cluster.node) }
    }

    /// Sends this turn's notes to their owners.
    func flush() {
        let notes = leases.takeUntold()
        if notes.isEmpty || cluster.isAlone { return }
        let shares = shares(of: notes)
        for node in cluster.connected {
            guard let share = shares[node] else { continue }
            if !cluster.send(NodeFrame.presence(share).encoded(), to: node) { behind.insert(node) }
        }
    }

    private func shares(of notes: [SocketLeases.Note]) -> [NodeNumber: [SocketLeases.Note]] {
        var shares: [NodeNumber: [SocketLeases.Note]] = [:]
        for note in notes {
            for owner in ring.owners(of: note.user) { shares[owner, default: []].append(note) }
        }
        return shares
    }

    private func sendLeases(to nodes: [NodeNumber]) {
        if nodes.isEmpty { return }
        let shares = shares(of: leases.living(nowMs: shards.monotonicMs))
        for node in nodes {
            let notes = shares[node] ?? []
            if node == cluster.node { record(notes, from: node) }
            guard cluster.isConnected(node) else { continue }
            let frame = NodeFrame.leases(ring: ring.tag, notes)
            if !cluster.send(frame.encoded(), to: node) { behind.insert(node) }
        }
    }

    // MARK: Questions

    /// Finds how users are, as far as the rows let the asker see. One whose owners are all away
    /// counts as offline.
    func show(_ users: [VisiblePresence], answer: @escaping Answer<[PresenceView]>) {
        let visible = users.filter(\.isVisible).map(\.user)
        let finish = { [unowned self] (views: RemotePresence.Views) in
            answer(.success(users.map { show($0, views[$0.user]) }))
        }
        if visible.isEmpty { return finish([:]) }
        guard remote.requestCount + waitingForCensus.count < Self.questionsMax else {
            return answer(.failure(.overloaded))
        }
        afterCensus { [unowned self] in
            askOwners(of: visible) { [unowned self] views in
                afterCensus { finish(views) }
            }
        }
    }

    /// Whether a change of a watched user still holds. A new owner's table is empty until the
    /// leases arrive, and so long the copy counts.
    func isCurrent(_ change: PresenceView) -> Bool {
        if remote.state(of: change.user) == change.state { return true }
        return ring.isOwn(change.user) && presence.view(of: change.user).state == change.state
    }

    private func show(_ visible: VisiblePresence, _ answered: PresenceView?) -> PresenceView {
        let user = visible.user
        guard visible.isVisible else {
            return PresenceView(user: user, state: .offline, lastSeenMs: nil)
        }
        var view = answered ?? presence.view(of: user)
        if !ring.isOwn(user), isWatched(user) { remote.assume(view.state, of: user) }
        if view.state == .offline { view.lastSeenMs = view.lastSeenMs ?? visible.storedMs }
        return view
    }

    private func askOwners(of users: [UserID], done: @escaping (RemotePresence.Views) -> Void) {
        let others = users.filter { !ring.isOwn($0) }
        if others.isEmpty { return done([:]) }
        remote.ask(others, in: ring) { [unowned self] views in
            audience?.announce(remote.giveUp(others.filter { views[$0] == nil })) {}
            done(views)
        }
    }

    private func isWatched(_ user: UserID) -> Bool { audience?.hub.isWatched(user) == true }

    private func afterCensus(_ job: @escaping () -> Void) {
        if census.isComplete { job() } else { waitingForCensus.append(job) }
    }

    private func releaseWaiting() {
        guard !waitingForCensus.isEmpty, census.isComplete else { return }
        for job in exchange(&waitingForCensus, with: []) { job() }
    }

    // MARK: Other nodes

    func take(_ frame: NodeFrame, from node: NodeNumber) {
        switch frame {
        case .presence(let notes): record(notes, from: node)
        case .leasesAsk: behind.insert(node)
        case .leases(let tag, let notes):
            followMap()
            guard tag == ring.tag else { return }
            census.noteHeard(node)
            #if PlantedBugs
                if PlantedBug.ownerStartsEmpty.isOn { return releaseWaiting() }
            #endif
            record(notes, from: node)
            ticksToRenewal = 0
            releaseWaiting()
        case .subscribe(let request, let users) where waitingForCensus.count < Self.questionsMax:
            afterCensus { [unowned self] in
                let own = users.filter(ring.isOwn)
                subscribers.add(own, for: node)
                let views = own.map { presence.view(of: $0) }
                _ = cluster.send(NodeFrame.views(request: request, views).encoded(), to: node)
            }
        case .views(let request, let views):
            let news = remote.take(views, request: request, from: node, isWatched: isWatched)
            audience?.announce(news) {}
        default: break
        }
    }

    /// The channel to a node has opened or closed.
    func noteChannel(to node: NodeNumber) {
        followMap()
        if cluster.isConnected(node) { sendLeases(to: [node]) }
        census.ask(node)
        ticksToRenewal = 0
        releaseWaiting()
    }

    /// When a node dies, the leases of its sockets run out by themselves.
    private func record(_ notes: [SocketLeases.Note], from node: NodeNumber) {
        let moment = moment
        var changes: [PresenceView] = []
        for note in notes where note.lease >> 48 == UInt64(node) {
            let lease = LeaseID(rawValue: note.lease)
            switch note.what {
            case .active, .away:
                let change = presence.refresh(
                    note.user, lease, isActive: note.what == .active, at: moment)
                guard let change else { continue }
                changes.append(change)
            case .left, .lost:
                presence.disconnect(note.user, lease, isClean: note.what == .left, at: moment)
            }
            // A lease that has begun or was cut short may end before the ticker's rest does.
            store.ticker.wake()
        }
        if !changes.isEmpty { announce(changes) {} }
    }

    private func followMap() {
        let next = PresenceRing(cluster.map, own: cluster.node)
        let former = exchange(&ring, with: next)
        guard next.tag != former.tag else { return }
        let watched = audience?.hub.watchedUsers ?? []
        remote.keepCopies { !former.isOwn($0) }
        for user in watched where former.isOwn(user) && !next.isOwn(user) {
            remote.assume(presence.view(of: user).state, of: user)
        }
        census = LeaseCensus(cluster, peers: ring.peers)
        sendLeases(to: ring.nodes)
        ticksToRenewal = 0
        // Somebody who left just before the change has no lease that could end here.
        afterCensus { [unowned self] in
            let gained = watched.filter { ring.isOwn($0) && remote.state(of: $0) != nil }
            tellWatchers(gained.map { presence.view(of: $0) }) {}
        }
    }

    /// Watchers may have heard the same from the user's former owners.
    private func tellWatchers(_ own: [PresenceView], then next: @escaping @Sendable () -> Void) {
        audience?.announce(own.filter { remote.release($0.user) != $0.state }, then: next)
    }

    // MARK: Time

    /// The switchboard calls this at each tick.
    func tick() {
        expiry.wake(self)
        if presence.msUntilDue(at: moment) < Ticker.restMs { store.ticker.wake() }
        writeLastSeen()
        if cluster.isAlone { return }
        followMap()
        census.tick()
        sendLeases(to: exchange(&behind, with: []).sorted())
        remote.tick(in: ring)
        subscribers.tick()
        releaseWaiting()
        renewSubscriptions()
    }

    private func renewSubscriptions() {
        ticksToRenewal -= 1
        if ticksToRenewal < 0, unrenewed.isEmpty {
            ticksToRenewal = Self.renewalTicks
            remote.keepCopies(where: isWatched)
            if ring.isPartitioned { unrenewed = ArraySlice(audience?.hub.watchedUsers ?? []) }
        }
        let users = Array(unrenewed.prefix(Self.renewalsPerTick))
        unrenewed = unrenewed.dropFirst(Self.renewalsPerTick)
        if !users.isEmpty { askOwners(of: users) { _ in } }
    }

    private func writeLastSeen() {
        var rows = presence.takeDirty(max: NodeLimits.lastSeenRowsMax)
        let firstOwn = rows.partition { writesFirst($0.user) }
        let done: LastSeenWriter.Done = { [self] rows, isStored in
            if isStored { presence.acknowledge(rows) } else { presence.putBack(rows) }
        }
        writer.write(Array(rows[firstOwn...]), done: done)
        writer.writeIfMissing(
            rows[..<firstOwn].filter { presence.view(of: $0.user).state == .offline }, done: done)
    }

    /// Where all nodes are owners, the shard's leader writes, which saves a hop.
    private func writesFirst(_ user: UserID) -> Bool {
        guard ring.isPartitioned else { return writer.leadsShard(of: user) }
        return ring.owners(of: user).first { $0 == cluster.node || cluster.isConnected($0) }
            == cluster.node
    }

    // MARK: PresenceOwner

    var moment: PresenceMoment { PresenceMoment(nowMs: shards.monotonicMs, wallMs: shards.wallMs) }

    var isBacklogged: Bool { audience?.hub.isBacklogged == true }

    /// The records of users who have other owners by now run out in silence.
    func announce(_ changes: [PresenceView], then next: @escaping @Sendable () -> Void) {
        let own = changes.filter { ring.isOwn($0.user) }
        for node in ring.nodes where ring.isPartitioned {
            let wanted = own.filter { subscribers.wants(node, $0.user) }
            if !wanted.isEmpty {
                _ = cluster.send(NodeFrame.views(request: 0, wanted).encoded(), to: node)
            }
        }
        tellWatchers(own, then: next)
    }

    func run(afterMs delay: Milliseconds, _ job: @escaping @Sendable () -> Void) {
        if shards.isStopping { return }
        if delay == 0 { return shards.live.runCompletion(job) }
        shards.later(after: .milliseconds(delay)) { [shards] in shards.live.runCompletion(job) }
    }
}
