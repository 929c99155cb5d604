internal import NIOPosix
package import Platform
internal import Synchronization

/// Records in a directory, one file each, which survive a killed program and a power cut. Only the
/// program's user can read them, and one client at a time can use them.
package final class RecordFolder: Sendable {
    private let directory: String
    private let suffix: String
    private let lockName: String
    private let recordBytesMax: Int
    private let files: any FileSystem
    private let lock = Mutex<(any DirectoryLock)?>(nil)

    /// A file is named by its record's key and `suffix`. No record is `recordBytesMax` long, so the
    /// rest of a longer file need not be read to refuse it.
    package init(
        _ directory: String, suffix: String, lockName: String, recordBytesMax: Int,
        files: any FileSystem
    ) {
        self.directory = directory
        self.suffix = suffix
        self.lockName = lockName
        self.recordBytesMax = recordBytesMax
        self.files = files
    }

    /// Makes and locks the directory, and removes what a crash has left half written.
    package func open() async throws -> [String: [UInt8]] {
        try await NIOThreadPool.singleton.runIfActive { [self] in
            try files.makeDirectory(directory)
            let held = try files.lock(directory + "/" + lockName, note: "a Magpie client")
            do {
                let records = try read()
                lock.withLock { $0 = held }
                return records
            } catch {
                held.release()
                throw error
            }
        }
    }

    private func read() throws -> [String: [UInt8]] {
        var records: [String: [UInt8]] = [:]
        for name in try files.list(directory) {
            let path = directory + "/" + name
            // `FileSystem.replace` writes under this name first.
            if name.hasSuffix(suffix + ".new") { try files.unlink(path) }
            guard name.hasSuffix(suffix) else { continue }
            records[String(name.dropLast(suffix.count))] =
                try files.contents(of: path, bytesMax: recordBytesMax)
        }
        return records
    }

    /// Writes and syncs a new file, and then gives it its name.
    package func save(_ record: [UInt8], key: String) async throws {
        try await NIOThreadPool.singleton.runIfActive { [self] in
            try files.replace(path(of: key), with: record)
            try files.syncDirectory(directory)
        }
    }

    func remove(key: String) async throws {
        try await NIOThreadPool.singleton.runIfActive { [self] in
            guard try files.exists(path(of: key)) else { return }
            try files.unlink(path(of: key))
            try files.syncDirectory(directory)
        }
    }

    /// Unlocks the directory.
    package func close() { lock.withLock { $0.take() }?.release() }

    private func path(of key: String) -> String { directory + "/" + key + suffix }
}
