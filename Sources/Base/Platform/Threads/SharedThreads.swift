import Glibc

/// A few threads that a scheduler's hot lanes share.
///
/// **The simple version** gives every lane a thread. A commit then passes five of them (asker,
/// consensus, log, consensus, apply, asker), and with nothing else to do each hand-over wakes one
/// that sleeps: tens of microseconds in which nobody works.
///
/// **This one.** A lane is a queue of jobs; a lane with jobs stands in `runnable` until a thread
/// takes it, runs what waits, and looks again. A job that has little left to do says so with what
/// it submits (``Lane/handOver(_:)``): its own thread looks soon, so nobody is woken for that one,
/// and a lone commit stays on one thread from the first lane to the last.
///
/// **Guests.** Other threads may promise to look, too. An event loop does so for a lane that never
/// blocks and for offered jobs (``Lane/offer(_:)``), and looks once it has read its sockets. So
/// does the thread that waits for timed jobs.
/// A thread that waits for its own commit does so for any lane. And any thread may run one brief
/// job of its own as a lane that is idle (``Lane/runIfIdle(_:)``).
///
/// **Invariants.** A lane is run by one thread at a time. There are as many threads as lanes, so a
/// lane that blocks on the disk holds up no other. For each lane in `runnable` there is a thread
/// that was woken, is looking, or has promised to look before it sleeps.
///
/// Spinning before a thread sleeps is no substitute: it gains little for one writer, and can slow
/// several down.
// `state`, lanes and workers are behind the monitor's lock; the rest is immutable.
final class SharedThreads: @unchecked Sendable {
    typealias Job = @Sendable () -> Void

    /// A closure in a struct: an array of bare closures wraps each in an allocation.
    fileprivate struct Queued {
        let run: Job
    }

    private struct State {
        /// Lanes that have jobs and are not being run; first come, first served.
        var runnable: [SharedLane] = []
        var sleeping = 0
        /// Those who wait for the end of a lane, at the same condition as threads that sleep.
        var stopping = 0
        /// Threads that are to end: their lanes have stopped.
        var ending = 0
        var laneCount = 0
        var timer: ThreadLane?
    }

    /// What a thread is at.
    fileprivate final class Worker {
        let threads: SharedThreads
        /// Of an event loop: queues a task there.
        let later: ((@escaping Job) -> Void)?
        var lane: SharedLane?
        var hasPromised = false
        /// The jobs that it has taken. The lane gets this list, emptied, in exchange for its own.
        private var jobs: [Queued] = []

        init(_ threads: SharedThreads, later: ((@escaping Job) -> Void)? = nil) {
            self.threads = threads
            self.later = later
        }

        func take(from lane: SharedLane) {
            self.lane = lane
            swap(&jobs, &lane.jobs)
            lane.needsThread = false
        }

        func runJobs() {
            for job in jobs { job.run() }
            jobs.removeAll(keepingCapacity: jobs.count <= 64)
        }

        /// Whether it will soon be free for a lane that it gives a job.
        func isSoonFree(for lane: SharedLane, isHandedOver: Bool) -> Bool {
            later != nil ? !lane.needsThread : isHandedOver || self.lane == nil
        }
    }

    /// An event loop runs so many lanes in a row, and leaves the rest to other threads. It reads no
    /// socket meanwhile. A commit ends with three: consensus, apply, and consensus again.
    private static let guestTurnsMax: Int = 3

    private let monitor = ThreadMonitor(State())

    /// A new lane, and a thread for it.
    func lane(_ name: String, mayBlock: Bool) -> any Lane {
        monitor.change { $0.laneCount += 1 }
        pthread_detach(ThreadStart.launch(name) { [self] in work() })
        return SharedLane(threads: self, mayBlock: mayBlock)
    }

    // MARK: Jobs

    /// Queues a job; `isHandedOver` says that the job that calls ends soon.
    fileprivate func submit(
        _ job: @escaping Job, to lane: SharedLane, isHandedOver: Bool, isOffered: Bool = false
    ) {
        let worker = WorkerSlot.current
        var isPromised = false
        let mustWake = monitor.change { state in
            if lane.isStopped { return false }
            lane.jobs.append(Queued(run: job))
            if lane.mayBlock, !isOffered { lane.needsThread = true }
            if lane.isQueued { return false }
            lane.isQueued = true
            state.runnable.append(lane)
            if let worker, worker.threads === self, !worker.hasPromised,
                worker.isSoonFree(for: lane, isHandedOver: isHandedOver)
            {
                (worker.hasPromised, isPromised) = (true, true)
                return false
            }
            if state.stopping == 0 { return state.sleeping > 0 }
            wakeOne(state)
            return false
        }
        // Outside the lock, or the thread would wake up only to wait for it.
        if mustWake { monitor.notifyOne() }
        // A guest that is running a lane queues its look at the end of that turn.
        if isPromised, worker?.lane == nil { worker?.later? { [self] in lookFromEventLoop() } }
    }

