package import Platform
package import SortedTable
import Synchronization

/// A log-structured merge tree over several keyspaces that commit together.
///
/// It has no log of its own. Rows are in memory until a cut freezes them; a cut's manifest record
/// names the tables of all keyspaces **and** the owner's bytes that say what the cut covers, so the
/// owner replays its own log from exactly there.
///
/// Who may call what:
/// - ``apply(_:)``, ``cut(state:installed:)``, ``install(_:state:memtableState:installed:)``: one
///   thread at a time, the writes' owner; no I/O.
/// - ``snapshot()`` and everything on a snapshot: any thread. Reads may block on the disk.
/// - Two lanes of the tree's own: the *install lane* flushes frozen memtables and is the only one
///   to write the manifest and to change the set of tables; the *compaction lane* merges tables
///   and hands the result to the install lane. So a flush never waits behind a merge.
///
/// Order of durability: table data → table sync → directory sync → manifest record → manifest
/// sync → visible → inputs removed, when no snapshot needs them. A failed sync ends background work
/// for good and is reported once; a full disk is waited out; a corrupt table goes into quarantine,
/// see `Tree+Quarantine.swift`.
package final class Tree: Sendable {
    struct State {
        var view: View
        var requests: [CompactionRequest] = []
        /// From picking until installed.
        var isCompacting = false
        /// The compaction under way stands back until a flush is done.
        var isParked = false
        /// Something changed since the compaction lane last looked.
        var mustLook = false
        var failure: TreeError?
        var isClosed = false
        /// Opened when nothing is under way.
        var waiters: [Latch] = []
        var installedState: [UInt8]?
        var counters = TreeCounters()
        /// Bytes that compaction must move, as of the last change of the tables.
        var compactionDebt: UInt64 = 0
        /// Set while a full disk holds up flush or compaction.
        var shortage: DiskError.Shortage?
        /// The number of the open ingest.
        var openIngest: UInt64?
        /// Ingests begun so far.
        var ingestCount: UInt64 = 0
        /// Views that are not shown any more, with the epochs in which they were.
        var retired: [(view: View, epoch: UInt64)] = []
        /// The install lane will look after them again.
        var isDropPlanned = false
        /// Tables in quarantine, by file id.
        var quarantined: Set<UInt64> = []
        /// How far the scrub is.
        var scrub = ScrubStatistics()
        /// The compaction lane will scrub a little.
        var isScrubPlanned = false
        /// Tables that may still be sampled without a cause; nil until sampling begins.
        var spareSamples: Int?
        var optionalBytesMax: UInt64 = .max
        var onCutDue: CutListener?

        var isStopping: Bool { failure != nil || isClosed }
        /// Somebody waits for background work to end, or for the room that it may make.
        var isAwaited: Bool { isStopping || shortage != nil || !waiters.isEmpty }
    }

    /// A closure in a struct: a mutex over a bare closure wraps it anew at every access.
    struct CutListener {
        let hear: @Sendable () -> Void
    }

    let context: TreeContext
    let store: TableStore
    let state: Mutex<State>
    let manifest: Manifest
    /// The files that ``resume()`` removes.
    let leftovers: [String]
    let spares: SpareChunks
    let history: ShapeHistory?
    let installLane: any Lane
    let compactionLane: any Lane
    let flushPacer: any Pacer
    let compactionPacer: any Pacer
    let compactor = Compactor()
    let scrubber: Scrubber
    let onFailure: @Sendable (TreeError) -> Void
    let onCorruption: @Sendable (TreeError) -> Void
    /// All rows up to here are in the memtables or tables, and visible; those of an ingest as soon
    /// as it is installed.
    let published: Atomic<SequenceNumber>
    /// The address of the view that readers take, as in the state.
    let shown: Atomic<UInt>
    let isWriting = Atomic<Bool>(false)
    private let horizon = Atomic<UInt64>(0)

    init(
        options: TreeOptions, store: TableStore, manifest: Manifest, recovered: RecoveredTree,
        installLane: any Lane, compactionLane: any Lane, scheduler: any Scheduler,
        onFailure: @escaping @Sendable (TreeError) -> Void,
        onCorruption: @escaping @Sendable (TreeError) -> Void
    ) {
        context = TreeContext(options: options, gate: store.cache.gate, alarm: store.alarm)
        self.store = store
        self.manifest = manifest
        scrubber = Scrubber(store)
        leftovers = recovered.leftovers
        self.installLane = installLane
        self.compactionLane = compactionLane
        flushPacer = scheduler.pacer()
        compactionPacer = scheduler.pacer()
        self.onFailure = onFailure
        self.onCorruption = onCorruption
        spares = SpareChunks(bytesMax: options.memtableBytes)
        history = ShapeHistory(
            store.fileSystem, directory: store.directory, clock: options.historyClock)
        published = Atomic(recovered.lastSequence)
        let memtable = Memtable(options, firstSequence: recovered.lastSequence + 1, spares: spares)
        let view = View(active: memtable, frozen: [], keyspaces: recovered.keyspaces, held: nil)
        let debt = CompactionPicker(options: options, horizon: 0)
            .debt(recovered.keyspaces.map(\.shape))
        shown = Atomic(Self.address(of: view))
        state = Mutex(
            State(view: view, installedState: recovered.state, compactionDebt: debt))
    }

    /// As it was opened.
    package var options: TreeOptions { context.options }
    var places: KeyspacePlaces { context.places }

    // MARK: Writing

    /// Makes the rows of a batch visible, all at once and in every keyspace. No I/O, no waiting.
    ///
    /// - Precondition: one caller at a time; every keyspace of the batch is in the options.
    package func apply(_ batch: WriteBatch) {
        if batch.isEmpty { return }
        let wasWriting = isWriting.exchange(true, ordering: .acquiring)
        precondition(!wasWriting, "one thread at a time applies batches")
        let memtable = state.withLock { $0.view.active }
        let last = published.load(ordering: .relaxed)
        precondition(
            last < InternalKey.sequenceMax - UInt64(batch.count), "sequences have 56 bits")
        memtable.insert(batch, first: last + 1, places: places)
        context.stamps.note(batch, endingAt: last + UInt64(batch.count))
        // The one store that makes the batch visible, after every link of its rows stands.
        published.store(last + UInt64(batch.count), ordering: .releasing)
        isWriting.store(false, ordering: .releasing)
    }

    /// Bytes in the memtable that takes writes.
    package var memtableBytes: Int { state.withLock { $0.view.active.bytes } }

    /// True when the memtable has reached its size, or scans lose too much time in it.
    package var shouldCut: Bool {
        state.withLock { $0.view.active.bytes >= options.memtableBytes || $0.view.active.isClogged }
    }

    /// Has `hear` called when a scan turns ``shouldCut`` true. It runs on the scan's thread, and
    /// must return at once.
    package func onCutDue(_ hear: @escaping @Sendable () -> Void) {
        state.withLock { $0.onCutDue = CutListener(hear: hear) }
    }

    /// True when a cut is allowed: fewer frozen memtables wait than the limit.
    package var canCut: Bool {
        state.withLock { !$0.isStopping && $0.view.frozen.count < options.frozenMemtablesMax }
    }

    /// What flushes or compactions are waiting for, if anything.
    package var shortage: DiskError.Shortage? { state.withLock { $0.shortage } }

    /// True while a cut is not durable yet.
    package var isCutting: Bool { state.withLock { !$0.view.frozen.isEmpty } }

    /// Tables in the fullest level 0, those of one ingest counted once. Reads visit each of them:
    /// when there are many more than `levelZeroTables` of the options, writes come faster than
    /// compaction and the owner should refuse some.
    package var levelZeroTables: Int { state.withLock { levelZeroTables($0) } }

    func levelZeroTables(_ state: State) -> Int {
        state.view.keyspaces.reduce(0) { max($0, $1.shape.levelZeroRuns) }
    }

    /// Freezes all keyspaces at this batch boundary. In the background the rows become tables, and
    /// one manifest record makes them and `state` durable; then `installed(state)` is called on a
    /// lane of the tree. Cuts install in the order they were made. An empty memtable is fine: the
    /// record then holds the state alone.
    ///
    /// - Precondition: called by the thread that applies, and ``canCut``.
    package func cut(state bytes: [UInt8], installed: @escaping @Sendable ([UInt8]) -> Void) {
        let wasWriting = isWriting.exchange(true, ordering: .acquiring)
        precondition(!wasWriting, "the thread that applies makes the cuts")
        let last = published.load(ordering: .relaxed)
        let fresh = Memtable(options, firstSequence: last + 1, spares: spares)
        state.withLock { freeze(&$0, last: last, bytes: bytes, next: fresh, installed) }
        dropRetiredViews()
        isWriting.store(false, ordering: .releasing)
        installLane.submit { [weak self] in self?.flushOldest() }
    }

    /// Queues the active memtable for its flush and has `next` take writes.
    func freeze(
        _ state: inout State, last: SequenceNumber, bytes: [UInt8], next: Memtable,
        _ installed: @escaping @Sendable ([UInt8]) -> Void
    ) {
        precondition(state.view.frozen.count < options.frozenMemtablesMax, "a cut needs canCut")
        let frozen = FrozenMemtable(
            memtable: state.view.active, lastSequence: last, state: bytes, installed: installed)
        show(
            View(
                active: next, frozen: [frozen] + state.view.frozen,
                keyspaces: state.view.keyspaces, held: state.view.held), in: &state)
        state.counters.cuts += 1
    }

    /// The state of the newest cut that is durable; nil when there is none.
    package var installedState: [UInt8]? { state.withLock { $0.installedState } }

    // MARK: Reading

    /// The tree as it is now. Cheap; any thread. For a look-up or two see ``reader()``.
    package func snapshot() -> Snapshot {
        let epochGuard = store.cache.gate.enter()
        let (view, sequence) = current()
        let snapshot = Snapshot(
            view: view.takeUnretainedValue(), sequence: sequence,
            expiryHorizon: horizon.load(ordering: .relaxed), tree: context)
        store.cache.gate.leave(epochGuard)
        return snapshot
    }

    /// Says which keys later readers may ask for; nil allows all, as after opening. Give a range up
    /// before its rows are deleted, and take one on after its rows have come.
    package func hold(_ ranges: HeldRanges?) {
        state.withLock { state in
            let old = state.view
            show(
                View(
                    active: old.active, frozen: old.frozen, keyspaces: old.keyspaces, held: ranges),
                in: &state)
        }
        dropRetiredViews()
    }

    /// Has readers take `view` from now on. The one before stays until those who took it have left
    /// the gate; see ``dropRetiredViews()``.
    func show(_ view: View, in state: inout State) {
        let old = state.view
        state.view = view
        // A new view may bring other rows, as that of an ingest does, so it ends every watch.
        let number = context.stamps.viewNumber.add(1, ordering: .sequentiallyConsistent).newValue
        view.number.store(number, ordering: .relaxed)
        shown.store(Self.address(of: view), ordering: .sequentiallyConsistent)
        state.retired.append((old, store.cache.gate.closeEpoch()))
    }

    private static func address(of view: View) -> UInt {
        UInt(bitPattern: Unmanaged.passUnretained(view).toOpaque())
    }

    /// Lets go of views that nobody can look at any more, and with them of files; comes back for
    /// those that somebody still does.
    func dropRetiredViews() {
        // They die after the lock is given back.
        let (dropped, mustPlan) = state.withLock { state in
            let oldest = store.cache.gate.oldest()
            let dropped = state.retired.filter { $0.epoch < oldest }
            state.retired.removeAll { $0.epoch < oldest }
            let mustPlan = !state.retired.isEmpty && !state.isClosed && !state.isDropPlanned
            if mustPlan { state.isDropPlanned = true }
            return (dropped, mustPlan)
        }
        withExtendedLifetime(dropped) {}
        guard mustPlan else { return }
        installLane.submit(after: .milliseconds(10)) { [weak self] in
            self?.state.withLock { $0.isDropPlanned = false }
            self?.dropRetiredViews()
        }
    }

    /// The sequence of the newest visible row.
    package var lastSequence: SequenceNumber { published.load(ordering: .acquiring) }

    // MARK: Background policy

    /// Rows of expiring keyspaces with 0 < expiry ≤ horizon may be dropped from now on. Never goes
    /// back.
    package var expiryHorizon: UInt64 {
        get { horizon.load(ordering: .acquiring) }
        set {
            if newValue <= horizon.load(ordering: .acquiring) { return }
            horizon.store(newValue, ordering: .releasing)
            wakeCompaction()
        }
    }

    /// Has merges that are optional take the disk for one with at most so many bytes free.
    package func limitOptionalMerges(toFreeBytes bytes: UInt64) {
        state.withLock { $0.optionalBytesMax = bytes }
    }

    /// Asks that what the range `lower ..< upper` (nil: to the end) holds now in tables reach the
    /// last level, so that deletes and older versions leave the disk. Rows still in memory need a
    /// cut first. Returns at once.
    ///
    /// - Parameter reserveBytes: the request is given up before it leaves less than this free.
    package func requestCompaction(
        _ keyspace: Keyspace, lower: [UInt8] = [], upper: [UInt8]? = nil,
        reserveBytes: UInt64? = nil
    ) {
        let request = CompactionRequest(
            keyspace: places[keyspace], lower: lower, upper: upper,
            sequence: published.load(ordering: .acquiring), reserveBytes: reserveBytes)
        state.withLock { $0.requests.append(request) }
        wakeCompaction()
    }

    /// Asks that every value which is overwritten or deleted in tables now leave the disk. Only the
    /// tables that hold such a value are written again, unless the keyspace has expired rows or
    /// words in its keys. Rows still in memory need a cut first. Returns at once.
    ///
    /// - Parameter reserveBytes: the request is given up before it leaves less than this free.
    package func requestPurge(_ keyspace: Keyspace, reserveBytes: UInt64? = nil) {
        let place = places[keyspace]
        let hasExpired = state.withLock { $0.view }.keyspaces[place].levels.joined()
            .contains { $0.metadata.properties.minExpiry <= expiryHorizon }
        // A delete holds its key, and goes only at the bottom. So does an expired row.
        if options.keyspaces[place].hasWordsInKeys || hasExpired {
            return requestCompaction(keyspace, reserveBytes: reserveBytes)
        }
        state.withLock { state in
            state.requests.append(
                CompactionRequest(
                    keyspace: place, lower: [], upper: nil, sequence: installedSequence(state.view),
                    reserveBytes: reserveBytes, isPurge: true))
        }
        wakeCompaction()
    }

    /// True until all requested purges and compactions are done or given up.
    package var hasRequests: Bool { state.withLock { !$0.requests.isEmpty } }

    /// True when no flush or compaction is under way or due, or when a failure ended them.
    package var isQuiet: Bool { state.withLock { Self.isQuiet($0) } }

    /// Blocks this thread until ``isQuiet``, and until the replaced tables that no snapshot holds
    /// are removed. Never on a simulated scheduler.
    package func waitForQuiet() {
        let latch = Latch()
        let mustWait = state.withLock { state in
            if Self.isQuiet(state) { return false }
            state.waiters.append(latch)
            return true
        }
        if mustWait { latch.wait() }
        let removed = Latch()
        afterRemovals { removed.countDown() }
        while !isStopping, !removed.wait(.milliseconds(100)) {}
    }

    /// Makes a cut, by default with the state of the last one, and blocks until ``isQuiet``. For
    /// tools, which must not wait for a full disk to get room.
    package func cutAndWait(state bytes: [UInt8]? = nil) throws(TreeError) {
        cut(state: bytes ?? installedState ?? []) { _ in }
        let latch = Latch()
        state.withLock { $0.waiters.append(latch) }
        wakeWaiters()
        while !latch.wait(.milliseconds(100)) {
            guard let shortage else { continue }
            throw .disk(
                DiskError(shortage == .room ? .noSpace : .tooManyFiles, "write", store.directory))
        }
        if let ending { throw ending }
    }

    /// Ends background work and closes. Jobs under way stop at the next row; frozen memtables that
    /// were not flushed are lost, and the owner's log still has them.
    ///
    /// - Parameter isFlushing: cuts made before are installed first, and level 0 is tidied, as far
    ///   as the disk allows.
    package func close(isFlushing: Bool = false) {
        if isFlushing {
            compactionLane.stop()
            installLane.stop()
            finishLevelZero()
            store.graveyard.removeAll()
        }
        let isFirst = state.withLock { state in
            defer { state.isClosed = true }
            return !state.isClosed
        }
        guard isFirst else { return }
        store.graveyard.close()
        if !isFlushing { compactionLane.stop() }
        compactor.discard()
        scrubber.discard()
        if !isFlushing { installLane.stop() }
        manifest.close()
        wakeWaiters()
    }

    static func isQuiet(_ state: State) -> Bool {
        if state.isStopping { return true }
        return state.view.frozen.isEmpty && !state.isCompacting && !state.mustLook
    }

    func wakeWaiters() {
        let waiters = state.withLock { state in
            guard Self.isQuiet(state) else { return [] as [Latch] }
            defer { state.waiters = [] }
            return state.waiters
        }
        for waiter in waiters { waiter.countDown() }
    }
}
