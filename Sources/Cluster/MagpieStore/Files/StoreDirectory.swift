import Platform

/// The locked directory of a store.
///
/// The file `STORE` marks it as the library's, and says which of tree and log must be there.
/// Without that, a store that had lost them would open as an empty one.
struct StoreDirectory: Sendable {
    private enum Stage: String {
        case new = "magpie-store 1 new\n"
        case checkpoint = "magpie-store 1 tree\n"
        case used = "magpie-store 1 tree log\n"
    }

    let path: String
    let files: any FileSystem
    private let lock: (any DirectoryLock)?
    private let stage: Stage

    var hasLog: Bool { stage == .used }

    /// Locks a store's directory, or claims an empty one. Any other directory stays untouched.
    init(_ path: String, _ files: any FileSystem, mode: Store.Mode) throws(StoreError) {
        self.path = path
        self.files = files
        let lock = try StoreError.translating { () -> (any DirectoryLock)? in
            let names = try Self.names(in: path, files)
            if names.contains("SUPERBLOCK") {
                throw StoreError(
                    .wrongDirectory,
                    "\(path) is a server's data directory: read it with magpie-dump")
            }
            if let other = names.first, !names.contains("STORE") {
                throw StoreError(
                    .wrongDirectory,
                    "\(path) holds '\(other)' but no file STORE: choose another directory, or, "
                        + "if this was a store, run magpie-dump db repair")
            }
            if names.isEmpty, mode != .create {
                throw StoreError(
                    .notFound, "there is no store in \(path): check the path, or create one")
            }
            if mode == .readOnly { return try files.lockForReading(path + "/LOCK") }
            return try Self.lock(path, files)
        }
        self.lock = lock
        do {
            if mode == .create, try !files.exists(path + "/STORE") {
                try Self.mark(path, as: .new, files)
            }
            stage = try Self.stage(of: path, files)
        } catch {
            lock?.release()
            throw StoreError(error)
        }
    }

    /// Records that tree and log exist. This must precede the first write.
    func noteLog() throws(StoreError) {
        if !hasLog { try StoreError.translating { try Self.mark(path, as: .used, files) } }
    }

    /// Makes a store in `target`, whose tree `linkTables` fills. The mark comes last, so a crash
    /// leaves a whole checkpoint or a directory that does not open.
    func makeCheckpoint(at target: String, linkTables: (String) throws -> Void) throws(StoreError) {
        try StoreError.translating {
            func requireEmpty() throws {
                if try Self.names(in: target, files).isEmpty { return }
                throw StoreError(.wrongDirectory, "\(target) must be empty to take a checkpoint")
            }
            try requireEmpty()
            let lock = try Self.lock(target, files)
            defer { lock.release() }
            try requireEmpty()
            do {
                try linkTables(target + "/tree")
            } catch {
                for name in ["/tree", "/LOCK"] { try? files.removeAll(target + name) }
                guard let disk = DiskError.behind(error), disk.operation == "link",
                    !disk.isWaitedOut
                else { throw error }
                if disk.reason == .notFound {
                    throw StoreError(.damaged, "a table of \(path) is missing: \(disk)")
                }
                throw StoreError(
                    .system,
                    "\(target) must be on the file system of \(path), which must have hard "
                        + "links: \(disk.reason.words)")
            }
            try Self.markAsCheckpoint(target, files)
        }
    }

    func unlock() { lock?.release() }

    /// Whether the store at `path` must have a log. Throws if `STORE` is damaged.
    static func hasLog(_ path: String, _ files: any FileSystem) throws -> Bool {
        try stage(of: path, files) == .used
    }

    static func markAsCheckpoint(_ path: String, _ files: any FileSystem) throws {
        try mark(path, as: .checkpoint, files)
    }

    /// The names that keep a directory from counting as empty.
    private static func names(in path: String, _ files: any FileSystem) throws -> [String] {
        if path.isEmpty { throw StoreError(.wrongDirectory, "the directory's path is empty") }
        return try files.listIfPresent(path).filter {
            !$0.hasPrefix(".") && !["LOCK", "STORE.new", "lost+found"].contains($0)
        }
    }

    private static func lock(_ path: String, _ files: any FileSystem) throws -> any DirectoryLock {
        try files.makeDirectory(path)
        return try files.lock(path + "/LOCK", note: "MagpieStore")
    }

    private static func stage(of path: String, _ files: any FileSystem) throws -> Stage {
        guard let bytes = try files.contents(of: path + "/STORE", bytesMax: 100) else {
            throw StoreError.damaged("\(path)/STORE is missing")
        }
        let line = String(decoding: bytes, as: UTF8.self)
        guard let stage = Stage(rawValue: line) else {
            let version = line.split(whereSeparator: \.isWhitespace).dropFirst().first.flatMap {
                Int($0)
            }
            guard let version, version > 1 else {
                throw StoreError.damaged("\(path)/STORE cannot be understood")
            }
            throw StoreError(
                .wrongDirectory, "\(path)/STORE names format \(version): use a later MagpieStore")
        }
        guard try stage == .new || files.exists(path + "/tree/CURRENT") else {
            throw StoreError.damaged("\(path)/tree/CURRENT is missing")
        }
        return stage
    }

    private static func mark(_ path: String, as stage: Stage, _ files: any FileSystem) throws {
        try files.replace(path + "/STORE", with: Array(stage.rawValue.utf8))
        try files.syncDirectory(path)
    }
}
