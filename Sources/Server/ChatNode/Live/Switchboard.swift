import ChatEngine
import ChatModel
import ClusterControl
import FanOut
import LSMTree
import NodeCore
import NodeFeatures
import Platform
import Presence
import RaftCore
import Replication
import ShardStore
import Synchronization

/// Live sessions, presence and fan-out: who is connected, and who hears what.
///
/// ``ChatMachine`` tells it of each entry, and ``LiveSessions`` of what sockets do. Both come in
/// one order on the ``LiveLane``, so what a session hears has the order of the log. The rows that
/// it reads may be newer than the last entry that it was told of.
// Confined to the live lane, except for the methods that say otherwise.
final class Switchboard: PresenceAudience, EventAudience, @unchecked Sendable {
    let workers: Workers
    let lookUps: LiveLookUps
    private let store: ShardStore
    private let rows: Shards
    let tree: Tree
    let clock: any Clock
    private let meters: NodeMeters
    let shares: WorkShares
    /// The map as of the last entry that was told.
    private var shards: ShardMap
    let smallGroupMembers: Int
    /// How far events are published.
    private var position = FeedPosition.start
    var leases: AccountLeases { rows.leases }
    /// Counts changes of relations and departures, for those who read rights on another lane.
    let relationChanges = Atomic<Int>(0)
    var hub = Hub()
    private var secondFactors: SecondFactorSweep = SecondFactorSweep()
    var busyConversations = BusyConversations()
    let presence: PresenceStore
    let presenceBarrier: PresenceBarrier
    let flow: EventFlow
    private(set) lazy var reviews = WatchReviews(self)
    /// Sockets that signed in under an earlier ``ClusterKey/generation`` are closed.
    private(set) var generation: UInt64 = 0

    init(
        store: ShardStore, rows: Shards, innerTimes: InnerTimes, workers: Workers,
        lookUps: LiveLookUps, limits: Limits,
        meters: NodeMeters, shares: WorkShares
    ) {
        self.store = store
        self.rows = rows
        self.workers = workers
        self.lookUps = lookUps
        self.meters = meters
        self.shares = shares
        (tree, clock, shards) = (store.tree, rows.clock, rows.map)
        smallGroupMembers = limits.smallGroupMembers
        presence = PresenceStore(shards: rows, store: store, limits: limits)
        presenceBarrier = PresenceBarrier(shards: rows)
        flow = EventFlow(
            sources: rows.reads.sources,
            subscribers: Subscribers(
                shards: rows, store: store, smallGroupMembers: smallGroupMembers), store: store,
            innerTimes: innerTimes)
        flow.audience = self
        presence.audience = self
        presenceBarrier.hasDoubts = { [weak self] in self?.reviews.hasDoubts == true }
        presenceBarrier.release = { [weak self] in self?.publishShown(among: $0) {} }
        rows.live.endTurn = { [weak self] in self?.endTurn() }
        for shard in shards.all { flow.begin(behind: AppliedEntry(newestOf: shard, in: store)) }
    }

    var lacksShards: Bool { !store.owners.remote.isEmpty }

    // MARK: The log

    /// Tells of an entry that was applied here.
    func tell(_ entry: AppliedEntry, commandBytes: Int, isSplit: Bool) {
        flow.take(local: entry, commandBytes: commandBytes, isSplit: isSplit)
        workers.pushes.note(entry.events, of: entry.shard, at: entry.index)
    }

    /// Goes by the map that the entry at `index` has made, by finishing some splits.
    func follow(_ map: ShardMap, _ splits: [Split], at index: LogIndex) {
        shards = map
        for split in splits {
            if flow.toldIndex(of: split.parent) >= index { note(turn: split.turn, of: split.child) }
            workers.pushes.note(split, at: index)
        }
    }

    /// A snapshot has replaced a shard's rows.
    func noteReplaced(upTo newest: AppliedEntry, under map: ShardMap) {
        shards = map
        workers.pushes.noteInstalled(newest.shard, upTo: newest.index)
        flow.noteReplaced(upTo: newest)
        // No event has told of sign-outs.
        dismissSignedOut(hub.onlineUsers().filter { map.shard(of: $0.slot) == newest.shard })
        leases.noteSnapshot(isRead: true)
    }

    /// See ``StateMachine/didVacate(_:hadRows:)``.
    func noteVacated(_ shard: ShardID, hadRows: Bool, under map: ShardMap) {
        shards = map
        flow.steer()
        guard hadRows else { return }
        workers.pushes.noteInstalled(shard, upTo: 0)
        flow.noteReplaced(upTo: AppliedEntry(shard: shard))
    }

    private func endTurn() {
        flow.flush()
        hub.flush()
        presence.flush()
    }

    /// Hands all events to the event loops, and says how far they go.
    func flushEvents() -> FeedPosition {
        hub.flush()
        return position
    }

    func note(turn: Turn, of shard: ShardID) {
        if shard != ShardMap.meta { position.set(turn, of: shard, in: shards) }
    }

    // MARK: Time

    /// Each second, or less often while the node is idle.
    func tick() {
        // A busy event loop drops events.
        dismissSignedOut(
            leases.recentlyClosed(nowMs: Self.moment(clock).nowMs).filter(hub.isOnline))
        for user in secondFactors.next(tree.snapshot(), online: onlineUsers) {
            hub.publish(SharedEvent(.closed(.tokenExpired)), to: user)
        }
        if secondFactors.isUnderWay || reviews.hasSuspended { store.ticker.wake() }
        flow.tick()
        reviews.tick()
        presence.tick()
        presenceBarrier.tick()
        meters.presenceRecords.store(presence.recordCount, ordering: .relaxed)
        meters.sockets.store(hub.endpointCount, ordering: .relaxed)
        meters.deliveries.store(Int(hub.deliveredCount), ordering: .relaxed)
        workers.loadMeter.sample(busyConversations.take())
    }

    // MARK: Keys

    /// Adopts the signing key that the rows hold. Any thread may call.
    func readKey() {
        if case .success(let key?) = rows.attempt({ try $0.cluster.clusterKey() }) { adopt(key) }
    }

    /// Signs with a newer key from now on, and ends all sockets if it signs everybody out. Any
    /// thread may call.
    func adopt(_ key: ClusterKey) {
        guard rows.key.adopt(key) else { return }
        rows.live.runCompletion { [self] in
            generation = max(generation, key.generation)
            // Whoever has a socket may have come in by a stolen key.
            hub.publish(SharedEvent(.closed(.deviceRevoked)), to: hub.onlineUsers())
        }
    }

    static func moment(_ clock: any Clock) -> PresenceMoment {
        PresenceMoment(
            nowMs: clock.monotonicNanoseconds() / 1_000_000, wallMs: clock.wallMilliseconds())
    }
}

extension AppliedEntry {
    /// Where a shard stands. Too low a turn only makes a client's next list of changes longer.
    /// Belongs to the apply lane.
    init(newestOf shard: ShardID, in store: ShardStore) {
        let turn = try? ChatQueries(store.tree.snapshot()).feeds.turn(of: UInt16(shard))
        self.init(shard: shard, index: store.position(of: shard)?.index ?? 0, turn: turn ?? 0)
    }
}
