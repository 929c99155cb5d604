import Logging
import NodeDirectory
import Platform
import Synchronization

/// Ends a server whose node has left its cluster in good order: it stops, and then clears its data
/// directory.
final class Leaving: Sendable {
    private let isDataSafe: Mutex<Bool?> = Mutex(nil)

    /// See ``NodeHooks/left``.
    func note(isDataSafe: Bool) { self.isDataSafe.withLock { $0 = isDataSafe } }

    /// Does nothing unless the node has left. The node must be closed.
    func finish(_ configuration: ServerConfiguration, logger: Logger) async throws {
        guard let isSafe = isDataSafe.withLock({ $0 }) else { return }
        let data = configuration.data
        var kept = try await Blocking.run {
            try Departure(from: data, LinuxFileSystem()).clear(isDataSafe: isSafe)
        }
        if let place = configuration.backup.place(for: data), !place.liesIn(data) {
            kept.append(place.fullAddress)
        }
        if isSafe {
            logger.notice("this node has deleted its secrets and its data in \(data)")
        } else {
            logger.warning(
                """
                this node has deleted its secrets. It keeps its data in \(data), because the other \
                nodes may lack some files: see 'magpie admin media status' before you delete it
                """)
        }
        if kept.isEmpty { return }
        logger.warning(
            """
            backups, side copies and settings are not deleted. Before you give the machine away, \
            look at: \(kept.joined(separator: ", "))
            """)
    }
}
