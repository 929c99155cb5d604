import Platform
import SortedTable
import Synchronization

// What the compaction lane does.
//
// **Right of way: flush, then level 0, then deeper levels.** A flush has a lane of its own. A merge
// is worked through in slices, and between two of them it is asked whether something more urgent
// waits: a deep merge is left where it is while a flush writes, and while level 0 of another
// keyspace, or of its own when they don't meet, is compacted; then it goes on. A merge that would
// have to be thrown away to give way is finished first, without rests: it is short, a dozen tables.
//
// **Pace.** Between slices the lane rests, long while little is due and not at all when much is: a
// timed job, so nobody waits for it. See ``Tree/rest(in:)``. That spares the disk. Within a slice
// the lane's pacer spares the processors, by the same measure of what is due.
extension Tree {
    /// How long room, or a free descriptor, is waited for before the next try.
    static let shortageRetry: Duration = .seconds(1)
    /// A closing tree merges at most so many bytes, which takes a few seconds.
    private static let closingBytesMax: UInt64 = 256 << 20

    /// Has the compaction lane look for work.
    func wakeCompaction() {
        let mustSubmit = state.withLock { state in
            if state.isStopping { return false }
            if state.isCompacting && !state.isParked {
                state.mustLook = true
                return false
            }
            state.isCompacting = true
            state.isParked = false
            return true
        }
        if mustSubmit { compactionLane.submit { [weak self] in self?.compactOnce() } }
    }

    /// Does a slice of the compaction that has right of way; the install lane takes the result.
    private func compactOnce() {
        if isStopping { return compactor.discard() }
        discardCorrupt()
        guard let run = nextRun() else { return wakeWaiters() }
        if withdrawRequests(for: run.plan) {
            compactor.discard()
            return goOn(after: .zero)
        }
        func pause() { compactionPacer.giveWay { urgency(of: run) } }
        do throws(TableError) {
            if let result = try run.step(bytes: options.sliceBytes, pause: pause) {
                compactor.runs.removeLast()
                if result.remove.isEmpty { return goOn(after: .zero) }
                let plan = run.plan
                installLane.submit { [weak self] in self?.finishCompaction(plan, result) }
            } else {
                goOn(after: rest(in: run))
            }
        } catch {
            // Room for the more urgent ones, too.
            compactor.discard()
            if isWaitedOut(error) {
                goOn(after: Self.shortageRetry)
            } else if isQuarantined(error) || run.readsOtherDamage {
                // What is picked now leaves the table alone.
                goOn(after: .zero)
            } else {
                fail(TreeError(error))
            }
        }
    }

    private func goOn(after delay: Duration) {
        if delay == .zero {
            compactionLane.submit { [weak self] in self?.compactOnce() }
        } else {
            compactionLane.submit(after: delay) { [weak self] in self?.compactOnce() }
        }
    }

    /// On the install lane: installs and lets the compaction lane look again.
    private func finishCompaction(_ plan: CompactionPlan, _ result: CompactionRun.Result) {
        switch install(remove: result.remove, add: result.add) {
        case .done: note(shortage: nil)
        case .ended: return wakeWaiters()
        case .waiting:
            if plan.isWriting { discard(result.add.map(\.table)) }
            return goOn(after: Self.shortageRetry)
        }
        state.withLock { $0.counters.count(plan, result) }
        goOn(after: .zero)
    }

    // MARK: What is next

    /// The compaction that has right of way; nil when none is due, or when the one under way gives
    /// way to a flush.
    private func nextRun() -> CompactionRun? {
        guard let run = compactor.runs.last else {
            guard let (plan, levels) = pickCompaction() else { return nil }
            return begin(plan, levels)
        }
        if !run.plan.isDeep { return run }
        let (view, picker) = picking(horizon: expiryHorizon)
        if let plan = picker.urgent(view.keyspaces.map(\.shape), before: run.plan) {
            state.withLock { $0.counters.yields += 1 }
            return begin(plan, view.keyspaces[plan.keyspace])
        }
        return isParking() ? nil : run
    }

