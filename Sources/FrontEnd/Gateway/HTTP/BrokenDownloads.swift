import ChatModel
import Synchronization
import WireProtocol

/// Why the latest downloads broke off.
///
/// HTTP has no way to fail after the status line but to drop the connection, and bytes that are
/// still on their way may be lost with it. So a client names its download, and asks afterwards.
final class BrokenDownloads: Sendable {
    typealias ID = TransferCalls.AttemptID

    private static let countMax = 32

    private let latest = Mutex<[(id: ID, reason: String)]>([])

    func note(_ id: ID, reason: String) {
        latest.withLock { $0 = $0.suffix(Self.countMax - 1) + [(id, reason)] }
    }

    /// Nil if this node did not break it off, or has forgotten.
    func reason(_ id: ID) -> String? {
        latest.withLock { $0.last { $0.id == id }?.reason }
    }
}
