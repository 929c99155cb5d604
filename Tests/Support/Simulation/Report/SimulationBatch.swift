import Platform
import Synchronization

/// Which seeds are to be run, and how.
package struct SimulationPlan: Sendable {
    /// The first seed.
    package var firstSeed: UInt64
    /// How many.
    package var seedCount: UInt64
    /// How many run at the same time, at least one.
    package var jobs = 1
    /// Nodes of each cluster; nil: the seed decides.
    package var nodes: Int?
    /// Every seed runs without learners.
    package var dropsLearners = false
    /// Events in the trace of a failure; nil: the usual number.
    package var traceEvents: Int?
    /// A bug to plant.
    package var plant: Plant?
    /// Every so many-th seed is run twice; 0: none.
    package var replayEvery: UInt64 = 50
    /// Keep frequent events in the trace of a failure.
    package var isVerbose = false

    /// A plan of these seeds.
    package init(firstSeed: UInt64, seedCount: UInt64) {
        self.firstSeed = firstSeed
        self.seedCount = seedCount
    }

    /// The options of one of its seeds.
    package func options(of seed: UInt64) -> SimulationOptions {
        var options = SimulationOptions(seed: seed, nodes: nodes, dropsLearners: dropsLearners)
        options.plant = plant
        options.isVerbose = isVerbose
        if let traceEvents { options.traceEvents = traceEvents }
        return options
    }
}

/// Runs many seeds side by side, each in a world of its own on a thread of its own.
package final class SimulationBatch: Sendable {
    private struct State {
        var next: UInt64
        var report = SimulationReport()
    }

    private let plan: SimulationPlan
    private let state: Mutex<State>
    private let clock = LinuxClock()

    /// A batch of seeds.
    package init(_ plan: SimulationPlan) {
        self.plan = plan
        state = Mutex(State(next: plan.firstSeed))
    }

    /// Runs them in this process, until one fails.
    package func run() -> SimulationReport {
        Plant.plant(plan.plant)
        defer { Plant.plant(nil) }
        return run(progress: { _ in }) { [self] in report(of: $0) }
    }

    /// Hands the seeds to `runSeed`, until one fails. `progress` gets the total after each.
    package func run(
        progress: @escaping @Sendable (SimulationReport) -> Void,
        _ runSeed: @escaping @Sendable (UInt64) -> SimulationReport
    ) -> SimulationReport {
        let count = min(max(1, plan.jobs), Int(clamping: plan.seedCount))
        let began = clock.monotonicNanoseconds()
        let done = Latch(count)
        let lanes = (0..<count).map { ThreadScheduler().lane("seeds-\($0)") }
        for lane in lanes {
            lane.submit { [self] in
                while let seed = takeSeed() {
                    let found = runSeed(seed)
                    state.withLock { $0.report.add(found) }
                    progress(report(since: began))
                }
                done.countDown()
            }
        }
        done.wait()
        for lane in lanes { lane.stop() }
        return report(since: began)
    }

    private func takeSeed() -> UInt64? {
        state.withLock { state in
            let end = plan.firstSeed &+ plan.seedCount
            if state.report.failure != nil || state.next >= end { return nil }
            defer { state.next += 1 }
            return state.next
        }
    }

    private func report(of seed: UInt64) -> SimulationReport {
        var outcome = run(seed)
        var report = SimulationReport()
        report.add(outcome)
        if plan.replayEvery > 0, seed % plan.replayEvery == 0, outcome.violation == nil {
            if run(seed).traceHash == outcome.traceHash {
                report.replays = 1
            } else {
                outcome.violation = Violation(
                    invariant: .replay, text: "the second run's trace has another hash")
            }
        }
        if let violation = outcome.violation {
            report.failure = SimulationFailure(
                seed: seed, options: outcome.options, violation: violation,
                trace: outcome.trace, plant: plan.plant)
        }
        return report
    }

    private func run(_ seed: UInt64) -> SimulationOutcome {
        SimulationRun(plan.options(of: seed)).run()
    }

    private func report(since began: UInt64) -> SimulationReport {
        var report = state.withLock { $0.report }
        report.realSeconds = Double(clock.monotonicNanoseconds() - began) / 1e9
        return report
    }
}
