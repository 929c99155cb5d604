import BlobStore
import Bytes
import ChatEngine
import ChatMedia
import ChatModel
import ChatSearch
import LSMTree
import NodeCore
import NodeDirectory
import Platform
import RaftCore
import RecordLog
import Replication
import ShardStore

/// Opens what a node keeps. A ``StartCheck`` judges the files first. If they are damaged, a node
/// of a cluster begins a ``Rebuild``, and one that has the only copy changes nothing.
struct NodeOpening {
    let directory: DataDirectory
    let configuration: NodeConfiguration
    let seams: NodeSeams
    /// The shards of the cluster's founding.
    let shards: ShardMap
    let soleVoter: SoleVoter
    let hooks: NodeHooks
    let fail: @Sendable (NodeFailure) -> Void

    /// - Throws: ``StartFailure``, whatever went wrong.
    func open() throws -> (ShardStore, BlobStore, Formation) {
        keepPrivate()
        hooks.progress("reads its tables and its log")
        do {
            if let objection = configuration.budgetObjection { throw StartFailure(objection) }
            return try openOrRebuild()
        } catch {
            throw explain(error)
        }
    }

    /// Nobody but the node's own user may read its files. One who can't see to that goes on.
    private func keepPrivate() {
        do {
            try directory.takeRightsOfOthers()
        } catch {
            hooks.incident(
                "other users of this machine may be able to read \(directory.path): \(error). "
                    + "Give its files to the user who runs the server")
        }
    }

    /// Damage to the tables may show only once the log is out of the way, so there are several
    /// tries. An error after the files were accepted is no damage.
    private func openOrRebuild() throws -> (ShardStore, BlobStore, Formation) {
        if canBeRebuilt, let (rebuild, why) = try Rebuild.noted(in: directory.path, seams: seams) {
            try begin(rebuild, why)
        }
        var isAccepted = false
        for attempt in 0..<3 {
            let check = try startCheck()
            do {
                return try openOnce(check, &isAccepted)
            } catch {
                guard !isAccepted, let rebuild = check.rebuild(after: error) else { throw error }
                if attempt == 0, (error as? ShardStoreError)?.isReadError == true {
                    seams.fileSystem.waitForDevice()
                } else {
                    try begin(rebuild, "\(error)")
                }
            }
        }
        return try openOnce(startCheck(), &isAccepted)
    }

    private func startCheck() throws -> StartCheck {
        try StartCheck(
            directory.path, directory.superblock, isOnlyCopy: !canBeRebuilt, seams: seams)
    }

    private func begin(_ rebuild: Rebuild, _ why: String) throws {
        try beginWriting()
        hooks.damage(
            "\(why). The damaged files go to \(Rebuild.folder(of: directory.superblock)) under "
                + "\(directory.path); this node is rebuilt from its peers")
        try rebuild.begin(in: directory, seams: seams)
    }

    /// Nothing before this changes a file of a directory that holds data.
    private func beginWriting() throws {
        try hooks.willWrite()
        try DiskWatch.makeRoom(seams.fileSystem, directory.path, policy: configuration.diskPolicy)
        guard try directory.settle() else { return }
        hooks.damage("\(directory.path)/SUPERBLOCK was damaged, and has been written again")
    }

    /// What looks after the disk of a store that is open; a failure closes it.
    func watch(
        _ store: ShardStore, _ blobs: BlobStore, _ search: SearchFigures
    ) throws -> DiskWatch {
        do {
            return try DiskWatch(
                seams.fileSystem, directory.path, budget: configuration.diskBudget,
                policy: configuration.diskPolicy, store: store, blobs: blobs,
                search: search, notice: hooks.incident)
        } catch {
            store.stop()
            store.close()
            throw explain(error)
        }
    }

