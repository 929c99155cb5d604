internal import Platform

/// An outbox in a directory, with one file for each change. It survives a killed program and a
/// power cut. One client at a time can use a directory.
public final class FileOutbox: OutboxStore {
    private let folder: RecordFolder

    /// The client creates the directory when it signs in, for the program's user alone to read.
    public convenience init(directory: String) {
        self.init(directory: directory, files: LinuxFileSystem())
    }

    init(directory: String, files: any FileSystem) {
        folder = RecordFolder(
            directory, suffix: ".change", lockName: "outbox.lock", recordBytesMax: 1 << 20,
            files: files)
    }

    /// Locks the directory, and removes what a crash has left half written.
    public func open() async throws -> [String: [UInt8]] { try await folder.open() }

    /// Writes and syncs a new file, and then gives it its name.
    public func save(_ record: [UInt8], key: String) async throws {
        try await folder.save(record, key: key)
    }

    /// Deletes the file durably, so that a change that was reported as refused never comes back.
    public func remove(key: String) async throws { try await folder.remove(key: key) }

    /// Unlocks the directory.
    public func close() async { folder.close() }
}
