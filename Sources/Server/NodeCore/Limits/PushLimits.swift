package import ChatModel

/// The times and bounds of push, in one place.
package enum PushLimits {
    /// So long members have to read a message before it is pushed to them.
    package static let readingMs: Milliseconds = 3_000
    /// So long after its first message a burst takes further ones.
    package static let burstMs: Milliseconds = 5_000
    /// Bursts that wait, shared evenly by the shards of conversations. Messages beyond them are
    /// found in the rows later.
    package static let burstsMax = 32_768
    /// Conversations that a sweep of the rows looks at before other work has its turn.
    package static let sweepPage = 256
    /// Pushes that wait. Above it, the service with the most loses one.
    package static let deliveriesMax = 131_072
    /// Requests under way in all.
    package static let requestsMax = 128
    /// Requests under way to one service: more with each that it takes, half after a failure.
    package static let serviceRequests = 4...32
    /// Requests under way for one user, who may choose any number of silent services.
    package static let userRequestsMax = 8
    /// When a service has failed for so long, all that waits for it is given up.
    package static let failingMsMax: Milliseconds = 20 * 60_000
    /// Tries of one push; with the pauses they take a quarter of an hour.
    package static let triesMax = 20
    /// The pause after a failed try doubles from a second to this.
    package static let pauseMsMax: Milliseconds = 60_000
    /// The longest `Retry-After` that counts.
    package static let retryAfterMsMax: Milliseconds = 300_000
    /// The least time between two moves of a shard's cursor, after a push and without one.
    package static let cursorMs: (pushed: Milliseconds, quiet: Milliseconds) = (1_000, 30_000)
    /// Test pushes per user and minute.
    static let testsPerMinute = 6
}
