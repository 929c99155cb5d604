import Logging
import Platform
import Session
import Synchronization

/// Tells the operator what is wrong with the provider, without a line for every account.
final class ProviderTrouble: Sendable {
    private let logger: Logger
    private let clock: any Clock
    private let lines = RateLimiter<String>(burst: 1, windowMs: 60_000, keysMax: 16)
    private let latest = Mutex<String?>(nil)

    init(logger: Logger, clock: any Clock) {
        self.logger = logger
        self.clock = clock
    }

    /// For the Server page: what went wrong, unless something has worked since.
    var warning: String? { latest.withLock { $0 } }

    func note(_ words: String) {
        latest.withLock { $0 = "OpenID Connect: \(words)" }
        log(words)
    }

    /// For what may be quite right, and so stays off the Server page.
    func log(_ words: String) {
        guard lines.take(words, nowMs: clock.wallMilliseconds()) == nil else { return }
        logger.warning("OpenID Connect: \(words)")
    }

    func clear() { latest.withLock { $0 = nil } }
}
