import ChatMedia
package import ChatModel
package import Platform
import Session

/// All that users and strangers may have too much of, each with its limit.
package final class Quotas: Sendable {
    /// Messages, and what else becomes an entry.
    private let messages: RateLimiter<UserID>
    /// How often a user is shown typing.
    private let typing: RateLimiter<UserID>
    private let rings: RateLimiter<UserID>
    private let signals: RateLimiter<UserID>
    private let reports: RateLimiter<UserID>
    private let testPushes: RateLimiter<UserID>
    private let webhooks: RateLimiter<UserID>
    /// Each leaves a former member in its group for good.
    private let newWebhooks: RateLimiter<UserID>
    /// Two processes of one bot would replace each other's sockets as fast as they can.
    private let botSockets: RateLimiter<UserID>
    package let work: WorkShares
    package let uploads: UploadSeats
    package let media: MediaQuota
    package let signIns: SignInLimits
    private let factor: RateFactor
    private let clock: any Clock

    package init(_ configuration: NodeConfiguration, rules: RulesInForce, clock: any Clock) {
        let (limits, factor) = (configuration.limits, rules.rateFactor)
        func limiter(_ burst: Int, _ windowMs: Milliseconds, isScaled: Bool = true)
            -> RateLimiter<UserID>
        {
            RateLimiter(
                burst: burst, windowMs: windowMs, keysMax: NodeLimits.senderBucketsMax,
                factor: factor, isScaled: isScaled)
        }
        messages = limiter(limits.sendsPerWindow, limits.sendWindowMs)
        typing = limiter(limits.typingsPerWindow, limits.sendWindowMs)
        rings = limiter(limits.ringsPerMinute, 60_000)
        signals = limiter(limits.signalsPerWindow, limits.sendWindowMs)
        reports = limiter(limits.reportsPerHour, 3_600_000, isScaled: false)
        testPushes = limiter(PushLimits.testsPerMinute, 60_000)
        webhooks = limiter(limits.webhookBurst, limits.webhookWindowMs)
        newWebhooks = limiter(limits.newWebhooksPerDay, 86_400_000)
        botSockets = limiter(limits.botSocketsPerMinute, 60_000)
        work = WorkShares(limits, factor: factor, clock: clock)
        uploads = UploadSeats(count: configuration.openFiles.uploads)
        media = MediaQuota(rules: rules)
        signIns = SignInLimits(limits, factor: factor)
        self.factor = factor
        self.clock = clock
    }

    /// Counts a message of a user, or returns the refusal if they have sent too many.
    package func messageRefusal(_ user: UserID) -> ServiceError? {
        refusal(messages, user, "too many messages; slow down")
    }

    /// Counts a call that is to ring, or returns the refusal.
    package func ringRefusal(_ user: UserID) -> ServiceError? {
        refusal(rings, user, "too many calls; wait a little")
    }

    /// Counts a report to the operators, or returns the refusal.
    package func reportRefusal(_ user: UserID) -> ServiceError? {
        refusal(reports, user, "too many reports; wait a little")
    }

    /// Counts a test push, or returns the refusal.
    package func testPushRefusal(_ user: UserID) -> ServiceError? {
        refusal(testPushes, user, "too many test pushes; wait a little")
    }

    /// Counts a request to a webhook, or returns the refusal.
    package func webhookRefusal(_ webhook: UserID) -> ServiceError? {
        refusal(webhooks, webhook, "too many messages; slow down")
    }

    /// Counts a webhook that a user makes, or returns the refusal.
    package func newWebhookRefusal(_ user: UserID) -> ServiceError? {
        refusal(newWebhooks, user, "too many new webhooks; wait, or ask an operator")
    }

    /// Counts a bot's new socket, or returns the refusal.
    package func socketRefusal(_ bot: UserID) -> ServiceError? {
        refusal(botSockets, bot, "too many new sockets; run one process for each bot")
    }

    /// Counts a notice of typing; false if the user has sent too many.
    package func admitsTyping(_ user: UserID) -> Bool { waitMs(typing, user) == nil }

    /// Counts what a participant of a call asks, in small signals, or returns the refusal.
    package func signalRefusal(_ user: UserID, cost: Int) -> ServiceError? {
        signals.take(user, cost, nowMs: clock.wallMilliseconds()).map {
            ServiceError(.rateLimited, "too many signals; slow down", retryAfterMs: $0)
        }
    }

    private func refusal(
        _ limiter: RateLimiter<UserID>, _ user: UserID, _ detail: String
    ) -> ServiceError? {
        waitMs(limiter, user).map { ServiceError(.rateLimited, detail, retryAfterMs: $0) }
    }

    private func waitMs(_ limiter: RateLimiter<UserID>, _ user: UserID) -> Milliseconds? {
        factor.value == nil ? nil : limiter.take(user, nowMs: clock.wallMilliseconds())
    }

    /// How many requests were refused since the start, by what there was too much of.
    package var refusals: [(limit: String, count: UInt64)] {
        [
            ("messages", messages.refusals), ("typing", typing.refusals), ("work", work.refusals),
            ("uploads", uploads.refusals), ("accounts", signIns.accountRefusals),
            ("passwords", signIns.passwordRefusals), ("reports", reports.refusals),
            ("test_pushes", testPushes.refusals), ("webhooks", webhooks.refusals),
            ("new_webhooks", newWebhooks.refusals), ("bot_sockets", botSockets.refusals),
            ("rings", rings.refusals),
            ("signals", signals.refusals),
        ]
    }
}
