import ChatModel
import Testing

@testable import MagpieBench

struct PresenceRunTests {
    @Test(
        "An expiry that is early, repeated or not due counts as wrong, and a missing one as endless"
    )
    func wave() {
        var wave = ExpiryWave(among: 20, startMs: 5_000, patienceMs: 0)
        let user = UserID(number: 10)
        let dueMs = wave.deadlineMs(of: user)
        for atMs in [dueMs - 1, dueMs + 7, dueMs + 9] { wave.noteExpiry(of: user, atMs: atMs) }
        wave.noteExpiry(of: UserID(number: 1), atMs: 9_000)
        #expect(wave.wrongCount == 3)
        #expect(wave.lagsMs == [.infinity, 7])
    }

    @Test("A lag that outlasts the wait is a lower bound, and Magpie's own is never a win")
    func lowerBound() {
        let run = PresenceRun(users: 1_000_000, operations: 1, patienceMs: 10_000)
        func ratio(_ own: Double, _ peer: Double) -> [String] {
            PresenceReport(results: [
                PresenceResult(.lagTail, of: "magpie", in: run, [own]),
                PresenceResult(.lagTail, of: "valkey", in: run, [peer]),
            ]).comparisons().map(\.ratioText)
        }
        #expect(ratio(100, .infinity) == ["> 100.00"])
        #expect(ratio(100, 50) == ["0.50 loss"])
        #expect(ratio(.infinity, .infinity) == ["-"])
    }
}
