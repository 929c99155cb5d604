import NIOCore

/// How fast a request's body comes. Only the time counts for which its client was waited for, so
/// that a busy disk here is no fault of theirs.
struct BodyPace {
    /// What the slowest telephone line does.
    private static let leastBytesPerSecond: Int64 = 1_024
    /// Connections may rest a while.
    let grace: TimeAmount
    private var bytes: Int64 = 0
    private var waited = TimeAmount.zero
    private var waitingSince: NIODeadline?

    init(grace: TimeAmount) { self.grace = grace }

    /// More of the body is asked for.
    mutating func wait(_ now: NIODeadline) { waitingSince = waitingSince ?? now }

    /// Part of it came; false when the client is too slow to be waited for any longer.
    mutating func took(_ count: Int, _ now: NIODeadline) -> Bool {
        bytes += Int64(count)
        if let since = waitingSince { waited = waited + (now - since) }
        waitingSince = nil
        return waited <= grace + .seconds(bytes / Self.leastBytesPerSecond)
    }
}
