import Bytes
import Logging
import NodeCore
import NodeDirectory
import Platform

/// Takes the checkpoint before an upgrade. ``SideCopies`` removes it a day later.
struct UpgradeWatch: Sendable {
    let directory: String
    let seams: NodeSeams
    let logger: Logger

    /// Before the node opens; blocks. A server without room for a checkpoint still starts.
    func takeCheckpoint() throws {
        if let warning = FolderLayout(of: directory, seams.fileSystem).warning {
            logger.warning("\(warning)")
        }
        do {
            guard try UpgradeCheckpoint.takeIfUpgraded(directory, seams: seams) else { return }
            logger.notice(
                """
                this is the first start of release \(Release.version) here; for a day, 'magpie \
                rollback' returns to the data as the earlier release left it, if that was 0.5.0 \
                or later
                """)
        } catch let error as DiskError {
            logger.warning("no checkpoint was taken before this upgrade: \(error)")
            try? UpgradeCheckpoint.noteRelease(in: directory, seams.fileSystem)
        }
    }
}
