package import BlobStore
import Bytes
package import ChatEngine
package import ChatModel
package import Platform
package import Replication
package import ShardStore
import Synchronization

/// Keeps a node's files in step with its rows and with the other nodes.
///
///     upload ──▶ Offers ── offer ──▶ another node's Copier ── ask ──▶ this node's readers
///     rows ──▶ Stocktaking ── lacks ──▶ Copier ──▶ PeerReader ◀── a read of what is not here
///          │               └─ deleted ──▶ the store's garbage ──▶ Compactor
///          └─▶ Reclaimer ── condemns, pardons, deletes ──▶ the log
///
/// A node holds every file, or with replica sets those of its own sets. All methods are for any
/// thread.
package final class MediaKeeper: Sendable {
    /// What the keeper needs from its node.
    package struct Hooks: Sendable {
        /// Whether the disk takes so many more bytes of files.
        let hasRoom: @Sendable (UInt64) -> Bool
        /// What the files may take in all.
        let capacityBytes: @Sendable () -> UInt64
        let propose: @Sendable (Command, @escaping Answer<CommandResult>) -> Void
        /// What an operator should know.
        let notice: @Sendable (String) -> Void
        /// The node must stop.
        let failed: @Sendable (BlobError) -> Void

        package init(
            hasRoom: @escaping @Sendable (UInt64) -> Bool,
            capacityBytes: @escaping @Sendable () -> UInt64,
            propose: @escaping @Sendable (Command, @escaping Answer<CommandResult>) -> Void,
            notice: @escaping @Sendable (String) -> Void,
            failed: @escaping @Sendable (BlobError) -> Void
        ) {
            self.hasRoom = hasRoom
            self.capacityBytes = capacityBytes
            self.propose = propose
            self.notice = notice
            self.failed = failed
        }
    }

    /// For a file that no node can read.
    package static let damaged: ServiceError = ServiceError(
        .internal, "the file is damaged; its operator can use 'magpie-dump blob restore'",
        reason: "file_damaged")
    private static let unreachable = ServiceError(
        .unavailable, "no node that has this file can be reached; try again later",
        retryAfterMs: 2_000)
    private static let framesMax = 8_192
    private static let drawsMax = 64
    private static let inquiriesMax = 256

    private let site: MediaSite
    private let peerReader: PeerReader
    private let copier: Copier
    private let offers: Offers
    private let stock: Stocktaking
    private let compactor: Compactor
    private let volumes: VolumeWatch
    private let verifier: Verifier
    private let reclaimer: Reclaimer
    private let surplus: Surplus
    private let stockReports = Mutex<[NodeNumber: StockReport]>([:])
    /// The ``ClusterLinks/holding`` changes for which a comparison was asked.
    private let seenChanges = Atomic(0)
    private let seenRemoteShards = Mutex<Set<ShardID>>([])
    private let waitingInquiries = Atomic(0)
    private let peerReports = Mutex<[NodeNumber: MediaReport]>([:])

    /// Nothing runs before ``start(scrubBytesPerSecond:)``.
    package init(
        store: ShardStore, blobs: BlobStore, options: MediaOptions,
        clock: any Clock, scheduler: any Scheduler, random: any RandomSource, hooks: Hooks
    ) {
        site = MediaSite(
            store: store, blobs: blobs, options: options, clock: clock,
            scheduler: scheduler, hooks: hooks)
        let firstNumber = random.word()
        peerReader = PeerReader(site, firstNumber: firstNumber)
        offers = Offers(site)
        volumes = VolumeWatch(site)
        compactor = Compactor(site, volumes)
        surplus = Surplus(site, compactor, firstNumber: firstNumber)
        let stock = Stocktaking(site, surplus)
        self.stock = stock
        copier = Copier(site, peerReader) { [site] record in
            site.upkeep.submit { stock.check(copy: record) }
        }
        stock.copier = copier
        site.stock = stock
        verifier = Verifier(site, volumes)
        reclaimer = Reclaimer(site)
    }

    /// Runs the workers' queries. The node sets it before the start.
    package var reader: (@Sendable (MediaQuery) -> Void)? {
        get { site.reader }
        set { site.reader = newValue }
    }

    /// Begins to answer other nodes, and to look after the files.
    ///
    /// - Parameter scrubBytesPerSecond: of the weekly verification; 0: there is none.
    package func start(scrubBytesPerSecond: UInt64) {
        let frames = Mailbox<([UInt8], NodeNumber)>(limit: Self.framesMax, lane: site.lane) {
            [weak self] frames in
            for (frame, node) in frames { self?.take(frame, from: node) }
        }
        site.cluster.register(.media) { frames.put(($0, $1)) }
        seenChanges.store(site.cluster.holding.changes, ordering: .relaxed)
        if !site.cluster.isAlone { tellPeers(last: nil, quietTurns: 0) }
        site.upkeep.submit { [self] in
            volumes.start()
            stock.resumeStrays()
            stock.start()
            compactor.run()
            reclaimer.rest()
            if scrubBytesPerSecond > 0 { verifier.schedule(bytesPerSecond: scrubBytesPerSecond) }
        }
    }

    /// Ends the lanes. Copies under way are given up.
    package func stop() {
        site.lane.stop()
        site.upkeep.stop()
        verifier.stop()
        site.readers.stop()
        site.writers.stop()
        volumes.rescueDeletedVolumes(onlyOpen: true)
    }

    // MARK: Uploads and reads

    /// Why no upload could get its copies now; nil when enough nodes are connected.
    package var refusal: ServiceError? {
        let cluster = site.cluster
        if cluster.isAlone { return nil }
        let voters = cluster.voters
        let present = voters.count { $0 == cluster.node || cluster.isConnected($0) }
        return present * 2 > voters.count ? nil : Offers.tooFewCopies
    }

    /// Draws the id of an upload, if possible in a shard that is up and whose files this node
    /// keeps. Above all, two of that shard's nodes should have room.
    package func newBlobID(_ random: any RandomSource) -> BlobID {
        let (cramped, owners) = (crampedNodes, site.store.owners)
        var (blob, roomy): (BlobID, BlobID?) = (BlobID(hash: random.bytes(16)), nil)
        for _ in 0..<Self.drawsMax {
            if cramped.count < 2
                || site.cluster.voters(at: blob.slot).count(where: cramped.contains) < 2
            {
                if site.holds(blob), !owners.remote.contains(owners.shard(of: blob.slot)) {
                    return blob
                }
                roomy = blob
            }
            blob = BlobID(hash: random.bytes(16))
        }
        return roomy ?? blob
    }

    /// Where files are spread, the nodes that have room for less than 16 MiB more.
    private var crampedNodes: [NodeNumber] {
        stocks.compactMap { node, stock in
            guard let files = report(of: node) else { return nil }
            let used = files.bytes.addingReportingOverflow(files.garbageBytes).partialValue
            return stock.capacityBytes - min(stock.capacityBytes, used) < 16 << 20 ? node : nil
        }
    }

    /// Draws an id in the slot of another, so that the records of both can share a log entry.
    package func newBlobID(_ random: any RandomSource, beside other: BlobID) -> BlobID {
        BlobID(hash: random.bytes(16)).moved(toSlotOf: other)
    }

    /// Answers once a majority of the voters has synced a file that is durable here.
    package func spread(_ record: BlobRecord, answer: @escaping Answer<Void>) {
        guard stock.claim(record.name) else { return answer(.failure(Self.damaged)) }
        if site.cluster.isAlone { return answer(.success(())) }
        site.lane.submit { [offers] in offers.offer(record, answer: answer) }
    }

    /// False when there is no use in reading a file.
    package func mayHave(_ record: BlobRecord) -> Bool {
        !site.cluster.isAlone || site.blobs.name(of: record) != nil
    }

    /// Reads up to 1 MiB of a file. What this node can't read it gets from another.
    package func read(
        _ record: BlobRecord, _ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>
    ) {
        precondition(range.count <= MediaFrame.pieceBytes, "a file is read in pieces")
        let isQueued = site.readers.run { [self] in
            if let bytes = readHere(record, range) { return answer(.success(bytes)) }
            site.lane.submit { [self] in readFromPeers(record, range, answer) }
        }
        if !isQueued { site.lane.submit { answer(.failure(.overloaded)) } }
    }

    /// Runs `job` on a lane that reads files; false when too many wait, and then it never runs.
    package func onReadLane(_ job: @escaping LanePool.Job) -> Bool { site.readers.run(job) }

    /// Reads from this node's volumes, blocking on the disk; nil unless the bytes are here intact.
    private func readHere(_ record: BlobRecord, _ range: Range<UInt64>) -> [UInt8]? {
        site.blobs.name(of: record).flatMap { site.read([$0], range) }
    }

    /// Fills `target` with checked bytes of a file if that needs no waiting; false if it does.
    package func readIfCached(
        _ record: BlobRecord, into target: inout MutableRawSpan, at offset: UInt64
    ) -> Bool {
        site.blobs.readIfCached(record.name, into: &target, at: offset)
    }

    private func readFromPeers(
        _ record: BlobRecord, _ range: Range<UInt64>, _ answer: @escaping Answer<[UInt8]>
    ) {
        peerReader.read(record, range) { [site] found in
            switch found {
            case .piece(let bytes, _): answer(.success(bytes))
            case .unreachable: answer(.failure(Self.unreachable))
            case .absent:
                // Only a read that failed for the moment leaves the file in the store.
                answer(.failure(site.blobs.name(of: record) == nil ? Self.damaged : .overloaded))
            }
        }
    }

    // MARK: What the rows say

    /// A file's registration or deletion is applied.
    package func note(_ record: BlobRecord, isDeleted: Bool) {
        site.sizes.withLock { $0?.note(record, isDeleted: isDeleted) }
        if isDeleted {
            site.upkeep.submit { [stock] in stock.remove(record) }
            site.lane.submit { [copier] in copier.forget(record.blob) }
        } else if !site.holds(record.blob) {
            site.upkeep.submit { [stock] in stock.noteIfSurplus(record) }
        } else if !site.blobs.contains(record.name) {
            site.lane.submit { [site, copier] in
                // The log of an earlier release may be replayed over its own files.
                if site.blobs.name(of: record) == nil, site.holds(record.blob) {
                    copier.want(record.blob, size: record.size)
                }
            }
        }
    }

    /// Compares volumes with rows: those came another way than through the log.
    package func compare() { site.compare() }

    // MARK: For operators

    /// How this node's files stand.
    package var report: MediaReport {
        var report = site.report.withLock { $0 }
        (report.files, report.bytes) = (UInt64(site.blobs.count), site.blobs.bytes)
        report.garbageBytes = site.blobs.garbageBytes
        if site.cluster.isAlone {
            // They stay in the store, because the next read may succeed.
            let count = UInt64(site.blobs.unreadable.count)
            report.missingFiles += count
            report.lostFiles += count
        }
        if site.cluster.holding.changes != site.comparedChanges.load(ordering: .relaxed) {
            report.isCompared = false
        }
        return report
    }

    /// How a node's files stand, as it said last; nil while it is away.
    package func report(of node: NodeNumber) -> MediaReport? {
        if node == site.cluster.node { return report }
        return site.cluster.isConnected(node) ? peerReports.withLock { $0[node] } : nil
    }

    /// What the connected nodes said last, this one included; none unless files are spread.
    package var stocks: [NodeNumber: StockReport] { stockReports.withLock { $0 } }

    /// The bytes of all files of the cluster; nil until they are counted.
    package var sizes: FileSizes? { site.sizes.withLock { $0 } }

    /// Has this node and those that are connected read all their files.
    package func verifyEverywhere() {
        for node in site.peers { verify(at: node) }
        verify()
    }

    /// Has another node read all its files.
    package func verify(at node: NodeNumber) { site.send(.verify, to: node) }

    private func verify() {
        site.upkeep.submit { [site, verifier] in
            verifier.begin(bytesPerSecond: site.options.bytesPerSecond)
        }
    }

    /// Has the bytes of deleted files leave the volumes now.
    package func purge() { site.upkeep.submit { [compactor] in compactor.purge() } }

    /// The paths of the volumes that deleted files cannot leave.
    package var damagedVolumes: [String] { site.blobs.damagedVolumes }

    /// How many files stay because a repair has lost what they belong to.
    package var keptCount: Int { site.kept.awaitsReview ? 0 : site.kept.count }

    /// Has those files deleted. Their bytes leave the volumes soon after the answer.
    package func giveUpKeptFiles(answer: @escaping Answer<Void>) {
        site.upkeep.submit { [site, stock, compactor] in
            do {
                stock.release(try site.kept.giveUp())
                compactor.purge()
                answer(.success(()))
            } catch {
                answer(.failure(ServiceError(.conflict, "the files stay: \(error)")))
            }
        }
    }

    // MARK: Other nodes

    /// Each second when there is news, and every fifth otherwise.
    private func tellPeers(last: MediaReport?, quietTurns: Int) {
        let report = report
        let isTold = report != last || quietTurns == 4
        if isTold { site.cluster.tellAll(MediaFrame.report(report).encoded) }
        peerReports.withLock { $0 = $0.filter { site.cluster.isConnected($0.key) } }
        noteFilledNodes()
        followMap()
        site.lane.submit(after: .seconds(1)) { [weak self] in
            self?.tellPeers(last: report, quietTurns: isTold ? 0 : quietTurns + 1)
        }
    }

    /// Compares when this node is to keep other files, and tells the planner how far it is.
    private func followMap() {
        let (cluster, (map, changes)) = (site.cluster, site.cluster.holding)
        let remote = site.store.owners.remote
        let hasMoreRows = !seenRemoteShards.withLock { exchange(&$0, with: remote) }.isSubset(
            of: remote)
        if seenChanges.exchange(changes, ordering: .relaxed) != changes || hasMoreRows { compare() }
        guard map.layout?.policy.spreadsFiles == true else {
            return stockReports.withLock { $0 = [:] }
        }
        let own = StockReport(
            epoch: map.epoch, capacityBytes: site.hooks.capacityBytes(),
            surplusBytes: surplus.bytes.load(ordering: .relaxed),
            lacks: report.isCompared ? copier.lacks(in: map.replicaSets) : [])
        cluster.tellAll(MediaFrame.stock(own).encoded)
        stockReports.withLock { reports in
            reports = reports.filter { cluster.isConnected($0.key) }
            reports[cluster.node] = own
        }
    }

    /// While a node is away, no file is known to be lost. So a node also counts as filled if it
    /// lacks no more than the best of the others.
    private func noteFilledNodes() {
        var reports = peerReports.withLock { $0 }
        reports[site.cluster.node] = report
        let areAllCompared =
            site.cluster.connected.allSatisfy { reports[$0]?.isCompared == true }
            && report.isCompared
        let fewest = areAllCompared ? reports.values.map(\.missingFiles).min() : nil
        site.cluster.note(
            filled: Set(reports.filter { $1.isFilled || $1.missingFiles == fewest }.keys))
    }

    /// Frames are dropped while that lane is busy with a long pass; inquiries are repeated.
    private func onUpkeepLane(_ job: @escaping @Sendable (Surplus) -> Void) {
        guard waitingInquiries.load(ordering: .relaxed) < Self.inquiriesMax else { return }
        waitingInquiries.add(1, ordering: .relaxed)
        site.upkeep.submit { [self] in
            waitingInquiries.subtract(1, ordering: .relaxed)
            job(surplus)
        }
    }

    private func take(_ bytes: [UInt8], from node: NodeNumber) {
        do {
            switch try MediaFrame.decode(bytes) {
            case .ask(let number, let names, let range):
                _ = site.readers.run { [site] in
                    site.send(.piece(number: number, site.read(names, range)), to: node)
                }
            case .piece(let number, let bytes): peerReader.take(bytes, number: number, from: node)
            case .offer(let record) where stock.claim(record.name):
                site.send(.reply(record.blob, .held), to: node)
            case .offer(let record): copier.take(offer: record, from: node)
            case .reply(let blob, let reply): offers.take(reply, for: blob, from: node)
            case .report(let report): peerReports.withLock { $0[node] = report }
            case .verify: verify()
            case .stock(let report): stockReports.withLock { $0[node] = report }
            case .inquiry(let number, let epoch, let records):
                onUpkeepLane { $0.confirm(records, number: number, epoch: epoch, to: node) }
            case .confirmation(let number, let epoch, let blobs):
                onUpkeepLane { $0.take(confirmed: blobs, number: number, epoch: epoch, from: node) }
            }
        } catch {
            site.hooks.notice("node \(node) sent a frame that cannot be read: \(error)")
        }
    }
}
