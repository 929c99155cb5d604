package import Backup
import BlobStore
import Bytes
package import ChatEngine
import ChatMedia
package import ChatModel
import LSMTree
package import NodeCore
import Platform
import Replication

/// Makes a data directory from a backup. It goes on without what is damaged there, and says what
/// that costs.
package struct Restoration {
    /// What the operator has chosen.
    package struct Options: Sendable {
        /// The node's number in its new cluster.
        package var node: UInt16 = 1
        /// Everybody signs in again.
        package var isRekeying = false
        /// What later copies have erased stays so.
        package var isErasing = true
        /// What later copies have closed is open again.
        package var isReopening = false
        /// Data directories that the server had before. Each must be one of this server.
        package var oldData: [String] = []
        /// Places where such a directory may be.
        package var candidates: [String] = []

        package init() {}
    }

    /// While this file is there, the directory holds half a restore or one with losses, which the
    /// next restore replaces. The first start removes it.
    static let mark = "RESTORING"
    private static let names = ["SUPERBLOCK", "tree", "log", "blobs", "search"]

    package let manifest: BackupManifest
    /// What was erased up to then stays erased.
    package private(set) var erasuresKnownUntilMs: Milliseconds
    /// What was closed up to then is in ``closures``.
    package private(set) var closuresKnownUntilMs: Milliseconds
    /// The data directories that have told what happened after the backup.
    package private(set) var oldData: [String] = []
    /// What later backups and those directories have closed.
    package private(set) var closures = Closures.Report()
    /// Whether it signs with another key than the backup did, so that everybody signs in again.
    package private(set) var hasNewKey = false
    /// Messages that can be read.
    package private(set) var messageCount: UInt64 = 0
    /// Messages that were erased before the backup.
    package private(set) var erasedBeforeCount: UInt64 = 0
    /// Without `isErasing`: the last backups that still have some of those, newest first.
    package private(set) var lastCopies: [(name: BackupName, count: Int)] = []
    /// Messages of the backup that were erased later, or whose files were.
    package private(set) var erasedCount = 0
    /// Accounts that are signed in through OpenID Connect.
    package private(set) var grantCount = 0
    /// See ``OfflineRows/spreadOptions``.
    package private(set) var spreadOptions: String?
    /// Files that have come back.
    package private(set) var fileCount = 0
    /// A sentence for each object or range of rows that could not be read.
    package private(set) var faults: [String] = []
    /// The same for objects without which no data is lost.
    package private(set) var notes: [String] = []
    /// What is lost for lack of rows. The lines hold users' text.
    package private(set) var losses: [String] = []
    private var lostMessageCount: UInt64 = 0

    /// Throws unless a restore may write to a directory; true if it would replace an earlier one.
    package static func check(_ directory: String, seams: NodeSeams) throws -> Bool {
        guard try seams.fileSystem.exists(directory) else { return false }
        // An empty directory stays empty.
        let isUsed = try seams.fileSystem.exists(directory + "/LOCK")
        if isUsed { try DataDirectory.lock(directory, seams.fileSystem).release() }
        return try isReplacing(directory, seams.fileSystem)
    }

    /// Throws unless a directory holds a node of the server that has made a backup, and is not from
    /// an earlier line of its history.
    package static func check(oldData path: String, of origin: Origin, seams: NodeSeams) throws {
        guard let formation = try Superblock.find(in: path, seams.fileSystem)?.formation else {
            throw StartFailure("\(path) is no data directory: check --old-data")
        }
        guard formation.key == origin.key, formation.epoch >= origin.epoch else {
            throw StartFailure(
                "\(path) belongs to another server, or was given up before this backup: check "
                    + "--old-data")
        }
    }

    private static func isReplacing(_ directory: String, _ files: any FileSystem) throws -> Bool {
        let present = try files.list(directory)
        // An earlier release does not remove the mark, but each start makes a log.
        if present.contains(mark), !present.contains("log") { return true }
        let others = Replacement.Command.allCases.map(\.folder) + [UpgradeCheckpoint.folder]
        guard !present.contains(where: (names + others).contains) else {
            throw StartFailure(
                "\(directory) holds the data of a node, and a restore replaces nothing: move that "
                    + "directory away, or choose another --data")
        }
        return false
    }

    /// Restores; blocks. `progress` is told the bytes of each object that was read.
    package init(
        _ name: BackupName, of repository: Repository, into directory: String, _ options: Options,
        seams: NodeSeams, progress: (Int) -> Void
    ) throws {
        manifest = try repository.manifest(name)
        let (origin, files) = (manifest.origin, seams.fileSystem)
        (erasuresKnownUntilMs, closuresKnownUntilMs) = (origin.atMs, origin.atMs)
        let lock = try DataDirectory.lock(directory, files)
        defer { lock.release() }
        try prepare(directory, files)
        let seed = try Seed(directory, dataShards: origin.dataShards, seams: seams)
        defer { seed.close() }
        let isKeyInDoubt = try loadRows(repository, seed, seams, progress)
        try matchRecords(seed.rows)
        let epoch = try follow(name, in: repository, seed.rows, options, seams)
        hasNewKey = options.isRekeying || isKeyInDoubt || closures.hasNewKey
        if options.isRekeying || isKeyInDoubt {
            try seed.rows.replaceKey(with: seams.random.bytes(32))
        }
        notes += try repository.spareFaults(of: name)
        grantCount = try seed.rows.grantCount()
        spreadOptions = seed.rows.spreadOptions
        try copyFiles(repository, seed, seams, progress)
        try UpgradeCheckpoint.noteRelease(in: directory, files)
        try seed.found(
            as: Superblock(number: options.node, random: seams.random),
            from: Formation(
                cluster: [], epoch: epoch, key: origin.key, names: origin.names, founders: []
            ),
            isPurging: closures.hasErased)
        if faults.isEmpty { try files.unlink("\(directory)/\(Self.mark)") }
        try files.syncDirectory(directory)
    }

    private func prepare(_ directory: String, _ files: any FileSystem) throws {
        func clear() throws {
            for name in Self.names + [Rebuild.mark, SoleVoter.file, Superblock.copyName] {
                try files.removeAll("\(directory)/\(name)")
            }
        }
        // Half a restore makes room at once. One that can be served stays if this one cannot fit.
        if try Self.isReplacing(directory, files), try !files.exists(directory + "/SUPERBLOCK") {
            try clear()
        }
        // Tables are written again when they are merged, and a full disk would be waited out.
        let needed = manifest.bytes + 3 * manifest.rowBytes + (64 << 20)
        guard try files.freeBytes(directory) >= needed else {
            throw StartFailure("the restore needs \(needed.sizeInWords) free in \(directory)")
        }
        try clear()
        try files.replace("\(directory)/\(Self.mark)", with: [])
        try files.syncDirectory(directory)
    }

    // MARK: Rows

    /// True if the cluster's key is among the rows that are lost.
    private mutating func loadRows(
        _ repository: Repository, _ seed: Seed, _ seams: NodeSeams, _ progress: (Int) -> Void
    ) throws -> Bool {
        var gaps = RowGaps()
        for part in manifest.parts {
            var batch = WriteBatch()
            do {
                let bytes = try repository.visitRows(of: part) { keyspace, row in
                    batch.put(keyspace, key: row.key, value: row.value)
                    gaps.pass(keyspace, key: row.key)
                }
                progress(bytes)
                try seed.load(batch)
            } catch let error as BackupError where error.kind == .damaged {
                faults.append(error.description)
                gaps.skip()
            }
        }
        for gap in manifest.skipped {
            faults.append("the server could not read \(gap) when it made the backup")
            gaps.add(gap.keyspace, from: gap.lower, to: gap.upper)
        }
        for shard in seed.shards.all
        where try seed.rows.queries.cluster.level(of: UInt16(shard)) > .newest {
            throw StartFailure("a later release of Magpie has made this backup: use that one")
        }
        try seed.settleShards()
        if gaps.isEmpty { return false }
        let mending = try RowMending(
            seed.rows, gaps: gaps, atMs: manifest.origin.atMs, secret: seams.random.bytes(32))
        (losses, lostMessageCount) = (mending.losses, mending.lostMessageCount)
        return mending.isKeyInDoubt
    }

    /// The rows may lack a record that came a moment later, and have those of erased files.
    private func matchRecords(_ rows: OfflineRows) throws {
        let records = manifest.files + manifest.lacking
        let (queries, kept) = (rows.queries, Set(records.map(\.blob)))
        for record in records where try queries.blobs.blob(record.blob) == nil {
            try rows.register(record)
        }
        try queries.blobs.visitBlobs { if !kept.contains($0.blob) { try rows.delete($0.blob) } }
    }

    /// Carries over what later copies know, and counts. Returns the highest epoch among them.
    private mutating func follow(
        _ name: BackupName, in repository: Repository, _ rows: OfflineRows, _ options: Options,
        _ seams: NodeSeams
    ) throws -> UInt64 {
        let tombstones = try rows.erasedCount()
        erasedBeforeCount = tombstones - min(tombstones, lostMessageCount)
        let line = Hindsight.Line(key: manifest.origin.key, epoch: manifest.origin.epoch)
        var hindsight = Hindsight(on: rows, of: line, seams: seams)
        hindsight.origin = manifest
        try hindsight.add(repository, after: name)
        for path in options.oldData + options.candidates where !oldData.contains(path) {
            do {
                if try hindsight.add(directory: path) { oldData.append(path) }
            } catch {
                hindsight.add(unreadable: "\(path): \(error)")
            }
        }
        var (listed, wishes) = (Erasures(), Closures.Wishes())
        (wishes.isErasing, wishes.isReopening) = (options.isErasing, options.isReopening)
        if options.isErasing {
            // A backup that failed later, or was deleted, has left its list.
            let lists = try repository.erasures(after: name, manifest)
            (listed, erasuresKnownUntilMs) = (lists.erasures, lists.knownUntilMs)
            notes += lists.faults
        } else {
            let history = try BackupHistory(of: name, manifest, in: repository)
            lastCopies = try history.lastCopies(ofErasedIn: rows)
        }
        var lines = try hindsight.read()
        lines[0].erasures.formUnion(listed)
        erasedCount = try lines.enforce(in: rows, wishes, &closures)
        for known in lines {
            closuresKnownUntilMs = max(closuresKnownUntilMs, known.knownUntilMs)
            notes += known.faults.map { "not all is known that happened after the backup: \($0)" }
        }
        if options.isErasing {
            erasuresKnownUntilMs = max(erasuresKnownUntilMs, closuresKnownUntilMs)
        }
        let sent = try rows.messages().count
        messageCount = sent - min(sent, erasedCount > 0 ? try rows.erasedCount() : tombstones)
        return hindsight.newestEpoch
    }

    // MARK: Files

    /// One damaged file does not keep everybody from chatting.
    private mutating func copyFiles(
        _ repository: Repository, _ seed: Seed, _ seams: NodeSeams, _ progress: (Int) -> Void
    ) throws {
        let blobs = try BlobStore.open(
            fileSystem: seams.fileSystem, directory: seed.directory + "/blobs", random: seams.random
        )
        let queries = seed.rows.queries
        faults += manifest.lacking.map { "file \($0.blob) was lost before the backup" }
        for file in manifest.files where try queries.blobs.blob(file.blob) != nil {
            let writer = try blobs.begin()
            defer { writer.abandon() }
            do {
                try repository.visitPieces(of: file) {
                    try writer.append($0)
                    progress($0.count)
                }
                _ = try writer.finish(as: file.name)
                fileCount += 1
            } catch let error as BackupError where error.kind == .damaged {
                faults.append(error.description)
            }
        }
        try blobs.mark()
    }
}
