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
        let line = "OpenID Connect: \(words)"
        latest.withLock { $0 = line }
        if lines.take(words, nowMs: clock.wallMilliseconds()) == nil { logger.warning("\(line)") }
    }

    func clear() { latest.withLock { $0 = nil } }
}
