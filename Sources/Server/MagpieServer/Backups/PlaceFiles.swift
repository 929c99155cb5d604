import Backup
import Foundation
import Platform
import Synchronization

/// The file system as a backup place needs it: what root makes there belongs to the place's owner,
/// and the lock can be taken on a full disk.
struct PlaceFiles: FileSystem {
    /// A user other than root, with their group.
    struct Owner {
        let user: uid_t
        let group: gid_t

        /// The owner of the first of these files that is not root's; nil unless root asks.
        init?(ofAny paths: [String]) {
            var status = stat()
            guard geteuid() == 0,
                paths.contains(where: { stat($0, &status) == 0 && status.st_uid != 0 })
            else { return nil }
            (user, group) = (status.st_uid, status.st_gid)
        }
    }

    /// A lock without the note of who holds it.
    private final class BareLock: DirectoryLock {
        private let descriptor: Mutex<Int32?>

        init(_ path: String) throws(DiskError) {
            guard let held = Self.take(path) else {
                throw DiskError(.locked(holder: "another process"), "flock", path)
            }
            descriptor = Mutex(held)
        }

        deinit { release() }

        private static func take(_ path: String) -> Int32? {
            let descriptor = Foundation.open(path, O_RDWR | O_CLOEXEC)
            if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return descriptor }
            close(descriptor)
            return nil
        }

        func release() {
            guard let held = descriptor.withLock({ $0.take() }) else { return }
            flock(held, LOCK_UN)
            close(held)
        }
    }

    private let files = LinuxFileSystem()
    private let owner: Owner?

    init(for owner: Owner?) { self.owner = owner }

    /// Gives the owner all objects that root has left in a place, as 0.3.0 did, and the place
    /// itself if it is open to root alone.
    func giveAll(in place: String) throws(DiskError) {
        guard owner != nil else { return }
        var status = stat()
        if lstat(place, &status) == 0, status.st_uid == 0, status.st_mode & 0o077 == 0 {
            give(place)
        }
        for name in BackupFormat.topNames { try giveDeep("\(place)/\(name)") }
    }

    private func giveDeep(_ path: String) throws(DiskError) {
        var status = stat()
        guard lstat(path, &status) == 0 else { return }
        let isFolder = status.st_mode & S_IFMT == S_IFDIR
        for name in isFolder ? try files.list(path) : [] { try giveDeep("\(path)/\(name)") }
        // A second name may lead to a file of root's that is no part of the place.
        if status.st_uid == 0, isFolder || status.st_nlink == 1 { give(path) }
    }

    /// Some file systems have no owners, and there a refusal does no harm.
    private func give(_ path: String) {
        if let owner { _ = lchown(path, owner.user, owner.group) }
    }

    func open(_ path: String, _ mode: OpenMode) throws(DiskError) -> any File {
        let file = try files.open(path, mode)
        if mode == .create { give(path) }
        return file
    }

    func makeDirectory(_ path: String) throws(DiskError) {
        if try exists(path) { return }
        if FilePath.parent(of: path) != path { try makeDirectory(FilePath.parent(of: path)) }
        try files.makeDirectory(path)
        give(path)
    }

    func lock(_ path: String, note: String) throws(DiskError) -> any DirectoryLock {
        let isNew = try !exists(path)
        defer { if isNew { give(path) } }
        do throws(DiskError) {
            return try files.lock(path, note: note)
        } catch {
            guard error.reason == .noSpace, try exists(path) else { throw error }
            return try BareLock(path)
        }
    }

    func list(_ directory: String) throws(DiskError) -> [String] { try files.list(directory) }
    func unlink(_ path: String) throws(DiskError) { try files.unlink(path) }
    func syncDirectory(_ path: String) throws(DiskError) { try files.syncDirectory(path) }
    func exists(_ path: String) throws(DiskError) -> Bool { try files.exists(path) }
    func freeBytes(_ path: String) throws(DiskError) -> UInt64 { try files.freeBytes(path) }

    func rename(_ source: String, to target: String) throws(DiskError) {
        try files.rename(source, to: target)
    }

    func link(_ source: String, as target: String) throws(DiskError) {
        try files.link(source, as: target)
    }
}
