import Bytes
import ClusterModel
import LSMTree
import Platform
import RaftCore
import Replication
import Synchronization

/// The apply lane: decided entries go through the state machine, whose rows make the tables; cuts,
/// and the rows of whole shards that come from other nodes. What else the service does in the same
/// order, it does here, too.
///
/// An event loop that has learnt of a short commit runs this lane itself, which saves two changes
/// of threads. It stops at the first input that could wait for the disk, and leaves that and all
/// behind it to the lane's thread.
// Confined to its lane; others come in through the store's box of inputs.
final class ApplyLoop: @unchecked Sendable {
    /// Who gets what the lane makes; all of it is called on the lane and returns at once.
    struct Outlets: Sendable {
        let applied: @Sendable ([(shard: ShardID, index: LogIndex)], _ isLast: Bool) -> Void
        let failed: @Sendable (StoreFailure) -> Void
        /// A snapshot's rows are in the tree for good.
        let installed: @Sendable (ShardPosition) -> Void
        /// Other nodes are to compare these with theirs.
        let tellMarks: @Sendable ([StateMarks.Mark]) -> Void
        /// Up to where shards were found equal to other replicas.
        let verified: @Sendable ([ShardID: LogIndex]) -> Void
        /// There are more shards now.
        var split: @Sendable (ShardMap) -> Void = { _ in }
        /// These commands landed behind the split of their shard.
        var strays: @Sendable ([Proposal]) -> Void = { _ in }
        /// Something waits for the next ``Input/tick``.
        var needsTick: @Sendable () -> Void = {}
    }

    private let files: StoreFiles
    private let clock: any Clock
    private let lane: any Lane
    private let meters: StoreMeters
    private let leadership: Leadership
    let outlets: Outlets
    private let machine: any StateMachine
    private let erasableKeyspaces: [Keyspace]
    /// How far time has come in every shard that has one, for what expires.
    private var times: [ShardID: Milliseconds] = [:]
    /// The oldest of them and how far the shards were when it was noted, until a cut holds them.
    private var timeSample: (oldestMs: Milliseconds, positions: [ShardPosition])?
    /// The entry of which a vacant shard's time was taken. An older snapshot would bring rows that
    /// still count in their shard, and that this tree drops as expired.
    private var timeFloors: [ShardID: LogIndex] = [:]
    private var isFailed = false
    /// What an event loop has left to the lane's thread. It comes before any new input.
    private var leftOver: [Input] = []
    /// An event loop has given the next entry up, so another brief attempt would be in vain.
    private var wasDeclined: Bool = false
    /// A look at the tables is under way.
    private var isLooking = false
    private var awaitsLull: Bool = false
    private var marks = StateMarks()
    /// Shards whose snapshot is being installed, with what was decided behind it. Until readers see
    /// the snapshot's rows nothing can be computed from them.
    private var held: [ShardID: [DecidedEntry]] = [:]
    private var deadline: PurgeDeadline
    private var isPurgeWanted = false
    /// A split or a flush waits for a cut.
    private var isCutWanted = false
    /// The children that come with the snapshots under way, by parent.
    private var arriving: [ShardID: [ShardID]] = [:]
    /// The positions of the cut for which a purge waits.
    private var purgeCut: [ShardPosition]?
    private var flushes: FlushWaiters = FlushWaiters()
    /// The lane's work is counted up to this reading of the clock.
    private var countedNs: UInt64 = 0

    init(
        files: StoreFiles, shards: [ShardPlacement], erasableKeyspaces: [Keyspace],
        clock: any Clock, lane: any Lane, meters: StoreMeters, leadership: Leadership,
        machine: any StateMachine, outlets: Outlets, deadline: PurgeDeadline
    ) {
        self.files = files
        self.clock = clock
        self.lane = lane
        self.meters = meters
        self.leadership = leadership
        self.machine = machine
        self.outlets = outlets
        self.erasableKeyspaces = erasableKeyspaces
        self.deadline = deadline
        for shard in shards where shard.isTimed { times[shard.shard] = 0 }
        for split in files.owners.map.splits where split.isFinished { times[split.child] = 0 }
    }

    private var nowMs: Milliseconds { clock.monotonicNanoseconds() / 1_000_000 }

