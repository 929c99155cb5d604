/// The one door to the disk. Everything Magpie keeps goes through this seam, so that a simulated
/// twin can crash, lose and corrupt it.
///
/// What the operations promise is what Linux file systems promise, and no more:
/// - written bytes are durable only after ``File/sync()``;
/// - a created, renamed, linked or removed name is durable only after ``syncDirectory(_:)``;
/// - a rename replaces its target atomically, durable as above.
///
/// Paths are absolute or relative to the working directory, `/`-separated. Every call may block
/// and may be made from any thread, but never from Swift's cooperative pool.
package protocol FileSystem: Sendable {
    /// Opens a file; ``OpenMode/create`` fails with ``DiskError/Reason/exists`` when there is one.
    func open(_ path: String, _ mode: OpenMode) throws(DiskError) -> any File
    /// Names in a directory, sorted by bytes, without `.` and `..`.
    func list(_ directory: String) throws(DiskError) -> [String]
    /// Makes a directory and its missing parents; one that exists is fine. What it made is durable
    /// when it returns.
    func makeDirectory(_ path: String) throws(DiskError)
    /// Renames `source` to `target`, replacing a target that exists.
    func rename(_ source: String, to target: String) throws(DiskError)
    /// As ``rename(_:to:)``, and durable when it returns. That too many files are open is known
    /// before anything has happened.
    func renameDurably(_ source: String, to target: String) throws(DiskError)
    /// Makes a second name for a file (hard link).
    func link(_ source: String, as target: String) throws(DiskError)
    /// Removes a name. Open handles stay usable.
    func unlink(_ path: String) throws(DiskError)
    /// Removes an empty directory.
    func removeDirectory(_ path: String) throws(DiskError)
    /// Makes the names in a directory durable.
    func syncDirectory(_ path: String) throws(DiskError)
    /// True when the name exists.
    func exists(_ path: String) throws(DiskError) -> Bool
    /// Takes all rights to a file or directory from other users; with `isDeep` also to all that is
    /// in it, but for what symbolic links in it lead to. Goes as far as it can, and throws the
    /// first error then.
    func takeRightsOfOthers(_ path: String, isDeep: Bool) throws(DiskError)
    /// Takes an exclusive lock that lasts until the lock is released or the process ends; the
    /// file holds `note` (who holds it). Fails with `.locked(holder)` when somebody else has it.
    func lock(_ path: String, note: String) throws(DiskError) -> any DirectoryLock
    /// Takes that lock together with other readers, and changes no file. Nil if there is no file.
    func lockForReading(_ path: String) throws(DiskError) -> (any DirectoryLock)?
    /// Bytes free for this user on the volume of `path`.
    func freeBytes(_ path: String) throws(DiskError) -> UInt64

    /// How many more files the volume of `path` can hold.
    func freeInodes(_ path: String) throws(DiskError) -> UInt64

    /// The number of the device that holds `path`. Renames and links work only within a device.
    func device(_ path: String) throws(DiskError) -> UInt64

    /// A count that grows whenever a read of the calling thread waits for a device.
    var deviceReadsOfThread: Int { get }

    /// Gives a device that has failed a read some time to recover.
    func waitForDevice()
}

extension FileSystem {
    /// In two steps.
    package func renameDurably(_ source: String, to target: String) throws(DiskError) {
        try rename(source, to: target)
        try syncDirectory(FilePath.parent(of: target))
    }

    /// The names in a directory, or none if the directory is missing.
    package func listIfPresent(_ directory: String) throws(DiskError) -> [String] {
        do {
            return try list(directory)
        } catch {
            guard error.reason == .notFound else { throw error }
            return []
        }
    }

    /// An empty directory in memory does no harm.
    package func removeDirectory(_ path: String) throws(DiskError) {}

    /// Removes a file, or a directory with all that is in it, if it is there. Follows no link.
    package func removeAll(_ path: String) throws(DiskError) {
        if (try? unlink(path)) != nil { return }
        guard try exists(path) else { return }
        for name in try list(path) { try removeAll(path + "/" + name) }
        try removeDirectory(path)
    }

    /// A whole file of at most `bytesMax`; more is cut off. Nil when there is none.
    package func contents(of path: String, bytesMax: Int) throws(DiskError) -> [UInt8]? {
        guard try exists(path) else { return nil }
        let file = try open(path, .read)
        defer { file.close() }
        return try file.read(min(Int(clamping: try file.size()), bytesMax), at: 0)
    }

    /// Gives a file this content, or leaves it as it was. Its name is not durable yet.
    package func replace(_ path: String, with bytes: [UInt8]) throws(DiskError) {
        let temporary = path + ".new"
        if try exists(temporary) { try unlink(temporary) }
        let file = try open(temporary, .create)
        defer { file.close() }
        try file.write(bytes, at: 0)
        try file.sync()
        try rename(temporary, to: path)
    }

