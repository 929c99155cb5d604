/// A figure's median over the runs, with the least and the most.
struct Spread: Codable, Sendable {
    let median: Double
    let min: Double
    let max: Double

    /// - Precondition: there is a value.
    init(_ values: [Double]) {
        precondition(!values.isEmpty, "a spread has values")
        median = values.median
        min = values.min() ?? 0
        max = values.max() ?? 0
    }
}

/// A line of the results: one engine at one number of messages under way.
struct LoadResult: Encodable, Sendable {
    let workload = "replicated-append"
    let engine: ReplicationEngine
    let inFlight: Int
    let durability: String
    let runs: Int
    let seconds: Double
    /// Messages of 300 B a second, acknowledged.
    let acknowledgedPerSecond: Spread
    let p50Us: Spread
    let p99Us: Spread
    let p999Us: Spread
    /// Processor seconds of the three servers for 1,000 acknowledged messages.
    let serverCPUSecondsPerThousand: Spread
    /// The same of the load generator.
    let clientCPUSecondsPerThousand: Spread
    /// Processors that everybody else on the machine kept busy meanwhile, the kernel included: well
    /// above zero, somebody disturbed.
    let processorsOfOthers: Spread
    /// Bytes that the device took for each message; the whole machine's.
    let deviceBytesPerMessage: Spread
    /// Flushes of the device for each message; the whole machine's.
    let deviceFlushesPerMessage: Spread
    /// Memory of the three servers at the end.
    let residentBytes: Spread
    /// The longest time from an acknowledgement until a search found the message, in any run.
    let findableSeconds: Double?
    /// Refusals and broken connections, all runs.
    let errors: Int
    let error: String?

    /// - Precondition: there is a run, and all are of one engine and number.
    init(_ runs: [LoadMeasurement]) {
        precondition(!runs.isEmpty, "a result has a run")
        engine = runs[0].engine
        inFlight = runs[0].inFlight
        durability = runs[0].engine.durability
        self.runs = runs.count
        seconds = runs[0].seconds
        acknowledgedPerSecond = Spread(runs.map(\.rate))
        p50Us = Spread(runs.map(\.p50Us))
        p99Us = Spread(runs.map(\.p99Us))
        p999Us = Spread(runs.map(\.p999Us))
        serverCPUSecondsPerThousand = Spread(runs.map { $0.cost($0.cpuSeconds, per: 1_000) })
        clientCPUSecondsPerThousand = Spread(
            runs.map { $0.cost($0.clientCPUSeconds, per: 1_000) })
        processorsOfOthers = Spread(runs.map { $0.otherCPUSeconds / max(0.001, $0.seconds) })
        deviceBytesPerMessage = Spread(runs.map { $0.cost(Double($0.deviceBytes)) })
        deviceFlushesPerMessage = Spread(runs.map { $0.cost(Double($0.deviceFlushes)) })
        residentBytes = Spread(runs.map { Double($0.residentBytes) })
        findableSeconds = runs.compactMap(\.findableSeconds).max()
        errors = runs.reduce(0) { $0 + $1.errors }
        error = runs.first { $0.errors > 0 }?.reason
    }
}

/// A line of the results: one engine whose leader was killed.
struct KillResult: Encodable, Sendable {
    let workload = "kill-leader"
    let engine: ReplicationEngine
    let inFlight = ReplicationRun.killInFlight
    let runs: Int
    /// Seconds without an acknowledgement: the slot that waited longest.
    let longestWaitSeconds: Spread
    /// Seconds in which nobody got one.
    let nobodyServedSeconds: Spread
    /// All runs'.
    let messages: Int
    let unanswered: Int
    let lost: Int
    let repeated: Int?
    let check: String

    /// - Precondition: there is a run, and all are of one engine.
    init(_ runs: [KillMeasurement]) {
        precondition(!runs.isEmpty, "a result has a run")
        engine = runs[0].engine
        self.runs = runs.count
        longestWaitSeconds = Spread(runs.map(\.slotGap))
        nobodyServedSeconds = Spread(runs.map(\.allGap))
        messages = runs.reduce(0) { $0 + $1.sent }
        unanswered = runs.reduce(0) { $0 + $1.unanswered }
        lost = runs.reduce(0) { $0 + $1.verdict.lost }
        let counts = runs.compactMap(\.verdict.repeated)
        repeated = counts.isEmpty ? nil : counts.reduce(0, +)
        check = runs[0].verdict.method
    }
}

/// The first line of the results: where and with what.
struct ReplicationSetup: Codable, Sendable {
    var workload = "setup"
    var versions: [String: String] = [:]
    var settings: [String: String] = [:]
    var cpu = Meter.processor
    var kernel = Meter.kernel
    /// Of the last minute, before and after the run.
    var loadAverageBefore = ServerMeter.loadAverage
    var loadAverageAfter = 0.0
    /// Of one process alone, and of each of three at once.
    var syncsPerSecondAlone: [Double] = []
    var syncsPerSecondOfThree: [Double] = []
    var bodyBytes = Bodies.bytes
    var repetitions: Int
    var seconds: Double
    var warmUpSeconds: Double
}

/// All results, as JSON lines or as tables.
struct ReplicationReport: Sendable {
    let setup: ReplicationSetup
    let loads: [LoadResult]
    let kills: [KillResult]

    /// Levels and engines keep the order in which they were first measured.
    init(setup: ReplicationSetup, loads: [LoadMeasurement], kills: [KillMeasurement]) {
        self.setup = setup
        self.loads = loads.map(\.inFlight).distinct.flatMap { inFlight in
            let level = loads.filter { $0.inFlight == inFlight }
            return level.map(\.engine).distinct.map { engine in
                LoadResult(level.filter { $0.engine == engine })
            }
        }
        self.kills = kills.map(\.engine).distinct.map { engine in
            KillResult(kills.filter { $0.engine == engine })
        }
    }

    /// An object per line.
    func jsonLines() throws -> [String] {
        try [JSONLine.of(setup)] + loads.map(JSONLine.of) + kills.map(JSONLine.of)
    }
}