    /// Takes a batch of inputs, in order.
    func take(_ inputs: [Input]) {
        countedNs = clock.monotonicNanoseconds()
        let inputs = leftOver.isEmpty ? inputs : exchange(&leftOver, with: []) + inputs
        let mayWait = lane.mayWait
        for (place, input) in inputs.enumerated() {
            // What comes behind an entry that could not be applied can't be either.
            if isFailed { break }
            guard mayWait || leftOver.isEmpty && Self.isBrief(inputs, at: place) else {
                leftOver += inputs[place...]
                break
            }
            switch input {
            case .decided(let entries): apply(entries, isLast: place == inputs.count - 1)
            case .job(let job): job.run()
            case .pin(let shard, let answer): answer(pin(shard))
            case .install(let position, let ingest, let offspring, let answer):
                install(position, ingest, offspring, answer)
            case .resume(let shard): resume(shard)
            case .vacate(let shard, let splits, let epoch): vacate(shard, splits, epoch)
            case .compare(let node, let marks): compare(marks, of: node)
            case .installed(let positions): noteInstalled(positions)
            case .purge: isPurgeWanted = true
            case .flush(let answer): flush(answer)
            case .look: lookAtTables()
            case .tick: tick()
            }
        }
        if !leftOver.isEmpty { lane.submit { [self] in take([]) } }
        machine.endTurn()
        if isPurgeWanted || isCutWanted || !flushes.isEmpty || files.isCutNear {
            outlets.needsTick()
        }
        countWork()
    }

    /// Counts the time since the last count as work, and returns it in nanoseconds.
    @discardableResult
    private func countWork() -> UInt64 {
        let passed = max(countedNs, clock.monotonicNanoseconds()) - countedNs
        countedNs += passed
        meters.worked(nanoseconds: passed)
        return passed
    }

    // MARK: Decided entries

    /// - Parameter isLast: the lane has little to do afterwards.
    private func apply(_ entries: [DecidedEntry], isLast: Bool = false) {
        // The jobs before these entries belong to no shard.
        countWork()
        var applied: [(shard: ShardID, index: LogIndex)] = []
        let areBrief = entries.areBrief
        for (place, decided) in entries.enumerated() {
            if files.position(of: decided.shard)?.isVacant == true {
                decided.fail(.unknownOutcome)
                continue
            }
            if held[decided.shard] != nil {
                held[decided.shard]?.append(decided)
                continue
            }
            do {
                guard try apply(decided, isBrief: areBrief) else {
                    leftOver = [.decided(Array(entries[place...]))]
                    break
                }
            } catch {
                isFailed = true
                decided.fail(ServiceError(.noQuorum, "the node stops; send again"))
                outlets.failed(.apply(decided.shard, index: decided.entry.index, error))
                return
            }
            if let place = applied.lastIndex(where: { $0.shard == decided.shard }) {
                applied[place].index = decided.entry.index
            } else {
                applied.append((decided.shard, decided.entry.index))
            }
            if let position = files.position(of: decided.shard) { marks.note(position) }
            // A replay brings many entries at once, and overlapping ranges take quadratic room.
            if files.hasRangeDeletes, files.tree.shouldCut { lookAtTables() }
        }
        // After a hand-over the consensus lane waits for this thread, so fan-out comes first.
        if isLast { machine.endTurn() }
        if !applied.isEmpty { outlets.applied(applied, isLast) }
        lookAtTables()
    }

    /// Returns false, and has done nothing, if the entry needs a thread that may wait.
    private func apply(_ decided: DecidedEntry, isBrief: Bool) throws -> Bool {
        let (shard, entry) = (decided.shard, decided.entry)
        guard let position = files.position(of: shard), entry.index > position.index else {
            // A snapshot that was installed meanwhile holds it; its results nobody knows any more.
            decided.fail(.unknownOutcome)
            return true
        }
        guard entry.kind == .command else {
            files.apply(
                shard: shard, index: entry.index, term: entry.term, payloadBytes: 0, .init(),
                configuration: entry.kind == .configuration
                    ? Configuration.decode(entry.payload) : nil)
            machine.skip(shard, entry.index)
            return true
        }
        #if PlantedBugs
            var batch = try CommandBatch(decoding: entry.payload)
            if PlantedBug.localTime.isOn { batch.stampMs = clock.wallMilliseconds() }
        #else
            let batch = try CommandBatch(decoding: entry.payload)
        #endif
        let whole = DecidedBatch(
            shard: shard, index: entry.index, batch: batch, term: entry.term,
            payloadBytes: entry.payload.count, waiters: decided.waiters, loop: self)
        if exchange(&wasDeclined, with: false) || !isBrief || !machine.applyBriefly(whole) {
            wasDeclined = !lane.mayWait
            if wasDeclined { return false }
            try machine.apply(whole)
        }
        precondition(
            files.position(of: shard)?.index == entry.index, "a state machine writes every entry")
        meters.applied(
            commands: batch.commands.count, bytes: entry.payload.count, nanoseconds: countWork(),
            to: shard)
        return true
    }

