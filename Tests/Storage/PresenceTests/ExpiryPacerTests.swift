import ChatModel
import Presence
import Testing

struct ExpiryPacerTests {
    /// A lane with a simulated clock, whose listeners take a millisecond for each slice.
    // Each test uses its own, from one thread.
    private final class Owner: PresenceOwner, @unchecked Sendable {
        var presence = PresenceTable(startingAt: 0)
        var moment = PresenceMoment(nowMs: 0, wallMs: 1)
        var isBacklogged = false
        var jobs: [(atMs: Milliseconds, run: @Sendable () -> Void)] = []
        var toldMs: [UserID: Milliseconds] = [:]
        private let pacer = ExpiryPacer()

        /// A user's deadline is the high half of their id, from 5,000 to 5,999 ms.
        init(users: UInt64) {
            for number in 0..<users {
                let user = UserID(high: 5_000 + number * 7 % 1_000, low: number)
                let row = LastSeenRow(user: user, atMs: 1)
                _ = presence.restore(row, isActive: true, graceMs: user.high, at: moment)
            }
        }

        func announce(_ changes: [PresenceView], then next: @escaping @Sendable () -> Void) {
            #expect(changes.count <= PresenceLimits().visitsPerTick)
            let repeats = changes.compactMap { toldMs.updateValue(moment.nowMs, forKey: $0.user) }
            #expect(repeats.isEmpty)
            run(afterMs: 1, next)
        }

        func run(afterMs delay: Milliseconds, _ job: @escaping @Sendable () -> Void) {
            #expect(jobs.isEmpty, "only one slice is under way")
            jobs.append((moment.nowMs + delay, job))
        }

        func pass(until endMs: Milliseconds) {
            while moment.nowMs < endMs {
                moment.nowMs += 1
                if moment.nowMs % ExpiryPacer.wakeMs == 333 { pacer.wake(self) }
                while let job = jobs.first, job.atMs <= moment.nowMs { jobs.removeFirst().run() }
            }
        }
    }

    @Test("Deadlines that fall together are told once, never early, and between wake-ups")
    func together() {
        let owner = Owner(users: 50_000)
        owner.pass(until: 7_000)
        #expect(owner.toldMs.count == 50_000)
        let offTime = owner.toldMs.count { !($0.key.high..<$0.key.high + 120).contains($0.value) }
        #expect(offTime == 0)
        #expect(owner.jobs.isEmpty, "an idle table needs no timer")
    }

    @Test("One slice a second ends while listeners are behind, and nothing is lost by that")
    func backlog() {
        let owner = Owner(users: 10_000)
        owner.isBacklogged = true
        owner.pass(until: 9_000)
        #expect((1...4).contains(Set(owner.toldMs.values).count))
        owner.isBacklogged = false
        owner.pass(until: 9_100)
        #expect(owner.toldMs.count == 10_000)
    }
}
