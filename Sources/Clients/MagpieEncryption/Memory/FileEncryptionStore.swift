internal import MagpieClient
internal import Platform

/// A device's memory in a directory. It survives a killed program and a power cut. One client at a
/// time can use a directory.
public final class FileEncryptionStore: EncryptionStore {
    private let folder: RecordFolder

    /// The client creates the directory when it signs in, with mode 0700. Its files have 0600.
    public init(directory: String) {
        folder = RecordFolder(
            directory, suffix: ".memory", lockName: "encryption.lock", recordBytesMax: 1 << 30,
            files: LinuxFileSystem())
    }

    /// Locks the directory, and removes what a crash has left half written.
    public func open() async throws -> [String: [UInt8]] { try await folder.open() }

    /// Writes and syncs a new file, and then gives it its name.
    public func save(_ record: [UInt8], key: String) async throws {
        try await folder.save(record, key: key)
    }

    /// Unlocks the directory.
    public func close() async { folder.close() }
}
