import Histogram

/// What one workload came to on one engine in one run.
struct Measurement: Sendable {
    let workload: Workload
    let engine: String
    let operations: Int
    /// Wall seconds of the operations, without settling.
    let seconds: Double
    let latency: LatencySummary
    /// Seconds of processor, for writes until the store has settled.
    let cpuSeconds: Double
    let peakRssBytes = Meter.peakResidentBytes()
    /// Bytes given to write calls until the store has settled, for each byte handed over.
    var writeAmplification: Double?
    /// The same when a replicated log under the store holds its rows too, which of Magpie's is
    /// the log: the bytes of the others' own logs are counted twice.
    var loggedAmplification: Double?
    /// As `writeAmplification` with the bytes that the device took, from the whole machine.
    var deviceAmplification: Double?
    /// Bytes of files after settling, for each byte that is live.
    var spaceAmplification: Double?
    /// The most bytes of files on the way, for each byte that is live at the end.
    var peakSpaceAmplification: Double?
    /// Blocks read from files for an operation, where the engine tells.
    var blockReadsPerOperation: Double?
    /// How writers waited, where there are some.
    var stalls: Stalls?
    /// Figures that only this row has, by names that contain their units.
    var details: [String: Double] = [:]

    /// - Parameter seconds: the wall time, if it is not that of `reading`.
    init(
        _ workload: Workload, _ engine: String, operations: Int, _ reading: Meter.Reading,
        _ latencies: Latencies = Latencies(), seconds: Double? = nil
    ) {
        self.workload = workload
        self.engine = engine
        self.operations = operations
        self.seconds = seconds ?? reading.seconds
        latency = latencies.summary
        cpuSeconds = reading.cpuSeconds
    }

    /// Notes the bytes written, once the store has settled.
    ///
    /// - Parameters:
    ///   - userBytes: keys and values handed over.
    ///   - logBytes: what they take in the log of a peer; Magpie has no second log.
    mutating func noteWritten(_ reading: Meter.Reading, userBytes: Int, logBytes: Int) {
        guard userBytes > 0 else { return }
        let logged = engine == EngineKind.magpie.rawValue ? 0 : Double(logBytes)
        writeAmplification = Double(reading.writtenBytes) / Double(userBytes)
        loggedAmplification = (Double(reading.writtenBytes) + logged) / Double(userBytes)
        deviceAmplification = Double(reading.deviceBytes) / Double(userBytes)
    }

    /// Notes the size of a settled store that holds `liveBytes` of keys and values.
    mutating func noteSpace(_ directory: String, liveBytes: Int, peakBytes: UInt64) {
        guard liveBytes > 0 else { return }
        let (diskBytes, live) = (Meter.diskBytes(directory), Double(liveBytes))
        spaceAmplification = Double(diskBytes) / live
        let tableBytes = Double(Meter.tableBytes(directory))
        details["bytes of tables per live byte"] = tableBytes / live
        details["MB of log and other files"] = (Double(diskBytes) - tableBytes) / 1e6
        peakSpaceAmplification = Double(max(peakBytes, diskBytes)) / live
    }

    /// Operations a second.
    var rate: Double { seconds > 0 ? Double(operations) / seconds : 0 }

    /// What the row compares.
    var value: Double {
        switch workload.measure {
        case .rate: rate
        case .p99: latency.p99Us
        case .milliseconds: seconds * 1_000
        case .megabytes: rate / 1e6
        case .detail(let name): details[name] ?? 0
        }
    }
}

/// Latencies in microseconds.
struct LatencySummary: Equatable, Sendable {
    var p50Us: Double
    var p99Us: Double
    var p999Us: Double
    var maxUs: Double
}

/// How a row's writers waited.
struct Stalls: Equatable, Sendable {
    /// The longest gap of a writer.
    var longestMs: Double
    /// Gaps of more than 10 ms, of all writers.
    var gapsOver10Ms: Double
    /// Seconds spent in those.
    var seconds: Double
}

/// Latencies of operations: two digits, up to a minute.
struct Latencies: Sendable {
    private var histogram = Histogram<UInt64>(
        highestTrackableValue: 60_000_000_000, numberOfSignificantValueDigits: .two)
    private var longest: UInt64 = 0
    private var gaps = 0
    private var gapNanoseconds: UInt64 = 0

    /// Notes nanoseconds.
    @inline(__always)
    mutating func record(_ nanoseconds: UInt64) {
        _ = histogram.record(nanoseconds)
        if nanoseconds > longest { longest = nanoseconds }
        if nanoseconds > 10_000_000 {
            gaps += 1
            gapNanoseconds &+= nanoseconds
        }
    }

    /// Records the time since `last` and advances it, with one reading of the clock.
    @inline(__always)
    mutating func recordLap(since last: inout UInt64) {
        let now = Meter.now()
        record(now &- last)
        last = now
    }

    /// Takes another thread's in.
    mutating func add(_ other: Latencies) {
        histogram.add(other.histogram)
        longest = max(longest, other.longest)
        gaps += other.gaps
        gapNanoseconds &+= other.gapNanoseconds
    }

    /// Microseconds at a percentile.
    func microseconds(at percentile: Double) -> Double {
        Double(histogram.valueAtPercentile(percentile)) / 1_000
    }

    /// The usual percentiles. The highest of a bucket is never more than the longest recorded.
    var summary: LatencySummary {
        let most = Double(longest) / 1_000
        return LatencySummary(
            p50Us: min(microseconds(at: 50), most), p99Us: min(microseconds(at: 99), most),
            p999Us: min(microseconds(at: 99.9), most), maxUs: most)
    }

    /// The usual percentiles in milliseconds.
    var figures: [Figure] {
        [("p50", 50.0), ("p99", 99), ("p99.9", 99.9)].map { name, percentile in
            Figure(name, "ms", min(microseconds(at: percentile), Double(longest) / 1_000) / 1_000)
        }
    }

    /// The same as waits of writers.
    var stalls: Stalls {
        Stalls(
            longestMs: Double(longest) / 1e6, gapsOver10Ms: Double(gaps),
            seconds: Double(gapNanoseconds) / 1e9)
    }
}