    private func begin(_ plan: CompactionPlan, _ levels: KeyspaceLevels) -> CompactionRun {
        let run = CompactionRun(
            plan, levels, store, horizon: expiryHorizon, trustsPurges: compactor.trustsPurges)
        compactor.runs.append(run)
        return run
    }

    /// Whether a deep merge stands still now: a flush writes, and its end will wake the lane. Not
    /// when the flush waits for room, which merging may make, nor when level 0 waits for the merge.
    private func isParking() -> Bool {
        state.withLock { state in
            if state.view.frozen.isEmpty || state.shortage != nil || state.failure != nil {
                return false
            }
            if levelZeroTables(state) >= options.levelZeroTables { return false }
            state.isParked = true
            state.counters.yields += 1
            return true
        }
    }

    private func pickCompaction() -> (CompactionPlan, KeyspaceLevels)? {
        while true {
            let requests = state.withLock { state in
                state.mustLook = false
                return state.requests
            }
            var (view, picker) = picking(horizon: expiryHorizon, for: requests)
            addOptionalWork(in: view, to: &picker)
            let shapes = view.keyspaces.map(\.shape)
            let open = requests.filter { !picker.isDone($0, shapes[$0.keyspace]) }
            let plan = picker.pick(shapes, requests: open)
            // All samples come first, because one merge may free the bytes of many tables.
            if plan == nil || plan?.reason == .deadBytes, sampleSome() {
                goOn(after: .zero)
                return nil
            }
            if let plan {
                dropRequests(requests.count, keeping: open)
                return (plan, view.keyspaces[plan.keyspace])
            }
            dropRequests(requests.count, keeping: [])
            let isDone = state.withLock { state in
                if state.mustLook && !state.isStopping { return false }
                state.isCompacting = false
                state.mustLook = false
                // What waited for room may not be wanted any more.
                if state.view.frozen.isEmpty { state.shortage = nil }
                return true
            }
            if isDone { return nil }
        }
    }

    /// Tells the picker what reads have lost and what samples have found.
    private func addOptionalWork(in view: View, to picker: inout CompactionPicker) {
        for (level, tables) in view.keyspaces.flatMap({ $0.levels.enumerated() }) {
            for table in tables {
                let id = table.metadata.fileID
                let cost =
                    table.deadSteps.load(ordering: .relaxed) &* DeadRows.mergedBytesPerStep
                    &+ (level == 0 ? table.reader.loadedBytes : 0)
                if cost > 0, options.compactsForReads { picker.readCosts[id] = cost }
                let dead = table.sample.withLock { $0.dead }
                if dead.all > 0, options.reclaimsSpace { picker.deadBytes[id] = dead }
            }
        }
        if picker.readCosts.isEmpty && picker.deadBytes.isEmpty { return }
        // A checkpoint or a snapshot may keep the replaced tables, so that nothing is freed at all.
        let free = (try? store.fileSystem.freeBytes(store.directory)) ?? 0
        let reserve = UInt64(options.memtableBytes * (1 + options.frozenMemtablesMax))
        picker.freeBytes = min(free - min(free, reserve), state.withLock { $0.optionalBytesMax })
    }

    /// Does on this thread what level 0 is owed, once both lanes have stopped.
    func finishLevelZero() {
        compactor.discard()
        var left = Self.closingBytesMax
        while !isStopping {
            let (view, picker) = picking(horizon: expiryHorizon)
            guard view.frozen.isEmpty,
                let plan = picker.owed(view.keyspaces.map(\.shape), bytesMax: left)
            else { return }
            left -= plan.bytes
            let run = begin(plan, view.keyspaces[plan.keyspace])
            // After an error the tree is as before, and the next start will meet the cause again.
            guard let result = try? run.step(bytes: .max, pause: {}) else { return }
            compactor.runs = []
            switch install(remove: result.remove, add: result.add) {
            case .done: state.withLock { $0.counters.count(plan, result) }
            case .waiting: return run.discard()
            case .ended: return
            }
        }
    }

