import Platform
import Session
import Synchronization

/// Lanes for work that may take long, as cold reads and password hashing do, where those who ask
/// take turns: a flood of one delays everybody else by a job at most.
package final class FairLanes: Sendable {
    /// A job runs on one of the lanes.
    package typealias Job = @Sendable () -> Void

    private struct State {
        var queue = FairQueue<Asker, (asker: Asker, job: Job)>()
        /// Askers whose next job must wait for the one that runs.
        var busy: Set<Asker> = []
        /// Lanes without a job.
        var idle: [Int]
        var isClosed = false
    }

    private let lanes: [any Lane]
    private let limit: Int
    private let isSerial: Bool
    private let answers: BacklogBudget.Share?
    private let state: Mutex<State>

    /// `count` lanes with `limit` waiting jobs, half of them at most of one asker. With
    /// `isSerial`, an asker's jobs run one at a time, which leaves a lane and a core to the others.
    /// No job begins while `answers` is full: the event loops must first take what was built.
    init(
        name: String, count: Int, limit: Int, isSerial: Bool = false,
        answers: BacklogBudget.Share? = nil, scheduler: any Scheduler
    ) {
        precondition(count > 0 && limit > 1, "lanes need a queue")
        lanes = (0..<count).map { scheduler.lane("\(name)-\($0)") }
        self.limit = limit
        (self.isSerial, self.answers) = (isSerial, answers)
        state = Mutex(State(idle: Array(0..<count)))
    }

    /// Runs `job` when it is its asker's turn; false when too many wait, and then it never runs.
    package func run(for asker: Asker, _ job: @escaping Job) -> Bool {
        let (isTaken, lane) = state.withLock { state -> (Bool, Int?) in
            guard !state.isClosed, state.queue.count < limit,
                state.queue.count(of: asker) < limit / 2
            else { return (false, nil) }
            state.queue.append((asker, job), of: asker)
            return (true, state.busy.contains(asker) ? nil : state.idle.popLast())
        }
        if let lane { lanes[lane].submit { [self] in work(on: lane) } }
        return isTaken
    }

    private func work(on lane: Int) {
        var served: Asker?
        while true {
            var mustPause = false
            let next = state.withLock { state -> (asker: Asker, job: Job)? in
                if let served { state.busy.remove(served) }
                mustPause = state.queue.count > 0 && !state.isClosed && answers?.isFull == true
                if mustPause { return nil }
                let next = state.queue.popFirst(skipping: state.busy)
                if next == nil { state.idle.append(lane) }
                if let next, isSerial, WorkShares.isLimited(next.asker) {
                    state.busy.insert(next.asker)
                }
                return next
            }
            if mustPause { lanes[lane].submit(after: .milliseconds(1)) { self.work(on: lane) } }
            guard let next else { return }
            next.job()
            served = next.asker
        }
    }

    /// Refuses further jobs, and returns when those that wait are done.
    func stop() {
        let hasJobs = state.withLock { state in
            state.isClosed = true
            return state.queue.count > 0
        }
        // A lane that stops forgets the end of its pause.
        for lane in lanes.indices where hasJobs { lanes[lane].submit { self.work(on: lane) } }
        for lane in lanes { lane.stop() }
    }
}
