package import ChatModel
import Session

/// How often strangers may try: wrong passwords for one user, wrong passwords for anybody, and
/// sign-ups, also those whose name is taken. Those who come from one network count together, see
/// ``SignInRequest/network``.
package struct SignInLimits: Sendable {
    private let users: RateLimiter<String>
    private let networks: RateLimiter<String>
    private let accounts: RateLimiter<String>

    init(_ limits: Limits, factor: RateFactor) {
        func limiter(_ burst: Int, minutes: Milliseconds, isScaled: Bool) -> RateLimiter<String> {
            RateLimiter(
                burst: burst, windowMs: minutes * 60_000, keysMax: NodeLimits.senderBucketsMax,
                factor: factor, isScaled: isScaled)
        }
        // Bots and bridges need more of everything but wrong passwords.
        users = limiter(limits.failedSignInsPerMinute, minutes: 1, isScaled: false)
        networks = limiter(limits.failedSignInsPerNetwork, minutes: 10, isScaled: false)
        accounts = limiter(limits.accountsPerNetwork, minutes: 60, isScaled: true)
    }

    /// How many accounts were refused since the start.
    var accountRefusals: UInt64 { accounts.refusals }
    /// How many passwords were not looked at.
    var passwordRefusals: UInt64 { users.refusals + networks.refusals }

    /// Whether a password may still be tried, without counting it.
    package func mayTry(_ user: UserID, from network: String, nowMs: Milliseconds) -> Bool {
        users.take(key(user, network), 0, nowMs: nowMs) == nil
            && (network.isEmpty || networks.take(network, 0, nowMs: nowMs) == nil)
    }

    /// Counts a try; false when there were too many.
    package func countTry(_ user: UserID, from network: String, nowMs: Milliseconds) -> Bool {
        users.take(key(user, network), nowMs: nowMs) == nil
            && (network.isEmpty || networks.take(network, nowMs: nowMs) == nil)
    }

    /// The password was right: the try counts for nothing.
    package func forgive(_ user: UserID, from network: String) {
        users.giveBack(key(user, network))
        networks.giveBack(network)
    }

    /// Counts a sign-up; otherwise how long to wait.
    package func countAccount(from network: String, nowMs: Milliseconds) -> Milliseconds? {
        network.isEmpty ? nil : accounts.take(network, nowMs: nowMs)
    }

    /// The id, not the name: what a stranger sends as a name has any length.
    private func key(_ user: UserID, _ network: String) -> String { "\(user) \(network)" }
}
