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

    @Test("A lag that outlasts the wait is endless for Magpie, and only the wait for a peer")
    func lowerBound() {
        let wave = ExpiryWave(among: 20, startMs: 5_000, patienceMs: 10_000)
        #expect(wave.figures(isPeer: false).map(\.value) == [.infinity, .infinity, 0, nil])
        #expect(wave.figures(isPeer: true).map(\.value) == [10_000, 10_000, 0, nil])
    }
}
