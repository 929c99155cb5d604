/// What some nodes did in a span of time.
struct CostSample: Equatable, Sendable {
    let counts: [CostMetric: Int]
    /// Real time, not that of the server's clock.
    let seconds: Double
}

/// What a server without messages does. Part of it follows its own clock, and part real time.
struct IdleCost: Sendable {
    /// The server's clock moved as it does after the messages of a load.
    let settling: CostSample
    /// Only real time passed.
    let waiting: CostSample

    /// What one message costs. `sample` holds so many.
    func figures(of sample: CostSample, messages: Int) -> [Figure] {
        CostMetric.allCases.filter { sample.counts[$0] != nil }.map {
            Figure($0.rawValue, "per message", excess(of: sample, in: $0) / Double(messages))
        }
    }

    /// What is left of a sample without the idle server's share.
    private func excess(of sample: CostSample, in metric: CostMetric) -> Double {
        let perSecond = Double(waiting.counts[metric, default: 0]) / waiting.seconds
        return Double(sample.counts[metric, default: 0] - settling.counts[metric, default: 0])
            - perSecond * (sample.seconds - settling.seconds)
    }
}
