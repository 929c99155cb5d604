import ChatMedia
import ChatModel
import Platform
import Session

/// All that users and strangers may have too much of, each with its limit.
struct Quotas: Sendable {
    /// Messages, and what else becomes an entry.
    let messages: RateLimiter<UserID>
    /// How often a user is shown typing.
    let typing: RateLimiter<UserID>
    let reports: RateLimiter<UserID>
    let testPushes: RateLimiter<UserID>
    let work: WorkShares
    let uploads: UploadSeats
    let media: MediaQuota
    let signIns: SignInLimits

    init(_ configuration: NodeConfiguration, clock: any Clock) {
        let limits = configuration.limits
        func limiter(_ burst: Int) -> RateLimiter<UserID> {
            RateLimiter(
                burst: burst * limits.rateFactor, windowMs: limits.sendWindowMs,
                keysMax: NodeLimits.senderBucketsMax)
        }
        messages = limiter(limits.sendsPerWindow)
        typing = limiter(limits.typingsPerWindow)
        reports = RateLimiter(
            burst: limits.reportsPerHour, windowMs: 3_600_000, keysMax: NodeLimits.senderBucketsMax)
        testPushes = RateLimiter(
            burst: PushLimits.testsPerMinute * limits.rateFactor, windowMs: 60_000,
            keysMax: NodeLimits.senderBucketsMax)
        work = WorkShares(limits, clock: clock)
        uploads = UploadSeats(count: configuration.openFiles.uploads)
        media = MediaQuota(limit: configuration.media.userQuota)
        signIns = SignInLimits(limits)
    }

    /// How many requests were refused since the start, by what there was too much of.
    var refusals: [(limit: String, count: UInt64)] {
        [
            ("messages", messages.refusals), ("typing", typing.refusals), ("work", work.refusals),
            ("uploads", uploads.refusals), ("accounts", signIns.accountRefusals),
            ("passwords", signIns.passwordRefusals), ("reports", reports.refusals),
            ("test_pushes", testPushes.refusals),
        ]
    }
}
