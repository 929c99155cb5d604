import Glibc
import Platform
import Synchronization

/// Requests that arrive at a fixed rate, whether the store keeps up or not.
///
/// A closed loop asks less while the store is slow, so its percentiles hide the wait of everybody
/// who would have asked meanwhile. Here each request has its time, and its latency counts from that
/// time on, however late a thread gets to it.
final class OpenLoop: Sendable {
    /// One kind of request.
    struct Stream: Sendable {
        let name: String
        /// Operations a second, of all threads.
        let rate: Double
        let threads: Int
        /// Operations that come at the same moment: a thread cannot sleep for microseconds.
        var burst = 1
        /// Called on each thread, which then calls what it gives once a burst.
        let makeWorker: @Sendable (_ thread: Int) throws -> () throws -> Void
    }

    /// What became of a stream.
    struct Outcome: Sendable {
        var latencies = Latencies()
        /// The times of the operations alone.
        var service = Latencies()
        /// How late the threads woke up, which is the latency of an engine that does nothing.
        var wakeUps = Latencies()
        var done = 0
        var offered = 0
        var failure: EngineError?

        /// Operations that were done of those that came.
        var share: Double { offered > 0 ? Double(done) / Double(offered) : 1 }
    }

    private let seconds: Double
    private let outcomes: Mutex<[OpenLoop.Outcome]>
    private let latch: Latch
    private let lanes: [any Lane]

    /// Starts all streams side by side. What has not begun after twice the time is given up.
    init(streams: [Stream], seconds: Double) {
        self.seconds = seconds
        outcomes = Mutex(streams.map { _ in Outcome() })
        let scheduler = ThreadScheduler()
        lanes = streams.flatMap { stream in
            (0..<stream.threads).map { scheduler.lane("\(stream.name)-\($0)") }
        }
        latch = Latch(lanes.count)
        // Threads get ready meanwhile.
        let start = Meter.now() &+ 10_000_000
        var lane = 0
        for (place, stream) in streams.enumerated() {
            for thread in 0..<stream.threads {
                lanes[lane].submit { [self] in
                    let outcome = perform(stream, thread, start: start)
                    outcomes.withLock { Self.add(outcome, to: &$0[place]) }
                    latch.countDown()
                }
                lane += 1
            }
        }
    }

    /// Returns when all threads have ended; throws what one of them failed with.
    func wait() throws -> [OpenLoop.Outcome] {
        latch.wait()
        for lane in lanes { lane.stop() }
        let all = outcomes.withLock { $0 }
        if let failure = all.compactMap(\.failure).first { throw failure }
        return all
    }

    private static func add(_ one: OpenLoop.Outcome, to all: inout OpenLoop.Outcome) {
        all.latencies.add(one.latencies)
        all.service.add(one.service)
        all.wakeUps.add(one.wakeUps)
        all.done += one.done
        all.offered += one.offered
        all.failure = all.failure ?? one.failure
    }

    private func perform(_ stream: Stream, _ thread: Int, start: UInt64) -> Outcome {
        var outcome = Outcome()
        let interval = Double(stream.burst) / stream.rate * 1e9
        let end = start &+ UInt64(seconds * 1e9)
        let last = start &+ UInt64(seconds * 2e9)
        do {
            let work = try stream.makeWorker(thread)
            for number in 0... {
                let place = number * stream.threads + thread
                let intended = start &+ UInt64(Double(place) * interval)
                if intended >= end { break }
                outcome.offered += stream.burst
                if Meter.now() >= last { continue }
                let isEarly = Meter.now() < intended
                Self.sleep(until: intended)
                let begun = Meter.now()
                try work()
                let ended = Meter.now()
                outcome.latencies.record(ended &- intended)
                outcome.service.record(ended &- begun)
                if isEarly { outcome.wakeUps.record(begun &- intended) }
                outcome.done += stream.burst
            }
        } catch {
            outcome.failure = error as? EngineError ?? EngineError("\(stream.name): \(error)")
        }
        return outcome
    }

    /// Sleeps until a reading of ``Meter/now()``.
    static func sleep(until moment: UInt64) {
        var time = timespec(
            tv_sec: Int(moment / 1_000_000_000), tv_nsec: Int(moment % 1_000_000_000))
        while Meter.now() < moment {
            clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, nil)
        }
    }
}
