package import BlobStore
import ChatEngine
package import ChatMedia
package import ChatModel
import ChatSearch
import FanOut
import LSMTree
import Platform
import Replication
import Secrets
package import Session
package import ShardStore
import Synchronization

/// One node without a network: it owns the data directory and answers ``NodePort``.
///
///     callers ── changes ──▶ store ── in the log's order ──▶ machine ── events ──▶ event loops
///                                                               └── dirty marks ──▶ lists
///     callers ── questions ──▶ store (is what is here up to date?) ──▶ read lanes
///     machine ── what entries touched ──▶ search (the index) ◀── what is there? ── searches
///     passwords ──▶ hash lanes
///
/// Every node of a cluster holds a replica of every shard, so every node answers from its own rows
/// and tells its own sockets what it applied: between nodes an event travels once, as the log entry
/// that it is.
///
/// Every queue between lanes is bounded (``NodeLimits``). Production and the simulator run this
/// very code; only the seams differ.
package final class ChatNode: NodePort {
    /// What the node says about itself; fixed while it is open.
    package let facts: NodeFacts
    /// Signs media URLs with the node's key.
    package let links: any MediaLinks
    /// What the node counts.
    package let meters = NodeMeters()
    /// What the node was opened with.
    package let configuration: NodeConfiguration
    let seams: NodeSeams
    /// Rows and log.
    package let store: ShardStore
    let machine: ChatMachine
    /// The bytes of files.
    package let blobs: BlobStore
    /// Copies them between nodes, and gives their space back.
    package let media: MediaKeeper
    let resumables: ResumableUploads
    let formation: Formation
    let signingKey: SigningKey
    let signer: SignedLinks
    let tokens: Tokens
    let names: Names
    let tickets = Tickets()
    let userQueues = PerUserQueue(limit: NodeLimits.questionsMax)
    let quotas: Quotas
    /// What a stranger's password is compared with.
    let dummyCredential: [UInt8]
    let readers: FairLanes
    let hashers: FairLanes
    let blobLanes: LanePool
    let searchers: FairLanes
    /// For retention and backups.
    let upkeep: LanePool
    let backupPins = Mutex<[UInt64: BackupPin]>([:])
    private let directory: DataDirectory
    private let lanes: NodeLanes
    let shards: ShardMap
    /// The newest pages of conversations in use.
    let tails: TailCache
    let disk: DiskWatch
    /// What the apply lane tells the search index.
    let touches: SearchTouches
    let searchFigures = SearchFigures()
    let indexer: SearchIndexer
    /// Ends the node's work for good: it takes nothing more, and the process is told to end.
    let fail: @Sendable (NodeFailure) -> Void
    let hooks: Hooks
    private let feeds = Mutex<FeedWorker?>(nil)
    let pushing = Mutex<PushWorker?>(nil)

    /// The node's lanes beside those of the store and its pools.
    struct NodeLanes: Sendable {
        let feeds: any Lane
        let timer: any Lane
        let answers: any Lane
        let disk: any Lane

        init(_ scheduler: any Scheduler) {
            feeds = scheduler.lane("feeds")
            timer = scheduler.lane("timer")
            answers = scheduler.lane("answers")
            disk = scheduler.lane("disk")
        }
    }

    /// What the outside learns of a node, on its lanes.
    package struct Hooks: Sendable {
        /// Once: the node has caught up with its cluster and may serve.
        package var ready: @Sendable () -> Void
        /// Once: the node has stopped itself and the process must end.
        package var failed: @Sendable (NodeFailure) -> Void
        /// An error whose incident number a client was told, or what an operator should know.
        package var incident: @Sendable (String) -> Void
        /// What the node does while it opens, in a few words; whenever that changes. Once it is
        /// open, ``ChatNode/whatIsAwaited`` says it.
        package var progress: @Sendable (String) -> Void

        package init(
            ready: @escaping @Sendable () -> Void,
            failed: @escaping @Sendable (NodeFailure) -> Void,
            incident: @escaping @Sendable (String) -> Void,
            progress: @escaping @Sendable (String) -> Void = { _ in }
        ) {
            self.ready = ready
            self.failed = failed
            self.incident = incident
            self.progress = progress
        }
    }

    /// Takes the data directory, recovers, and starts the lanes. Blocks on the disk. The directory
    /// belongs to a cluster, see ``ClusterFormation``.
    ///
    /// - Throws: ``StartFailure`` with one message for the person at the terminal; the data are
    ///   untouched then.
    package init(_ configuration: NodeConfiguration, seams: NodeSeams, hooks: Hooks) throws {
        let directory = try DataDirectory(
            configuration.directory, number: configuration.cluster?.node ?? 1, seams: seams)
        let shards = ShardMap(
            dataShards: directory.superblock.formation?.dataShards ?? configuration.dataShards)
        let hasPeers = configuration.cluster.map { $0.nodes.count > 1 } ?? false
        let fail: @Sendable (NodeFailure) -> Void = { [meters] failure in
            if hasPeers, failure.isCorrupt { NodeOpening.markForRebuild(directory, seams) }
            let wasStopping = meters.isStopping.exchange(true, ordering: .relaxed)
            if !wasStopping { hooks.failed(failure) }
        }
        touches = SearchTouches(shards: shards.all.count)
        let opening = NodeOpening(
            directory: directory, configuration: configuration, seams: seams, shards: shards,
            hooks: hooks, fail: fail)
        do {
            (store, blobs, formation) = try opening.open()
            disk = try opening.watch(store, blobs, searchFigures)
            indexer = opening.indexer(store, touches, searchFigures, disk)
        } catch {
            directory.release()
            throw error
        }
        self.configuration = configuration
        self.seams = seams
        self.directory = directory
        self.shards = shards
        self.fail = fail
        self.hooks = hooks
        lanes = NodeLanes(seams.scheduler)
        names = Names(secret: formation.names, key: formation.key)
        signingKey = SigningKey(formation.key)
        signer = SignedLinks(key: signingKey, clock: seams.clock)
        links = signer
        tokens = Tokens(key: signingKey)
        dummyCredential = PasswordHash.credential(
            password: "", salt: [UInt8](repeating: 0, count: PasswordHash.saltBytes),
            cost: configuration.passwordCost)
        quotas = Quotas(configuration, clock: seams.clock)
        tails = TailCache(bytesMax: configuration.memoryBudget / 16)
        machine = ChatMachine(
            store: store, shards: shards, tails: tails, touches: touches,
            configuration: configuration, clock: seams.clock, meters: meters, shares: quotas.work)
        readers = FairLanes(
            name: "read", count: configuration.readLanes, limit: NodeLimits.questionsMax,
            isSerial: configuration.limits.isRateLimited, scheduler: seams.scheduler)
        hashers = FairLanes(
            name: "hash", count: configuration.hashLanes, limit: NodeLimits.hashesMax,
            scheduler: seams.scheduler)
        blobLanes = LanePool(
            name: "blob", count: 2, limit: NodeLimits.blobJobsMax, scheduler: seams.scheduler)
        searchers = FairLanes(
            name: "search-read", count: configuration.readLanes, limit: SearchLimits.searchesMax,
            isSerial: configuration.limits.isRateLimited, scheduler: seams.scheduler)
        upkeep = LanePool(name: "upkeep", count: 1, limit: 256, scheduler: seams.scheduler)
        media = opening.keeper(store, blobs, disk) { [machine] command, answer in
            machine.node?.propose(command, answer: answer)
        }
        resumables = ResumableUploads(blobs, quota: quotas.media)
        facts = NodeFacts(
            id: UserID(bytes: directory.superblock.node)?.description ?? "",
            epoch: formation.epoch, limits: configuration.limits,
            publicURL: configuration.publicURL)
        try start()
    }

    /// What is known of the other nodes.
    var cluster: ClusterLinks { store.cluster }

    // MARK: Starting

    private func start() throws {
        let worker = FeedWorker(node: self, lane: lanes.feeds)
        feeds.withLock { $0 = worker }
        machine.node = self
        indexer.start()
        readMap()
        try store.start(machine, firstExport: seams.random.word() >> 8, events: events(worker))
        readKey()
        media.start(scrubBytesPerSecond: UInt64(configuration.scrubBytesPerSecond))
        startTimers()
        awaitReadiness(worker)
    }

    /// The node serves once its rows hold everything that was acknowledged before it started.
    private func awaitReadiness(_ worker: FeedWorker) {
        let isAsked = store.confirm(shards.all) { [weak self] error in
            guard let self, !meters.isStopping.load(ordering: .relaxed) else { return }
            guard error == nil else {
                hooks.incident("not ready: \(whatIsAwaited ?? "nothing")")
                return awaitReadiness(worker)
            }
            meters.isCaughtUp.store(true, ordering: .releasing)
            worker.start()
            hooks.ready()
        }
        if isAsked { return }
        lanes.timer.submit(after: .milliseconds(100)) { [weak self] in self?.awaitReadiness(worker)
        }
    }

    private func events(_ worker: FeedWorker) -> ShardStore.Events {
        var events = ShardStore.Events()
        events.notice = hooks.incident
        events.led = { [weak self] _, isLed in
            if isLed { worker.noteLeadership() }
            self?.pushWorker?.wake()
        }
        events.frame = { [weak self] in self?.take($1, from: $0) }
        events.map = { [weak self] in self?.take($0) }
        events.left = { [weak self] in self?.finishLeaving($0) }
        events.inTouch = { [weak self] in self?.note(isInTouch: $0) }
        return events
    }

    /// Users' lists are to hear of a conversation.
    func hasWork(_ conversation: ConversationID) {
        feeds.withLock { $0 }?.note(conversation)
    }

    /// The meta shard's rows came another way than through the log.
    func readMeta() {
        readMap()
        readKey()
    }

    /// Takes what another node says beside its store.
    private func take(_ frame: [UInt8], from node: NodeNumber) {
        do {
            switch try NodeFrame.decode(frame) {
            case .formationAsk:
                _ = cluster.send(NodeFrame.formation(formation).encoded(), to: node)
            case .formation: break
            case .presence(let notes):
                _ = store.run { [machine] in machine.take(notes, from: node) }
            case .typing(let conversation, let user): showTyping(conversation, user)
            }
        } catch {
            hooks.incident("node \(node) sent a frame that cannot be read: \(error)")
        }
    }

    private func startTimers() {
        repeatedly(every: .seconds(1)) { [store, machine] in
            store.runCompletion { machine.tick() }
        }
        repeatedly(every: .seconds(5)) { [weak self] in self?.followClock() }
        repeatedly(every: .seconds(5)) { [weak self] in self?.markBlobs() }
        repeatedly(every: .seconds(10)) { [weak self] in self?.tidyUploads() }
        repeatedly(every: .milliseconds(2 * configuration.media.purgeMs)) { [resumables, blobs] in
            resumables.forgetCancelled(in: blobs)
        }
        repeatedly(every: .seconds(60)) { [weak self] in self?.dropIdleBackupPins() }
        RetentionPass.schedule(on: self)
        lookAfterDisk()
        for shard in shards.all where shard != ShardMap.meta { lookAfterAccounts(of: shard) }
        if !cluster.isAlone {
            repeatedly(every: .seconds(1)) { [weak self] in self?.tellEachSecond() }
        }
    }

    private func repeatedly(
        every interval: Duration, _ job: @escaping @Sendable () -> Void
    ) {
        lanes.timer.submit(after: interval) { [weak self] in
            guard let self, !meters.isStopping.load(ordering: .relaxed) else { return }
            job()
            repeatedly(every: interval, job)
        }
    }

    /// On a lane of its own, each second from the end of the last: writing the ballast takes time.
    private func lookAfterDisk() {
        lanes.disk.submit(after: .seconds(1)) { [weak self] in
            guard let self, !meters.isStopping.load(ordering: .relaxed) else { return }
            disk.tick()
            let nowMs = seams.clock.wallMilliseconds()
            if isScrubHour(nowMs) { store.tree.scrub(nowMs: nowMs) }
            lookAfterDisk()
        }
    }

    /// The members of a cluster scrub one after the other, each in its part of the day: a member
    /// that finds corruption is rebuilt, and two that find some at once would be a lost quorum.
    private func isScrubHour(_ nowMs: Milliseconds) -> Bool {
        guard let members = configuration.cluster?.nodes.map(\.number).sorted(),
            let place = members.firstIndex(of: cluster.node)
        else { return true }
        let part = NodeLimits.dayMs / UInt64(members.count)
        return nowMs % NodeLimits.dayMs / part == UInt64((place + 1) % members.count)
    }

    /// Gives an empty batch to data shards that are led here and whose time is not the clock's. So
    /// an idle shard's time moves on, and what expires can leave the disk; and one that is ahead of
    /// the clock shows wrong times no longer.
    private func followClock() {
        let nowMs = seams.clock.wallMilliseconds()
        let queries = ChatQueries(store.tree.snapshot())
        for shard in shards.all where shard != ShardMap.meta && store.leadership.leads(shard) {
            // What cannot be read is told by those who need it.
            guard let stampMs = try? queries.stampMs(of: UInt16(shard)) else { continue }
            let isIdle = stampMs + configuration.media.graceMs / 2 <= nowMs
            let isAhead = (try? queries.isAhead(UInt16(shard), of: nowMs)) == true
            if isIdle || isAhead && cluster.level >= .discreet { store.beat(shard) }
        }
    }

    /// Writes down how far the media volumes are durable, so that corruption is told from a torn
    /// tail.
    private func markBlobs() {
        _ = blobLanes.run { [blobs, fail] in
            do throws(BlobError) {
                try blobs.mark()
            } catch .disk(let error) where error.isWaitedOut {
                // The mark is for later; what is durable stays so.
                return
            } catch {
                fail(.blobs(error))
            }
        }
    }

    // MARK: Errors and the end

    /// Runs a short `job` off the caller's thread.
    func later(_ job: @escaping @Sendable () -> Void) { lanes.answers.submit(job) }

    /// The same after a while; never, if the node stops first.
    func later(after delay: Duration, _ job: @escaping @Sendable () -> Void) {
        lanes.timer.submit(after: delay, job)
    }

    var monotonicMs: Milliseconds { seams.clock.monotonicNanoseconds() / 1_000_000 }

    /// Notes an error that is no client's fault, and answers the number under which it is logged.
    func report(_ error: any Error) -> UInt64 {
        let number = meters.incidents.add(1, ordering: .relaxed).newValue
        hooks.incident("incident \(number): \(error)")
        return number
    }

    /// Stops: no new work, lanes finish what they have, files close. Blocks. What was acknowledged
    /// is in the log. Called once.
    package func stop() {
        meters.isStopping.store(true, ordering: .relaxed)
        lanes.timer.stop()
        lanes.disk.stop()
        feeds.withLock { $0 }?.stop()
        pushing.withLock { $0.take() }?.stop()
        hashers.stop()
        readers.stop()
        searchers.stop()
        blobLanes.stop()
        upkeep.stop()
        backupPins.withLock { $0 = [:] }
        media.stop()
        // As in ``markBlobs()``. If it fails, the next start checks the last blobs page by page.
        try? blobs.mark()
        store.stop()
        lanes.answers.stop()
        // Before the tree's last cut: the next start finds an index that lacks nothing.
        indexer.stop()
        store.close()
        feeds.withLock { $0 = nil }
        directory.release()
    }
}
