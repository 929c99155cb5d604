package import ChatModel
import Synchronization

/// Token buckets by key: `burst` at once, refilled evenly over `windowMs`. What costs more than is
/// left is owed: the key waits the longer.
///
/// The table is bounded: when it is full, full buckets (which say nothing) are swept; when none is
/// full, the answer is to wait, so a flood of keys cannot grow it.
package final class RateLimiter<Key: Hashable & Sendable>: Sendable {
    private let buckets = Mutex<[Key: TokenBucket]>([:])
    private let refusalCount = Atomic<UInt64>(0)
    private let full: TokenBucket
    /// The wait for a new key while the table has no room.
    private let crowdedMs: Milliseconds
    private let keysMax: Int

    /// A limiter that knows at most `keysMax` keys.
    package init(burst: Int, windowMs: Milliseconds, keysMax: Int) {
        precondition(keysMax > 0, "a limiter needs room")
        full = TokenBucket(burst: burst, windowMs: windowMs)
        crowdedMs = windowMs / Milliseconds(burst) + 1
        self.keysMax = keysMax
    }

    /// How often somebody had to wait since the start.
    package var refusals: UInt64 { refusalCount.load(ordering: .relaxed) }

    /// Takes `cost` tokens, maybe none, if at least one is there; nil when it was, else how long to
    /// wait.
    package func take(_ key: Key, _ cost: Int = 1, nowMs: Milliseconds) -> Milliseconds? {
        let wait = buckets.withLock { buckets -> Milliseconds? in
            if buckets.count >= keysMax, buckets[key] == nil {
                buckets = buckets.filter { !$0.value.refilled(at: nowMs).isFull }
                if buckets.count >= keysMax { return crowdedMs }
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
        buckets.withLock { buckets in
            guard buckets.count < keysMax || buckets[key] != nil else { return nil }
            var bucket = buckets[key, default: full].refilled(at: nowMs)
            bucket.spend(cost)
            buckets[key] = bucket
            return bucket.waitMs
        }
    }

    /// Gives a token back that was not owed after all.
    package func giveBack(_ key: Key) {
        buckets.withLock { $0[key]?.giveBack() }
    }
}
