import ChatEngine
import ChatModel
import LSMTree
package import Platform
import RaftCore
package import Replication
package import SearchIndex
package import ShardStore
import Synchronization

/// Keeps a search index for every data shard of the cluster's founding, each node for itself. The
/// children of a split share their parent's, so a split rebuilds nothing.
///
///     apply lane ── touches ──▶ box ──▶ search lane ──▶ tails ── commits ──▶ stores
///     search lanes ── look ──────────────▶ │  ▲              ▲
///                                          │  └── rows ──────┤
///                                merge plan└──▶ merge lane ──┘
///
/// The index is made of rows, read when the lane works, never of what the apply lane had in its
/// hands: whatever order things come in, a later look at a row shows a later version, and the
/// builder keeps the last. That is why the scan of a rebuild and live touches may meet.
///
/// The index is derived data. No error of it stops the node: the shard's store is opened again
/// later, or made anew from the rows; meanwhile answers say that documents may be missing.
// Confined to its lane, but for `look`, `report` and what only hands over to the lane.
package final class SearchIndexer: @unchecked Sendable {
    enum Input: Sendable {
        /// What can be searched of these shards, everything applied until now included.
        case look([GroupID], answer: @Sendable ([GroupID: SearchShardView]) -> Void)
        /// A search could not read a segment.
        case corrupt(SearchError)
        case merged(GroupID, Result<MergedSegment, SearchError>)
    }

    let clock: any Clock
    let touches: SearchTouches
    let lane: any Lane
    let mergeLane: any Lane
    let pace: SearchPace
    let figures: SearchFigures
    /// False while the disk is short of room.
    let hasRoom: @Sendable () -> Bool
    let notice: @Sendable (String) -> Void
    private let box: InputBox<Input>
    /// Data shards, ascending.
    let shards: [SearchShard]
    private let owners: SlotOwners
    var tokenizer = Tokenizer()
    /// Taken out of the box and not yet worked off.
    var batch: SearchTouches.Batch
    /// The places of its touches in the order of work, and how many of those are done.
    var batchOrder: [Int] = []
    var batchPlace = 0
    /// Shards to commit, in order.
    var dueCommits: [GroupID] = []
    /// The shard of the merge under way.
    var merging: GroupID?
    /// When the scan goes on, and when merges do after one that failed.
    var scanDueNs: UInt64 = 0
    var mergeDueNs: UInt64 = 0
    /// When the node counts as quiet, unless a batch has so many changes that it is a burst.
    var quietDueNs: UInt64 = 0
    let burstEventsMin: Int
    private var isTurnPlanned = false
    /// When the lane comes back by itself.
    private var timerNs: UInt64?
    private var isStopped = false
    /// The merge under way is to end.
    let isEnding = Atomic<Bool>(false)

    /// The rows as they are now.
    var rows: ChatQueries<ClusterRows> {
        get throws {
            let now = try owners.holdings()
            return ChatQueries(
                ClusterRows(now.rows, remote: now.vacant, in: now.map), shards: now.map)
        }
    }

    /// An indexer that has not begun.
    ///
    /// - Parameter directory: where the shards' directories lie.
    package init(
        store: ShardStore, fileSystem: any FileSystem, directory: String,
        clock: any Clock, scheduler: any Scheduler, tailEventsMax: Int, tailBytesMax: Int,
        touches: SearchTouches, figures: SearchFigures,
        hasRoom: @escaping @Sendable () -> Bool,
        notice: @escaping @Sendable (String) -> Void
    ) {
        owners = store.owners
        let map = owners.map
        let shards = map.with([])
        self.clock = clock
        self.touches = touches
        self.figures = figures
        self.hasRoom = hasRoom
        self.notice = notice
        lane = scheduler.backgroundLane("search")
        mergeLane = scheduler.backgroundLane("search-merge")
        pace = SearchPace(scheduler: scheduler, touches: touches)
        batch = .init(applied: [LogIndex](repeating: 0, count: shards.all.count))
        burstEventsMin = max(1, tailEventsMax / 64)
        let share = max(SearchLimits.tailShareMin, tailEventsMax / shards.dataShards.count)
        // Half of a tail's bytes are for writing it, and only one is written at a time.
        let shareBytes = 2 * tailBytesMax / (shards.dataShards.count + 1)
        self.shards = shards.all.compactMap { shard in
            shards.slots(of: shard).map { slots in
                var position = IndexedPosition(founder: shard)
                for member in map.owners(of: .conversations) where map.founder(of: member) == shard
                {
                    position[member] = store.position(of: member)?.index ?? 0
                }
                return SearchShard(
                    shard, slots: slots, directory: "\(directory)/\(shard)",
                    files: fileSystem, position: position,
                    vacant: store.owners.vacant.filter { map.founder(of: $0) == shard }.sorted(),
                    tailEventsMax: min(tailEventsMax, share),
                    tailBytesMax: max(SearchLimits.tailShareBytesMin, shareBytes))
            }
        }
        box = InputBox(limit: SearchLimits.searchesMax, lane: lane)
        box.open { [weak self] inputs in self?.take(inputs) }
    }

    /// Begins: opens the shards' stores, then takes what comes.
    package func start() {
        touches.open { [weak self] urgency in
            guard let self else { return }
            switch urgency {
            case .soon: lane.submit(after: SearchLimits.delay) { [weak self] in self?.plan() }
            case .now: lane.submit { [weak self] in self?.plan() }
            }
        }
        lane.submit { [self] in plan() }
    }

    /// Asks what can be searched of some shards; false when too many ask. The answer comes on the
    /// indexer's lane and must return at once.
    package func look(
        _ shards: [GroupID], answer: @escaping @Sendable ([GroupID: SearchShardView]) -> Void
    ) -> Bool {
        pace.noteWaiting(searches: 1)
        let isTaken = box.put(.look(shards, answer: answer))
        if !isTaken { pace.noteWaiting(searches: -1) }
        return isTaken
    }

    /// A search could not read a segment: when it is corrupt or lost, its shard is made anew.
    package func noteCorruption(_ error: SearchError) { _ = box.put(.corrupt(error)) }

    /// Makes everything that was applied durable, as far as the disk lets it, and ends. Called when
    /// the apply lane has ended, and before the tree makes its last cut: so the next start finds an
    /// index that lacks nothing.
    package func stop() {
        box.close()
        isEnding.store(true, ordering: .relaxed)
        mergeLane.stop()
        lane.submit { [self] in finish() }
        lane.stop()
        touches.close()
        box.empty()
    }

    /// Merges end on their own lane.
    func finished(_ shard: GroupID, _ result: Result<MergedSegment, SearchError>) {
        box.putCompletion(.merged(shard, result))
    }

    private func finish() {
        isStopped = true
        for shard in shards where shard.isClosed && shard.dueNs == 0 && !shard.mustRebuild {
            open(shard)
        }
        var budget = Int.max
        workOff(&budget)
        for shard in shards where shard.isBehind { commit(shard) }
    }

    // MARK: The lane

    private func take(_ inputs: [Input]) {
        if isStopped { return }
        var looks: [(shards: [GroupID], answer: @Sendable ([GroupID: SearchShardView]) -> Void)] =
            []
        for input in inputs {
            switch input {
            case .look(let shards, let answer): looks.append((shards, answer))
            case .corrupt(let error): takeCorruption(error)
            case .merged(let shard, let result): takeMerge(shard, result)
            }
        }
        if !looks.isEmpty {
            // Right after a start, a search would otherwise find nothing in a sound index.
            for shard in shards where shard.isClosed && shard.dueNs == 0 && !shard.mustRebuild {
                open(shard)
            }
            var budget = SearchLimits.catchUpRows
            let isLate = !workOff(&budget)
            for look in looks { look.answer(views(look.shards, isLate: isLate)) }
            pace.noteWaiting(searches: -looks.count)
        }
        plan()
    }

    private func views(_ wanted: [GroupID], isLate: Bool) -> [GroupID: SearchShardView] {
        var views: [GroupID: SearchShardView] = [:]
        for group in wanted {
            guard var view = shard(group)?.current else { continue }
            if isLate { view.isWhole = false }
            views[group] = view
        }
        return views
    }

    /// The index that holds the messages of a shard, if it has any.
    func shard(_ group: GroupID) -> SearchShard? {
        var founder = Int(group)
        if group > shards.count {
            let map = owners.map
            guard map.slots(of: group, .conversations) != nil else { return nil }
            founder = Int(map.founder(of: group))
        }
        return founder > 0 && founder <= shards.count ? shards[founder - 1] : nil
    }

    /// Has the position name every child whose messages the index holds. A child inherits messages
    /// before its first entry, and only the cursor tells after a crash whose words are on the disk.
    func nameChildren(of index: SearchShard) {
        let (map, vacant) = (owners.map, owners.vacant)
        for child in map.owners(of: .conversations)
        where child != index.shard && map.founder(of: child) == index.shard
            && !vacant.contains(child)
        {
            index.took(upTo: 1, of: child)
        }
    }

    /// The shards that share an index, for the log.
    func name(of index: SearchShard) -> String {
        let map = owners.map
        let family = map.owners(of: .conversations).filter { map.founder(of: $0) == index.shard }
        return family.count > 1
            ? "the shards \(family.sorted())" : "shard \(family.first ?? index.shard)"
    }

    var nowNs: UInt64 { clock.monotonicNanoseconds() }

    /// Lets the lane give way to clients, unless the node is stopping.
    func pause() {
        if !isStopped { pace.pauseIndexing(inHand: batch.touches.count - batchPlace) }
    }

    /// Has the lane take a turn, behind what waits for it already.
    func plan() {
        if isTurnPlanned || isStopped { return }
        isTurnPlanned = true
        lane.submit { [weak self] in
            guard let self else { return }
            isTurnPlanned = false
            if isStopped { return }
            turn()
            figures.set(report)
        }
    }

    /// Some work of each kind that is due, the most urgent first. A turn is short, so that those
    /// who look do not wait long, and however much is touched, what else is due has its share.
    private func turn() {
        let now = nowNs
        if let shard = shards.first(where: { $0.isClosed && $0.dueNs <= now && mayOpen($0) }) {
            open(shard)
            return plan()
        }
        var budget = SearchLimits.turnRows
        let isDone = workOff(&budget)
        if isDone, now >= quietDueNs { planCommits(where: \.isTailGrown) }
        if !dueCommits.isEmpty, let shard = shard(dueCommits.removeFirst()),
            shard.isBehind || shard.isTailGrown
        {
            commit(shard)
        }
        beginMerge()
        if now >= scanDueNs { scan() }
        if isDone, dueCommits.isEmpty { planLater() } else { plan() }
    }

    /// Comes back when the next shard is to be opened or committed, or the scan is to go on.
    private func planLater() {
        let now = nowNs
        var due = shards.filter(\.isClosed).map(\.dueNs)
        due += shards.filter(\.isScanning).map { max(scanDueNs, $0.dueNs) }
        if shards.contains(where: \.isTailGrown) { due.append(quietDueNs) }
        guard var first = due.min() else { return }
        // A shard that waits for a merge to end would be due again and again.
        first = max(first, now &+ SearchLimits.restNs)
        if let timerNs, timerNs <= first { return }
        timerNs = first
        lane.submit(after: .nanoseconds(Int64(clamping: first - now))) { [weak self] in
            self?.timerNs = nil
            self?.plan()
        }
    }
}
