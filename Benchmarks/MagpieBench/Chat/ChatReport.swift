/// All results of `magpie-bench chat`.
struct ChatReport: Sendable {
    var setup: ChatSetup
    var deliveries: [DeliveryResult] = []
    var idle: [IdleResult] = []

    /// An object per line.
    func jsonLines() throws -> [String] {
        try [JSONLine.of(setup)] + deliveries.map(JSONLine.of) + idle.map(JSONLine.of)
    }
}

/// The first line of the results: where and with what.
struct ChatSetup: Encodable, Sendable {
    struct Entry: Encodable, Sendable {
        let name: ChatEngineKind
        let version: String
        let durability: String
    }

    let workload = "setup"
    let engines: [Entry]
    let cpu = Meter.processor
    let kernel = Meter.kernel
    let fileSystem: String
    let loadAverageBefore = ServerMeter.loadAverage
    /// Of a process that does nothing else.
    var syncsPerSecond = 0.0
    let bodyBytes = Bodies.bytes
    let seconds: Double
    /// One-to-one messages a second, ascending.
    let rates: [Int]
}

/// What a server's processes and the machine used during a run of messages.
struct ServerUsage: Encodable, Sendable {
    let cpuSeconds: Double
    let clientCPUSeconds: Double
    /// Processors that everything else kept busy, the kernel's threads included.
    let processorsOfOthers: Double
    /// The whole machine's.
    let deviceFlushes: UInt64
    /// At the end.
    let residentBytes: UInt64

    init(from before: ServerMeter, to after: ServerMeter, seconds: Double) {
        cpuSeconds = after.cpuSeconds - before.cpuSeconds
        clientCPUSeconds = after.clientCPUSeconds - before.clientCPUSeconds
        processorsOfOthers = max(0, after.othersCPUSeconds - before.othersCPUSeconds) / seconds
        deviceFlushes = after.device.flushes &- before.device.flushes
        residentBytes = after.residentBytes
    }
}

/// One engine at one rate of messages.
struct DeliveryResult: Encodable, Sendable {
    let workload: Scene.Kind
    let engine: ChatEngineKind
    let people: Int
    let rate: Int
    let messages: Int
    let deliveries: Int
    let deliveredRate: Double
    let isSustained: Bool
    /// Of all deliveries, and of each message's last one. Absent if the rate is not sustained: they
    /// would then only say how long the run was.
    let latency: LatencySummary?
    let latencyOfLast: LatencySummary?
    /// How late the load generator sent. The latencies include it.
    let sendLateness: LatencySummary
    let usage: ServerUsage
    let cpuMsPerThousandDeliveries: Double
    let refused: Int
    let lost: Int
    let repeated: Int
    let missingInArchive: Int
    let repeatedInArchive: Int
    let error: String?

    init(
        _ engine: ChatEngineKind, _ outcome: Audience.Outcome, _ usage: ServerUsage,
        archived: [UInt8]
    ) {
        let tally = outcome.tally
        workload = tally.scene.kind
        self.engine = engine
        people = tally.scene.people
        rate = tally.rate
        messages = tally.numbers.count
        deliveries = tally.deliveries
        deliveredRate = tally.deliveredRate
        isSustained = tally.isSustained
        latency = isSustained ? tally.latencies.summary : nil
        latencyOfLast = isSustained ? tally.completions.summary : nil
        sendLateness = outcome.lateness.summary
        self.usage = usage
        cpuMsPerThousandDeliveries = usage.cpuSeconds * 1e6 / Double(max(1, deliveries))
        refused = tally.refused.count
        lost = tally.lost
        repeated = tally.repeated
        (missingInArchive, repeatedInArchive) = tally.compare(archived: archived)
        error = outcome.error
    }
}

/// One engine with connections that do nothing.
struct IdleResult: Encodable, Sendable {
    let workload = Scene.Kind.idle
    let engine: ChatEngineKind
    let connections: Int
    let accounts: Int
    /// With all accounts and no connection.
    let residentBytesBefore: UInt64
    let residentBytes: UInt64

    var bytesPerConnection: Double {
        (Double(residentBytes) - Double(residentBytesBefore)) / Double(connections)
    }
}
