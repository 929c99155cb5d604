import Platform
import Synchronization
import TestSupport

/// Files in memory, with no faults: quick to copy, for inputs by the million.
final class MemoryDisk: FileSystem {
    private let files: Mutex<[String: MemoryFile]>

    init(_ files: [String: MemoryFile] = [:]) {
        self.files = Mutex(files)
    }

    /// A second disk with the same contents.
    func copy() -> MemoryDisk {
        MemoryDisk(files.withLock { $0.mapValues { MemoryFile($0.path, $0.bytes) } })
    }

    /// The bytes of a file; nil when there is none.
    subscript(path: String) -> [UInt8]? {
        get { files.withLock { $0[path] }?.bytes }
        set {
            files.withLock { $0[path] = newValue.map { MemoryFile(path, $0) } }
        }
    }

    var paths: [String] { files.withLock { $0.keys.sorted() } }

    func open(_ path: String, _ mode: OpenMode) throws(DiskError) -> any File {
        let found = files.withLock { files -> MemoryFile? in
            guard case .create = mode else { return files[path] }
            if files[path] != nil { return nil }
            let file = MemoryFile(path, [])
            files[path] = file
            return file
        }
        if let found { return found }
        if case .create = mode { throw DiskError(.exists, "open", path) }
        throw DiskError(.notFound, "open", path)
    }

    func list(_ directory: String) throws(DiskError) -> [String] {
        paths.compactMap { path in
            guard path.hasPrefix(directory + "/") else { return nil }
            let name = path.dropFirst(directory.utf8.count + 1)
            return name.contains("/") ? nil : String(name)
        }
    }

    func makeDirectory(_ path: String) throws(DiskError) {}

    func rename(_ source: String, to target: String) throws(DiskError) {
        let isThere = files.withLock { files in
            guard let file = files.removeValue(forKey: source) else { return false }
            files[target] = file
            return true
        }
        if !isThere { throw DiskError(.notFound, "rename", source) }
    }

    func link(_ source: String, as target: String) throws(DiskError) {
        files.withLock { $0[target] = $0[source] }
    }

    func unlink(_ path: String) throws(DiskError) {
        if files.withLock({ $0.removeValue(forKey: path) }) == nil {
            throw DiskError(.notFound, "unlink", path)
        }
    }

    func syncDirectory(_ path: String) throws(DiskError) {}

    func exists(_ path: String) throws(DiskError) -> Bool {
        files.withLock { $0[path] != nil }
    }

    func lock(_ path: String, note: String) throws(DiskError) -> any DirectoryLock {
        throw DiskError(.denied, "flock", path)
    }

    func freeBytes(_ path: String) throws(DiskError) -> UInt64 { 1 << 40 }
}

/// All lanes in one queue, which runs when it is told to.
final class QueueScheduler: Scheduler {
    struct QueueLane: Lane {
        let scheduler: QueueScheduler

        func submit(_ job: @escaping @Sendable () -> Void) {
            scheduler.jobs.withLock { $0.append(job) }
        }

        func submit(after delay: Duration, _ job: @escaping @Sendable () -> Void) {}

        func stop() {}
    }

    private let jobs = Mutex<[@Sendable () -> Void]>([])

    func lane(_ name: String) -> any Lane { QueueLane(scheduler: self) }

    /// Runs jobs until none is left, at most `limit`; false when some are left.
    @discardableResult
    func run(limit: Int = 1000) -> Bool {
        for _ in 0..<limit {
            guard let job = jobs.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) else {
                return true
            }
            job()
        }
        return false
    }

    /// Drops what is left.
    func end() {
        let dropped = jobs.withLock { jobs in
            defer { jobs = [] }
            return jobs
        }
        withExtendedLifetime(dropped) {}
    }
}
