import ChatEngine
package import ChatModel
import Platform

/// Takes a stopped node back to its ``UpgradeCheckpoint``. Everything blocks.
///
/// Nodes take their checkpoints at different moments, and have promised each other things since.
/// So they can't go on as who they were: one, the *source*, begins a new cluster from its rows, and
/// the others keep only their files and are filled from it.
package final class Rollback {
    /// The node's number.
    package let node: UInt16
    /// The lowest number with which the cluster began: all nodes know it alike.
    package let firstFounder: UInt16
    /// When the checkpoint was taken.
    package let takenMs: Milliseconds
    /// Messages that were ever sent, as the node knows now.
    package var presentCount: UInt64 { present.messageCount }
    /// The same in the checkpoint.
    package var earlierCount: UInt64 { earlier.messageCount }
    private let directory: String
    private let present: Recovery
    private let earlier: Recovery
    private let seams: NodeSeams

    /// Takes the directory and compares it with its checkpoint.
    package init(_ directory: String, seams: NodeSeams) throws {
        (self.directory, self.seams) = (directory, seams)
        guard let takenMs = try UpgradeCheckpoint.takenMs(in: directory, seams.fileSystem) else {
            throw StartFailure(
                "\(directory) has no checkpoint: one is taken at the first start of a new release, "
                    + "and kept for a day. Restore a backup instead")
        }
        self.takenMs = takenMs
        present = try Recovery(directory, seams: seams)
        earlier = try Recovery("\(directory)/\(UpgradeCheckpoint.folder)", seams: seams)
        node = earlier.node
        firstFounder = earlier.formation.founders.first?.number ?? node
    }

    /// Gives the directory back as it is.
    package func close() {
        earlier.close()
        present.close()
    }

    /// Goes back, and closes. Messages that were erased since stay erased.
    package func run(isSource: Bool) throws {
        let (files, path) = (seams.fileSystem, earlier.seed.directory)
        if isSource {
            let count = try earlier.seed.rows.enforce(present.seed.rows.erasures())
            try earlier.seed.found(
                as: earlier.superblock, from: present.formation, isPurging: count > 0)
        }
        try files.replace("\(path)/\(UpgradeCheckpoint.returnMark)", with: isSource ? [1] : [])
        try files.syncDirectory(path)
        close()
        _ = try Self.finish(directory, seams: seams)
    }

    /// Puts a checkpoint that is ready in the place of the present data; false when there is none.
    /// It can be interrupted and done again, and no release starts in between.
    package static func finish(_ directory: String, seams: NodeSeams) throws -> Bool {
        let (files, path) = (seams.fileSystem, "\(directory)/\(UpgradeCheckpoint.folder)")
        let markPath = "\(path)/\(UpgradeCheckpoint.returnMark)"
        guard let mark = try files.contents(of: markPath, bytesMax: 1) else { return false }
        let lock = try DataDirectory.lock(directory, files)
        defer { lock.release() }
        if try files.exists(path + "/SUPERBLOCK") {
            if mark.isEmpty {
                let number = try Superblock.read(path + "/SUPERBLOCK", files).number
                try Superblock(number: number, random: seams.random).write(in: path, files)
            }
            let stale = [
                "SUPERBLOCK", "log", "search", UpgradeCheckpoint.releaseFile,
                NodeOpening.rebuildMark,
            ]
            for name in stale + (mark.isEmpty ? ["tree"] : []) {
                try files.removeAll("\(directory)/\(name)")
            }
            for name in (mark.isEmpty ? [] : ["tree"]) + ["blobs", "SUPERBLOCK"]
            where try files.exists("\(path)/\(name)") {
                try files.removeAll("\(directory)/\(name)")
                try files.renameDurably("\(path)/\(name)", to: "\(directory)/\(name)")
            }
        }
        try UpgradeCheckpoint.remove(from: directory, files)
        try files.syncDirectory(directory)
        return true
    }
}
