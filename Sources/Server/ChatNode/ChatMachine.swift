import ChatEngine
import ChatMedia
import ChatModel
import ChatSearch
import ClusterControl
import LSMTree
import NodeCore
import NodeDirectory
import NodeFeatures
import Platform
import RaftCore
import Replication
import ShardStore

/// The chat on the store's apply lane: commands become rows.
///
/// It also notes whatever a read barrier vouches for: caches, the search index's touches, closed
/// accounts, the map and the key. Answers and events follow on the ``LiveLane``.
// Confined to the store's apply lane.
final class ChatMachine: StateMachine, @unchecked Sendable {
    private let store: ShardStore
    private let rows: Shards
    private let switchboard: Switchboard
    private let workers: Workers
    private let configuration: NodeConfiguration
    private let tails: TailCache
    private let touches: SearchTouches
    private let innerTimes: InnerTimes
    private let prefetcher: RowPrefetcher
    private let soleVoter: SoleVoter
    private var shards: ShardMap
    /// By the numbers of their shards.
    private var engines: [ChatEngine]
    private var level = ShardLevel.first
    /// The prefetcher watches a turn from its first entry that may read the disk.
    private var watch: Int?

    init(
        store: ShardStore, rows: Shards, switchboard: Switchboard, tails: TailCache,
        touches: SearchTouches, innerTimes: InnerTimes, prefetcher: RowPrefetcher,
        configuration: NodeConfiguration, soleVoter: SoleVoter
    ) {
        self.soleVoter = soleVoter
        self.prefetcher = prefetcher
        self.store = store
        self.rows = rows
        self.switchboard = switchboard
        self.tails = tails
        self.touches = touches
        self.innerTimes = innerTimes
        self.configuration = configuration
        (workers, shards) = (switchboard.workers, rows.map)
        engines = Self.engines(for: shards, configuration)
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

    var prefetch: (@Sendable ([RaftCore.Entry]) -> Void)? { prefetcher.prefetch }

    func apply(_ entry: DecidedBatch) throws {
        if watch == nil { watch = prefetcher.beginWatch() }
        let before = store.tree.snapshot()
        let outcome = try engines[Int(entry.shard)].apply(
            entry.batch, view: view(before, of: entry.shard), isOnlyCopy: soleVoter.isTrue)
        try finish(entry, outcome) { try advanceTails(outcome.events, from: before) }
    }

    /// Takes messages and marks whose rows are in memory. Their answers and events read no rows.
    func applyBriefly(_ entry: DecidedBatch) -> Bool {
        // The meta shard's entries have the settings read, and a backlog may have to be waited for.
        guard entry.shard != ShardMap.meta, !rows.live.hasBacklog else { return false }
        let (before, place) = (store.tree.snapshot(), Int(entry.shard))
        var outcome: Applied?
        let attempt: Void? = MemoryOnly.attempt {
            outcome = engines[place].applyBriefly(
                entry.batch, view: view(before, of: entry.shard), isOnlyCopy: soleVoter.isTrue,
                rowsMax: NodeLimits.briefRowsMax)
        }
        guard let outcome else { return false }
        guard attempt != nil else {
            // The tree has gone on without a block, and the engine knows nothing of that.
            engines[place].forgetCaches()
            return false
        }
        // A tail that stays behind is never shown.
        finish(entry, outcome) {
            _ = MemoryOnly.attempt { try advanceTails(outcome.events, from: before) }
        }
        return true
    }

    #if DEBUG || Testable
        private func view(_ rows: Snapshot, of shard: ShardID) -> OwnRows {
            OwnRows(rows, of: shard, in: shards)
        }
    #else
        private func view(_ rows: Snapshot, of shard: ShardID) -> Snapshot { rows }
    #endif

    /// Writes the rows of an entry, and has everybody told.
    private func finish(
        _ entry: DecidedBatch, _ outcome: Applied, advancingTails: () throws -> Void
    ) rethrows {
        let (shard, index) = (entry.shard, entry.index)
        let (isErasing, hasOnlyMessages) = noteErasures(outcome.events)
        rows.lists.note(outcome, of: shard)
        func write() { entry.write(outcome.batch, timeMs: outcome.innerMs, isErasing: isErasing) }
        if let splits = outcome.splits { entry.split(splits, writing: write) } else { write() }
        note(outcome.level)
        innerTimes.note(outcome.innerMs, of: shard)
        try advancingTails()
        touches.note(shard, upTo: index, outcome.events)
        if outcome.hasOtherTimes { touches.noteOtherTimes(shard, upTo: index) }
        for event in hasOnlyMessages ? [] : outcome.events {
            guard case .key(let key) = event else {
                workers.note(event)
                continue
            }
            switchboard.adopt(key)
            // A start reads the key from the tables, and must not go back to the former one.
            store.flush { _ in }
        }
        if shard == ShardMap.meta { workers.settings.read() }
        let answers = Answers(to: entry, outcome.results)
        let applied = AppliedEntry(
            shard: shard, index: index, turn: outcome.turn, innerMs: outcome.innerMs,
            events: outcome.events)
        let (bytes, isSplit) = (entry.batch.commands.byteCount, outcome.splits != nil)
        let splits = isSplit ? followSplits(of: shard) : []
        for split in splits { touches.note(split.child, upTo: index, []) }
        let map = splits.isEmpty ? nil : shards
        rows.live.add(commandBytes: bytes) { [switchboard] in
            answers.give()
            switchboard.tell(applied, commandBytes: bytes, isSplit: isSplit)
            if let map { switchboard.follow(map, splits, at: index) }
        }
    }

    /// Ends the trust in accounts and devices that are closed, before their rows say so. Returns
    /// whether something is erased, and whether all events are entries or marks.
    private func noteErasures(_ events: [Event]) -> (isErasing: Bool, hasOnlyMessages: Bool) {
        var (isErasing, hasOnlyMessages) = (false, true)
        for event in events {
            switch event {
            case .entry(let entry, _):
                if entry.isErasure { isErasing = true }
                continue
            case .mark: continue
            case .entries(_, _, audience: nil), .erasure: isErasing = true
            case .accountClosed(let user):
                rows.leases.noteClosed(user, nowMs: rows.monotonicMs)
                isErasing = true
            case .deviceRevoked(let user, _):
                rows.leases.noteClosed(user, nowMs: rows.monotonicMs)
            default: break
            }
            hasOnlyMessages = false
        }
        return (isErasing, hasOnlyMessages)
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
            workers.settings.read()
            switchboard.readKey()
        }
        let queries = ChatQueries(store.tree.snapshot())
        if let level = try? queries.cluster.level(of: UInt16(shard)) { note(level) }
        touches.noteInstalled(shard, upTo: index)
        workers.media.compare()
        let newest = AppliedEntry(newestOf: shard, in: store)
        rows.leases.noteSnapshot(isRead: false)
        rows.live.add { [switchboard, shards] in
            switchboard.noteReplaced(upTo: newest, under: shards)
        }
    }

    func didVacate(_ shard: ShardID, hadRows: Bool) {
        followSplits(of: shard)
        if hadRows {
            engines[Int(shard)].forgetCaches()
            touches.noteInstalled(shard, upTo: 0)
            // The last news of files was left to the replica, which did not apply it any more.
            workers.media.compare()
        }
        rows.live.add { [switchboard, shards] in
            switchboard.noteVacated(shard, hadRows: hadRows, under: shards)
        }
    }

    func didCut() { touches.noteCut() }

    func didPurge() { touches.noteErasing() }

    func endTurn() {
        if let watch = watch.take() { prefetcher.endWatch(watch) }
        rows.live.handOver()
        touches.flush()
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
        let (old, new) = (ChatQueries(before), ChatQueries(store.tree.snapshot()))
        for (conversation, entries) in appended.sorted(by: { $0.key < $1.key }) {
            tails.advance(
                conversation, from: try old.change(of: conversation) ?? 0,
                to: try new.change(of: conversation) ?? 0, appending: entries)
        }
    }
}
