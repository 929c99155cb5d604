import ChatModel

/// A user's last activity, and how far it has moved since it was queued for writing, in 8 bytes.
struct LastSeen {
    private let bits: UInt64

    init(ms: Milliseconds, unwrittenSeconds: UInt64 = 0) {
        bits = min(ms, .max >> 16) << 16 | min(unwrittenSeconds, 0xFFFF)
    }

    /// The time by the wall clock; 0 when never.
    var ms: Milliseconds { bits >> 16 }
    var unwrittenSeconds: UInt64 { bits & 0xFFFF }

    /// Moves on to `wallMs`, never back.
    func advanced(to wallMs: Milliseconds) -> LastSeen {
        let later = max(ms, wallMs)
        return LastSeen(ms: later, unwrittenSeconds: unwrittenSeconds + later / 1_000 - ms / 1_000)
    }
}
