/// What one window of messages measured.
struct GrowthResult: Encodable {
    let workload = "growth"
    /// So many were stored in the middle of the window.
    let messages: Int
    let seconds: Double
    let rate: Double
    let cpuMsPerThousand: Double
    let p50Ms: Double
    let p99Ms: Double
    let deviceBytesPerMessage: Double
    let residentBytes: UInt64
    let errors: Int
    let otherCores: Double
}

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

    func perform(_ writers: Writers, inFlight: Int) throws -> [GrowthResult] {
        defer { progress.end() }
        progress.note("waiting for the new node to come to rest")
        ServerMeter.waitUntilQuiet(meter)
        return try writers.write(inFlight: inFlight) { load in
            try windows.map { try measure($0, load) }
        }
    }

    private func measure(_ range: Range<Int>, _ load: Writers.Load) throws -> GrowthResult {
        try wait(for: range.lowerBound, load)
        let before = meter()
        let (window, seconds) = try load.window { try wait(for: range.upperBound, load) }
        let (after, count) = (meter(), Double(window.acknowledged))
        return GrowthResult(
            messages: range.lowerBound + range.count / 2, seconds: seconds, rate: count / seconds,
            cpuMsPerThousand: (after.cpuSeconds - before.cpuSeconds) * 1e6 / count,
            p50Ms: window.latencies.microseconds(at: 50) / 1_000,
            p99Ms: window.latencies.microseconds(at: 99) / 1_000,
            deviceBytesPerMessage: Double(after.device.bytes - before.device.bytes) / count,
            residentBytes: after.residentBytes, errors: window.errors,
            otherCores: max(0, after.othersCPUSeconds - before.othersCPUSeconds) / seconds)
    }

    private func wait(for count: Int, _ load: Writers.Load) throws {
        let total = windows.last?.upperBound ?? count
        while case let sent = try load.sent(), sent < count {
            while stepsShown <= sent * Self.steps / total {
                progress.step("\(ResultTable.number(Double(sent))) messages")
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
