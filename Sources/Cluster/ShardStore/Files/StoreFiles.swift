import Bytes
import ClusterModel
import LSMTree
import Platform
import RaftCore
import RecordLog
import Replication

/// What a cut made durable, on its way from the tree to the log.
struct InstalledCut: Sendable {
    /// How far each shard's rows go in it.
    let positions: [ShardPosition]
    /// Shards in whose rows something was erased since the cut before: older entries hold it in
    /// clear.
    let erased: Set<ShardID>
}

/// Where log and tree meet: it knows how far each shard is applied, makes the cuts that tie the two
/// together, and lets the log go behind them.
///
///     apply lane:      apply(…batch) ──▶ tree,  cut ──▶ tree.cut(positions)
///     tree's lane:     cut installed ──▶ consensus lane: release(positions)
///
/// **Invariant.** The tables named by the manifest hold exactly the batches up to the positions in
/// the same manifest record, of all keyspaces and all shards; everything above is in the log. So a
/// recovered store is a prefix of the applied batches that holds every acknowledged one.
// `positions` and what follows it are confined to the apply lane, the replicator to the consensus
// lane; the rest is immutable.
final class StoreFiles: @unchecked Sendable {
    /// The rows.
    let tree: Tree
    let owners: SlotOwners
    /// The groups; confined to the consensus lane.
    let replicator: Replicator
    private let options: ShardStoreOptions
    private let installed: @Sendable (InstalledCut) -> Void
    private let lanes: [any Lane]
    /// How far each shard is applied, ascending by shard; confined to the apply lane.
    private(set) var positions: [ShardPosition]
    private var places: [GroupID: Int] = [:]
    private var dirtySinceMs: UInt64?
    private(set) var hasRangeDeletes = false
    /// Since when the memtable hides rows whose space is worth a cut.
    private var hidingSinceMs: UInt64?
    private var appliedBytes = 0
    private(set) var lull: LullWatch = LullWatch()
    /// Shards in which something was erased since the last cut.
    private var erased: Set<ShardID> = []

    private init(
        tree: Tree, owners: SlotOwners, replicator: Replicator, lanes: [any Lane],
        options: ShardStoreOptions,
        positions: [ShardPosition],
        installed: @escaping @Sendable (InstalledCut) -> Void
    ) {
        self.tree = tree
        self.owners = owners
        self.replicator = replicator
        self.lanes = lanes
        self.options = options
        self.positions = positions
        self.installed = installed
        for (place, position) in positions.enumerated() { places[position.shard] = place }
    }

    /// Opens the tree in `DIR/tree` and the log in `DIR/log`, or makes them. Blocks on the disk.
    ///
    /// Every committed entry above the newest cut comes out of the replicator again, as committed,
    /// in the order of its shard: recovery and work are one path. What recovery acted on is durable
    /// when this returns.
    ///
    /// A ``StoreReader`` judges tree and log first, so a start that is refused changes no file.
    ///
    /// - Parameters:
    ///   - accept: the service's own checks, which throw to refuse the start.
    ///   - completed: called on the log's lane; hand it to `replicator.completed` on the consensus
    ///     lane.
    ///   - installed: called on a lane of the tree when a cut is durable; hand it to
    ///     ``release(_:)`` on the consensus lane.
    ///   - onTreeFailure: called once when the tree's background work fails for good.
    ///   - onTreeCorruption: called on a lane of the tree for each table that goes into quarantine.
    static func open(
        fileSystem: any FileSystem, directory: String, scheduler: any Scheduler,
        options: ShardStoreOptions, shards: [ShardPlacement],
        isOwn: @escaping (ReplicaID) -> Bool = { _ in false }, isCheckpoint: Bool = false,
        accept: (RecoveredStore) throws -> Void = { _ in },
        completed: @escaping @Sendable (LogCompletion) -> Void,
        installed: @escaping @Sendable (InstalledCut) -> Void,
        onTreeFailure: @escaping @Sendable (TreeError) -> Void,
        onTreeCorruption: @escaping @Sendable (TreeError) -> Void = { _ in }
    ) throws -> StoreFiles {
        let lanes =
            [scheduler.hotLane("log", mayBlock: true)]
            + ["log-files", "log-read"].map { scheduler.lane($0) }
        var reader = StoreReader(
            fileSystem: fileSystem, directory: directory, scheduler: scheduler, options: options,
            shards: shards, isOwn: isOwn, isCheckpoint: isCheckpoint)
        reader.fileLane = lanes[1]
        reader.onTreeFailure = onTreeFailure
        reader.onTreeCorruption = onTreeCorruption
        var tree: Tree?
        do {
            let found = try reader.read()
            tree = found.tree
            try accept(found)
            // The log's fresh segment names the tree's positions, so these become durable first.
            try found.tree.resume()
            return StoreFiles(
                tree: found.tree, owners: found.owners,
                replicator: try found.log.resume(
                    lane: lanes[0], readLane: lanes[2], complete: completed),
                lanes: lanes, options: options, positions: found.positions, installed: installed)
        } catch {
            tree?.close()
            for lane in lanes { lane.stop() }
            throw ShardStoreError.wrapping(error)
        }
    }

