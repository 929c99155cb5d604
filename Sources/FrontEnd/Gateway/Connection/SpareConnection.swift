import NIOCore
import NIOHTTP1

/// A connection for which there is no room. It serves one request of a probe or an operator, so
/// that a full server neither looks dead nor shuts out those who must look after it.
///
/// There are only a few of them. While all are in use, those that have asked for nothing are
/// closed, or silent clients could keep a probe in the kernel's queue.
// Confined to its channel's event loop.
final class SpareConnection: @unchecked Sendable {
    private static let probePaths: [String] = ["/healthz", "/readyz", "/metrics", "/status"]
    /// So long it has for its request while others wait.
    private static let patience: TimeAmount = .milliseconds(250)

    private let reception: Reception
    private var isServing: Bool = false

    init(_ channel: any Channel, of reception: Reception) {
        self.reception = reception
        let watch = channel.eventLoop.scheduleRepeatedTask(
            initialDelay: Self.patience, delay: Self.patience
        ) { [self] _ in
            guard !isServing, reception.isOutOfSpares else { return }
            reception.roomShortage.note()
            channel.abort()
        }
        channel.closeFuture.whenComplete { _ in watch.cancel() }
    }

    /// Whether it serves this request. The routes check who asks.
    func serves(_ head: HTTPRequestHead) -> Bool {
        let path = String(UpgradeRules.pathPart(head.uri))
        isServing = Self.probePaths.contains(path) || path.hasPrefix("/admin/")
        if !isServing { reception.roomShortage.note() }
        return isServing
    }
}
