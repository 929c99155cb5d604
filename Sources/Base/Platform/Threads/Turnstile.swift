internal import CLinux
import Synchronization

/// A count that only rises, and threads that wait until it has reached their tickets.
///
/// With a ``Latch`` for each ticket, whoever raises the count makes a system call for each waiter,
/// and may lose the processor to the first one that it wakes. Here 32 tickets in a row share a
/// futex, each with a bit of its own, so one call wakes exactly those that are due.
package final class Turnstile: Sendable {
    private static let futexCount: UInt64 = 8

    private let count: Atomic<UInt64> = Atomic(0)
    private let sleepers: Atomic<Int> = Atomic(0)
    /// Each changes before its sleepers are woken, so nobody falls asleep on an old count.
    // Filled by init, freed by deinit, and atomic in between.
    private nonisolated(unsafe) let futexes: UnsafeMutablePointer<Atomic<UInt32>>
    private let clock: LinuxClock = LinuxClock()

    package init() {
        futexes = .allocate(capacity: Int(Self.futexCount))
        for place in 0..<Int(Self.futexCount) { (futexes + place).initialize(to: Atomic(0)) }
    }

    deinit { futexes.deinitialize(count: Int(Self.futexCount)).deallocate() }

    /// The last ticket that has passed. The first ticket is 1.
    package var passed: UInt64 { count.load(ordering: .sequentiallyConsistent) }

    /// Lets the next tickets pass.
    package func pass(_ tickets: Int) {
        let (before, last) = count.add(UInt64(tickets), ordering: .sequentiallyConsistent)
        guard sleepers.load(ordering: .sequentiallyConsistent) > 0 else { return }
        // Further tickets would only repeat the same bits.
        var first = max(before, last - min(last, 32 * Self.futexCount)) + 1
        while first <= last {
            let end = min(last, first | 31)
            let bits = UInt32.max << (first % 32) & UInt32.max >> (31 - end % 32)
            let futex = futex(of: first)
            futex.pointee.wrappingAdd(1, ordering: .sequentiallyConsistent)
            linux_futex_wake(futex, bits)
            first = end + 1
        }
    }

    /// Blocks this thread until a ticket has passed or `timeout` is over; true if it has passed.
    package func wait(for ticket: UInt64, _ timeout: Duration) -> Bool {
        if passed >= ticket { return true }
        SharedThreads.keepPromise()
        let deadline = clock.monotonicNanoseconds() &+ ThreadLane.nanoseconds(timeout)
        let futex = futex(of: ticket)
        sleepers.add(1, ordering: .sequentiallyConsistent)
        defer { sleepers.subtract(1, ordering: .relaxed) }
        while true {
            let seen = futex.pointee.load(ordering: .sequentiallyConsistent)
            if passed >= ticket { return true }
            if clock.monotonicNanoseconds() >= deadline { return false }
            linux_futex_wait(futex, seen, 1 << (ticket % 32), deadline)
        }
    }

    private func futex(of ticket: UInt64) -> UnsafeMutablePointer<Atomic<UInt32>> {
        futexes + Int(ticket / 32 % Self.futexCount)
    }
}
