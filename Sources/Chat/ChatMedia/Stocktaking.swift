import BlobStore
import Bytes
import ChatEngine
import ChatModel
import LSMTree
import Platform
import ShardStore
import Synchronization

/// Rows decide, bytes follow. This compares the two: a record without bytes is fetched, the bytes
/// of a deleted file go at once, and bytes that no row knows go after a day. Bytes that belong
/// on other nodes are ``Surplus``.
///
/// A comparison holds only the names of one volume's blobs at a time, and those of the files that
/// are missing or surplus.
// Confined to the upkeep lane, but for `claim`.
final class Stocktaking: @unchecked Sendable {
    private static let interval = Duration.seconds(3_600)
    private static let retryInterval = Duration.seconds(2)
    /// So often the ages of strays are saved. Young ones may be uploads under way, and are not.
    private static let savingMs: Milliseconds = 300_000

    private let site: MediaSite
    private let surplus: Surplus
    /// Hears what the store lacks; set once, before anything runs.
    weak var copier: Copier?
    /// Since when bytes are known to have no record, and for how long earlier runs knew it.
    private let strays = Mutex<[BlobHash: (sinceMs: Milliseconds, earlierMs: Milliseconds)]>([:])
    private var savedAges = StrayAges()
    /// Names that go at once unless a record has them, such as former names of deleted files.
    private var released: Set<BlobHash> = []
    private var isRunning = false
    private var isDue = false
    private var hasCompared: Bool = false

    init(_ site: MediaSite, _ surplus: Surplus) {
        self.site = site
        self.surplus = surplus
    }

    /// Whether the store has a blob for which a record is about to come; if so it is kept for
    /// another day. Any thread.
    func claim(_ name: BlobHash) -> Bool {
        strays.withLock { strays in
            strays[name] = nil
            return site.blobs.contains(name)
        }
    }

    /// Takes the ages of strays over from the last run, and keeps saving them. Otherwise a node
    /// that never runs for a day on end would never remove one.
    func resumeStrays() {
        savedAges = StrayAges(of: site.blobs)
        let (ages, nowMs, lifeMs) = (savedAges.ms, site.nowMs, site.options.strayMs)
        strays.withLock { $0 = ages.mapValues { (nowMs, min($0, lifeMs)) } }
        saveStraysSoon()
    }

    private func saveStraysSoon() {
        site.upkeep.submit(after: .milliseconds(Self.savingMs)) { [weak self] in
            guard let self else { return }
            var ages = StrayAges()
            let (known, nowMs) = (strays.withLock { $0 }, site.nowMs)
            ages.ms = known.mapValues { nowMs - $0.sinceMs + $0.earlierMs }
                .filter { $0.value >= Self.savingMs / 2 }
            if ages != savedAges, (try? ages.save(in: site.blobs)) != nil { savedAges = ages }
            saveStraysSoon()
        }
    }

    /// Compares now, and each hour.
    func start() {
        compare()
        site.upkeep.submit(after: Self.interval) { [weak self] in self?.start() }
    }

    /// A file's deletion is applied.
    func remove(_ record: BlobRecord) {
        if !site.kept.contains(record.name) { site.blobs.remove(record.name) }
        let former = record.formerNames.filter(site.blobs.contains)
        if !former.isEmpty { release(Set(former)) }
    }

    /// Removes these bytes without waiting for a day, unless a record names them.
    func release(_ names: Set<BlobHash>) {
        released.formUnion(names)
        compare()
    }

    /// A copy is complete. Its file may have been deleted or moved away while it was made.
    func check(copy record: BlobRecord) {
        site.query("checking a copy") { [self] queries in
            if try queries.blobs.fate(record.blob)?.state == .deleted { remove(record) }
            noteIfSurplus(record)
        } failed: { [self] in
            compare()
        }
    }

    /// A file's record or its bytes have just come.
    func noteIfSurplus(_ record: BlobRecord) {
        guard !site.holds(record.blob), site.blobs.contains(record.name) else { return }
        surplus.add([(record.name, [record.blob])])
    }

    /// Compares everything, behind a read barrier that begins after this call.
    func compare() {
        isDue = true
        site.report.withLock { $0.isCompared = false }
        if isRunning { return }
        (isRunning, isDue) = (true, false)
        site.confirm { [self] isFresh in
            guard isFresh else { return end(isDone: false) }
            // Both must be older than the rows.
            let (holding, released) = (site.cluster.holding, released)
            site.query("comparing files with their records") { [self] queries in
                try compareRows(queries, under: holding, released)
                end(isDone: true)
            } failed: { [self] in
                end(isDone: false, awaitsRepair: true)
            }
        }
    }

    /// With `awaitsRepair`, the next try waits until no table is in quarantine, or a round is due.
    private func end(isDone: Bool, awaitsRepair: Bool = false) {
        site.upkeep.submit(after: Self.retryInterval) { [weak self] in
            guard let self else { return }
            if awaitsRepair, !isDue, site.store.tree.hasCorruption {
                return end(isDone: false, awaitsRepair: true)
            }
            isRunning = false
            if !isDone || isDue { compare() }
        }
    }

