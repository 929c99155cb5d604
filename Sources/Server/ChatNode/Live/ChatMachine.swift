import ChatEngine
import ChatMedia
import ChatModel
import ChatSearch
import ClusterControl
import FanOut
import LSMTree
import NodeCore
import NodeFeatures
import Platform
import Presence
import RaftCore
import Replication
import Session
import ShardStore
import Synchronization

/// The chat on the store's apply lane: commands become rows, answers and events; live sessions,
/// presence and fan-out belong to it too, so that what a session hears has one order.
// Confined to the store's apply lane; others come in through ``ShardStore/run(_:)``.
final class ChatMachine: StateMachine, PresenceAudience, EventAudience, @unchecked Sendable {
    /// The workers that act on what is applied. Each has its own lane or lock.
    struct Workers {
        let feeds: FeedWorker
        let media: MediaKeeper
        let pushes: Pushes
        let bots: BotEvents
        let participation: Participation
        let lookUps: LiveLookUps
        let loadMeter: LoadMeter
    }

    let workers: Workers
    private let store: ShardStore
    private let rows: Shards
    private let signingKey: CurrentKey
    let tree: Tree
    let clock: any Clock
    let meters: NodeMeters
    let shares: WorkShares
    private var shards: ShardMap
    private let configuration: NodeConfiguration
    private let tails: TailCache
    let touches: SearchTouches
    let smallGroupMembers: Int
    /// By the numbers of their shards.
    private var engines: [ChatEngine]
    private var level = ShardLevel.first
    /// How far events are published.
    private var position = FeedPosition.start
    private let innerTimes: InnerTimes
    let leases: AccountLeases
    /// Counts changes of relations and departures, for those who read rights on another lane.
    let relationChanges = Atomic<Int>(0)
    var hub = Hub()
    private var secondFactors: SecondFactorSweep = SecondFactorSweep()
    var busyConversations = BusyConversations()
    let presence: PresenceStore
    let presenceBarrier: PresenceBarrier
    let flow: EventFlow
    private(set) lazy var reviews = WatchReviews(self)
    /// Sockets that signed in with a key below this number are closed.
    private(set) var keyNumber: UInt64 = 0

    init(
        store: ShardStore, rows: Shards, tails: TailCache, touches: SearchTouches,
        innerTimes: InnerTimes, leases: AccountLeases, signingKey: CurrentKey, workers: Workers,
        configuration: NodeConfiguration, meters: NodeMeters, shares: WorkShares
    ) {
        let (limits, shards, clock) = (configuration.limits, rows.map, rows.clock)
        self.store = store
        self.rows = rows
        self.innerTimes = innerTimes
        self.leases = leases
        self.signingKey = signingKey
        self.workers = workers
        tree = store.tree
        self.clock = clock
        self.meters = meters
        self.shares = shares
        self.shards = shards
        self.tails = tails
        self.touches = touches
        smallGroupMembers = limits.smallGroupMembers
        self.configuration = configuration
        engines = Self.engines(for: shards, configuration)
        presence = PresenceStore(shards: rows, store: store, limits: limits)
        presenceBarrier = PresenceBarrier(shards: rows, store: store)
        flow = EventFlow(
            sources: rows.reads.sources,
            subscribers: Subscribers(
                shards: rows, store: store, smallGroupMembers: smallGroupMembers), store: store,
            innerTimes: innerTimes)
        flow.audience = self
        presence.audience = self
        presenceBarrier.hasDoubts = { [weak self] in self?.reviews.hasDoubts == true }
        presenceBarrier.release = { [weak self] in self?.publishShown(among: $0) {} }
        for shard in shards.all { flow.begin(behind: newestEntry(of: shard)) }
    }

    private static func engines(for shards: ShardMap, _ configuration: NodeConfiguration)
        -> [ChatEngine]
    {
        let share = NodeLimits.hotConversationsMax / shards.owners(of: .conversations).count
        return (0..<shards.nextShard).map {
            ChatEngine(
                shard: UInt16($0), in: shards, limits: configuration.limits,
                newest: configuration.newestLevel, conversationsMax: share)
        }
    }

    var lacksShards: Bool { !store.owners.remote.isEmpty }

    // MARK: Commands

    func apply(_ entry: DecidedBatch) throws {
        let before = tree.snapshot()
        #if DEBUG || Testable
            let view = OwnRows(before, of: entry.shard, in: shards)
        #else
            let view = before
        #endif
        let outcome = try engines[Int(entry.shard)].apply(entry.batch, view: view)
        var isErasing = false
        for event in outcome.events {
            switch event {
            case .entry(let entry, _): if case .erase = entry.body { isErasing = true }
            case .entries(_, _, audience: nil), .erasure: isErasing = true
            case .accountClosed(let user):
                leases.noteClosed(user, nowMs: Self.moment(clock).nowMs)
                isErasing = true
            case .deviceRevoked(let user, _) where hub.isOnline(user):
                leases.noteClosed(user, nowMs: Self.moment(clock).nowMs)
            default: break
            }
        }
        rows.lists.note(outcome, of: entry.shard)
        func write() { entry.write(outcome.batch, timeMs: outcome.innerMs, isErasing: isErasing) }
        if let splits = outcome.splits { entry.split(splits, writing: write) } else { write() }
        note(outcome.level)
        innerTimes.note(outcome.innerMs, of: entry.shard)
        try advanceTails(outcome.events, from: before)
        touches.note(entry.shard, upTo: entry.index, outcome.events)
        if outcome.hasOtherTimes { touches.noteOtherTimes(entry.shard, upTo: entry.index) }
        entry.answer(with: outcome.results)
        flow.take(
            local: AppliedEntry(
                shard: entry.shard, index: entry.index, turn: outcome.turn,
                innerMs: outcome.innerMs, events: outcome.events),
            commandBytes: entry.batch.commands.byteCount, isSplit: outcome.splits != nil)
        workers.pushes.note(outcome.events, of: entry.shard, at: entry.index)
        guard outcome.splits != nil else { return }
        for split in followSplits(of: entry.shard) {
            if flow.toldIndex(of: entry.shard) >= entry.index {
                note(turn: split.turn, of: split.child)
            }
            touches.note(split.child, upTo: entry.index, [])
            workers.pushes.note(split, at: entry.index)
        }
    }