    /// What keeps the search index of a store that is open.
    func indexer(
        _ store: ShardStore, _ touches: SearchTouches, _ figures: SearchFigures, _ disk: DiskWatch
    ) -> SearchIndexer {
        SearchIndexer(
            store: store, fileSystem: seams.fileSystem,
            directory: directory.searchPath, clock: seams.clock, scheduler: seams.scheduler,
            tailEventsMax: configuration.searchTailEventsMax,
            tailBytesMax: configuration.searchTailBytesMax, touches: touches, figures: figures,
            hasRoom: { disk.hasRoomForSearch }, notice: hooks.incident)
    }

    /// What looks after the files of a store that is open.
    func keeper(
        _ store: ShardStore, _ blobs: BlobStore, _ disk: DiskWatch,
        propose: @escaping @Sendable (Command, @escaping Answer<CommandResult>) -> Void
    ) -> MediaKeeper {
        var options = configuration.media
        options.lanes = (configuration.pools.fileReads, configuration.pools.fileWrites)
        return MediaKeeper(
            store: store, blobs: blobs, options: options, clock: seams.clock,
            scheduler: seams.scheduler, random: seams.random,
            hooks: .init(
                hasRoom: disk.hasRoom, capacityBytes: disk.fileCapacityBytes, propose: propose,
                notice: hooks.damage,
                failed: { [fail] in fail(.blobs($0)) }))
    }

    private var hasPeers: Bool { configuration.cluster?.hasPeers ?? false }

    /// Whether other nodes have all that this one has.
    private var canBeRebuilt: Bool { hasPeers && !soleVoter.isTrue }

    private func explain(_ error: any Error) -> any Error {
        let failure = StartCheck.explain(error, in: directory.path)
        guard hasPeers, soleVoter.isTrue, error is ShardStoreError else { return failure }
        return StartFailure(
            "\(failure). No other node is known to have its data; if the others serve without it, "
                + "move the directory away and start this node with an empty one")
    }

    private func openOnce(_ check: StartCheck, _ isAccepted: inout Bool) throws -> (
        ShardStore, BlobStore, Formation
    ) {
        var level = ShardLevel.first
        var blobs: BlobStore?
        let store = try openStore(check) { found in
            level = try check.accept(found, newest: configuration.newestLevel)
            try requireNobodyMissing(found, check.formation)
            isAccepted = true
            try beginWriting()
            try Rebuild.forget(in: directory.path, seams: seams)
            for damage in found.replayedDamage ?? [] {
                hooks.damage("\(damage). The log has all its rows, so nothing is lost")
            }
            if let aside = try check.keepNewerTables(of: found) {
                hooks.damage(
                    "some tables had newer rows than the manifest and the log, and are kept in "
                        + "\(aside). Unless the peers' data was replaced too, they have these rows")
            }
            blobs = try openBlobs()
        }
        guard let blobs else { preconditionFailure("a store opens only after it was accepted") }
        store.cluster.reached(level)
        if let first = check.formation.level {
            store.cluster.reached(min(first, configuration.newestLevel))
        }
        return (store, blobs, check.formation)
    }

    private func openBlobs() throws -> BlobStore {
        var volumes = configuration.volumes
        volumes.openFilesMax = configuration.openFiles.volumes
        return try BlobStore.open(
            fileSystem: seams.fileSystem, directory: directory.blobPath, options: volumes,
            random: seams.random)
    }