    /// See ``DecidedBatch/write(_:timeMs:isErasing:)``.
    func write(_ rows: WriteBatch, of entry: DecidedBatch, timeMs: Milliseconds, isErasing: Bool) {
        files.apply(
            shard: entry.shard, index: entry.index, term: entry.term,
            payloadBytes: entry.payloadBytes, rows, isErasing: isErasing)
        if isErasing { noteErasure() }
        if times[entry.shard] != nil { times[entry.shard] = timeMs }
    }

    /// See ``DecidedBatch/split(_:writing:)``.
    func split(_ shard: ShardID, by splits: [Split], write: () -> Void) {
        files.owners.set(splits, of: shard, write: write)
        isCutWanted = true
        guard let parent = files.position(of: shard) else { return }
        for child in files.unknownChildren(in: splits) {
            files.addChild(child, of: parent, at: parent)
            times[child] = times[shard]
            outlets.split(files.owners.map)
            #if PlantedBugs
                if PlantedBug.childBeforeCut.isOn {
                    files.pretendCut(of: child)
                    isCutWanted = false
                }
            #endif
        }
    }

    /// Makes a cut when it is time, and takes fewer commands while the tables can't keep up.
    private func lookAtTables() {
        if isCutWanted || files.isCutDue(nowMs: nowMs) {
            // A cut lets go of old views, which may close files.
            guard lane.mayWait else {
                isCutWanted = true
                return lane.submit { [self] in if !isFailed { lookAtTables() } }
            }
            _ = cut()
        }
        watchForLull()
        let (pressure, isBehind) = files.load
        meters.note(pressure: pressure, areTablesBehind: isBehind)
        // While new commands are refused nothing is applied: it must be looked when that is over.
        if pressure == 0 && !isBehind || isLooking { return }
        isLooking = true
        lane.submit(after: StoreLimits.pressureCheck) { [weak self] in
            self?.isLooking = false
            self?.lookAtTables()
        }
    }

    /// When a burst ends, nothing is applied that would make the lane look.
    private func watchForLull() {
        guard !awaitsLull, !isCutWanted, let dueMs = files.lull.dueMs else { return }
        awaitsLull = true
        lane.submit(after: .milliseconds(dueMs - min(dueMs, nowMs))) { [weak self] in
            self?.awaitsLull = false
            if self?.isFailed == false { self?.lookAtTables() }
        }
    }

    /// Makes a cut now, unless the tree has as many frozen memtables as it may.
    func cut() -> Bool {
        guard files.cut() else { return false }
        didCut()
        return true
    }

    private func flush(_ answer: @escaping Answer<Void>) {
        flushes.add(answer, at: files.positions)
        isCutWanted = true
        lookAtTables()
    }

    /// Answers those who still wait. Called once the lane has stopped.
    func abandon() {
        if !leftOver.isEmpty { take([]) }
        flushes.fail(.stopping)
        deadline.close()
    }

    private func didCut() {
        isCutWanted = false
        sampleTimes()
        machine.didCut()
    }

    /// Compares the shards here with another node's.
    private func compare(_ others: [StateMarks.Mark], of node: NodeNumber) {
        for mark in others where !marks.agrees(with: mark) {
            isFailed = true
            outlets.failed(.diverged(mark.shard, index: mark.index, node: node))
            return
        }
        outlets.verified(marks.verified)
    }

    // MARK: Shards as a whole

    /// A shard's rows and how far they go; nil while they are being replaced, when the position is
    /// ahead of what readers see.
    private func pin(_ shard: ShardID) -> PinnedShard? {
        if files.position(of: shard)?.isVacant == true { return nil }
        let map = files.owners.map
        let splits = map.splits(of: shard)
        // A child's state hash is 0 until its first entry.
        let newborns = splits.compactMap { files.position(of: $0.child) }.filter {
            $0.index > 0 && $0.hash == 0 && map.splits(of: $0.shard).isEmpty
        }
        guard ([shard] + newborns.map(\.shard)).allSatisfy({ held[$0] == nil }) else { return nil }
        return files.position(of: shard).map {
            PinnedShard(
                rows: files.tree.snapshot(), position: $0,
                offspring: Offspring(splits: splits, newborns: newborns))
        }
    }

    /// The rows of a shard are replaced as a whole. Its next snapshot waits until the rows of this
    /// one are there: what is held belongs to it.
    private func install(
        _ position: ShardPosition, _ ingest: TreeIngest, _ offspring: Offspring,
        _ answer: @Sendable (Bool) -> Void
    ) {
        guard held[position.shard] == nil, files.canInstall else { return answer(false) }
        let installed = outlets.installed
        let children = files.unknownChildren(in: offspring.splits)
        if position.index >= timeFloors[position.shard] ?? 0,
            files.install(position, ingest, offspring, done: { installed(position) })
        {
            held[position.shard] = []
            for child in children { (held[child], times[child]) = ([], 0) }
            arriving[position.shard] = children
            if !children.isEmpty { outlets.split(files.owners.map) }
            didCut()
            // What was erased since is not among the new rows, but still among the old.
            noteErasure()
        } else {
            ingest.abandon()
        }
        answer(true)
    }

