import Bytes
import Platform
import RecordLog
import SortedTable

/// Writes the manifest. Belongs to the install lane: one caller at a time.
// Sendable: only jobs of the install lane, and `resume` before the lane has any, touch it.
final class Manifest: @unchecked Sendable {
    private let store: TableStore
    private var writer: RecordFileWriter?
    private var copy: ManifestCopy?
    private(set) var id: UInt64 = 0
    private var openingBytes: UInt64 = 0

    init(_ store: TableStore, isCopied: Bool = false) {
        self.store = store
        if isCopied { copy = ManifestCopy(store.fileSystem, directory: store.directory) }
    }

    /// The files that hold the manifest now.
    var fileNames: [String] {
        [ManifestFormat.currentName, ManifestFormat.name(id)]
            + (copy?.isOpen == true ? [ManifestCopy.name] : [])
    }

    /// True when the edits since the last ``rewrite(_:)`` are large enough for another.
    var isLong: Bool {
        (writer?.endBytes ?? 0) > openingBytes * 2 + store.options.manifestBytes
    }

    /// Makes one edit durable. After a failure the manifest takes nothing more, but for a disk
    /// without room: then nothing happened.
    func append(_ edit: ManifestEdit) throws(TreeError) {
        guard let writer else { preconditionFailure("the manifest is open before edits") }
        do throws(LogError) {
            try writer.append(type: ManifestFormat.editType, payload: edit.encode())
            try writer.sync()
            if edit.state != nil { try Self.mark(after: edit, writer) }
        } catch {
            throw TreeError(error, file: writer.file.path)
        }
        copy?.append([edit])
    }

    /// Proves that a cut was durable, before the owner acts on it. Damage to the last record of a
    /// file looks like a torn write, and the next start would remove the cut's tables.
    private static func mark(after cut: ManifestEdit, _ writer: RecordFileWriter) throws(LogError) {
        let mark = ManifestEdit(nextFileID: cut.nextFileID, lastSequence: cut.lastSequence)
        do {
            try writer.append(type: ManifestFormat.editType, payload: mark.encode())
            try writer.sync()
        } catch {
            // The cut has happened, so a full disk must not make the caller take it back.
            guard error.isWaitedOut else { throw error }
        }
    }

    /// Starts a new manifest with the whole tree in it and points `CURRENT` at it.
    ///
    /// The order makes a crash at any point leave a whole manifest behind: the new file and its
    /// name are durable before `CURRENT` names it, and the old file goes when that is durable. When
    /// the disk has no room, or too many files are open, the old one stays in use.
    func rewrite(
        _ keyspaces: [KeyspaceLevels], lastSequence: SequenceNumber, state: [UInt8]?
    ) throws(TreeError) {
        var listed: [ManifestEdit.Addition] = []
        for keyspace in keyspaces {
            for (level, tables) in keyspace.levels.enumerated() {
                listed += tables.map { .init(level: UInt8(level), summary: $0.metadata.summary) }
            }
        }
        // The new manifest takes the next file id itself.
        let openings = ManifestEdit.openings(
            listed, nextFileID: store.nextFileID + 1, lastSequence: lastSequence, state: state)
        let old = id
        let fileSystem = store.fileSystem
        let fresh = store.takeFileID()
        let path = store.directory + "/" + ManifestFormat.name(fresh)
        let next: RecordFileWriter
        do throws(TreeError) {
            next = try write(openings, fresh, path)
            try asTreeError(disk: { () throws(DiskError) in
                try fileSystem.syncDirectory(store.directory)
                try Self.pointCurrent(to: fresh, fileSystem, store.directory)
            })
        } catch {
            // What can be waited out comes before `CURRENT` changes: the old one goes on, and the
            // room of the new one comes back.
            if case .disk(let disk) = error, disk.isWaitedOut { try? fileSystem.unlink(path) }
            throw error
        }
        writer?.file.close()
        writer = next
        id = fresh
        openingBytes = next.durableBytes
        copy?.restart(with: openings)
        if old != 0 {
            // One that stays is removed at the next open.
            try? fileSystem.unlink(store.directory + "/" + ManifestFormat.name(old))
        }
    }

    private func write(
        _ openings: [ManifestEdit], _ id: UInt64, _ path: String
    ) throws(TreeError) -> RecordFileWriter {
        let file = try asTreeError(disk: { () throws(DiskError) in
            try store.fileSystem.open(path, .create)
        })
        let writer = RecordFileWriter(file, id: id)
        do throws(LogError) {
            for opening in openings {
                try writer.append(type: ManifestFormat.openingType, payload: opening.encode())
            }
            try writer.sync()
        } catch {
            file.close()
            throw TreeError(error, file: path)
        }
        return writer
    }

    static func pointCurrent(
        to id: UInt64, _ fileSystem: any FileSystem, _ directory: String
    ) throws(DiskError) {
        let newPath = directory + "/" + ManifestFormat.newCurrentName
        if try fileSystem.exists(newPath) { try fileSystem.unlink(newPath) }
        let file = try fileSystem.open(newPath, .create)
        defer { file.close() }
        try file.write(ManifestFormat.current(id), at: 0)
        try file.sync()
        try fileSystem.renameDurably(newPath, to: directory + "/" + ManifestFormat.currentName)
    }

    /// Closes the file.
    func close() {
        writer?.file.close()
        writer = nil
        copy?.close()
    }
}

extension TreeError {
    /// A record file's error as the tree's.
    init(_ error: LogError, file: String) {
        switch error {
        case .disk(let error): self = .disk(error)
        case .corrupt(let corruption): self = .corrupt(corruption)
        case .dead:
            self = .disk(DiskError(.closed, "append", file))
        case .released(let position):
            self = .corrupt(
                file: file, offset: position.offset, expected: "a record", found: "none")
        case .rejected(let position, let why):
            self = .corrupt(
                file: file, offset: position.offset, expected: "a manifest record", found: why)
        }
    }
}