    /// Gives `path` the first `count` bytes of an open file, which may have lost its name. The copy
    /// is durable when this returns, and has the name `temporary` until it is whole.
    package func copy(
        _ source: any File, count: UInt64, to path: String, by temporary: String
    ) throws(DiskError) {
        let stepBytes: UInt64 = 4 << 20
        try makeDirectory(FilePath.parent(of: path))
        if try exists(temporary) { try unlink(temporary) }
        let copy = try open(temporary, .create)
        defer { copy.close() }
        do throws(DiskError) {
            for offset in stride(from: 0, to: count, by: Int(stepBytes)) {
                let bytes = try source.read(Int(min(stepBytes, count - offset)), at: offset)
                try copy.write(bytes, at: offset)
                try copy.sync()
            }
            try renameDurably(temporary, to: path)
        } catch {
            try? unlink(temporary)
            throw error
        }
    }

    /// Memory has room for any number of files.
    package func freeInodes(_ path: String) throws(DiskError) -> UInt64 { .max }

    /// Memory is one device.
    package func device(_ path: String) throws(DiskError) -> UInt64 { 0 }

    /// Memory is no device.
    package var deviceReadsOfThread: Int { 0 }

    /// Locks in memory have no file, and no readers that share them.
    package func lockForReading(_ path: String) throws(DiskError) -> (any DirectoryLock)? {
        try lock(path, note: "a reader")
    }

    /// Memory needs no time.
    package func waitForDevice() {}

    /// Files in memory have no other users.
    package func takeRightsOfOthers(_ path: String, isDeep: Bool) throws(DiskError) {}
}

/// Names of files, as text.
package enum FilePath {
    /// The directory that holds `path`: `a` for `a/b`, `.` for `a`, `/` for `/a`.
    package static func parent(of path: String) -> String {
        var bytes = [UInt8](path.utf8)
        let slash = UInt8(ascii: "/")
        while bytes.count > 1, bytes.last == slash { bytes.removeLast() }
        guard let cut = bytes.lastIndex(of: slash) else { return "." }
        return cut == 0 ? "/" : String(decoding: bytes[..<cut], as: UTF8.self)
    }
}

/// How a file is opened.
package enum OpenMode: Sendable {
    /// Existing file, reads only.
    case read
    /// Existing file, reads and writes.
    case readWrite
    /// New file, reads and writes; fails when the name exists.
    case create
}

/// An open file. Reads and writes give their offset; there is no cursor. Safe to call from
/// several threads at once as pread and pwrite are.
package protocol File: AnyObject, Sendable {
    /// The path it was opened with, for messages.
    var path: String { get }
    /// Bytes in the file.
    func size() throws(DiskError) -> UInt64
    /// Reads up to `target.count` bytes at `offset`; fewer only at the end of the file.
    func read(into target: UnsafeMutableRawBufferPointer, at offset: UInt64) throws(DiskError)
        -> Int
    /// Fills `parts` with the bytes from `offset` on, if that needs no wait for the disk.
    /// Otherwise, and after any error, it returns false. An event loop may call it.
    func readIfCached(into parts: [UnsafeMutableRawBufferPointer], at offset: UInt64) -> Bool
    /// Says that a range will be read soon, so that the disk can fetch many ranges at once.
    func prefetch(_ count: Int, at offset: UInt64)
    /// The bytes of the file as they are now, to be read at any place. The file must not change
    /// while they are in use; it may be closed and unlinked.
    func map() throws(DiskError) -> MappedBytes
    /// Writes all of `source` at `offset`.
    func write(_ source: UnsafeRawBufferPointer, at offset: UInt64) throws(DiskError)
    /// Makes all written bytes and the size durable (fdatasync). A failure is never retried: the
    /// caller must stop trusting the file.
    func sync() throws(DiskError)
    /// Starts writing a range to the disk, and promises nothing. A large file that leaves all its
    /// bytes to ``sync()`` holds up the log's syncs for as long as that takes.
    func startWriteback(_ count: Int, at offset: UInt64)
    /// Reserves space so that later writes inside `size` need none; grows the file to `size`.
    func preallocate(_ size: UInt64) throws(DiskError)
    /// Bytes of the disk that belong to the file. Some file systems, such as ZFS, accept
    /// ``preallocate(_:)`` and reserve nothing.
    func allocatedBytes() throws(DiskError) -> UInt64
    /// Cuts or extends the file.
    func truncate(_ size: UInt64) throws(DiskError)
    /// Closes the descriptor; later calls fail with `.closed`. Closing twice is fine.
    func close()
}

extension File {
    /// As ``read(into:at:)``, but tries three times before it calls the bytes unreadable.
    package func readPatiently(
        into target: UnsafeMutableRawBufferPointer, at offset: UInt64
    ) throws(DiskError) -> Int {
        for _ in 0..<2 {
            do {
                return try read(into: target, at: offset)
            } catch {
                guard error.isUnreadable else { throw error }
            }
        }
        return try read(into: target, at: offset)
    }

    /// A file that cannot tell leaves all reads to ``read(into:at:)``.
    package func readIfCached(
        into parts: [UnsafeMutableRawBufferPointer], at offset: UInt64
    ) -> Bool { false }

    /// A file in memory has no holes.
    package func allocatedBytes() throws(DiskError) -> UInt64 { try size() }

    /// A file in memory has no disk to write to.
    package func startWriteback(_ count: Int, at offset: UInt64) {}

    /// A file in memory has no disk to read from.
    package func prefetch(_ count: Int, at offset: UInt64) {}
}

/// A held lock on a data directory.
package protocol DirectoryLock: AnyObject, Sendable {
    /// Gives the lock back.
    func release()
}
