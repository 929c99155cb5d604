internal import CLinux
import Glibc
import Synchronization

/// What a turn inside a ``ThreadMonitor`` decides.
enum MonitorStep<Value> {
    /// Leave with a value.
    case leave(Value)
    /// Wait for a change, at most until a monotonic time in nanoseconds.
    case wait(until: UInt64?)
}

/// State behind a lock that threads may wait on. Timed waits follow the monotonic clock, so that a
/// jump of the wall clock delays nobody.
///
/// Threads sleep at a futex, each under a bit of its own. After a wait for a condition variable,
/// glibc takes the mutex as if others wanted it too, so each wake-up costs a third system call.
///
/// It is also the lock for state that many threads want at once. Swift's `Mutex` inherits
/// priorities, so the kernel hands it to each sleeper in turn while the running threads spin.
// The mutex protects `state` and `takenBits`; the rest is atomic.
package final class ThreadMonitor<State>: @unchecked Sendable {
    private let mutex: UnsafeMutablePointer<pthread_mutex_t>
    /// It changes before sleepers are woken, so nobody falls asleep on an old state.
    private let futex: UnsafeMutablePointer<Atomic<UInt32>>
    /// The bits of those who sleep and have not been notified.
    private let sleepers: Atomic<UInt32> = Atomic(0)
    private var takenBits: UInt32 = 0
    private var state: State

    package init(_ state: State) {
        self.state = state
        mutex = .allocate(capacity: 1)
        futex = .allocate(capacity: 1)
        futex.initialize(to: Atomic(0))
        precondition(pthread_mutex_init(mutex, nil) == 0, "a mutex can be made")
    }

    deinit {
        pthread_mutex_destroy(mutex)
        mutex.deallocate()
        futex.deinitialize(count: 1).deallocate()
    }

    /// Takes turns at the state, waiting between them, until one leaves with a value.
    func run<Value>(_ turn: (inout State) -> MonitorStep<Value>) -> Value {
        pthread_mutex_lock(mutex)
        defer { pthread_mutex_unlock(mutex) }
        while true {
            switch turn(&state) {
            case .leave(let value): return value
            case .wait(let deadline): sleep(untilNs: deadline ?? .max)
            }
        }
    }

    /// Gives the mutex up meanwhile. It may return for no reason.
    private func sleep(untilNs: UInt64) {
        // The highest bit is never taken: all who find no other share it, and wake together.
        let bit = ~takenBits & (takenBits + 1)
        let ownBit = bit & (UInt32.max >> 1)
        takenBits |= ownBit
        let seen = futex.pointee.load(ordering: .sequentiallyConsistent)
        sleepers.bitwiseOr(bit, ordering: .sequentiallyConsistent)
        pthread_mutex_unlock(mutex)
        linux_futex_wait(futex, seen, bit, untilNs)
        sleepers.bitwiseAnd(~ownBit, ordering: .sequentiallyConsistent)
        pthread_mutex_lock(mutex)
        takenBits &= ~ownBit
    }

    /// Changes the state without waiting.
    package func change<Value>(_ body: (inout State) -> Value) -> Value {
        // Through `run`, a caller in another module would look up the type of a step each time.
        pthread_mutex_lock(mutex)
        defer { pthread_mutex_unlock(mutex) }
        return body(&state)
    }

    /// Wakes one thread that waits, if there is one. It takes the lowest bit, and so does that
    /// thread when it sleeps again. So a lone job always finds the same thread, with warm caches.
    func notifyOne() {
        while case let bits = sleepers.load(ordering: .sequentiallyConsistent), bits != 0 {
            if wake(bits & (0 &- bits)) { return }
        }
    }

    /// Wakes every thread that waits.
    func notifyAll() { _ = wake(.max) }

    /// Returns false if nobody sleeps under these bits.
    private func wake(_ bits: UInt32) -> Bool {
        let found = sleepers.bitwiseAnd(~bits, ordering: .sequentiallyConsistent).oldValue & bits
        if found == 0 { return false }
        futex.pointee.wrappingAdd(1, ordering: .sequentiallyConsistent)
        linux_futex_wake(futex, found)
        return true
    }
}
