package import ChatModel
import Synchronization

/// Token buckets by key: `burst` at once, refilled evenly over `windowMs`. What costs more than is
/// left is owed: the key waits the longer.
///
/// The table is bounded: when it is full, full buckets (which say nothing) are swept; when none is
/// full, the answer is to wait, so a flood of keys cannot grow it.
package final class RateLimiter<Key: Hashable & Sendable>: Sendable {
    private struct State {
        var buckets: [Key: TokenBucket] = [:]
        var burst: Int = 0
    }

    private let state = Mutex(State())
    private let refusalCount = Atomic<UInt64>(0)
    private let burst: Int
    private let windowMs: Milliseconds
    private let keysMax: Int
    private let factor: RateFactor
    private let isScaled: Bool

    /// A limiter that knows at most `keysMax` keys. It lets everything pass while `factor` is off,
    /// and otherwise multiplies `burst` by it if `isScaled`.
    package init(
        burst: Int, windowMs: Milliseconds, keysMax: Int, factor: RateFactor = RateFactor(1),
        isScaled: Bool = true
    ) {
        precondition(keysMax > 0, "a limiter needs room")
        (self.burst, self.windowMs, self.keysMax) = (burst, windowMs, keysMax)
        (self.factor, self.isScaled) = (factor, isScaled)
    }

    /// Runs `body` with the buckets and a full one, unless the limits are off.
    private func withBuckets(
        _ body: (inout [Key: TokenBucket], _ full: TokenBucket) -> Milliseconds?
    ) -> Milliseconds? {
        guard let factor = factor.value else { return nil }
        let burst = isScaled ? burst * factor : burst
        return state.withLock { state in
            if state.burst != burst { state = State(burst: burst) }
            return body(&state.buckets, TokenBucket(burst: burst, windowMs: windowMs))
        }
    }

    /// How often somebody had to wait since the start.
    package var refusals: UInt64 { refusalCount.load(ordering: .relaxed) }

    /// Takes `cost` tokens, maybe none, if at least one is there; nil when it was, else how long to
    /// wait.
    package func take(_ key: Key, _ cost: Int = 1, nowMs: Milliseconds) -> Milliseconds? {
        let wait = withBuckets { buckets, full in
            if buckets.count >= keysMax, buckets[key] == nil {
                buckets = buckets.filter { !$0.value.refilled(at: nowMs).isFull }
                if buckets.count >= keysMax { return full.refillMs }
            }
            var bucket = buckets[key, default: full].refilled(at: nowMs)
            defer { buckets[key] = bucket }
            if let wait = bucket.waitMs { return wait }
            bucket.spend(cost)
            return nil
        }
        if wait != nil { refusalCount.add(1, ordering: .relaxed) }
        return wait
    }

    /// Takes tokens for what was done already, whether they are there or not; nil when one is left,
    /// else how long to wait for it.
    @discardableResult
    package func charge(_ key: Key, _ cost: Int, nowMs: Milliseconds) -> Milliseconds? {
        withBuckets { buckets, full in
            guard buckets.count < keysMax || buckets[key] != nil else { return nil }
            var bucket = buckets[key, default: full].refilled(at: nowMs)
            bucket.spend(cost)
            buckets[key] = bucket
            return bucket.waitMs
        }
    }

    /// Gives a token back that was not owed after all.
    package func giveBack(_ key: Key) {
        state.withLock { $0.buckets[key]?.giveBack() }
    }
}