    /// The shards that are down; their files stay as they are. Throws if one is moving here, or if
    /// its files have never been compared: this node must not report that it lacks none of them.
    private func silentShards(_ queries: ChatQueries<ClusterRows>, _ map: ClusterMap) throws -> Set<
        ShardID
    > {
        let node = site.cluster.node
        let own = map.replicaSets.filter {
            map.isHolder(node, of: $0.firstSlot) && !queries.isLocal($0.firstSlot)
        }
        for set in own where set.move?.target == node || site.sizes.withLock({ $0 == nil }) {
            _ = try queries.feeds.turn(of: UInt16(queries.shards.shard(of: set.firstSlot)))
        }
        try queries.prefetchMedia()
        return queries.view.remote?.silent ?? []
    }

    private func compareRows(
        _ queries: ChatQueries<ClusterRows>, under holding: (map: ClusterMap, changes: Int),
        _ released: Set<BlobHash>
    ) throws {
        let (blobs, silent) = (site.blobs, try silentShards(queries, holding.map))
        if silent.isEmpty, !site.kept.isEmpty { try reviewKeptFiles(queries) }
        var missing: [(blob: BlobID, size: UInt64)] = []
        var named = Set<BlobHash>()
        let (map, changes) = holding
        var sizes = site.cluster.isAlone ? nil : FileSizes()
        var (foreign, shared): ([Surplus.Item], [BlobHash: [BlobID]]) = ([], [:])
        func isOwn(_ blob: BlobID) -> Bool { map.isHolder(site.cluster.node, of: blob.slot) }
        try queries.blobs.visitBlobs(without: silent) { record in
            sizes?.note(record)
            if blobs.contains(record.name) { return }
            named.formUnion(record.formerNames)
            if let name = blobs.name(of: record) {
                if !map.replicaSets.isEmpty { shared[name, default: []].append(record.blob) }
            } else if isOwn(record.blob) {
                missing.append((record.blob, record.size))
            }
        }
        site.sizes.withLock { [sizes] in if silent.isEmpty || $0 == nil { $0 = sizes } }
        var unknown: [BlobHash] = []
        try blobs.visitHashes { hash in
            switch BlobName(hash) {
            case .file(let blob):
                if silent.contains(queries.shards.shard(of: blob.slot)) { return }
                if try queries.blobs.blob(blob) != nil {
                    if !isOwn(blob) { foreign.append((hash, [blob])) }
                    return
                }
                let isDone = try released.contains(hash) || queries.blobs.fate(blob) != nil
                if isDone { drop(hash) } else { unknown.append(hash) }
                // Its record may have come while the rows were fetched.
                if queries.view.remote != nil, !isOwn(blob), blobs.contains(hash) {
                    foreign.append((hash, [blob]))
                }
            case .part: return
            case nil:
                guard silent.isEmpty else { return }
                if let files = shared[hash], !files.contains(where: isOwn) {
                    foreign.append((hash, files))
                }
                if named.contains(hash) { return }
                let isDone =
                    released.contains(hash) || !blobs.contains(hash) && !blobs.hasReadErrors
                if isDone { drop(hash) } else { unknown.append(hash) }
            }
        }
        if silent.isEmpty { self.released.subtract(released) }
        surplus.replace(by: foreign)
        tell(missingCount: missing.count)
        age(unknown.filter { !site.kept.contains($0) })
        site.lane.submit { [self, missing] in
            for file in missing { copier?.want(file.blob, size: file.size) }
            copier?.forgetOthers()
            if site.peers.isEmpty { copier?.keep(only: Set(missing.map(\.blob))) }
            site.comparedChanges.store(changes, ordering: .relaxed)
            site.upkeep.submit { [self] in site.report.withLock { $0.isCompared = !isDue } }
        }
    }

    /// A full disk must not end the comparison. The next one reviews again.
    private func reviewKeptFiles(_ queries: ChatQueries<ClusterRows>) throws {
        do {
            try site.kept.review(queries)
        } catch let error as DiskError {
            site.note(error, in: "listing the files that a repair has left")
        }
    }

    /// A volume that went missing before the start shows in nothing else.
    private func tell(missingCount: Int) {
        guard !exchange(&hasCompared, with: true), missingCount > 0 else { return }
        let remedy =
            site.cluster.isAlone
            ? site.remedy
            : "That is normal if they were uploaded while it was down. Other nodes will send them"
        site.hooks.notice(
            "\(site.blobs.directory) lacks \(missingCount) of this node's files. \(remedy)")
    }

    private func drop(_ hash: BlobHash) {
        #if PlantedBugs
            if PlantedBug.skipStocktaking.isOn { return }
        #endif
        if !site.kept.contains(hash) { site.blobs.remove(hash) }
    }

    /// Removes what has had no record for a day. Until then it may be an upload under way.
    private func age(_ unknown: [BlobHash]) {
        let nowMs = site.nowMs
        strays.withLock { strays in
            let known = exchange(&strays, with: [:])
            for hash in unknown {
                let stray = known[hash] ?? (sinceMs: nowMs, earlierMs: 0)
                if nowMs - stray.sinceMs + stray.earlierMs < site.options.strayMs {
                    strays[hash] = stray
                } else {
                    site.blobs.remove(hash)
                }
            }
        }
    }
}