    /// Takes an idle lane for one job, and leaves what has come meanwhile to another thread.
    fileprivate func runIfIdle(_ job: () -> Void, as lane: SharedLane) -> Bool {
        guard monitor.change({ _ in !lane.isStopped && !exchange(&lane.isQueued, with: true) })
        else { return false }
        job()
        monitor.change { state in if giveBack(lane, &state) { wakeOne(state) } }
        return true
    }

    /// Wakes a thread for one more runnable lane, under the lock.
    private func wakeOne(_ state: State) {
        if state.sleeping == 0 { return }
        if state.stopping > 0 { monitor.notifyAll() } else { monitor.notifyOne() }
    }

    /// Queues a job for later, by a thread that waits for all of them.
    fileprivate func submit(_ job: @escaping Job, to lane: SharedLane, after delay: Duration) {
        let timer = monitor.change { state -> ThreadLane? in
            if lane.isStopped { return nil }
            if state.timer == nil { state.timer = makeTimer() }
            return state.timer
        }
        timer?.submit(after: delay) { [self] in submit(job, to: lane, isHandedOver: false) }
    }

    /// The thread runs a lane that never blocks by itself: one turn for the timed job, and one for
    /// the mailbox that the job has filled. So a tick of consensus wakes one thread, not three.
    private func makeTimer() -> ThreadLane {
        let timer = ThreadLane(name: "lane-timer")
        timer.submit { [self] in borrowEventLoop { timer.submit($0) } }
        return timer
    }

    /// Ends a lane when its jobs are done, and one thread with it.
    fileprivate func stop(_ lane: SharedLane) {
        let isInside = WorkerSlot.current?.lane === lane
        keepPromise()
        var isWaiting = false
        let timer = monitor.run { state -> MonitorStep<ThreadLane?> in
            // This wait may take a signal that is on its way to a sleeping thread: wake them all.
            if isWaiting { state.stopping -= 1 } else { monitor.notifyAll() }
            isWaiting = !isInside && lane.isQueued
            lane.isStopped = true
            if isWaiting {
                state.stopping += 1
                return .wait(until: nil)
            }
            if lane.hasEnded { return .leave(nil) }
            lane.hasEnded = true
            state.ending += 1
            state.laneCount -= 1
            guard state.laneCount == 0 else { return .leave(nil) }
            return .leave(state.timer.take())
        }
        monitor.notifyAll()
        timer?.stop()
    }

    /// Has another thread look for what this one has promised to look for: it is about to wait.
    static func keepPromise() { WorkerSlot.current?.threads.keepPromise() }

    private func keepPromise() {
        guard let worker = WorkerSlot.current, worker.threads === self else { return }
        let isOwing = monitor.change { _ in
            defer { worker.hasPromised = false }
            return worker.hasPromised
        }
        if isOwing { monitor.notifyAll() }
    }

    // MARK: Threads

    private func work() {
        let worker = Worker(self)
        WorkerSlot.set(worker)
        while takeNext(worker) { worker.runJobs() }
    }

    /// Gives back the lane that was run, and takes the next one with all its jobs, waiting for
    /// one; false when the thread is to end.
    private func takeNext(_ worker: Worker) -> Bool {
        var isAsleep = false
        return monitor.run { state in
            if isAsleep { state.sleeping -= 1 }
            isAsleep = false
            // It looks for one lane, and may have promised to look for another.
            if giveBack(worker, &state) > 1 { wakeOne(state) }
            if !state.runnable.isEmpty {
                worker.take(from: state.runnable.remove(at: 0))
                return .leave(true)
            }
            if state.ending > 0 {
                state.ending -= 1
                return .leave(false)
            }
            state.sleeping += 1
            isAsleep = true
            return .wait(until: nil)
        }
    }

    /// Ends a worker's run of a lane. Answers for how many lanes it now has to look.
    private func giveBack(_ worker: Worker, _ state: inout State) -> Int {
        let promised = worker.hasPromised ? 1 : 0
        worker.hasPromised = false
        guard let lane = worker.lane.take() else { return promised }
        return promised + (giveBack(lane, &state) ? 1 : 0)
    }

    /// True if the lane has more jobs, and so is runnable again.
    private func giveBack(_ lane: SharedLane, _ state: inout State) -> Bool {
        lane.isQueued = !lane.jobs.isEmpty
        if lane.isQueued { state.runnable.append(lane) }
        if lane.isStopped { monitor.notifyAll() }
        return lane.isQueued
    }

