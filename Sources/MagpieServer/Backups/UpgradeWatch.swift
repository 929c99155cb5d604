import Bytes
import ChatNode
import Logging
import Platform

/// Takes the checkpoint before an upgrade, and removes it a day later.
struct UpgradeWatch: Sendable {
    let directory: String
    let seams: NodeSeams
    let logger: Logger

    /// Before the node opens; blocks. A server without room for a checkpoint still starts.
    func takeCheckpoint() throws {
        do {
            guard try UpgradeCheckpoint.takeIfUpgraded(directory, seams: seams) else { return }
            logger.notice(
                """
                this is the first start of release \(Release.version) here; for a day, 'magpie \
                rollback' returns to the data as the earlier release left it
                """)
        } catch let error as DiskError {
            logger.warning("no checkpoint was taken before this upgrade: \(error)")
            try? UpgradeCheckpoint.noteRelease(in: directory, seams.fileSystem)
        }
    }

    /// Once the node serves. A clock that is behind must not keep the checkpoint.
    func removeCheckpointInTime(on lane: any Lane, runningMs: UInt64 = 0) {
        lane.submit(after: .seconds(60)) {
            let (files, lifeMs) = (seams.fileSystem, UpgradeCheckpoint.lifeMs)
            do {
                guard let takenMs = try UpgradeCheckpoint.takenMs(in: directory, files) else {
                    return
                }
                if runningMs >= lifeMs || seams.clock.wallMilliseconds() >= takenMs &+ lifeMs {
                    return try UpgradeCheckpoint.remove(from: directory, files)
                }
            } catch {
                logger.warning(
                    "the checkpoint from before the upgrade could not be removed: \(error)")
            }
            removeCheckpointInTime(on: lane, runningMs: runningMs + 60_000)
        }
    }
}
