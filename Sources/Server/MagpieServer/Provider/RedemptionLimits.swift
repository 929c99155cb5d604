import ChatModel
import Session

/// Anybody can make up a code, and only the provider can tell. This bounds how often it is asked
/// in vain: once a second for a network, twenty times for all together.
struct RedemptionLimits: Sendable {
    private let networks: RateLimiter<String>
    private let all: RateLimiter<String>

    init(factor: RateFactor) {
        networks = RateLimiter(burst: 60, windowMs: 60_000, keysMax: 65_536, factor: factor)
        all = RateLimiter(burst: 200, windowMs: 10_000, keysMax: 1, factor: factor)
    }

    /// Counts a try. An empty network is a proxy's, which stands for many people.
    func take(_ network: String, nowMs: Milliseconds) throws(ServiceError) {
        let own = network.isEmpty ? nil : networks.take(network, nowMs: nowMs)
        if let waitMs = own ?? all.take("", nowMs: nowMs) {
            throw ServiceError(
                .rateLimited, "too many failed sign-ins; wait a little", retryAfterMs: waitMs)
        }
    }

    /// The try has let somebody in.
    func forgive(_ network: String) {
        networks.giveBack(network)
        all.giveBack("")
    }
}
