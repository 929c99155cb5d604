import Bytes
package import ClusterModel
package import LSMTree
package import Platform
package import RaftCore
import RecordLog
package import Replication
import Synchronization

/// Shards that are kept by a state machine, alone or on several nodes: the log, the tables, and the
/// lanes between them.
///
///     submit ──▶ consensus lane ── turns ──▶ log lane (append + one sync)
///     peers ◀── messages ──▶  ▲  │                │
///                             │  └── decided ──▶ apply lane: state machine ──▶ tables, answers
///                             └──── completions ───┘
///     confirm ──▶ consensus lane: is what is here up to date? ──▶ a snapshot will do
///
/// A command is answered when it is durable on a majority of its shard's nodes and visible here.
/// A node answers from its own rows, unless a shard is remote (``Holdings``). The service's other
/// work runs between two entries (``run(_:)``), so that whoever listens hears one order.
///
/// Every queue is bounded (``StoreLimits``). Production and the simulator run this very code.
package final class ShardStore: Sendable {
    /// What the service hears of the store, on the store's lanes; all of it returns at once.
    package struct Events: Sendable {
        /// What people should know.
        package var notice: @Sendable (String) -> Void = { _ in }
        /// What has happened to a file behind the store's back.
        package var damage: @Sendable (String) -> Void = { _ in }
        /// This node leads a shard from now on, or does so no more.
        package var led: @Sendable (ShardID, Bool) -> Void = { _, _ in }
        /// The channel to a node has opened or closed; frames on an earlier one may be lost.
        package var channel: @Sendable (NodeNumber) -> Void = { _ in }
        /// Another node goes by this map.
        package var map: @Sendable (ClusterMap) -> Void = { _ in }
        /// No shard has a replica on this node, which leaves, any more.
        package var left: @Sendable (NodeNumber) -> Void = { _ in }
        /// The node's ``Health`` lets it serve clients again, or does so no more.
        package var serving: @Sendable (Bool) -> Void = { _ in }

        /// This node or another answers for other shards than before.
        package var holders: @Sendable () -> Void = {}
        /// These commands are for ``SlotOwners/remote`` shards.
        package var remoteCommands: @Sendable ([RemoteCommand]) -> Void = {
            for command in $0 { command.finish().fail(.shardIsDown) }
        }

        /// Events that nobody hears.
        package init() {}
    }

    /// What the store counts.
    package let meters = StoreMeters()
    /// What is known of the other nodes, and the way to them.
    package let cluster: ClusterLinks
    /// Which shards this node leads now.
    package let leadership = Leadership()
    /// How the shards stand here.
    package let reports = SharedReports()
    /// Times the recurring jobs of the store and of its service. Each write wakes it, and with
    /// peers it never rests.
    package let ticker: Ticker
    let files: StoreFiles
    let shards: [ShardPlacement]
    private let options: ShardStoreOptions
    /// Nil in a store that purges nothing.
    private let unpurged: Bookmark?
    private let clock: any Clock
    private let scheduler: any Scheduler
    private let lanes: StoreLanes
    private let failed: @Sendable (StoreFailure) -> Void
    let consensusBox: InputBox<ConsensusLoop.Input>
    let applyBox: InputBox<ApplyLoop.Input>
    /// What runs, from the start to the end.
    let parts = Mutex<Parts?>(nil)

    struct Parts {
        let source: SnapshotSource
        let fetcher: SnapshotFetcher
        let apply: ApplyLoop
        let consensus: ConsensusLoop
        let watch: FileWatch
    }

    /// Opens the files in `directory`, or makes them. Blocks on the disk. Nothing runs before
    /// ``start(_:exporting:events:)``.
    ///
    /// - Parameters:
    ///   - isOwn: true for replica ids that this node ever had, see ``StoreReader``.
    ///   - isCheckpoint: a tree alone is opened, whose log is elsewhere.
    ///   - accept: the service's own checks, which run before any file changes.
    ///   - failed: called when the store has to stop, on one of its lanes.
    ///   - corrupt: called for each table that goes into quarantine.
    /// - Throws: ``ShardStoreError``, or what `accept` throws.
    package init(
        fileSystem: any FileSystem, directory: String, clock: any Clock,
        scheduler: any Scheduler, options: ShardStoreOptions, shards: [ShardPlacement],
        cluster: ClusterLinks = .alone, isOwn: @escaping (ReplicaID) -> Bool = { _ in false },
        isCheckpoint: Bool = false, accept: (RecoveredStore) throws -> Void = { _ in },
        failed: @escaping @Sendable (StoreFailure) -> Void,
        corrupt: @escaping @Sendable (TreeError) -> Void = { _ in }
    ) throws {
        let lanes = StoreLanes(scheduler)
        let consensusBox = InputBox<ConsensusLoop.Input>(
            limit: StoreLimits.commandsMax, lane: lanes.consensus)
        let applyBox = InputBox<ApplyLoop.Input>(
            limit: StoreLimits.applyInputsMax, lane: lanes.apply)
        do {
            files = try StoreFiles.open(
                fileSystem: fileSystem, directory: directory, scheduler: scheduler,
                options: options, shards: shards, isOwn: isOwn, isCheckpoint: isCheckpoint,
                accept: accept,
                completed: { consensusBox.putCompletion(.logTurn($0), isHandedOver: true) },
                installed: { cut in
                    consensusBox.putCompletion(.installed(cut))
                    applyBox.putCompletion(.installed(cut.positions))
                },
                onTreeFailure: { failed(.tree($0)) }, onTreeCorruption: corrupt)
        } catch {
            lanes.stop()
            throw error
        }
        self.shards = shards
        self.options = options
        unpurged =
            options.erasableKeyspaces.isEmpty
            ? nil : Bookmark(fileSystem, "\(directory)/\(StoreReader.unpurgedName)")
        self.clock = clock
        ticker = Ticker(clock: clock, mayRest: cluster.isAlone)
        self.scheduler = scheduler
        self.lanes = lanes
        self.cluster = cluster
        self.failed = failed
        self.consensusBox = consensusBox
        self.applyBox = applyBox
        cluster.note(files.owners.map)
    }

    /// Begins: what the log holds above the tables goes through the state machine first.
    ///
    /// - Parameters:
    ///   - firstExport: names the states that other nodes are sent; another one at each start.
    ///   - timer: the lane of the ``ticker``, if the service's jobs must not wait for apply.
    package func start(
        _ machine: any StateMachine, firstExport: UInt64 = 0, timer: (any Lane)? = nil,
        events: Events = Events()
    ) throws {
        let source = SnapshotSource(
            owners: owners, keyspaces: options.tree.keyspaces, clock: clock,
            lane: lanes.exports, firstExport: firstExport,
            pin: { [applyBox] in applyBox.putCompletion(.pin($0, answer: $1)) },
            send: { [cluster] in _ = cluster.send($0, to: $1) },
            failed: failed)
        let fetcher = SnapshotFetcher(
            tree: files.tree, owners: owners, keyspaces: options.tree.keyspaces, clock: clock,
            lane: lanes.rebuild,
            ask: { [cluster] in _ = cluster.send(.snapshotAsk($0), to: $1) },
            install: { [applyBox] in applyBox.putCompletion(.install($0, $1, $2, answer: $3)) },
            notice: events.notice, failed: failed)
        let apply = ApplyLoop(
            files: files, shards: shards, erasableKeyspaces: options.erasableKeyspaces,
            clock: clock, lane: lanes.apply, meters: meters, leadership: leadership,
            machine: machine, outlets: applyOutlets, deadline: PurgeDeadline(unpurged, clock: clock)
        )
        files.replicator.willWrite = machine.prefetch
        let consensus = ConsensusLoop(
            files: files, clock: clock, options: options, cluster: cluster, meters: meters,
            leadership: leadership,
            reports: reports, outlets: consensusOutlets(source, fetcher), events: events)
        let watch = FileWatch(files, meters, notice: events.damage) { [weak self] in
            // A segment goes only when a cut has moved on from it.
            for shard in self?.owners.map.all ?? [] { self?.beat(shard) }
            _ = self?.run { _ = apply.cut() }
        }
        ticker.start(on: timer ?? lanes.apply)
        watch.repeatLooks(by: ticker, on: lanes.apply)
        parts.withLock {
            $0 = Parts(
                source: source, fetcher: fetcher, apply: apply, consensus: consensus, watch: watch)
        }
        applyBox.open { apply.take($0) }
        tree.onCutDue { [weak applyBox] in applyBox?.putCompletion(.look) }
        consensusBox.open { [consensusBox, ticker, lane = lanes.consensus] inputs in
            consensus.take(inputs)
            if consensus.ordersTick(after: inputs) {
                lane.submit(after: consensus.tickLength) { consensusBox.putCompletion(.tick) }
                if consensus.isAtWork { ticker.wake() }
            }
            if consensus.awaitsOwnDisk { consensusBox.expectCompletion() }
        }
        if !owners.vacant.isEmpty { consensusBox.putCompletion(.shards(owners.map)) }
        try cluster.attach { [consensusBox, meters] event in
            if case .frame(_, let bytes) = event, !meters.takesPeerFrame(bytes: bytes.count) {
                return
            }
            consensusBox.putCompletion(.peer(event))
        }
        consensusBox.putCompletion(.tick)
        if !cluster.isAlone { tickConsensus() }
        tickApply()
    }

    private var applyOutlets: ApplyLoop.Outlets {
        ApplyLoop.Outlets(
            applied: { [consensusBox] in
                consensusBox.putCompletion(.applied($0), isHandedOver: $1)
            },
            failed: failed,
            installed: { [consensusBox, applyBox] position in
                applyBox.putCompletion(.resume(position.shard))
                consensusBox.putCompletion(.snapshotInstalled(position))
            },
            tellMarks: { [cluster] in cluster.tellAll(.stateMarks($0)) },
            verified: { [reports] in reports.set(verified: $0) },
            split: { [cluster, consensusBox] map in
                cluster.note(map)
                consensusBox.putCompletion(.shards(map))
            },
            strays: { [consensusBox] strays in
                if consensusBox.put(.strays(strays)) { return }
                for stray in strays { stray.waiter.fail(.overloaded) }
            },
            needsTick: { [ticker] in ticker.wake() })
    }

    private func consensusOutlets(
        _ source: SnapshotSource, _ fetcher: SnapshotFetcher
    ) -> ConsensusLoop.Outlets {
        ConsensusLoop.Outlets(
            decided: { [applyBox] entries in
                guard entries.areBrief else { return applyBox.putCompletion(.decided(entries)) }
                applyBox.offerCompletion(.decided(entries))
            },
            failed: failed,
            fetch: { fetcher.want($0, from: $1, upTo: $2) },
            frame: { [applyBox] node, frame in
                switch frame {
                case .stateMarks(let marks): _ = applyBox.put(.compare(node, marks))
                case .snapshotAsk(let cursor): source.ask(cursor, from: node)
                default: fetcher.take(frame, from: node)
                }
            },
            vacate: { [applyBox] in applyBox.putCompletion(.vacate($0, $1, epoch: $2)) },
            areProcessorsShort: { [scheduler] in scheduler.areProcessorsShort },
            rest: { [consensusBox, lane = lanes.consensus] in
                lane.submit(after: $0) { consensusBox.putCompletion(.paced, isHandedOver: true) }
            })
    }

    private func tickConsensus() {
        lanes.consensus.submit(after: options.tick) { [weak self] in
            self?.consensusBox.putCompletion(.tick)
            self?.tickConsensus()
        }
    }

    private func tickApply() {
        ticker.submit(after: .seconds(1), on: lanes.apply) { [weak self] in
            self?.applyBox.putCompletion(.tick)
            self?.tickApply()
        }
    }

    // MARK: Verbs

    /// Gives a command in. It is answered on the apply lane once it is durable and visible here, or
    /// on another lane with why it came to nothing. False when too much waits or writes come faster
    /// than tables: then nothing happened, and nobody is answered.
    package func submit(
        _ command: [UInt8], to shard: ShardID, waiter: any CommandWaiter
    ) -> Bool {
        submit(Proposal(shard: shard, command: command, waiter: waiter, meters: meters))
    }

    /// The same for whichever shard owns a slot when the command is applied.
    package func submit(_ command: [UInt8], for slot: Slot, waiter: any CommandWaiter)
        -> Bool
    {
        submit(
            Proposal(
                shard: ShardMap.meta, slot: slot, command: command, waiter: waiter, meters: meters))
    }

    private func submit(_ proposal: Proposal) -> Bool {
        meters.admits() && meters.commandBytes <= StoreLimits.commandBytesMax
            && consensusBox.put(.proposal(proposal), canWait: true)
    }

    /// Calls `done` once the rows here hold everything that was acknowledged anywhere before, in
    /// some shards, each named once; or with why nobody knows. False when too much waits.
    package func confirm(
        _ shards: [ShardID], done: @escaping @Sendable (ServiceError?) -> Void
    ) -> Bool {
        consensusBox.put(.read(ReadBarrier(shards: shards, done: done)))
    }

    /// The same for the shards of some slots, or with nil for all. A barrier may bring a split to
    /// light, and says nothing of what the child has done since: so the owners are looked up again.
    package func confirm(
        slots: [Slot]?, withMeta: Bool = false, done: @escaping @Sendable (ServiceError?) -> Void
    ) -> Bool {
        let (map, meta) = (owners.map, withMeta ? [ShardMap.meta] : [])
        let shards = slots.map { Set($0.map(map.shard) + meta).sorted() } ?? map.all
        return confirm(shards) { [self, count = map.dataShards.count] error in
            #if PlantedBugs
                if PlantedBug.barrierOnParent.isOn { return done(error) }
            #endif
            if error != nil || owners.map.dataShards.count == count { return done(error) }
            if !confirm(slots: slots, done: done) { done(.overloaded) }
        }
    }

    /// Which shard owns a slot.
    package var owners: SlotOwners { files.owners }

    /// The rows. Any thread may take a snapshot.
    package var tree: Tree { files.tree }

    /// Estimates the bytes that each shard has in tables. Any thread may ask.
    package func tableBytes(without others: Set<ShardID> = []) -> [(shard: ShardID, bytes: UInt64)]
    {
        let map = owners.map
        return map.all.filter { !others.contains($0) }.map {
            ($0, tree.estimatedBytes(in: options.scheme.ranges(map, $0)))
        }
    }

    /// How far a shard is applied; nil when it is not here. Belongs to the apply lane.
    package func position(of shard: ShardID) -> ShardPosition? { files.position(of: shard) }

    /// Notes how far the time of a vacant shard has come, so that rows of other shards can expire.
    /// It stands still while the shard is on its way here. Belongs to the apply lane.
    package func note(timeMs: Milliseconds, of shard: ShardID, at index: LogIndex) {
        if cluster.map.isHolder(cluster.node, ofShard: shard, in: owners.map) { return }
        parts.withLock { $0?.apply }?.note(timeMs: timeMs, of: shard, at: index)
    }

    /// The groups; for checkers, which look while nothing runs.
    package var replicator: Replicator { files.replicator }

    /// Runs the service's own work between two entries; false when too much waits.
    package func run(_ job: @escaping @Sendable () -> Void) -> Bool {
        applyBox.put(.job(.init(run: job)))
    }

    /// The same for brief work that needs no disk. It may run on the calling thread, at once.
    package func runBrief(_ job: @escaping @Sendable () -> Void) -> Bool {
        applyBox.putBrief(.job(.init(isBrief: true, run: job)))
    }

    /// As ``run(_:)``, for work whose amount is bounded by what was asked for.
    package func runCompletion(_ job: @escaping @Sendable () -> Void) {
        applyBox.putCompletion(.job(.init(run: job)))
    }

    /// An empty batch for a shard that is led here, so that its time moves on.
    package func beat(_ shard: ShardID) { consensusBox.putCompletion(.beat(shard)) }

    /// Hands a shard, led here, to a node; false when too much waits.
    package func transfer(
        _ shard: ShardID, to node: NodeNumber, answer: @escaping Answer<Void>
    ) -> Bool {
        consensusBox.put(.transfer(shard, node, answer))
    }

    /// Gives all leaderships away, as far as others can take them, and calls `done`.
    package func handOver(done: @escaping @Sendable () -> Void) {
        consensusBox.putCompletion(.handOver(done: done))
    }

    /// Tells the other nodes how this one is.
    package func tellPeers(load: Double, isReady: Bool, backupDuty: BackupDuty) {
        let gossip = Gossip(
            load: load, isReady: isReady && !cluster.isClockOff, groupsLed: leadership.count,
            wallMs: clock.wallMilliseconds(), mapEpoch: cluster.epoch,
            health: cluster.health[cluster.node] ?? Health(), backupDuty: backupDuty)
        cluster.tellAll(.gossip(gossip))
    }

    /// Makes a cut of everything applied, unless the tree has as many on their way as it may.
    /// Belongs to the apply lane.
    @discardableResult
    package func cut() -> Bool { parts.withLock { $0?.apply }?.cut() ?? false }

    /// Has what was erased so far leave log and tables now, instead of within hours.
    package func purge() { applyBox.putCompletion(.purge) }

    /// Whether the directory was moved or deleted, so that no start would find new writes.
    package var isDirectoryGone: Bool { meters.isDirectoryGone.load(ordering: .relaxed) }

    /// How many entries have erased something since the start.
    package var erasureCount: UInt64 { meters.erasures.load(ordering: .relaxed) }

    /// Frees the space of erased rows, as far as that leaves `reserveBytes` free meanwhile.
    package func purge(reserveBytes: UInt64) {
        flush { [tree, options] _ in
            for keyspace in options.erasableKeyspaces {
                tree.requestPurge(keyspace, reserveBytes: reserveBytes)
            }
        }
    }

    /// Writes everything that is applied to tables, and answers once they are durable.
    package func flush(answer: @escaping Answer<Void>) {
        if !applyBox.put(.flush(answer)) { answer(.failure(.overloaded)) }
    }

    /// Makes `directory`, on the same volume, a copy of everything applied so far that costs no
    /// space: a cut, then `directory/tree` by hard links. A store opens there, with an empty log,
    /// as a node that knows these replicas as its own (`isOwn`): replay starts behind the
    /// positions.
    ///
    /// Returns at once; `done` is called on a lane of the tree with what was copied: how far each
    /// shard goes is in the checkpoint's state, see ``CutStateFormat``. When as many cuts as may
    /// already wait for the disk, it is those that the checkpoint holds.
    ///
    /// Belongs to the apply lane.
    package func checkpoint(
        to directory: String, done: @escaping @Sendable (Result<Checkpoint, TreeError>) -> Void
    ) {
        files.cut()
        tree.checkpoint(to: directory + "/tree", done: done)
    }

    // MARK: The end

    /// Ends the lanes: what is under way is finished, or answered with an error. What was
    /// acknowledged is in the log.
    package func stop() {
        ticker.stop()
        cluster.detach()
        if let parts = parts.withLock({ $0 }) {
            parts.source.stop()
            parts.fetcher.stop()
            consensusBox.putCompletion(.stop)
        }
        consensusBox.close()
        lanes.consensus.stop()
        applyBox.close()
        lanes.apply.stop()
        parts.withLock { $0?.apply }?.abandon()
    }

    /// Closes the files, after ``stop()``. A last cut makes the next start short.
    package func close() {
        parts.withLock { $0?.watch }?.look()
        files.close()
        parts.withLock { $0 = nil }
        consensusBox.empty()
        applyBox.empty()
    }
}

/// The lanes of a store, beside those of its log and its tree.
private struct StoreLanes: Sendable {
    let consensus: any Lane
    let apply: any Lane
    let exports: any Lane
    let rebuild: any Lane

    init(_ scheduler: any Scheduler) {
        consensus = scheduler.hotLane("consensus", mayBlock: false)
        apply = scheduler.hotLane("apply", mayBlock: true)
        exports = scheduler.lane("exports")
        rebuild = scheduler.lane("rebuild")
    }

    func stop() { for lane in [consensus, apply, exports, rebuild] { lane.stop() } }
}
