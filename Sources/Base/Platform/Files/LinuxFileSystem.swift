internal import CLinux
import Glibc

/// Files of the Linux kernel.
///
/// Descriptors carry O_CLOEXEC. Interrupted calls are repeated, a failed sync never is.
package struct LinuxFileSystem: FileSystem {
    private let inheritsOwner: Bool

    /// The file system of this machine.
    ///
    /// - Parameter inheritsOwner: what root makes goes to the owner of its directory. Tools that
    ///   change a node's files need this, or the node cannot open them.
    package init(inheritsOwner: Bool = false) {
        self.inheritsOwner = inheritsOwner && geteuid() == 0
    }

    private func inheritOwner(_ path: String) throws(DiskError) {
        guard inheritsOwner else { return }
        var parent = stat()
        try LinuxCall.checking("stat", path) { stat(FilePath.parent(of: path), &parent) }
        try LinuxCall.checking("chown", path) { lchown(path, parent.st_uid, parent.st_gid) }
    }

    /// By open; a new file gets mode 0600.
    package func open(_ path: String, _ mode: OpenMode) throws(DiskError) -> any File {
        let flags: Int32
        switch mode {
        case .read: flags = O_RDONLY
        case .readWrite: flags = O_RDWR
        case .create: flags = O_RDWR | O_CREAT | O_EXCL
        }
        let descriptor = try LinuxCall.retrying("open", path) {
            Glibc.open(path, flags | O_CLOEXEC, 0o600)
        }
        let file = LinuxFile(descriptor: descriptor, path: path)
        if mode == .create { try inheritOwner(path) }
        return file
    }

    /// By readdir; a name that is not UTF-8 comes back repaired, and can't be opened by that.
    package func list(_ directory: String) throws(DiskError) -> [String] {
        guard let stream = opendir(directory) else {
            throw DiskError(.init(errno: errno), "opendir", directory)
        }
        defer { closedir(stream) }
        var names: [String] = []
        while true {
            errno = 0
            guard let entry = readdir(stream) else {
                let code = errno
                if code != 0 { throw DiskError(.init(errno: code), "readdir", directory) }
                break
            }
            let length = strnlen(Self.name(of: entry), 256)
            let bytes = UnsafeRawBufferPointer(start: Self.name(of: entry), count: length)
            let name = String(decoding: bytes, as: UTF8.self)
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    private static func name(of entry: UnsafeMutablePointer<dirent>) -> UnsafePointer<CChar> {
        let start = MemoryLayout<dirent>.offset(of: \.d_name) ?? 19
        return UnsafeRawPointer(entry).advanced(by: start).assumingMemoryBound(to: CChar.self)
    }

    /// By mkdir with mode 0700, and a sync of each directory that got a new name.
    package func makeDirectory(_ path: String) throws(DiskError) {
        if try exists(path) { return }
        let parent = FilePath.parent(of: path)
        if parent != path { try makeDirectory(parent) }
        try changeNames(in: parent) { () throws(DiskError) in
            if mkdir(path, 0o700) != 0, errno != EEXIST {
                throw DiskError(.init(errno: errno), "mkdir", path)
            }
            try inheritOwner(path)
        }
    }

    /// Changes names in a directory and makes the change durable. The directory is opened first:
    /// a change that was made must not stay without its sync for want of a descriptor.
    private func changeNames(
        in directory: String, _ change: () throws(DiskError) -> Void
    ) throws(DiskError) {
        let descriptor = try Self.openDirectory(directory)
        defer { Glibc.close(descriptor) }
        try change()
        try LinuxCall.checking("fsync", directory) { fsync(descriptor) }
    }

    private static func openDirectory(_ path: String) throws(DiskError) -> Int32 {
        try LinuxCall.retrying("open", path) {
            Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        }
    }

    /// By rename.
    package func rename(_ source: String, to target: String) throws(DiskError) {
        try LinuxCall.checking("rename", source) { Glibc.rename(source, target) }
    }

    /// By rename and a sync of the target's directory.
    package func renameDurably(_ source: String, to target: String) throws(DiskError) {
        try changeNames(in: FilePath.parent(of: target)) { () throws(DiskError) in
            try rename(source, to: target)
        }
    }

    /// By link; fails with ``DiskError/Reason/exists`` when `target` is there.
    package func link(_ source: String, as target: String) throws(DiskError) {
        try LinuxCall.checking("link", target) { Glibc.link(source, target) }
    }

    /// By unlink.
    package func unlink(_ path: String) throws(DiskError) {
        try LinuxCall.checking("unlink", path) { Glibc.unlink(path) }
    }

    /// By rmdir.
    package func removeDirectory(_ path: String) throws(DiskError) {
        try LinuxCall.checking("rmdir", path) { rmdir(path) }
    }

    /// By fsync on a descriptor of the directory.
    package func syncDirectory(_ path: String) throws(DiskError) {
        try changeNames(in: path) {}
    }

    /// By stat: a link that leads nowhere does not exist.
    package func exists(_ path: String) throws(DiskError) -> Bool {
        var status = stat()
        if stat(path, &status) == 0 { return true }
        let code = errno
        if code == ENOENT || code == ENOTDIR { return false }
        throw DiskError(.init(errno: code), "stat", path)
    }

    /// By chmod: the owner's rights stay as they are.
    package func takeRightsOfOthers(_ path: String, isDeep: Bool) throws(DiskError) {
        var status = stat()
        try LinuxCall.checking("stat", path) { stat(path, &status) }
        var first: DiskError?
        if status.st_mode & 0o077 != 0 {
            do throws(DiskError) {
                try LinuxCall.checking("chmod", path) { chmod(path, status.st_mode & 0o700) }
            } catch {
                first = error
            }
        }
        let isDirectory = status.st_mode & S_IFMT == S_IFDIR
        for name in isDeep && isDirectory ? try list(path) : [] {
            let inner = "\(path)/\(name)"
            // Somebody may have removed it meanwhile.
            guard lstat(inner, &status) == 0, status.st_mode & S_IFMT != S_IFLNK else { continue }
            do throws(DiskError) {
                try takeRightsOfOthers(inner, isDeep: true)
            } catch {
                if error.reason != .notFound { first = first ?? error }
            }
        }
        if let first { throw first }
    }

    /// By flock: the kernel gives the lock back when the process dies.
    package func lock(_ path: String, note: String) throws(DiskError) -> any DirectoryLock {
        if inheritsOwner, try !exists(path) { try open(path, .create).close() }
        return try LinuxLock.take(path, note: note)
    }

    /// By a shared flock.
    package func lockForReading(_ path: String) throws(DiskError) -> (any DirectoryLock)? {
        try exists(path) ? LinuxLock.take(path, note: nil) : nil
    }

    /// By statvfs, without what is reserved for root.
    package func freeBytes(_ path: String) throws(DiskError) -> UInt64 {
        var status = statvfs()
        try LinuxCall.checking("statvfs", path) { statvfs(path, &status) }
        return UInt64(status.f_bavail) &* UInt64(status.f_frsize)
    }

    /// By statvfs. A file system that makes inodes as it needs them, such as btrfs, counts none.
    package func freeInodes(_ path: String) throws(DiskError) -> UInt64 {
        var status = statvfs()
        try LinuxCall.checking("statvfs", path) { statvfs(path, &status) }
        return status.f_files == 0 ? .max : UInt64(status.f_favail)
    }

    /// By stat, which follows links.
    package func device(_ path: String) throws(DiskError) -> UInt64 {
        var status = stat()
        try LinuxCall.checking("stat", path) { stat(path, &status) }
        return UInt64(status.st_dev)
    }

    /// By sleeping for a second.
    package func waitForDevice() { sleep(1) }

    /// By getrusage, which counts what misses the page cache.
    package var deviceReadsOfThread: Int { linux_blocks_read_by_thread() }
}

/// Turns return values and errno into ``DiskError``.
enum LinuxCall {
    /// Runs `body` until it is not interrupted; its result when not negative.
    @inline(__always)
    static func retrying<Value: SignedInteger>(
        _ operation: StaticString, _ path: String, _ body: () -> Value
    ) throws(DiskError) -> Value {
        while true {
            let result = body()
            if result >= 0 { return result }
            let code = errno
            if code != EINTR { throw DiskError(.init(errno: code), "\(operation)", path) }
        }
    }

    /// Runs `body` once and throws unless it gives zero.
    static func checking(
        _ operation: StaticString, _ path: String, _ body: () -> Int32
    ) throws(DiskError) {
        if body() != 0 { throw DiskError(.init(errno: errno), "\(operation)", path) }
    }
}

extension DiskError.Reason {
    /// The reason as the C library would say it.
    package var words: String {
        let code: Int32 =
            switch self {
            case .notFound: ENOENT
            case .exists: EEXIST
            case .noSpace: ENOSPC
            case .tooManyFiles: EMFILE
            case .denied: EACCES
            case .readOnly: EROFS
            case .locked: EWOULDBLOCK
            case .closed: EBADF
            case .inputOutput: EIO
            case .system(let code): code
            }
        return String(cString: strerror(code))
    }

    /// The reason that an errno stands for.
    init(errno code: Int32) {
        switch code {
        case ENOENT: self = .notFound
        case EEXIST: self = .exists
        case ENOSPC, EDQUOT: self = .noSpace
        case EMFILE, ENFILE: self = .tooManyFiles
        case EACCES, EPERM: self = .denied
        case EROFS: self = .readOnly
        case EBADF: self = .closed
        // ext4 and XFS report a wrong checksum as EBADMSG, and a broken structure as EUCLEAN.
        case EIO, EBADMSG, EUCLEAN: self = .inputOutput
        default: self = .system(code)
        }
    }
}

extension FilePath {
    /// A path that names the same file after the process has changed its working directory.
    package static func absolute(_ path: String) -> String {
        guard !path.isEmpty, path.utf8.first != UInt8(ascii: "/"), let working = getcwd(nil, 0)
        else { return path }
        defer { free(working) }
        return String(validatingCString: working).map { $0 + "/" + path } ?? path
    }
}