    /// Returns the splits that a shard has finished since the last call, and divides the caches
    /// anew.
    @discardableResult
    private func followSplits(of shard: ShardID) -> [Split] {
        let splits = rows.map.splits(of: shard)
        let news = splits.filter { $0.isFinished && !shards.splits.contains($0) }
        if news.isEmpty { return [] }
        shards = shards.with(splits, of: shard)
        engines = Self.engines(for: shards, configuration)
        rows.lists.divide(among: shards)
        return news
    }

    func skip(_ shard: ShardID, _ index: LogIndex) { touches.note(shard, upTo: index, []) }

    func didReplace(_ shard: ShardID, _ index: LogIndex) {
        followSplits(of: shard)
        engines[Int(shard)].forgetCaches()
        // The rows were replaced by a snapshot, so no event told of a new map or key.
        if shard == ShardMap.meta {
            workers.participation.readMap()
            readKey()
        }
        if let level = try? ChatQueries(tree.snapshot()).level(of: UInt16(shard)) { note(level) }
        touches.noteInstalled(shard, upTo: index)
        workers.pushes.noteInstalled(shard, upTo: index)
        workers.media.compare()
        flow.noteReplaced(upTo: newestEntry(of: shard))
        // Nor did any tell of sign-outs.
        dismissSignedOut(hub.onlineUsers().filter { shards.shard(of: $0.slot) == shard })
    }

    func didVacate(_ shard: ShardID, hadRows: Bool) {
        followSplits(of: shard)
        flow.steer()
        guard hadRows else { return }
        engines[Int(shard)].forgetCaches()
        touches.noteInstalled(shard, upTo: 0)
        workers.pushes.noteInstalled(shard, upTo: 0)
        // The last news of files was left to the replica, which did not apply it any more.
        workers.media.compare()
        flow.noteReplaced(upTo: AppliedEntry(shard: shard))
    }

    func didCut() { touches.noteCut() }

    func didPurge() { touches.noteErasing() }

    func endTurn() {
        flow.flush()
        hub.flush()
        touches.flush()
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

    /// Too low a turn only makes a client's next list of changes longer.
    private func newestEntry(of shard: ShardID) -> AppliedEntry {
        let turn = try? ChatQueries(tree.snapshot()).turn(of: UInt16(shard))
        return AppliedEntry(
            shard: shard, index: store.position(of: shard)?.index ?? 0, turn: turn ?? 0)
    }

    private func note(_ level: ShardLevel) {
        guard level > self.level else { return }
        self.level = level
        store.cluster.reached(level)
    }

    /// Writes what was applied through to the newest pages that are in memory.
    private func advanceTails(_ events: [Event], from before: Snapshot) throws {
        var appended: [ConversationID: [ChatModel.Entry]?] = [:]
        for event in events {
            switch event {
            case .entry(let entry, _):
                guard tails.holds(entry.conversation) else { continue }
                let known = appended[entry.conversation, default: .some([])]
                // A change to an earlier one is looked up.
                appended[entry.conversation] =
                    entry.body.target == nil ? .some(known.map { $0 + [entry] }) : .some(nil)
            case .entries(let conversation, _, _):
                if tails.holds(conversation) { appended[conversation] = .some(nil) }
            case .mark(let conversation, _, _):
                if tails.holds(conversation), appended[conversation] == nil {
                    appended[conversation] = .some([])
                }
            default: break
            }
        }
        if appended.isEmpty { return }
        let (old, new) = (ChatQueries(before), ChatQueries(tree.snapshot()))
        for (conversation, entries) in appended.sorted(by: { $0.key < $1.key }) {
            tails.advance(
                conversation, from: try old.change(of: conversation) ?? 0,
                to: try new.change(of: conversation) ?? 0, appending: entries)
        }
    }

    // MARK: Time

    /// Each second.
    func tick() {
        // A busy event loop drops events.
        dismissSignedOut(
            leases.recentlyClosed(nowMs: Self.moment(clock).nowMs).filter(hub.isOnline))
        for user in secondFactors.next(tree.snapshot(), online: onlineUsers) {
            hub.publish(SharedEvent(.closed(.tokenExpired)), to: user)
        }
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
        if case .success(let key?) = rows.attempt({ try $0.clusterKey() }) { adopt(key) }
    }

    /// Signs with a newer key from now on, which ends all tokens, tickets and sockets. Any thread
    /// may call.
    func adopt(_ key: ClusterKey) {
        guard signingKey.adopt(key) else { return }
        store.runCompletion { [self] in
            keyNumber = max(keyNumber, key.number)
            // Whoever has a socket may have come in by a stolen key.
            hub.publish(SharedEvent(.closed(.deviceRevoked)), to: hub.onlineUsers())
        }
    }

    static func moment(_ clock: any Clock) -> PresenceMoment {
        PresenceMoment(
            nowMs: clock.monotonicNanoseconds() / 1_000_000, wallMs: clock.wallMilliseconds())
    }
}
