/// Measures windows of one unbroken load, so that each inherits the merges that are still due.
final class GrowthRun {
    private static let steps = 20
    private static let silenceSecondsMax = 60

    private let windows: [Range<Int>]
    private let meter: () -> ServerMeter
    private let progress = Progress(steps: steps)
    private var stepsShown = 0

    /// The windows count messages, ascend and do not overlap.
    init(windows: [Range<Int>], meter: @escaping () -> ServerMeter) {
        (self.windows, self.meter) = (windows, meter)
    }

    func perform(_ writers: Writers, inFlight: Int, report: Report) throws {
        defer { progress.end() }
        progress.note("waiting for the new node to come to rest")
        ServerMeter.waitUntilQuiet(meter)
        try writers.write(inFlight: inFlight) { load in
            for window in windows {
                let middle = window.lowerBound + window.count / 2
                report.add("\(middle.grouped) messages", "magpie", try measure(window, load))
            }
        }
    }

    private func measure(_ range: Range<Int>, _ load: LoadGenerator) throws -> [Figure] {
        try wait(for: range.lowerBound, load)
        let before = meter()
        let (window, seconds) = try load.measure { try wait(for: range.upperBound, load) }
        let usage = ServerUsage(from: before, to: meter(), seconds: seconds)
        return [Figure("rate", "messages/s", Double(window.acknowledged) / seconds)]
            + usage.figures(per: "message", count: window.acknowledged) + window.latencies.figures
            + [Figure("errors", count: window.errors)]
    }

    private func wait(for count: Int, _ load: LoadGenerator) throws {
        let total = windows.last?.upperBound ?? count
        while case let sent = try load.sent(), sent < count {
            while stepsShown <= sent * Self.steps / total {
                progress.step("\(sent.grouped) messages")
                stepsShown += 1
            }
            Pause.milliseconds(20)
            guard try Pause.until(Self.silenceSecondsMax, { try load.sent() > sent }) else {
                throw EngineError(
                    "magpie stopped answering after \(sent) messages; if the disk is full, name "
                        + "another with --directory")
            }
        }
    }
}