    private func openStore(_ check: StartCheck, accept: (RecoveredStore) throws -> Void) throws
        -> ShardStore
    {
        let (superblock, files) = (directory.superblock, configuration.openFiles)
        var options = check.options
        options.tree.sizeForNode(memtableBytes: configuration.memtableBytes)
        options.tree.scrubBytesPerSecond = configuration.scrubBytesPerSecond
        options.tree.blockCacheBytes = configuration.blockCacheBytes
        options.tree.historyClock = seams.clock
        options.tree.tablesMax = files.tables
        options.tree.allowsZstd = true
        // Commands that write no rows are replayed too, and would never fill the memtable.
        options.logBytesMax = min(
            options.logBytesMax, max(configuration.memtableBytes, 8 << 20),
            files.unflushedSegments * max(configuration.segmentBytes, 8 << 20))
        options.sizeLogForNode(segmentBytes: configuration.segmentBytes)
        options.replication.pinnedSegmentsMax = min(
            configuration.pinnedSegmentsMax, UInt64(files.log - files.unflushedSegments))
        options.replication.raft.entryBytesMax = 2 * StoreLimits.entryBytesMax
        options.replication.raft.unappliedBytesMax = StoreLimits.unappliedBytesMax
        if case let share = configuration.memoryBudget / 16 / shards.all.count, share < 4 << 20 {
            options.replication.raft.cacheBytesMax = max(share, 1 << 20)
        }
        options.replication.raft.electionTicks = 12
        options.replication.raft.heartbeatTicks = 2
        #if PlantedBugs
            // One entry a message, so that an old one can be counted before an own one is there.
            if PlantedBug.commitOldTerm.isOn { options.replication.raft.messageBytesMax = 1 }
        #endif
        options.replication.seed = superblock.incarnation
        options.replication.hasPeers = hasPeers
        options.erasableKeyspaces = [.entries, .dedup, .accounts, .meta]
        options.isReadable = CommandCodec.isReadable
        options.tick = configuration.tick
        let hello = configuration.hello(of: superblock, cluster: check.formation.cluster)
        let nodes = configuration.cluster?.firstNodes(
            founders: check.formation.founders.map(\.number))
        return try ShardStore(
            fileSystem: seams.fileSystem, directory: directory.path, clock: seams.clock,
            scheduler: seams.scheduler, options: options,
            shards: check.placements,
            cluster: ClusterLinks(
                own: hello, nodes: nodes ?? [], shards: shards.all.count,
                port: hasPeers ? seams.peers : nil),
            isOwn: check.isOwn, accept: accept,
            failed: { [fail] in fail(.store($0)) },
            corrupt: { [fail, hooks, hasPeers, soleVoter, directory] corruption in
                // What this node can't read its peers have: it stops, and gets it from them.
                if hasPeers, !soleVoter.isTrue { return fail(.store(.tree(corruption))) }
                hooks.damage(
                    "\(corruption). The table is in quarantine: what needs it fails, everything "
                        + "else goes on. To mend it, stop the node and run "
                        + "`magpie-dump db repair \(directory.path.shellWord)`")
            })
    }

    /// A node that is configured to be alone must not act for a group that has others. Nor may a
    /// file leave out a founder that its groups still have, while no map but the files' is known:
    /// a leader would take it for removed.
    private func requireNobodyMissing(_ found: RecoveredStore, _ formation: Formation) throws {
        if configuration.cluster?.roster?.cluster == formation.cluster { return }
        if hasPeers, try ChatQueries(found.rows).cluster.clusterMap() != nil { return }
        let named = Set(configuration.cluster?.nodes.map(\.number) ?? [])
            .union([directory.superblock.number])
        let founders = Set(formation.founders.map(\.number))
        for group in found.log.configurations {
            let others = group.members.map(ReplicaName.node(of:))
                .filter { !named.contains($0) && (!hasPeers || founders.contains($0)) }
            guard others.isEmpty else {
                let nodes = Set(others).sorted().map { "\($0)" }.joined(separator: ", ")
                let hasJoined = try seams.fileSystem.exists(directory.path + "/keys/node.pem")
                throw StartFailure(
                    "\(directory.path) belongs to a cluster with the nodes \(nodes)"
                        + (hasJoined
                            ? ", but has lost its file \(Roster.file): move the directory away, "
                                + "and join again with 'magpie admin invite-node --replace "
                                + "\(directory.superblock.number)' on one of them"
                            : ": name them in the configuration file"))
            }
        }
    }
}
