package import Platform
package import ShardStore
import Synchronization

/// The lane behind apply, on which answers, fan-out and presence run.
///
/// Every job reaches it through the apply lane, so jobs and the log's entries have one order. Only
/// the rows may be ahead of it. Apply gathers the jobs of a turn and hands them over together.
///
/// Apply runs them itself on a machine without a core to spare, and for a lone job, which is done
/// sooner than a thread is woken. It also does so when too much waits. That bounds the queue, and
/// slows the log down to the pace of fan-out.
///
/// What must be up to date after a read barrier stays on the apply lane: the notes for the search
/// index, closed accounts, and the cluster's map and key. Apply also reports entries as applied
/// itself, or the installation of a snapshot or the dropping of a replica could overtake the
/// report.
// `gathered` is confined to the apply lane, and `endTurn` is set before anything runs.
package final class LiveLane: @unchecked Sendable {
    /// A closure in a struct: an array of bare closures wraps each in an allocation.
    private struct Job: Sendable {
        let run: @Sendable () -> Void
    }

    /// Jobs in their order. Each weighs one, and more for the commands that it tells of.
    private struct Jobs {
        var list: [Job] = []
        var weight: Int = 0
    }

    /// Apply hands this weight over even within a turn, and lets four times as much wait.
    private static let turnWeightMax: Int = 1_024

    /// Runs on the lane after the jobs of each turn.
    package var endTurn: () -> Void = {}
    private let store: ShardStore
    private let lane: (any Lane)?
    private var gathered: Jobs = Jobs()
    private let waiting: Mutex<Jobs> = Mutex(Jobs())
    /// Whoever holds it is the lane. It guards the list that is being run.
    private let running: Mutex<Jobs> = Mutex(Jobs())

    /// - Parameter lane: nil if apply is to run all jobs itself.
    package init(store: ShardStore, lane: (any Lane)?) {
        self.store = store
        self.lane = lane
    }

    // MARK: From any thread

    /// Runs a job behind all that is applied by now; false when too much waits.
    package func run(_ job: @escaping @Sendable () -> Void) -> Bool {
        store.run { [self] in add(job) }
    }

    /// The same for a brief job that reads no rows. On a node with nothing else to do, the calling
    /// thread runs it at once, so the caller must hold no lock that the job takes.
    package func runBrief(_ job: @escaping @Sendable () -> Void) -> Bool {
        // The caller must not be the one who has to work off a backlog.
        if hasBacklog { return run(job) }
        return store.runBrief { [self] in add(job) }
    }

    /// True while jobs wait for the lane's own thread.
    package var hasBacklog: Bool { waiting.withLock { $0.weight > 0 } }

    /// As ``run(_:)``, for work whose amount is bounded by what was asked for.
    package func runCompletion(_ job: @escaping @Sendable () -> Void) {
        store.runCompletion { [self] in add(job) }
    }

    /// Finishes what was handed over. Called once the apply lane has stopped.
    package func stop() { lane?.stop() }

    // MARK: From the apply lane

    /// Adds a job to this turn.
    package func add(commandBytes: Int = 0, _ job: @escaping @Sendable () -> Void) {
        gathered.list.append(Job(run: job))
        gathered.weight += 1 + commandBytes / 1_024
        if gathered.weight >= Self.turnWeightMax { handOver() }
    }

    /// Ends apply's turn.
    package func handOver() {
        if gathered.list.isEmpty { return }
        let (before, after) = waiting.withLock { waiting in
            let before = waiting.weight
            waiting.weight += exchange(&gathered.weight, with: 0)
            if before == 0 {
                swap(&waiting.list, &gathered.list)
            } else {
                waiting.list += exchange(&gathered.list, with: [])
            }
            return (before, waiting.weight)
        }
        guard let lane, after <= 4 * Self.turnWeightMax else {
            return running.withLock { runWaiting(&$0) }
        }
        if before > 0 { return }
        if after == 1, running.withLockIfAvailable({ runWaiting(&$0) }) != nil { return }
        lane.submit { [self] in running.withLock { runWaiting(&$0) } }
    }

    private func runWaiting(_ jobs: inout Jobs) {
        waiting.withLock { waiting in
            swap(&waiting.list, &jobs.list)
            waiting.weight = 0
        }
        for job in jobs.list { job.run() }
        jobs.list.removeAll(keepingCapacity: true)
        endTurn()
    }
}
