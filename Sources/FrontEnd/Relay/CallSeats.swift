import ChatModel
import Synchronization

/// Bounds the requests that are under way to the node, and gives one network an eighth of them.
final class CallSeats: Sendable {
    /// A seat is free again once nobody holds it, however its request has ended.
    final class Seat: Sendable {
        private let release: @Sendable () -> Void

        fileprivate init(release: @escaping @Sendable () -> Void) { self.release = release }
        deinit { release() }
    }

    private let taken = Mutex((all: 0, networks: [String: Int]()))

    /// An empty `network` stands for the unknown clients of a proxy. A streamed body lasts as long
    /// as its client likes, so such requests leave half of the seats to others.
    func take(for network: String, isStreamed: Bool) throws(ServiceError) -> Seat {
        try taken.withLock { (taken) throws(ServiceError) in
            guard taken.all < RelayProxy.callsMax / (isStreamed ? 2 : 1) else {
                throw ServiceError(
                    .unavailable, "this relay is full; try again", retryAfterMs: 2_000)
            }
            guard network.isEmpty || taken.networks[network, default: 0] < RelayProxy.callsMax / 8
            else {
                throw ServiceError(
                    .rateLimited, "too many requests of your network are under way",
                    retryAfterMs: 2_000)
            }
            taken.all += 1
            taken.networks[network, default: 0] += 1
        }
        return Seat { [self] in
            taken.withLock { taken in
                let left = taken.networks[network, default: 1] - 1
                (taken.all, taken.networks[network]) = (taken.all - 1, left > 0 ? left : nil)
            }
        }
    }
}
