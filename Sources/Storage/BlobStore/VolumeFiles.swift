import Bytes
import Platform
import Synchronization

/// Open handles of volumes, the latest used ones.
///
/// A handle that falls out is not closed but let go: it closes itself when its last reader is done.
final class VolumeFiles: Sendable {
    struct State {
        var handles: [UInt64: any File] = [:]
        /// Oldest use first.
        var order: [UInt64] = []
        /// Counts removals: a handle that was opened during one may keep that file's space.
        var removals = 0
    }

    private let state = Mutex(State())
    private let fileSystem: any FileSystem
    private let directory: String
    private let openMax: Int
    private let mode: OpenMode

    init(fileSystem: any FileSystem, directory: String, openMax: Int, mode: OpenMode) {
        self.mode = mode
        self.fileSystem = fileSystem
        self.directory = directory
        self.openMax = openMax
    }

    /// The volume's file.
    func file(_ id: UInt64) throws(DiskError) -> any File {
        let (known, removals) = state.withLock { ($0.use(id), $0.removals) }
        if let known { return known }
        let file = try fileSystem.open(path(id), mode)
        state.withLock { state in
            guard state.removals == removals else { return }
            state.handles[id] = file
            state.order.removeAll { $0 == id }
            state.order.append(id)
            while state.order.count > openMax { state.handles[state.order.removeFirst()] = nil }
        }
        return file
    }

    /// Reads the volume's record headers. Nil if its file is gone.
    func scan(_ id: UInt64) throws(DiskError) -> VolumeScan? {
        do {
            return try VolumeScanner.scan(file(id), id: id)
        } catch {
            if error.reason == .notFound { return nil }
            guard error.isUnreadable else { throw error }
            var scan = VolumeScan()
            scan.note(unreadable: error, at: 0)
            return scan
        }
    }

    /// What a scan would find, according to the volume's index. Nil without a valid index.
    func readIndex(_ id: UInt64) -> VolumeScan? {
        guard let volume = try? file(id), let size = try? volume.size(),
            let front = try? volume.read(Int(BlobFormat.firstRecord), at: 0),
            let header = VolumeHeader.decode(front, id: id),
            // An index is shorter than the headers that it repeats.
            let bytes = try? fileSystem.contents(of: indexPath(id), bytesMax: Int(clamping: size)),
            let blobs = VolumeIndexFormat.decode(bytes, volume: id, salt: header.salt, size: size)
        else { return nil }
        return VolumeScan(blobs: blobs, header: header, end: size, mark: size, size: size)
    }

    var openIDs: [UInt64] { state.withLock { Array($0.handles.keys) } }

    /// The volume's file, if it is open.
    func openFile(_ id: UInt64) -> (any File)? { state.withLock { $0.handles[id] } }

    /// The same, which then counts as the latest used one.
    func useIfOpen(_ id: UInt64) -> (any File)? { state.withLock { $0.use(id) } }

    /// Holds a handle that was opened elsewhere, as the latest used one.
    func keep(_ file: any File, of id: UInt64) {
        state.withLock { state in
            state.handles[id] = file
            _ = state.use(id)
        }
    }

    /// Removes the volume's files and lets its handle go.
    func remove(_ id: UInt64) throws(DiskError) {
        // An index that stays must not keep erased bytes on the disk.
        try? fileSystem.unlink(indexPath(id))
        if try fileSystem.exists(path(id)) { try fileSystem.unlink(path(id)) }
        letGo(id)
    }

    /// Drops the volume's handle, so that the next use opens the file by its name.
    func letGo(_ id: UInt64) {
        // Closing a large file takes time, so not under the lock.
        let handle = state.withLock { state in
            state.removals += 1
            state.order.removeAll { $0 == id }
            return state.handles.removeValue(forKey: id)
        }
        withExtendedLifetime(handle) {}
    }

    func path(_ id: UInt64) -> String { "\(directory)/\(VolumeName.name(id, isUpload: false))" }

    func indexPath(_ id: UInt64) -> String { "\(directory)/\(VolumeName.index(id))" }

    func uploadPath(_ id: UInt64) -> String {
        "\(directory)/\(VolumeName.name(id, isUpload: true))"
    }
}

extension VolumeFiles.State {
    mutating func use(_ id: UInt64) -> (any File)? {
        guard let file = handles[id] else { return nil }
        if order.last != id {
            order.removeAll { $0 == id }
            order.append(id)
        }
        return file
    }
}

/// Names of volume files: the id in 16 hexadecimal digits and what it is.
enum VolumeName {
    private static let volume = ".volume"
    private static let upload = ".upload"

    static func name(_ id: UInt64, isUpload: Bool) -> String {
        Hex.encode(word: id) + (isUpload ? upload : volume)
    }

    static func index(_ id: UInt64) -> String { Hex.encode(word: id) + ".index" }

    /// Whether a name is that of an index, or of one that is being written.
    static func isIndex(_ name: String) -> Bool {
        guard let id = UInt64(name.prefix(16), radix: 16) else { return false }
        return name == index(id) || name == index(id) + ".new"
    }

    /// The id and kind that a name stands for; nil when it is none of ours.
    static func parse(_ name: String) -> (id: UInt64, isUpload: Bool)? {
        let isUpload = name.hasSuffix(upload)
        guard isUpload || name.hasSuffix(volume), let id = UInt64(name.prefix(16), radix: 16),
            Self.name(id, isUpload: isUpload) == name
        else { return nil }
        return (id, isUpload)
    }
}
