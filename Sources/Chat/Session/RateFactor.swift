import Synchronization

/// By how many times a server's rate limits are higher than usual. Its limiters share one, since
/// the settings of another node may change it at any time.
package final class RateFactor: Sendable {
    private let stored: Atomic<Int>

    package init(_ value: Int?) { stored = Atomic(value ?? 0) }

    /// Nil while the limits are off.
    package var value: Int? {
        let value = stored.load(ordering: .relaxed)
        return value == 0 ? nil : value
    }

    /// Changes it for all limiters, which forget what they have counted.
    package func set(_ value: Int?) { stored.store(value ?? 0, ordering: .relaxed) }
}
