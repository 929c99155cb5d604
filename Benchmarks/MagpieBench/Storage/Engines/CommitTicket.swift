import ChatModel
import Glibc
import Synchronization

/// Lets one writer wait for one commit after the other.
// A semaphore is made for several threads.
final class CommitTicket: @unchecked Sendable {
    private let semaphore: UnsafeMutablePointer<sem_t>
    private let failure = Mutex<ServiceError?>(nil)

    init() {
        semaphore = .allocate(capacity: 1)
        let code = sem_init(semaphore, 0, 0)
        precondition(code == 0, "a semaphore can be made")
    }

    deinit {
        sem_destroy(semaphore)
        semaphore.deallocate()
    }

    /// Keeps the first failure, for ``check()``.
    func note(_ result: Result<CommandResult, ServiceError>) {
        if case .failure(let error) = result { failure.withLock { $0 = $0 ?? error } }
    }

    /// Throws when a write has failed.
    func check() throws {
        guard let error = failure.withLock({ $0 }) else { return }
        throw EngineError("magpie: a write failed: \(error)")
    }

    /// Wakes the writer.
    func post() { sem_post(semaphore) }

    /// True when ``wait()`` would return at once.
    var isPosted: Bool {
        var count: Int32 = 0
        return sem_getvalue(semaphore, &count) == 0 && count > 0
    }

    /// Waits for ``post()``.
    func wait() throws {
        while sem_wait(semaphore) != 0 {}
        try check()
    }
}

/// Bounds how many writes one thread may have under way that it does not wait for.
// The counters are atomic, the semaphore is made for several threads.
final class WriteWindow: @unchecked Sendable {
    private let limit: Int
    private let underWay = Atomic<Int>(0)
    private let isWaiting = Atomic<Bool>(false)
    /// The count for which the writer waits.
    private let awaited = Atomic<Int>(0)
    private let ticket = CommitTicket()

    init(limit: Int) { self.limit = limit }

    /// Takes a place, waiting for half of them when all are taken. One thread calls it.
    func enter() throws {
        if underWay.load(ordering: .relaxed) >= limit { try wait(until: limit / 2) }
        underWay.add(1, ordering: .sequentiallyConsistent)
    }

    /// Returns when at most `count` writes are under way. One thread calls it.
    func wait(until count: Int) throws {
        awaited.store(count, ordering: .sequentiallyConsistent)
        while underWay.load(ordering: .sequentiallyConsistent) > count {
            isWaiting.store(true, ordering: .sequentiallyConsistent)
            if underWay.load(ordering: .sequentiallyConsistent) <= count { break }
            try ticket.wait()
        }
        try ticket.check()
    }

    /// Gives a place back.
    func leave(_ result: Result<CommandResult, ServiceError>) {
        ticket.note(result)
        let left = underWay.subtract(1, ordering: .sequentiallyConsistent).newValue
        if left > awaited.load(ordering: .sequentiallyConsistent) { return }
        if isWaiting.exchange(false, ordering: .sequentiallyConsistent) { ticket.post() }
    }
}
