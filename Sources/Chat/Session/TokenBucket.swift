import ChatModel

/// Holds up to `burst` tokens, refilled evenly over `windowMs`. It starts full and may go into
/// debt.
struct TokenBucket {
    private let burst: Int64
    private let windowMs: Int64
    /// Tokens times `windowMs`, so that refilling needs no fractions.
    private var credit: Int64
    private var refilledMs: Milliseconds = 0

    init(burst: Int, windowMs: Milliseconds) {
        precondition(burst > 0 && windowMs > 0, "a bucket needs room")
        self.burst = Int64(burst)
        self.windowMs = Int64(windowMs)
        credit = self.burst * self.windowMs
    }

    private var capacity: Int64 { burst * windowMs }
    var isFull: Bool { credit >= capacity }
    var isOverHalfFull: Bool { credit > capacity / 2 }

    /// The time in which one token comes back.
    var refillMs: Milliseconds { Milliseconds(windowMs / burst + 1) }

    /// The time until the next token; nil when there is one.
    var waitMs: Milliseconds? {
        credit >= windowMs ? nil : Milliseconds((windowMs - credit) / burst + 1)
    }

    func refilled(at nowMs: Milliseconds) -> TokenBucket {
        var bucket = self
        // A clock that was set back must not hold up the refill until it has caught up.
        bucket.refilledMs = nowMs
        guard nowMs > refilledMs else { return bucket }
        let elapsed = Int64(min(nowMs - refilledMs, 2 * Milliseconds(windowMs)))
        bucket.credit = min(capacity, credit + elapsed * burst)
        return bucket
    }

    /// The debt is at most one burst, which bounds the wait.
    mutating func spend(_ cost: Int) {
        credit = max(-capacity, credit - min(Int64(cost), 2 * burst) * windowMs)
    }

    mutating func giveBack() { credit = min(capacity, credit + windowMs) }
}
