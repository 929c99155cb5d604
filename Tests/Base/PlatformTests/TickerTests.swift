import Platform
import SimulatedPlatform
import Synchronization
import Testing

struct TickerTests {
    /// A ticker with a job that asks to run each second.
    private final class Stage: Sendable {
        let scheduler = SimulatedScheduler(seed: 1)
        let ticker: Ticker
        let lane: any Lane
        private let runs = Atomic(0)

        init(mayRest: Bool = true) {
            ticker = Ticker(clock: scheduler.clock, mayRest: mayRest)
            lane = scheduler.lane("job")
            ticker.start(on: scheduler.lane("timer"))
            repeatJob()
        }

        private func repeatJob() {
            ticker.submit(after: .seconds(1), on: lane) { [weak self] in
                self?.runs.add(1, ordering: .relaxed)
                self?.repeatJob()
            }
        }

        func runs(inSeconds seconds: Int) -> Int {
            scheduler.advance(by: .seconds(seconds))
            return runs.exchange(0, ordering: .relaxed)
        }
    }

    @Test("After ten quiet seconds, jobs run once in ten seconds")
    func rests() {
        let stage = Stage()
        #expect(stage.runs(inSeconds: 10) == 10)
        #expect(stage.runs(inSeconds: 600) == 60)
        #expect(Stage(mayRest: false).runs(inSeconds: 600) == 600)
    }

    @Test("A wake ends the rest at once, and many wakes bring no further ticks")
    func wakes() {
        let stage = Stage()
        _ = stage.runs(inSeconds: 13)
        stage.ticker.wake()
        #expect(stage.runs(inSeconds: 0) == 1)
        for _ in 0..<30 {
            for _ in 0..<5 { stage.ticker.wake() }
            #expect(stage.runs(inSeconds: 1) == 1)
        }
        #expect(stage.runs(inSeconds: 9) == 9)
        #expect(stage.runs(inSeconds: 100) == 10)
    }

    @Test("A job waits for its own delay, and none runs after the stop")
    func delays() {
        let stage = Stage()
        let done = Latch()
        stage.ticker.submit(after: .seconds(5), on: stage.lane) { done.countDown() }
        _ = stage.runs(inSeconds: 4)
        #expect(!done.wait(.zero))
        _ = stage.runs(inSeconds: 1)
        #expect(done.wait(.zero))
        stage.ticker.stop()
        stage.ticker.wake()
        #expect(stage.runs(inSeconds: 60) == 0 && stage.scheduler.nextDeadline == nil)
    }
}
