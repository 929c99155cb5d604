import Synchronization

/// One timer for all recurring jobs of a process, which slows down while nothing happens.
///
/// With a timer for each job, an idle process would wake up at as many different moments. Here jobs
/// wait for the next *tick* and start together. Ticks come each second. After ten without a call of
/// ``wake()`` the ticker *rests*, and they come every ten seconds. So whoever gives a job something
/// to do calls ``wake()``, and so does a job that has work left.
package final class Ticker: Sendable {
    /// The time between two ticks at rest.
    package static let restMs: UInt64 = 10_000
    private static let tickMs: UInt64 = 1_000
    private static let ticksBeforeRest: Int = 10

    private struct Waiting {
        let dueNs: UInt64
        let lane: any Lane
        let job: @Sendable () -> Void
    }

    private struct State {
        /// Nil before the start and after the stop.
        var lane: (any Lane)?
        var waiting: [Waiting] = []
        /// It is 0 at rest.
        var ticksLeft: Int = Ticker.ticksBeforeRest
        /// Counts the rests that were cut short. A lane cannot cancel their timers.
        var round: UInt64 = 0
    }

    private let clock: any Clock
    private let mayRest: Bool
    private let state: Mutex<State> = Mutex(State())

    package init(clock: any Clock, mayRest: Bool) {
        self.clock = clock
        self.mayRest = mayRest
    }

    /// Begins to tick on `lane`, where it only hands jobs on.
    package func start(on lane: any Lane) {
        state.withLock { $0.lane = lane }
        lane.submit(after: .milliseconds(Self.tickMs)) { [self] in tick(round: 0) }
    }

    /// Drops the jobs that wait, and all later ones.
    package func stop() {
        // What the jobs hold is released outside the lock.
        let dropped = state.withLock { exchange(&$0, with: State()) }
        withExtendedLifetime(dropped) {}
    }

    /// Runs `job` on `lane` once, at the tick nearest to the end of `delay`, or at the next one if
    /// the ticker rests then. The ticker must have been started.
    package func submit(
        after delay: Duration, on lane: any Lane, _ job: @escaping @Sendable () -> Void
    ) {
        let waitNs = ThreadLane.nanoseconds(delay - .milliseconds(Self.tickMs / 2))
        let waiting = Waiting(dueNs: clock.monotonicNanoseconds() &+ waitNs, lane: lane, job: job)
        state.withLock { if $0.lane != nil { $0.waiting.append(waiting) } }
    }

    /// Keeps the ticks coming each second. A ticker at rest ticks at once. Any thread may call.
    package func wake() {
        let (lane, round) = state.withLock { state -> ((any Lane)?, UInt64) in
            guard exchange(&state.ticksLeft, with: Self.ticksBeforeRest) == 0 else {
                return (nil, 0)
            }
            state.round += 1
            return (state.lane, state.round)
        }
        lane?.submit { [self] in tick(round: round) }
    }

    private func tick(round: UInt64) {
        let nowNs = clock.monotonicNanoseconds()
        let (lane, pauseMs, due) = state.withLock { state -> ((any Lane)?, UInt64, [Waiting]) in
            guard state.round == round else { return (nil, 0, []) }
            if mayRest, state.ticksLeft > 0 { state.ticksLeft -= 1 }
            let due = state.waiting.filter { $0.dueNs <= nowNs }
            state.waiting.removeAll { $0.dueNs <= nowNs }
            return (state.lane, state.ticksLeft > 0 ? Self.tickMs : Self.restMs, due)
        }
        lane?.submit(after: .milliseconds(pauseMs)) { [self] in tick(round: round) }
        for waiting in due { waiting.lane.submit(waiting.job) }
    }
}
