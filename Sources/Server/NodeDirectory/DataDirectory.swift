import Backup
package import NodeCore
package import Platform
package import Replication
import ShardStore
import Synchronization

/// Why a node cannot start: one message for the person at the terminal.
package struct StartFailure: Error, Sendable, CustomStringConvertible {
    /// What is wrong, where, and what to do.
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// A node's directory: its lock and its superblock.
///
/// ```
/// DIR/LOCK         held while the node runs; says who holds it
/// DIR/SUPERBLOCK   who this node is (two checksummed copies)
/// DIR/ROSTER       the cluster's nodes, if they join by invitation
/// DIR/keys/        the secrets of this node alone
/// DIR/URL          the URL for clients that the settings gave when the map last agreed
/// DIR/LOG-END      how far the log is known to reach
/// DIR/log/         the replicated log
/// DIR/tree/        the sorted tables
/// DIR/blobs/       media volumes
/// DIR/search/      the search index, a directory for each shard
/// DIR/ballast      room to give up when the disk is full
/// DIR/backups/     nightly backups, unless they go elsewhere
/// ```
package final class DataDirectory: Sendable {

    /// See `AnnouncedURL`.
    package static let urlFile: String = "URL"

    package let path: String
    private let block: Mutex<Superblock>
    private let files: any FileSystem
    private let lock: any DirectoryLock

    /// Takes the directory, making it for node `number` when it is missing.
    package init(_ path: String, number: NodeNumber, seams: NodeSeams) throws {
        let files = seams.fileSystem
        self.path = path
        lock = try Self.lock(path, files)
        do {
            try Departure(from: path, files).requireNone()
            try FolderLayout.requireMounted(path, files)
            try UpgradeCheckpoint.requireNoInterruption(in: path, files)
            let superblock = try Superblock.openOrCreate(in: path, number: number, seams: seams)
            block = Mutex(superblock)
            self.files = files
            guard superblock.number == number else {
                throw StartFailure(
                    "\(path) belongs to node \(superblock.number) of a cluster, and this is to be "
                        + "node \(number): give each node a directory of its own, and name it with "
                        + "the cluster's nodes in its configuration file (--config)")
            }
        } catch {
            lock.release()
            throw (error as? DiskError).map { Self.explain($0, path: path) } ?? error
        }
    }

    /// Takes a directory, making it when it is missing.
    static func lock(_ path: String, _ files: any FileSystem) throws -> any DirectoryLock {
        do {
            try files.makeDirectory(path)
            return try files.lock(path + "/LOCK", note: "magpie")
        } catch {
            throw explain(error, path: path)
        }
    }

    package var superblock: Superblock { block.withLock { $0 } }

    /// Writes who the node is from now on, durably.
    package func rewrite(_ superblock: Superblock) throws {
        try superblock.write(in: path, files)
        block.withLock { $0 = superblock }
        try superblock.write(in: path, files, as: Superblock.copyName)
    }

    /// Makes the first changes of a start that has been accepted. Returns whether the superblock
    /// had to be mended.
    package func settle() throws -> Bool {
        let restoring = "\(path)/\(Restoration.mark)"
        if try files.exists(restoring) { try files.unlink(restoring) }
        let isWhole = superblock.isWhole(in: path, files)
        if !isWhole { try superblock.write(in: path, files) }
        if !superblock.isWhole(in: path, files, as: Superblock.copyName) {
            // A node on a full disk starts without the copy.
            try? superblock.write(in: path, files, as: Superblock.copyName)
        }
        return !isWhole
    }

    package var blobPath: String { path + "/blobs" }
    package var searchPath: String { path + "/search" }

    /// Takes the rights of other users to what the node keeps: hashes of passwords, messages, the
    /// cluster's key. New files never give any; those of older versions do.
    ///
    /// A directory that holds other things too, perhaps somebody's home, stays open as it is. So
    /// does one of another user, such as a volume that Kubernetes shares through its group.
    package func takeRightsOfOthers() throws(DiskError) {
        let names = try files.list(path)
        let own = names.filter(Self.isOwn)
        for name in own { try files.takeRightsOfOthers("\(path)/\(name)", isDeep: true) }
        // Root makes these two, so their rights are not the node's to change.
        let ofRoot = ["lost+found", "last-backup"]
        let isShared = names.contains { !Self.isOwn($0) && !ofRoot.contains($0) }
        if isShared { return }
        do throws(DiskError) {
            try files.takeRightsOfOthers(path, isDeep: false)
        } catch {
            // All that the node keeps in it is closed by now.
            if error.reason != .denied { throw error }
        }
    }

    /// Whether the server made a file, this module or the front end.
    private static func isOwn(_ name: String) -> Bool {
        let names = [
            "LOCK", "SUPERBLOCK", "log", "tree", "blobs", "search", Rebuild.mark,
            Superblock.copyName, StoreReader.logEndName, StoreReader.unpurgedName,
            "certificates", "operator-token", "backups", UpgradeCheckpoint.releaseFile,
            UpgradeCheckpoint.folder, Rollback.keptFolder, SoleVoter.file, PlaceLedger.file,
            PlaceLedger.madeFile,
            Roster.file, urlFile, "keys", "magpie.yaml",
        ]
        return names.contains(name) || name.hasPrefix("damaged-") || name.hasPrefix("ballast")
    }

    /// Unlocks the directory.
    package func release() { lock.release() }

    private static func explain(_ error: DiskError, path: String) -> StartFailure {
        switch error.reason {
        case .locked(let holder):
            StartFailure(
                "the data directory \(path) is in use by \(holder); "
                    + "stop that server or choose another --data")
        case .denied:
            StartFailure(
                "the data directory \(path) cannot be read or written by this user; "
                    + "change its owner or choose another --data")
        case .tooManyFiles, .readOnly, .noSpace:
            StartFailure("\(error): \(DiskError.remedy(for: error)) and start again")
        default:
            StartFailure("the data directory \(path) cannot be used: \(error)")
        }
    }
}
