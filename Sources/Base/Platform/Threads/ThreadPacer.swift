import Glibc
import Synchronization

/// Paces the thread of a background lane.
///
/// **The simple version** lets the kernel decide. It gives a flush the same weight as the event
/// loop, so on a small machine the loop stands in line for a third of a second, and every client
/// with it. A lower priority is no remedy: the work would starve until writes are refused, and a
/// thread cannot raise its priority again.
///
/// **This one.** While an event loop waits for processors, the thread rests after each half
/// millisecond of work. Work that is not behind shares a fifth of one processor. The share of a
/// lane grows with its debt, up to all that the kernel gives it.
///
/// The thread sleeps, because timed jobs would need merges that can be resumed, and its lane has
/// nothing else to do meanwhile.
// Sendable: only the thread of one lane calls it.
final class ThreadPacer: Pacer, @unchecked Sendable {
    /// Work goes on for so long between two rests.
    static let stepNs: UInt64 = 500_000
    /// No rest is longer, so that work soon learns that it has become urgent.
    static let restNsMax: UInt64 = 5_000_000
    /// The part of one processor that all lanes share while nothing is urgent.
    static let leastShare: Double = 0.2

    /// What the pacers of a process have in common.
    final class Shared: Sendable {
        let loops: EventLoopWatch = EventLoopWatch()
        fileprivate let resting: Atomic<Int> = Atomic(0)
    }

    private let shared: Shared
    private let clock: LinuxClock = LinuxClock()
    private var stepEndNs: UInt64 = 0
    /// The processor time of the thread when this step began.
    private var usedNs: UInt64 = 0

    init(_ shared: Shared) { self.shared = shared }

    func giveWay(urgency: () -> Double) {
        let now = clock.monotonicNanoseconds()
        if now < stepEndNs { return }
        // Waiting for the disk, or for work to come, has taken nothing from anybody.
        let used = clock.threadNanoseconds()
        if shared.loops.isLate(nowNs: now) {
            let others = shared.resting.load(ordering: .relaxed)
            rest(Self.restNs(afterNs: used &- usedNs, urgency: urgency(), beside: others))
        }
        usedNs = used
        stepEndNs = clock.monotonicNanoseconds() &+ Self.stepNs
    }

    /// How long a lane rests after some work, when `others` are resting too.
    static func restNs(afterNs worked: UInt64, urgency: Double, beside others: Int) -> UInt64 {
        // The limit applies first, so that urgency shortens the rest after a long step as well.
        let least = leastShare / Double(others + 1)
        let work = min(Double(worked), Double(restNsMax) * least / (1 - least))
        let share = least + (1 - least) * max(0, urgency)
        return urgency < 1 ? UInt64(max(0, work * (1 - share) / share).rounded()) : 0
    }

    private func rest(_ nanoseconds: UInt64) {
        if nanoseconds == 0 { return }
        shared.resting.add(1, ordering: .relaxed)
        var time = timespec(tv_sec: 0, tv_nsec: Int(nanoseconds))
        // A signal only makes the rest shorter.
        nanosleep(&time, nil)
        shared.resting.subtract(1, ordering: .relaxed)
    }
}
