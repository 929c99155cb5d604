import Platform
import Session
import Synchronization

/// Lanes for work that may take long, as cold reads and password hashing do, where those who ask
/// take turns: a flood of one delays everybody else by a job at most.
final class FairLanes: Sendable {
    typealias Job = @Sendable () -> Void

    private struct State {
        var queue = FairQueue<Asker, Job>()
        /// Lanes without a job.
        var idle: [Int]
        var isClosed = false
    }

    private let lanes: [any Lane]
    private let limit: Int
    private let state: Mutex<State>

    /// `count` lanes with `limit` waiting jobs, half of them at most of one asker.
    init(name: String, count: Int, limit: Int, scheduler: any Scheduler) {
        precondition(count > 0 && limit > 1, "lanes need a queue")
        lanes = (0..<count).map { scheduler.lane("\(name)-\($0)") }
        self.limit = limit
        state = Mutex(State(idle: Array(0..<count)))
    }

    /// Runs `job` when it is its asker's turn; false when too many wait, and then it never runs.
    func run(for asker: Asker, _ job: @escaping Job) -> Bool {
        let (isTaken, lane) = state.withLock { state -> (Bool, Int?) in
            guard !state.isClosed, state.queue.count < limit,
                state.queue.count(of: asker) < limit / 2
            else { return (false, nil) }
            state.queue.append(job, of: asker)
            return (true, state.idle.popLast())
        }
        if let lane { lanes[lane].submit { [self] in work(on: lane) } }
        return isTaken
    }

    private func work(on lane: Int) {
        while true {
            let job = state.withLock { state in
                let job = state.queue.popFirst()
                if job == nil { state.idle.append(lane) }
                return job
            }
            guard let job else { return }
            job()
        }
    }

    /// Refuses further jobs, and returns when those that wait are done.
    func stop() {
        state.withLock { $0.isClosed = true }
        for lane in lanes { lane.stop() }
    }
}