    /// The snapshot's rows are what readers see: what was decided meanwhile is applied to them.
    private func resume(_ shard: ShardID) {
        let family = [shard] + (arriving.removeValue(forKey: shard) ?? [])
        files.owners.endInstall(
            of: shard, filled: family.filter { files.position(of: $0)?.isVacant == false })
        var waiting: [DecidedEntry] = []
        for shard in family {
            waiting += held.removeValue(forKey: shard) ?? []
            machine.didReplace(shard, files.position(of: shard)?.index ?? 0)
        }
        if !waiting.isEmpty { apply(waiting) }
    }

    /// The consensus lane asks again each second until it is done.
    private func vacate(_ shard: ShardID, _ splits: [Split], _ epoch: UInt64) {
        let known = files.owners.map.finishedSplits(of: shard)
        guard held[shard] == nil, let old = files.position(of: shard),
            known.allSatisfy(splits.contains),
            old.isVacant ? known != splits : epoch > 0
        else { return }
        let children = files.vacate(shard, splits: splits, epoch: epoch)
        for child in children { times[child] = 0 }
        if !old.isVacant {
            (timeFloors[shard], timeSample) = (old.index, nil)
            // The purge that waits could never see its positions again.
            (isPurgeWanted, purgeCut) = (true, nil)
        }
        outlets.split(files.owners.map)
        machine.didVacate(shard, hadRows: !old.isVacant)
        isCutWanted = true
        lookAtTables()
    }

    // MARK: Time

    /// See ``ShardStore/note(timeMs:of:at:)``.
    func note(timeMs: Milliseconds, of shard: ShardID, at index: LogIndex) {
        guard files.position(of: shard)?.isVacant == true, timeMs > times[shard] ?? .max else {
            return
        }
        (times[shard], timeFloors[shard]) = (timeMs, index)
    }

    private func tick() {
        files.noteHiddenRows(nowMs: nowMs)
        lookAtTables()
        purgeErased()
        if !flushes.isEmpty, let shortage = files.tree.statistics.shortage {
            let cause = shortage == .room ? "the disk is full" : "too many files are open"
            flushes.fail(ServiceError(.unavailable, "tables cannot be written now: \(cause)"))
        }
        let led = files.positions.map(\.shard).filter { leadership.leads($0) }
            .compactMap { marks.newest(of: $0) }
        if !led.isEmpty { outlets.tellMarks(led) }
    }

    /// Notes how far time has come in every shard that has one. The tree may drop what has expired
    /// by then only when a cut holds it: a replay applies what lies above the cut again, under its
    /// old stamps, and must find the rows that it found the first time.
    private func sampleTimes() {
        guard timeSample == nil, let oldestMs = times.values.min(),
            oldestMs > files.tree.expiryHorizon
        else { return }
        timeSample = (oldestMs, files.positions)
    }

    private func noteInstalled(_ positions: [ShardPosition]) {
        func holds(_ wanted: ShardPosition) -> Bool {
            positions.contains { $0.shard == wanted.shard && $0.index >= wanted.index }
        }
        if isCutWanted { lookAtTables() }
        func isSettled(_ wanted: ShardPosition) -> Bool {
            holds(wanted) || files.position(of: wanted.shard)?.isVacant == true
        }
        flushes.finish(where: isSettled)
        if let cut = purgeCut, cut.allSatisfy(holds) {
            purgeCut = nil
            purge()
        }
        guard let sample = timeSample, sample.positions.allSatisfy(holds) else { return }
        files.tree.expiryHorizon = sample.oldestMs
        timeSample = nil
    }

    private func noteErasure() {
        deadline.noteErasure()
        meters.erasures.add(1, ordering: .relaxed)
    }

    /// A purge begins with a cut, because it sees only the erasures that are in tables.
    private func purgeErased() {
        if isPurgeWanted || deadline.isDue, cut() {
            (isPurgeWanted, purgeCut) = (false, files.positions)
            deadline.notePurge()
        }
        let awaitsCut = isPurgeWanted || purgeCut != nil
        deadline.tick { [tree = files.tree] in awaitsCut || tree.hasRequests }
    }

    private func purge() {
        for keyspace in erasableKeyspaces { files.tree.requestPurge(keyspace) }
        machine.didPurge()
    }
}
