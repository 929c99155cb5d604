import Foundation

/// One engine at one rate of messages.
struct Delivery: Sendable {
    let tally: Tally
    let usage: ServerUsage

    /// Where a rate is not sustained, latencies would only say how long the run was.
    fileprivate static let endless: [Figure] = Latencies().figures.map {
        Figure($0.metric, $0.unit, .infinity)
    }

    fileprivate var costs: [Figure] {
        usage.figures(
            per: tally.scene.kind == .group ? "delivery" : "message", count: tally.deliveries,
            time: tally.isSustained ? "processor time" : "processor time, not sustained")
    }

    fileprivate func figures(archived: [UInt8]) -> [Figure] {
        let (missing, repeated) = tally.compare(archived: archived)
        let lastMs = tally.isSustained ? tally.completions.summary.p50Us / 1_000 : .infinity
        let counts = [
            Figure(
                "median wait of the last member", "ms", tally.scene.kind == .group ? lastMs : nil),
            Figure("delivered", "messages/s", tally.deliveredRate),
            tally.latenessFigure,
            Figure("people", count: tally.scene.people), Figure("sent", count: tally.numbers.count),
            Figure("refused", count: tally.refused.count), Figure("lost", count: tally.lost),
            Figure("repeated", count: tally.repeated),
            Figure("missing in the archive", count: missing),
            Figure("repeated in the archive", count: repeated),
        ]
        return (tally.isSustained ? tally.latencies.figures : Self.endless) + costs + counts
    }
}

extension Tally {
    var latenessFigure: Figure {
        Figure("ms that messages were sent late, p99", "", lateness.summary.p99Us / 1_000)
    }
}

extension Report {
    /// Adds the runs of one scene. They end at the first of `rates` that is not sustained.
    func add(
        _ runs: [Delivery], of engine: ChatEngineKind, rates: [Int], seconds: Double,
        archived: [UInt8]
    ) {
        if let run = runs.first, run.tally.scene.kind == .group {
            return add("group", engine.rawValue, run.figures(archived: archived))
        }
        let length = String(format: "for %g s", seconds)
        for (place, rate) in rates.enumerated() {
            let own =
                place < runs.count ? runs[place].figures(archived: archived) : Delivery.endless
            add("\(rate.grouped)/s \(length)", engine.rawValue, own)
        }
        let time = runs.last(where: \.tally.isSustained)?.costs[0].value ?? .infinity
        add(
            "any rate \(length)", engine.rawValue,
            [
                Figure(
                    "most messages delivered", "messages/s", runs.map(\.tally.deliveredRate).max()),
                Figure("processor time at the highest rate", "µs per message", time),
            ])
    }
}