    // MARK: Apply lane

    /// Puts the batch of a committed entry into the tree, visible at once and in all keyspaces, and
    /// moves the shard's position. An entry that carries no rows only moves the position.
    ///
    /// - Parameters:
    ///   - payloadBytes: what the entry takes in the log.
    ///   - configuration: set when the entry changes who is in the group.
    ///   - isErasing: the batch erases something that older entries hold in clear: from the next
    ///     cut on they are not kept for long, and the segments that hold them are wiped.
    ///
    /// - Precondition: entries of a shard come in order, each once.
    func apply(
        shard: GroupID, index: LogIndex, term: Term, payloadBytes: Int, _ batch: WriteBatch,
        configuration: Configuration? = nil, isErasing: Bool = false
    ) {
        guard let place = places[shard] else {
            preconditionFailure("shard \(shard) is not placed here")
        }
        precondition(
            index == positions[place].index + 1, "entries of a shard are applied in order")
        tree.apply(batch)
        if batch.rangeDeletes > 0 { hasRangeDeletes = true }
        positions[place].index = index
        positions[place].term = term
        positions[place].hash = batch.checksum(seed: positions[place].hash ^ index)
        if let configuration { positions[place].configuration = configuration }
        appliedBytes += payloadBytes
        if isErasing { erased.insert(shard) }
    }

    /// The children that a shard has by these splits, and this node lacks.
    func unknownChildren(in splits: [Split]) -> [ShardID] {
        splits.filter { $0.isFinished && places[$0.child] == nil }.map(\.child)
    }

    /// Adds a shard whose log and state hash begin at `start`, or that has no rows here yet. Its
    /// group starts when a durable cut names it.
    func addChild(_ child: ShardID, of parent: ShardPosition, at start: ShardPosition?) {
        var position = ShardPosition(
            shard: child, replica: parent.replica, index: start?.index ?? 0, term: start?.term ?? 0,
            configuration: start?.configuration ?? Configuration(voters: []))
        position.generation = parent.generation
        position.isVacant = parent.isVacant && start == nil
        positions.insert(position, at: positions.count { $0.shard < child })
        for (place, position) in positions.enumerated() { places[position.shard] = place }
    }

    #if PlantedBugs
        /// Starts a child's group as if a cut had named it.
        func pretendCut(of child: ShardID) {
            installed(InstalledCut(positions: positions.filter { $0.shard == child }, erased: []))
        }
    #endif

    /// Deletes a shard's rows but for a stub with its finished `splits`, or brings that stub up to
    /// date. Returns the children that are news. The next cut makes all of it durable at once, and
    /// only then does a replica with a new name take the place of the old one.
    func vacate(_ shard: ShardID, splits: [Split], epoch: UInt64) -> [ShardID] {
        guard let old = position(of: shard), let stub = options.scheme.stub?(shard, splits) else {
            return []
        }
        let (map, children) = (owners.map.with(splits, of: shard), unknownChildren(in: splits))
        let vacant = [shard] + children.filter { map.soleKind(of: $0) == .conversations }
        var batch = WriteBatch()
        if !old.isVacant {
            // An unfinished split has put rows under the prefix of its child.
            let unfinished = owners.map.splits(of: shard).filter {
                !$0.isFinished && !children.contains($0.child)
            }
            for range in (vacant + unfinished.map(\.child)).flatMap({
                options.scheme.ranges(map, $0)
            }) {
                for keyspace in options.tree.keyspaces.map(\.keyspace)
                where range.lies(in: keyspace) {
                    batch.deleteRange(keyspace, from: range.lower, to: range.upper)
                }
            }
        }
        batch.put(stub.keyspace, key: stub.key, value: stub.value)
        owners.vacate(vacant, under: map) { tree.apply(batch) }
        for child in children { addChild(child, of: old, at: nil) }
        for place in vacant.compactMap({ places[$0] }) {
            if positions[place].shard == shard, !old.isVacant {
                positions[place] = ShardPosition(
                    shard: shard, replica: old.replica, configuration: Configuration(voters: []))
                positions[place].generation = max(old.generation + 1, epoch)
            }
            positions[place].isVacant = true
        }
        return children
    }

