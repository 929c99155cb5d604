/// How often the authority was asked in vain, and when it may be asked again. It outlives the
/// process, so that no loop of restarts uses up what an authority allows: Let's Encrypt, the
/// strictest, five failures of a name in an hour.
struct Attempts: Codable, Equatable, Sendable {
    /// The longest time that an authority may ask to be left alone for: a week.
    static let waitMax: Int64 = 7 * 86_400
    private static let pauseMin: Int64 = 60
    private static let pauseMax: Int64 = 6 * 3_600

    /// What it counts for: another authority, or other names, begin anew.
    let directory: String
    let names: [String]
    private(set) var failures = 0
    /// Seconds since 1970.
    private(set) var nextTry: Int64 = 0

    init(directory: String, names: [String]) {
        self.directory = directory
        self.names = names
    }

    /// An attempt begins. It counts as failed until it succeeds: the process may end before.
    mutating func begin(now: Int64, jitter: UInt64) {
        failures = min(max(failures, 0), 100) + 1
        pause(now: now, jitter: jitter)
    }

    /// The attempt has failed, perhaps minutes after it began.
    mutating func fail(now: Int64, jitter: UInt64, retryAfter: Int64?) {
        pause(now: now, jitter: jitter)
        nextTry = max(nextTry, now + (retryAfter ?? 0))
    }

    /// There is a certificate. `nextTry` stays, so that one that is no good asks for no flood.
    mutating func succeed() { failures = 0 }

    /// A minute after the first failure, three times as long after each further one, up to six
    /// hours; and up to half of it on top, at random.
    private mutating func pause(now: Int64, jitter: UInt64) {
        var pause = Self.pauseMin
        for _ in 0..<max(0, failures - 1) { pause = min(pause * 3, Self.pauseMax) }
        nextTry = now + pause + Int64(jitter % UInt64(pause / 2))
    }

    /// Seconds until the authority may be asked; 0: now. A time further away than any wait was
    /// written by a clock that was wrong.
    func secondsLeft(now: Int64) -> Int64 {
        nextTry > now && nextTry <= now + Self.waitMax ? nextTry - now : 0
    }
}
