package import BlobStore
package import ChatSearch
import LSMTree
package import Platform
import RecordLog
import Replication
package import ShardStore
import Synchronization

/// How a node's disk stands, for `/status` and `/metrics`.
package struct DiskReport: Equatable, Sendable {
    /// What is refused.
    package var room = DiskRoom.ample
    /// Bytes that the node may still take: of the volume, and of its budget.
    package var freeBytes: UInt64 = 0
    /// Those of them that files may take.
    package var fileRoomBytes = UInt64.max
    /// The room that the last refused upload needed; nil once that much is free for files.
    package var refusedUploadBytes: UInt64?
    /// Bytes that the node has taken: tables, log, media, search index, ballast.
    package var usedBytes: UInt64 = 0
    /// Bytes of tables and memtables, which the ballast follows.
    var rowBytes: UInt64 = 0
    /// Bytes of ballast that are written.
    package var ballastBytes: UInt64 = 0
    /// Times that the ballast was given up since the start.
    package var ballastGivenUp: UInt64 = 0
    /// True while a flush, a compaction or the log waits for room.
    package var isWaiting = false
    /// True while one of them waits because too many files are open.
    package var isOutOfFiles = false
    /// The folder on another disk that limits ``freeBytes``, if one does.
    package var fullestFolder: String?
    /// A folder whose disk has hardly any free inodes. Uploads are refused meanwhile.
    package var folderWithoutInodes: String?
    /// The folder of the search index, while it is on a disk of its own that is nearly full.
    package var fullSearchFolder: String?

    /// What is wrong with single folders, and what helps.
    package var folderWarnings: [String] {
        let inodes = folderWithoutInodes.map {
            "The disk of \($0) is running out of inodes, so uploads are refused, and messages may "
                + "be soon. Delete files that you do not need there; 'df -i' counts them."
        }
        let search = fullSearchFolder.map {
            "The disk of \($0) is nearly out of space or inodes, so the search index is not "
                + "merged, purged or rebuilt. Make room there."
        }
        return [inodes, search].compactMap(\.self)
    }
}