    /// Takes a shard's state that came as a snapshot, in the place of whatever rows it had: the
    /// tables, and how far they go, become durable together. Then `done` is called, on a lane of
    /// the tree.
    ///
    /// False, and nothing happened, when the shard has come further meanwhile, or a child whose
    /// rows are in the snapshot is here already.
    ///
    /// - Precondition: ``canInstall``; the ingest is sealed.
    func install(
        _ position: ShardPosition, _ ingest: TreeIngest, _ offspring: Offspring,
        done: @escaping @Sendable () -> Void
    ) -> Bool {
        guard let place = places[position.shard], positions[place].index < position.index,
            offspring.newborns.allSatisfy({ places[$0.shard] == nil }),
            owners.map.finishedSplits(of: position.shard).allSatisfy(offspring.splits.contains)
        else {
            return false
        }
        let before = positions
        positions[place] = position
        positions[place].replica = before[place].replica
        positions[place].generation = before[place].generation
        for child in unknownChildren(in: offspring.splits) {
            addChild(child, of: before[place], at: offspring.newborns.first { $0.shard == child })
        }
        owners.beginInstall(offspring.splits, of: position.shard)
        let installed = installed
        let cut = takeCut()
        tree.install(
            ingest, state: CutStateFormat.encode(cut.positions),
            memtableState: CutStateFormat.encode(before)
        ) { _ in
            installed(cut)
            done()
        }
        return true
    }

    /// True when the tree can take a snapshot now: try again later otherwise.
    var canInstall: Bool { tree.canCut }

    /// How far a shard is applied; nil when it is not here.
    func position(of shard: GroupID) -> ShardPosition? {
        places[shard].map { positions[$0] }
    }

    /// True when the memtable is full, the log long or old, or a burst over. Ask after each drain
    /// and on a timer.
    func isCutDue(nowMs: UInt64) -> Bool {
        if tree.memtableBytes > 0 || appliedBytes > 0 {
            if dirtySinceMs == nil { dirtySinceMs = nowMs }
        }
        if hasRangeDeletes, hidingSinceMs == nil { hidingSinceMs = nowMs }
        let isOld =
            dirtySinceMs.map { nowMs >= $0 &+ options.dirtyMsMax } ?? false
            || hidingSinceMs.map { nowMs >= $0 &+ options.rangeDeleteMsMax } ?? false
        let isLull = lull.isLull(
            bytes: max(tree.memtableBytes, appliedBytes), nowMs: nowMs, ageMsMax: options.dirtyMsMax
        )
        return tree.shouldCut || isOld || isLull || appliedBytes >= options.logBytesMax
    }

    /// True while a cut is only seconds away, since the memtable hides much of the tables.
    var isCutNear: Bool { hidingSinceMs != nil }

    /// Has a cut come soon if the memtable hides much of the tables. Call it on a timer.
    func noteHiddenRows(nowMs: UInt64) {
        if hidingSinceMs == nil, tree.hidesMuch { hidingSinceMs = nowMs }
    }

    /// Makes a cut now, unless the tree has as many frozen memtables as it may; true when it did.
    @discardableResult
    func cut() -> Bool {
        guard tree.canCut else { return false }
        let installed = installed
        let cut = takeCut()
        tree.cut(state: CutStateFormat.encode(cut.positions)) { _ in installed(cut) }
        return true
    }

    /// What a cut made now holds; with it counting begins anew.
    private func takeCut() -> InstalledCut {
        defer {
            dirtySinceMs = nil
            (hasRangeDeletes, hidingSinceMs) = (false, nil)
            (appliedBytes, lull) = (0, LullWatch())
            erased = []
        }
        return InstalledCut(positions: positions, erased: erased)
    }

    // MARK: Consensus lane

    /// Lets the log behind an installed cut go.
    func release(_ cut: InstalledCut) {
        replicator.release(
            applied: cut.positions.map { (group: $0.shard, index: $0.index) }, erased: cut.erased)
    }

    /// Ends the lanes and closes the files. What was acknowledged is in the log; a last cut makes
    /// the next start short. Called when the consensus and apply lanes have ended.
    func close() {
        replicator.stop()
        for lane in lanes { lane.stop() }
        if appliedBytes > 0 { cut() }
        tree.close(isFlushing: true)
    }
}
