import ChatModel
import Platform

/// Every tenth user falls due within one second, in a drawn order. The wave notes how late each
/// expiry is told. Its times are the wall clock's, which is the only one that Valkey takes.
struct ExpiryWave {
    static var nowMs: Milliseconds { LinuxClock().wallMilliseconds() }

    let startMs: Milliseconds
    /// How long the wave waits after its last deadline.
    let patienceMs: Milliseconds
    /// Expiries that came early, twice, or for a user who was not due.
    private(set) var wrongCount = 0
    private(set) var toldCount = 0
    /// The longest time for which the store kept its thread from other work, where that is known.
    var longestSliceMs: Double?
    /// Each lag is infinite until it is told.
    private(set) var lagsMs: [Double]

    init(among users: Int, startMs: Milliseconds, patienceMs: Milliseconds) {
        self.startMs = startMs
        self.patienceMs = patienceMs
        lagsMs = Array(repeating: .infinity, count: users / 10)
    }

    var users: some Sequence<UserID> { lagsMs.indices.lazy.map { UserID(number: UInt64($0) * 10) } }

    var isOver: Bool { toldCount == lagsMs.count || Self.nowMs > startMs + 1_000 + patienceMs }

    func deadlineMs(of user: UserID) -> Milliseconds { startMs + user.high % 1_000 }

    /// A lag that outlasted the wait counts against Magpie: its own is infinite, and a peer's is
    /// only as long as the wait.
    func figures(isPeer: Bool) -> [Figure] {
        let lags = lagsMs.map { $0.isInfinite && isPeer ? Double(patienceMs) : $0 }.sorted()
        let share = Double(lagsMs.count { $0 <= 2_000 }) / Double(lagsMs.count)
        return [
            Figure("lag p50", "ms", lags.percentile(0.5)),
            Figure("lag p99.9", "ms", lags.percentile(0.999)),
            Figure("told within 2 s", "%", 100 * share),
            Figure("longest slice", "ms", longestSliceMs),
        ]
    }

    mutating func noteExpiry(of user: UserID, atMs: Milliseconds) {
        let place = Int(user.low / 10)
        guard user.low % 10 == 0, place < lagsMs.count, lagsMs[place] == .infinity,
            atMs >= deadlineMs(of: user)
        else { return wrongCount += 1 }
        lagsMs[place] = Double(atMs - deadlineMs(of: user))
        toldCount += 1
    }
}
