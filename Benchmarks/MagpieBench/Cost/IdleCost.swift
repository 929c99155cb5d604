/// What a process did in a span of time.
struct CostSample: Equatable, Sendable {
    let counts: CallgrindCounts
    /// Real time, not that of the server's clock.
    let seconds: Double
}

/// What a server without messages does. Part of it follows its own clock, and part real time.
struct IdleCost: Sendable {
    /// The server's clock moved as it does after the messages of a load.
    let settling: CostSample
    /// The server's clock stood still.
    let waiting: CostSample

    /// What one message costs. `sample` holds all messages of the load.
    func figures(of sample: CostSample, _ load: CostLoad) -> [Figure] {
        let counts = [
            ("instructions", \CallgrindCounts.instructions), ("allocations", \.allocations),
        ]
        return counts.map { metric, count in
            Figure(metric, "per message", excess(of: sample, in: count) / Double(load.messages))
        }
    }

    /// What is left of a sample without the idle server's share.
    private func excess(of sample: CostSample, in count: KeyPath<CallgrindCounts, Int>) -> Double {
        let perSecond = Double(waiting.counts[keyPath: count]) / waiting.seconds
        return Double(sample.counts[keyPath: count] - settling.counts[keyPath: count])
            - perSecond * (sample.seconds - settling.seconds)
    }
}
