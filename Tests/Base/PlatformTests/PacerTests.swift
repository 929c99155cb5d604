import Synchronization
import Testing

@testable import Platform

@Suite struct PacerTests {
    private final class Loop: Sendable {
        let waitedNs = Mutex<UInt64?>(0)

        init(in watch: EventLoopWatch) { watch.add { [self] in waitedNs.withLock { $0 } } }

        func wait(_ nanoseconds: UInt64) { waitedNs.withLock { $0? += nanoseconds } }
    }

    private let ms: UInt64 = 1_000_000

    /// The part of its time that a lane works.
    private func share(_ urgency: Double, beside others: Int = 0, step: UInt64 = 100_000) -> Double
    {
        let rest = ThreadPacer.restNs(afterNs: step, urgency: urgency, beside: others)
        return Double(step) / Double(step + rest)
    }

    @Test("Lanes that are not behind share a fifth of a processor", arguments: 1...4)
    func leastShare(lanes: Int) {
        #expect(abs(share(0, beside: lanes - 1) * Double(lanes) - 0.2) < 0.001)
    }

    @Test("The share grows with the debt until nothing rests", arguments: [100_000, 50_000_000])
    func growingShare(step: UInt64) {
        let shares = (0...10).map { share(Double($0) / 10, beside: 3, step: step) }
        #expect(zip(shares, shares.dropFirst()).allSatisfy { $0 < $1 })
        #expect(shares.last == 1)
    }

    @Test("A long step is not followed by a long rest")
    func longestRest() {
        #expect(ThreadPacer.restNs(afterNs: .max, urgency: 0, beside: 0) == ThreadPacer.restNsMax)
    }

    @Test("A loop is late after a long wait, stays so for a while, and then recovers")
    func lateness() {
        let watch = EventLoopWatch()
        #expect(!watch.isLate(nowNs: 0), "a process without loops")
        let loop = Loop(in: watch)
        loop.wait(900 * ms)
        #expect(!watch.isLate(nowNs: 1_000 * ms), "what came before the first look is no news")
        loop.wait(ms / 5)
        #expect(!watch.isLate(nowNs: 1_001 * ms), "a short wait")
        loop.wait(50 * ms)
        #expect(!watch.isLate(nowNs: 2_000 * ms), "a small part of a long time")
        loop.wait(2 * ms)
        #expect(watch.isLate(nowNs: 2_003 * ms))
        #expect(watch.isLate(nowNs: 2_010 * ms) && watch.isLate(nowNs: 2_250 * ms))
        #expect(!watch.isLate(nowNs: 2_254 * ms))
    }

    @Test("One late loop among many is noticed, also when another has ended", arguments: 1..<16)
    func manyLoops(late: Int) {
        let watch = EventLoopWatch()
        let loops = (0..<16).map { _ in Loop(in: watch) }
        loops[0].waitedNs.withLock { $0 = nil }
        #expect((0..<16).allSatisfy { !watch.isLate(nowNs: $0 * ms) })
        loops[late].wait(4 * ms)
        #expect((16..<32).contains { watch.isLate(nowNs: $0 * ms) })
    }

    @Test("A pacer asks how urgent its work is only while a loop is late")
    func asking() {
        let (shared, clock) = (ThreadPacer.Shared(), LinuxClock())
        var questions = 0
        func pause() {
            ThreadPacer(shared).giveWay {
                questions += 1
                return 0.99
            }
        }
        let loop = Loop(in: shared.loops)
        pause()
        pause()
        #expect(questions == 0)
        loop.wait(clock.monotonicNanoseconds())
        pause()
        #expect(questions == 1)
    }

    @Test("The kernel's count of waits is read", .enabled(if: SchedulerFigures() != nil))
    func figures() throws {
        let figures = try #require(SchedulerFigures())
        let first = try #require(figures.waitedNs)
        #expect(try #require(figures.waitedNs) >= first)
        #expect(SchedulerFigures(path: "/dev/null")?.waitedNs == nil)
    }
}
