/// A token bucket that holds what three seconds bring, and starts full.
struct Budget {
    /// Thousandths of a token, so that each millisecond pays back a whole number.
    private var spent: Int = 0
    private var atMs: UInt64 = 0

    /// Takes nothing if there is too little.
    mutating func take(_ cost: Int, perSecond rate: Int, nowMs: UInt64) -> Bool {
        if nowMs > atMs {
            spent = max(0, spent - Int(min(nowMs - atMs, 3000)) * rate)
            atMs = nowMs
        }
        guard spent + cost * 1000 <= rate * 3000 else { return false }
        spent += cost * 1000
        return true
    }
}
