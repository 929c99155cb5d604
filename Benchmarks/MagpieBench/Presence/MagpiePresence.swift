import ChatModel
import Glibc
import Platform
import Presence

/// The server's table and pacer, on a lane of this process.
// The lane has the state during `listen`, while the caller waits. Otherwise the caller has it.
final class MagpiePresence: PresenceStore, PresenceOwner, @unchecked Sendable {
    static let settings =
        "the server's table and pacer, called in process; one socket for each user; an expiry "
        + "counts as told when the pacer hands it to fan-out"

    let process = getpid()
    let isBacklogged = false
    var presence = PresenceTable(startingAt: ExpiryWave.nowMs)
    private let pacer = ExpiryPacer()
    private let lane = ThreadScheduler().lane("presence")
    private let over = Latch()
    private var wave = ExpiryWave(among: 0, startMs: 0, patienceMs: 0)

    var moment: PresenceMoment {
        let nowMs = ExpiryWave.nowMs
        return PresenceMoment(nowMs: nowMs, wallMs: nowMs)
    }

    func refresh(_ users: some Sequence<UserID>) throws {
        // The server also reads the clock for each refresh.
        for user in users {
            _ = presence.refresh(user, LeaseID(rawValue: user.low), isActive: true, at: moment)
        }
        if presence.refusedCount > 0 { throw EngineError("magpie: the table refused users") }
    }

    func lookUp(_ users: some Sequence<UserID>) throws {
        let table = presence
        for user in users where table.view(of: user).state != .online {
            throw EngineError("magpie: user \(user.low) is not online")
        }
    }

    func schedule(_ wave: ExpiryWave) {
        let graceMs = PresenceLimits().cleanCloseMs
        for user in wave.users {
            let closedMs = wave.deadlineMs(of: user) - graceMs
            presence.disconnect(
                user, LeaseID(rawValue: user.low), isClean: true,
                at: PresenceMoment(nowMs: closedMs, wallMs: closedMs))
        }
    }

    func listen(_ wave: inout ExpiryWave) {
        swap(&self.wave, &wave)
        run(afterMs: 0) { self.tick() }
        over.wait()
        lane.stop()
        swap(&self.wave, &wave)
    }

    func close() { lane.stop() }

    private func tick() {
        if wave.isOver { return over.countDown() }
        pacer.wake(self)
        run(afterMs: ExpiryPacer.wakeMs) { self.tick() }
    }

    func announce(_ changes: [PresenceView], then next: @escaping @Sendable () -> Void) {
        let nowMs = ExpiryWave.nowMs
        for change in changes { wave.noteExpiry(of: change.user, atMs: nowMs) }
        next()
    }

    func run(afterMs delay: Milliseconds, _ job: @escaping @Sendable () -> Void) {
        let timed: @Sendable () -> Void = { [self] in
            let start = Meter.now()
            job()
            wave.longestSliceMs = max(wave.longestSliceMs ?? 0, Double(Meter.now() - start) / 1e6)
        }
        if delay == 0 { return lane.submit(timed) }
        lane.submit(after: .milliseconds(delay), timed)
    }
}
