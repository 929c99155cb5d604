import ChatEngine
import ChatModel
import NodeCore
import Platform
import Replication

/// One data directory in a ``Rollback``. Everything blocks.
final class RollbackNode {
    /// How far the directory is.
    enum Stage {
        /// It has its checkpoint.
        case waiting
        /// A run was killed while it put the new data in place.
        case interrupted
        /// It was rolled back, and has not been started since.
        case done
    }

    let stage: Stage
    /// That of the checkpoint while it is waiting, and afterwards the new one.
    let superblock: Superblock
    /// When the checkpoint was taken; 0 unless it is waiting.
    let takenMs: Milliseconds
    private let replacement: Replacement
    private let seams: NodeSeams
    private var images: [NodeImage] = []

    /// Takes the directory, and reads no more than who it is.
    init(_ directory: String, seams: NodeSeams) throws {
        let files = seams.fileSystem
        self.seams = seams
        replacement = try Replacement(directory, for: .rollback, files)
        do {
            let takenMs = try UpgradeCheckpoint.takenMs(in: directory, files)
            let checkpoint = "\(directory)/\(UpgradeCheckpoint.folder)"
            let home: String
            if replacement.isInterrupted {
                (stage, home) = (.interrupted, replacement.newPath)
            } else if takenMs != nil, try files.exists(checkpoint + "/SUPERBLOCK") {
                try UpgradeCheckpoint.requireUntouched(in: directory, files)
                (stage, home) = (.waiting, checkpoint)
            } else if try Self.isRolledBack(directory, files) {
                (stage, home) = (.done, directory)
            } else {
                throw StartFailure(
                    "\(directory) has no checkpoint: one is taken at the first start of a new "
                        + "release, and kept for a day. Restore a backup instead. If only this "
                        + "node has none because it joined after the upgrade, leave it stopped")
            }
            self.takenMs = takenMs ?? 0
            superblock = try Superblock.read(home + "/SUPERBLOCK", files)
        } catch {
            replacement.close()
            throw error
        }
    }

    /// Every start leaves a log, and every other way back the name of its release.
    private static func isRolledBack(_ directory: String, _ files: any FileSystem) throws -> Bool {
        let names = try files.list(directory)
        return names.contains("SUPERBLOCK") && !names.contains("log")
            && !names.contains(UpgradeCheckpoint.releaseFile)
    }

    var directory: String { replacement.directory }
    var number: NodeNumber { superblock.number }

    /// Whether an earlier run has made it the source.
    var hasBecomeSource: Bool { stage != .waiting && superblock.formation != nil }

    private var checkpoint: String { "\(directory)/\(UpgradeCheckpoint.folder)" }

    /// The rows of the checkpoint, where they can become the new data.
    private(set) lazy var earlier = image(of: checkpoint, at: replacement.newPath)

    /// The rows as the new release has left them.
    private(set) lazy var present = image(of: directory, at: replacement.scratchPath)

    private func image(of source: String, at path: String) -> Result<NodeImage, any Error> {
        Result {
            let image = try NodeImage(of: source, at: path, seams: seams)
            images.append(image)
            return image
        }
    }

    /// Puts the checkpoint in place, after the caller has founded a cluster in ``earlier``.
    func becomeSource() throws {
        closeImages()
        try commit(keepingOld: false)
    }

    /// Leaves the node only its files, and keeps the rest until it is filled again.
    func empty() throws {
        closeImages()
        let (files, path) = (seams.fileSystem, replacement.newPath)
        try files.removeAll(path)
        try files.makeDirectory(path)
        try Superblock(number: number, random: seams.random).write(in: path, files)
        try commit(keepingOld: true)
    }

    /// Completes what an earlier run began.
    func finish() throws {
        if stage == .interrupted { try replacement.finish() }
    }

    private func commit(keepingOld: Bool) throws {
        // The earlier release knows nothing of the nodes that have joined since.
        if try !seams.fileSystem.exists("\(checkpoint)/\(Roster.file)") {
            try seams.fileSystem.removeAll("\(directory)/\(Roster.file)")
        }
        try FolderImage.make(
            of: ["blobs"], in: checkpoint, at: replacement.newPath, seams.fileSystem)
        try replacement.commit(keepingOld: keepingOld)
    }

    private func closeImages() {
        while let image = images.popLast() { image.close() }
    }

    /// Gives the directory back.
    func close() {
        closeImages()
        replacement.close()
    }
}
