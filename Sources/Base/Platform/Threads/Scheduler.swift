/// Threads as a seam. Production gives lanes threads; the simulator runs all lanes on one
/// thread in an order drawn from its seed, so the order of the world can be replayed.
package protocol Scheduler: Sendable {
    /// A new serial lane: its jobs run one after another in the order they were submitted. `name`
    /// becomes the thread's name (at most 15 bytes are shown by Linux).
    func lane(_ name: String) -> any Lane

    /// The same for long work that no request waits for. Its thread lets others that wake up run
    /// first, but keeps its full share of the processors, so that it cannot starve.
    func backgroundLane(_ name: String) -> any Lane

    /// A pacer for the work of one background lane.
    func pacer() -> any Pacer

    /// A lane among those that a commit passes one after the other: they may share threads, see
    /// ``Lane/handOver(_:)``. One that never blocks may also run on event loops.
    func hotLane(_ name: String, mayBlock: Bool) -> any Lane

    /// Tells hot lanes that the present thread is an event loop. What the loop gives to a lane
    /// that never blocks, or offers to another, then runs in a task of the loop, which `later`
    /// queues. Pacers give way to it.
    func borrowEventLoop(later: @escaping (@escaping @Sendable () -> Void) -> Void)

    /// Whether event loops have lately had to wait for a processor. It may read a file to know.
    var areProcessorsShort: Bool { get }

    /// For a thread that will wait for a commit, which `begin` starts: while hot lanes have no
    /// other thread at work, this one runs them, until `isDone` or nothing is left to run.
    func help(_ begin: () -> Void, until isDone: () -> Bool)
}

extension Scheduler {
    /// Lanes do not compete for processors.
    package var areProcessorsShort: Bool { false }

    /// A lane as any other.
    package func backgroundLane(_ name: String) -> any Lane { lane(name) }

    /// Work never rests.
    package func pacer() -> any Pacer { NoPacer() }

    /// A lane as any other.
    package func hotLane(_ name: String, mayBlock: Bool) -> any Lane { lane(name) }

    /// Lanes stay on their own threads.
    package func borrowEventLoop(later: @escaping (@escaping @Sendable () -> Void) -> Void) {}

    /// Lanes stay on their own threads.
    package func help(_ begin: () -> Void, until isDone: () -> Bool) { begin() }
}

/// A serial executor that may block on the disk. Never Swift's cooperative pool.
///
/// Lanes carry wake-ups, not items: a queue with a limit lies in front (see ``Mailbox``), and a job
/// drains all of it, so a lane's own backlog stays as short as the number of its mailboxes.
@usableFromInline
package protocol Lane: Sendable {
    /// Runs `job` after the jobs submitted before it. Never runs it inline.
    func submit(_ job: @escaping @Sendable () -> Void)
    /// As ``submit(_:)``, called by a job that has little left to do: if it runs on a thread that
    /// this lane shares, that thread may take this lane next, so that no other is woken.
    func handOver(_ job: @escaping @Sendable () -> Void)
    /// As ``handOver(_:)``, for a brief job that an event loop may run as well. The job must ask
    /// ``mayWait`` before it does anything that could wait for the disk.
    func offer(_ job: @escaping @Sendable () -> Void)
    /// False while the calling job runs on a thread that has others to serve, such as an event
    /// loop. What it submits to this lane then runs on a thread that may wait.
    var mayWait: Bool { get }
    /// Runs a brief job as this lane, but on the calling thread, which saves waking another. False,
    /// and nothing has happened, unless the lane is hot and has nothing else to do.
    func runIfIdle(_ job: () -> Void) -> Bool
    /// Runs `job` once, not before `delay` has passed.
    func submit(after delay: Duration, _ job: @escaping @Sendable () -> Void)
    /// Finishes the jobs submitted so far, drops timed ones and whatever is submitted later, and
    /// ends the thread, if it is the lane's own. Returns when that is done, unless a job of this
    /// lane calls it.
    func stop()
}

extension Lane {
    /// As any other job.
    package func handOver(_ job: @escaping @Sendable () -> Void) { submit(job) }

    /// As any other job.
    package func offer(_ job: @escaping @Sendable () -> Void) { submit(job) }

    /// The thread is the lane's own.
    package var mayWait: Bool { true }

    /// Jobs stay on the lane's own thread.
    package func runIfIdle(_ job: () -> Void) -> Bool { false }
}
