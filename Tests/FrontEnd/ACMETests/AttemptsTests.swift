import Testing

@testable import ACME

@Suite struct AttemptsTests {
    private static func failed(times: Int, at now: Int64) -> Attempts {
        var attempts = Attempts(directory: "d", names: ["a"])
        for _ in 0..<times {
            attempts.begin(now: now, jitter: 0)
            attempts.fail(now: now, jitter: 0, retryAfter: nil)
        }
        return attempts
    }

    @Test("Waits grow from a minute to six hours")
    func growth() {
        let waits = (0...9).map { Self.failed(times: $0, at: 1_000).secondsLeft(now: 1_000) }
        #expect(waits == [0, 60, 180, 540, 1_620, 4_860, 14_580, 21_600, 21_600, 21_600])
    }

    @Test("A time that a wrong clock wrote holds nobody up")
    func wrongClock() {
        let attempts = Self.failed(times: 1, at: 4_000_000_000)
        #expect(attempts.secondsLeft(now: 1_800_000_000) == 0)
    }

    @Test("After a success the next failure waits a minute again")
    func success() {
        var attempts = Self.failed(times: 5, at: 1_000)
        attempts.succeed()
        attempts.begin(now: 9_000, jitter: 0)
        #expect(attempts.secondsLeft(now: 9_000) == 60)
    }
}