    /// Drops the requests whose reserve the next slice of their merge could touch; true if it did.
    /// The size of a merge's output is not known before, so this is asked as it goes.
    private func withdrawRequests(for plan: CompactionPlan) -> Bool {
        guard plan.reason == .requested, plan.isWriting,
            let reserve = state.withLock({ $0.requests }).filter({ $0.keyspace == plan.keyspace })
                .compactMap(\.reserveBytes).max(),
            let free = try? store.fileSystem.freeBytes(store.directory),
            free < reserve + min(plan.bytes, UInt64(options.sliceBytes))
        else { return false }
        state.withLock { state in
            state.requests.removeAll { $0.reserveBytes != nil && $0.keyspace == plan.keyspace }
        }
        return true
    }

    /// The tables, and what picks among them.
    func picking(horizon: UInt64, for requests: [CompactionRequest] = []) -> (
        View, CompactionPicker
    ) {
        let (view, quarantined) = state.withLock { ($0.view, $0.quarantined) }
        var picker = CompactionPicker(
            options: options, horizon: horizon, quarantined: quarantined,
            usesZstd: store.usesZstd)
        for request in requests where request.isPurge {
            for table in view.keyspaces[request.keyspace].levels.joined() {
                picker.purgedSequences[table.metadata.fileID] = table.purgedSequence
            }
        }
        return (view, picker)
    }

    private func dropRequests(_ count: Int, keeping open: [CompactionRequest]) {
        state.withLock { $0.requests.replaceSubrange(..<count, with: open) }
    }

    // MARK: Pace

    /// How long the lane rests before the next slice of `run`. The longest rest makes for the
    /// options' rate; it shrinks as ``urgency(of:)`` grows.
    private func rest(in run: CompactionRun) -> Duration {
        let rate = options.compactionBytesPerSecond
        // Reads go on paying for as long as their merge lasts.
        if rate <= 0 || run.plan.reason == .reads { return .zero }
        // At most one such merge follows a flush, whereas purges may go on through the whole tree.
        if run.plan.reason == .deadBytes, !run.plan.isDeep { return .zero }
        let seconds = Double(options.sliceBytes) / Double(rate) * (1 - urgency(of: run))
        return .nanoseconds(Int64(min(seconds, 60) * 1_000_000_000))
    }

    /// 0: hardly any background work is due; 1: so much that it goes at the disk's speed. Grows
    /// with the bytes that are due and with the tables in level 0, so that work is done as fast as
    /// it comes and never in bursts. It is 1 when level 0 waits for the run.
    private func urgency(of run: CompactionRun) -> Double {
        state.withLock { state in
            if state.isAwaited { return 1 }
            if run.plan.isDeep, levelZeroTables(state) >= options.levelZeroTables { return 1 }
            let bytes = Double(dueBytes(state)) / Double(options.fullPaceDebt)
            let zero = Double(levelZeroTables(state) - options.levelZeroTables)
            return min(1, max(0, bytes, zero / Double(options.levelZeroTables)))
        }
    }
}

extension TreeOptions {
    /// Bytes of due work at which compaction no longer rests: about four compactions of level 0.
    var fullPaceDebt: UInt64 {
        UInt64(max(1, memtableBytes)) * UInt64(max(1, levelZeroTables)) * 4
    }
}

/// Compactions under way.
// Sendable: only jobs of the compaction lane touch it, and `close` when that lane has ended.
final class Compactor: @unchecked Sendable {
    /// The one that has right of way is last: at most a deep one, and one of level 0 before which
    /// it stands back.
    var runs: [CompactionRun] = []
    /// False once a quarantine has ended: earlier purges may have passed over that table's rows.
    var trustsPurges: Bool = true

    /// Forgets them, and removes what they wrote.
    func discard() {
        for run in runs { run.discard() }
        runs = []
    }
}