/// Looks after the disk at each tick: what is free, what is refused, the ballast, the scrub.
/// Everything that follows from a full disk follows here; see ``DiskPolicy``. It keeps the ticker
/// from resting while the disk is written to, or lacks something.
///
/// The disk lane owns it; ``room`` and ``report`` are for anyone.
// The variables and `ballast` are confined to the disk lane; the rest is immutable or locked.
package final class DiskWatch: @unchecked Sendable {
    private let disks: FolderDisks
    private let directory: String
    private let budget: UInt64?
    private let store: ShardStore
    private let blobs: BlobStore
    private let search: SearchFigures
    private let notice: @Sendable (String) -> Void
    private var policy: DiskPolicy
    private let ballast: Ballast
    private let latest = Mutex(DiskReport())
    private let isShort = Atomic<Bool>(false)
    /// What the blob store may grow to, by the last reading.
    private let blobBytesMax = Atomic<UInt64>(.max)
    /// The room that an upload lacked since the last reading; 0 if none did.
    private let refusedBytes = Atomic<UInt64>(0)
    /// Turns to wait after the ballast could not be written: what is free may not be to be had.
    private static let ballastPause = 60
    private var pausedTurns = 0
    private var earlyPurge: EarlyPurge = EarlyPurge()

    package init(
        _ files: any FileSystem, _ directory: String, budget: UInt64?, policy: DiskPolicy,
        store: ShardStore, blobs: BlobStore, search: SearchFigures,
        notice: @escaping @Sendable (String) -> Void
    ) throws(DiskError) {
        disks = try FolderDisks(files, directory)
        self.directory = directory
        self.budget = budget
        self.policy = policy
        self.store = store
        self.blobs = blobs
        self.search = search
        self.notice = notice
        ballast = try Ballast(files, directory)
        if let first = try? reading() {
            latest.withLock { $0 = first }
            for warning in first.folderWarnings { notice(warning) }
        }
    }

    /// Gives the ballast up before a start that would find too little room for its own files.
    package static func makeRoom(
        _ files: any FileSystem, _ directory: String, policy: DiskPolicy
    ) throws(DiskError) {
        if try files.freeBytes(directory) >= policy.softBytes / 4 { return }
        try Ballast(files, directory).giveUp()
    }

    /// How much room there is. Any thread; cheap.
    package var room: DiskRoom { takesAll ? .ample : report.room }

    /// True while nothing is refused because of the disk. Any thread; cheap.
    package var takesAll: Bool { !isShort.load(ordering: .relaxed) }

    /// See ``ShardStore/isDirectoryGone``. Any thread.
    var isDirectoryGone: Bool { store.isDirectoryGone }

    /// Whether the search index may merge and rebuild. Any thread.
    package var hasRoomForSearch: Bool { room == .ample && report.fullSearchFolder == nil }

    /// Whether there is room for so many more bytes of files. Any thread.
    @Sendable package func hasRoom(forFile bytes: UInt64) -> Bool {
        blobs.diskBytes + bytes < blobBytesMax.load(ordering: .relaxed)
    }

    /// What the files may take in all. Any thread.
    @Sendable package func fileCapacityBytes() -> UInt64 { blobBytesMax.load(ordering: .relaxed) }

    /// As ``hasRoom(forFile:)``, and the operator hears of a refusal. Any thread.
    func admits(upload bytes: UInt64) -> Bool {
        store.ticker.wake()
        if hasRoom(forFile: bytes) { return true }
        refusedBytes.store(max(1, bytes), ordering: .relaxed)
        return false
    }

    /// As it was at the last tick. Any thread.
    package var report: DiskReport { latest.withLock { $0 } }

    /// Takes a reading and does what follows. A disk that cannot be asked changes nothing.
    func tick() {
        guard var report = try? reading() else { return }
        let step = policy.take(DiskPolicy.Reading(report))
        report.room = policy.room
        store.tree.limitOptionalMerges(toFreeBytes: policy.roomForFiles(DiskPolicy.Reading(report)))
        do throws(DiskError) {
            switch step {
            case .keep: break
            case .giveUp:
                try ballast.giveUp()
                report.ballastGivenUp += 1
                notice("the disk is nearly full: the ballast file was given up")
            case .resize where pausedTurns > 0: pausedTurns -= 1
            case .resize(let size): try ballast.resize(to: size)
            }
        } catch {
            pausedTurns = Self.ballastPause
            notice("the ballast file, tried again in a minute: \(error)")
        }
        report.ballastBytes = ballast.bytes
        noteRefusedUploads(in: &report)
        let before = latest.withLock { latest in
            defer { latest = report }
            return latest
        }
        isShort.store(report.room != .ample || report.isOutOfFiles, ordering: .relaxed)
        if before.room != report.room { notice(sentence(report)) }
        for warning in report.folderWarnings where !before.folderWarnings.contains(warning) {
            notice(warning)
        }
        purgeIfDue(report)
        if step != .keep || !takesAll || !report.folderWarnings.isEmpty || isTreeAtWork {
            store.ticker.wake()
        }
        if before.isOutOfFiles != report.isOutOfFiles {
            notice(
                report.isOutOfFiles
                    ? "too many open files: new messages are refused until some are closed; "
                        + DiskError.allowMoreFiles
                    : "files can be opened again")
        }
    }

    private var isTreeAtWork: Bool {
        !store.tree.isQuiet || store.tree.statistics.scrub.round != nil
    }

    private func purgeIfDue(_ report: DiskReport) {
        let isWanted = report.room != .ample && !report.isWaiting && store.tree.isQuiet
        let isDue = earlyPurge.isDue(isWanted: isWanted, erasures: store.erasureCount) { [store] in
            store.tree.statistics.keyspaces.contains { $0.levels.contains { $0.tombstones > 0 } }
        }
        guard isDue else { return }
        notice("the disk is short of room, so what was erased is purged from the tables now")
        // A small ballast may have freed less than the usual reserve.
        store.purge(reserveBytes: min(policy.softBytes / 8, report.freeBytes / 2))
    }

    /// No threshold could tell in advance: whether uploads fail depends on their sizes.
    private func noteRefusedUploads(in report: inout DiskReport) {
        let refused = refusedBytes.exchange(0, ordering: .relaxed)
        if refused > 0 {
            if report.refusedUploadBytes == nil {
                notice(
                    "uploads are refused: \(report.freeBytes >> 20) MiB are free for this node, "
                        + "but files may take only \(report.fileRoomBytes >> 20) MiB; the rest is "
                        + "reserved for messages and the ballast. Free some space or enlarge the "
                        + "disk. If diskBudget is set, raise it")
            }
            report.refusedUploadBytes = refused
        } else if let needed = report.refusedUploadBytes, needed < report.fileRoomBytes {
            report.refusedUploadBytes = nil
            notice("uploads have room again: files may take \(report.fileRoomBytes >> 20) MiB")
        }
    }

    private func reading() throws(DiskError) -> DiskReport {
        var report = latest.withLock { $0 }
        let log = store.replicator.logSpace
        let statistics = store.tree.statistics
        report.ballastBytes = ballast.bytes
        report.rowBytes =
            statistics.tableBytes + UInt64(statistics.memtableBytes + statistics.frozenBytes)
        let blobBytes = blobs.diskBytes
        report.usedBytes =
            statistics.tableBytes + statistics.obsolete.bytes + log.space.bytes
            + blobBytes + search.get().bytes + ballast.bytes
        note(try disks.read(), in: &report)
        let shortages = [statistics.shortage, log.shortage]
        report.isWaiting = shortages.contains(.room)
        report.isOutOfFiles = shortages.contains(.openFiles)
        blobBytesMax.store(
            blobBytes + min(report.fileRoomBytes, .max - blobBytes), ordering: .relaxed)
        return report
    }

    private func note(_ free: FolderDisks.Reading, in report: inout DiskReport) {
        let allowed = budget.map { $0 - min($0, report.usedBytes) } ?? .max
        report.freeBytes = free.rows.map(\.bytes).reduce(allowed, min)
        let fullest = free.rows.first { $0.bytes == report.freeBytes }?.path
        report.fullestFolder = fullest == directory ? nil : fullest
        report.folderWithoutInodes = (free.rows + [free.blobs]).first(where: \.lacksInodes)?.path
        // A disk without rows keeps only what compacting volumes or merging segments needs.
        let reserve = policy.softBytes / 4
        let isSearchFull = free.search.bytes < reserve / 2 || free.search.lacksInodes
        report.fullSearchFolder =
            isSearchFull && !free.holdsRows(free.search) ? directory + "/search" : nil
        var forFiles = DiskPolicy.Reading(report)
        forFiles.freeBytes = free.holdsRows(free.blobs) ? min(allowed, free.blobs.bytes) : allowed
        report.fileRoomBytes = min(
            policy.roomForFiles(forFiles), free.blobs.bytes - min(free.blobs.bytes, reserve))
    }

    private func sentence(_ report: DiskReport) -> String {
        let free =
            "\(report.freeBytes >> 20) MiB are free for this node"
            + (report.fullestFolder.map { " in \($0)" } ?? "")
        switch report.room {
        case .ample: return "the disk has room again: \(free)"
        case .short where report.folderWithoutInodes != nil:
            return "the disk has no free inodes, new messages are refused: \(free)"
        case .short:
            return "the disk is nearly full, new messages are refused: \(free), and there must be "
                + "\(policy.keptBytes(besideBallast: report.ballastBytes) >> 20) MiB"
        case .exhausted: return "the disk is full, erasures alone are taken: \(free)"
        }
    }
}

extension DiskPolicy.Reading {
    fileprivate init(_ report: DiskReport) {
        self.init(
            freeBytes: report.freeBytes, ballastBytes: report.ballastBytes,
            rowBytes: report.rowBytes, isWaiting: report.isWaiting)
    }
}
