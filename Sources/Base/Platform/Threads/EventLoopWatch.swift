import Glibc
import Synchronization

/// Tells whether event loops are late because they wait for a processor.
///
/// The kernel counts how long each thread was ready and did not run, so watching costs the loops
/// nothing. A loop that is merely busy is not late in this sense: nothing that other threads leave
/// undone would help it.
final class EventLoopWatch: Sendable {
    /// A loop is late when, between two looks, it has waited this long and a tenth of the time.
    static let lateNs: UInt64 = 250_000
    /// It then counts as late for so long. A wait shows only once it is over, so background work
    /// that went on at once would cause the next.
    static let memoryNs: UInt64 = 250_000_000

    private struct Loop {
        let waitedNs: @Sendable () -> UInt64?
        var last: (waitedNs: UInt64, atNs: UInt64)?
    }

    private struct State {
        var loops: [Loop] = []
        var turn: Int = 0
        var lateUntilNs: UInt64 = 0
    }

    private let state: Mutex<State> = Mutex(State())

    /// Watches the calling thread. Where the kernel does not count, the thread is never late.
    func addPresentThread() {
        guard let file = SchedulerFigures() else { return }
        add { file.waitedNs }
    }

    /// Watches a loop by the sum of its waits, which is nil once it has ended.
    func add(waitedNs: @escaping @Sendable () -> UInt64?) {
        state.withLock { $0.loops.append(Loop(waitedNs: waitedNs)) }
    }

    /// Looks at one loop, each in its turn, so that a call costs the same on any machine.
    func isLate(nowNs: UInt64) -> Bool {
        state.withLock { state in
            if state.loops.isEmpty { return false }
            // The first half of the memory needs no refreshing.
            if nowNs + Self.memoryNs / 2 < state.lateUntilNs { return true }
            state.turn = (state.turn + 1) % state.loops.count
            let loop = state.loops[state.turn]
            if let sum = loop.waitedNs() {
                state.loops[state.turn].last = (sum, nowNs)
                if let last = loop.last, sum >= last.waitedNs, nowNs >= last.atNs,
                    sum - last.waitedNs >= max(Self.lateNs, (nowNs - last.atNs) / 10)
                {
                    state.lateUntilNs = nowNs + Self.memoryNs
                }
            }
            return nowNs < state.lateUntilNs
        }
    }
}

/// The file `schedstat` of the thread that opened it, which any thread may read.
final class SchedulerFigures: Sendable {
    private let descriptor: Int32

    init?(path: String = "/proc/thread-self/schedstat") {
        let descriptor = Glibc.open(path, O_RDONLY | O_CLOEXEC)
        if descriptor < 0 { return nil }
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    /// The second of its three numbers: nanoseconds that the thread has waited for a processor.
    var waitedNs: UInt64? {
        var bytes = [UInt8](repeating: 0, count: 64)
        let count = pread(descriptor, &bytes, 64, 0)
        let numbers = bytes.prefix(max(0, count)).split(separator: UInt8(ascii: " "))
        return numbers.count < 3 ? nil : UInt64(String(decoding: numbers[1], as: UTF8.self))
    }
}