    // MARK: Guests

    /// See ``Scheduler/borrowEventLoop(later:)``.
    func borrowEventLoop(later: @escaping (@escaping Job) -> Void) {
        WorkerSlot.set(Worker(self, later: later))
    }

    fileprivate static var isOnEventLoop: Bool { WorkerSlot.current?.later != nil }

    /// Runs one lane. The next gets a task of its own, behind those that this turn has queued: so
    /// other nodes hear of a commit before this one applies it.
    private func lookFromEventLoop(turnsLeft: Int = SharedThreads.guestTurnsMax) {
        guard let worker = WorkerSlot.current,
            takeAsGuest(worker, where: { turnsLeft > 0 && !$0.needsThread })
        else { return }
        worker.runJobs()
        let isPromised = monitor.change { state in
            let owed = giveBack(worker, &state)
            if owed > 1 { wakeOne(state) }
            worker.hasPromised = owed > 0
            return owed > 0
        }
        if isPromised { worker.later? { [self] in lookFromEventLoop(turnsLeft: turnsLeft - 1) } }
    }

    /// See ``Scheduler/help(_:until:)``.
    func help(_ begin: () -> Void, until isDone: () -> Bool) {
        // Among many writers it is batches that save time, and a helper would cut them short.
        guard WorkerSlot.current == nil, monitor.change({ $0.sleeping == $0.laneCount }) else {
            return begin()
        }
        let worker = Worker(self)
        WorkerSlot.set(worker)
        defer { WorkerSlot.set(nil) }
        begin()
        // What its commit leaves behind is done sooner than a thread is woken for it.
        var isTidy = false
        while true {
            let isOver = isDone()
            guard takeAsGuest(worker, where: { !isOver || (!isTidy && !$0.mayBlock) }) else {
                return
            }
            isTidy = isOver
            worker.runJobs()
        }
    }

    /// As ``takeNext(_:)``, but never waits. What the guest has to look for and does not take, it
    /// leaves to threads that it wakes.
    private func takeAsGuest(_ worker: Worker, where takes: (SharedLane) -> Bool) -> Bool {
        monitor.change { state in
            let owed = giveBack(worker, &state)
            let place = state.runnable.firstIndex(where: takes)
            if let place { worker.take(from: state.runnable.remove(at: place)) }
            let left = min(owed - (place == nil ? 0 : 1), state.runnable.count)
            for _ in 0..<max(0, left) { wakeOne(state) }
            return place != nil
        }
    }

    /// The worker that the present thread is, if it is one.
    private enum WorkerSlot {
        private static let key: pthread_key_t = {
            var key = pthread_key_t()
            let code = pthread_key_create(&key) { raw in
                if let raw { Unmanaged<Worker>.fromOpaque(raw).release() }
            }
            precondition(code == 0, "the system gives a key for threads")
            return key
        }()

        static var current: Worker? {
            pthread_getspecific(key).map { Unmanaged<Worker>.fromOpaque($0).takeUnretainedValue() }
        }

        static func set(_ worker: Worker?) {
            if let old = pthread_getspecific(key) { Unmanaged<Worker>.fromOpaque(old).release() }
            pthread_setspecific(key, worker.map { Unmanaged.passRetained($0).toOpaque() })
        }
    }
}

/// A lane on ``SharedThreads``.
// Its variables are behind the lock of `threads`.
private final class SharedLane: Lane, @unchecked Sendable {
    let threads: SharedThreads
    let mayBlock: Bool
    var jobs: [SharedThreads.Queued] = []
    /// It stands among the runnable lanes, or a thread runs it.
    var isQueued = false
    /// One of its jobs may wait for the disk, so no event loop takes it.
    var needsThread: Bool = false
    var isStopped = false
    var hasEnded = false

    init(threads: SharedThreads, mayBlock: Bool) {
        self.threads = threads
        self.mayBlock = mayBlock
    }

    func submit(_ job: @escaping @Sendable () -> Void) {
        threads.submit(job, to: self, isHandedOver: false)
    }

    func handOver(_ job: @escaping @Sendable () -> Void) {
        threads.submit(job, to: self, isHandedOver: true)
    }

    func offer(_ job: @escaping @Sendable () -> Void) {
        threads.submit(job, to: self, isHandedOver: true, isOffered: true)
    }

    var mayWait: Bool { !SharedThreads.isOnEventLoop }

    func submit(after delay: Duration, _ job: @escaping @Sendable () -> Void) {
        threads.submit(job, to: self, after: delay)
    }

    func runIfIdle(_ job: () -> Void) -> Bool { threads.runIfIdle(job, as: self) }

    func stop() { threads.stop(self) }
}
