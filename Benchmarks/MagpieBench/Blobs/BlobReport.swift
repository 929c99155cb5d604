/// All results of `magpie-bench blobs`.
struct BlobReport: Sendable {
    var setup: BlobSetup
    var results: [BlobResult] = []

    /// An object per line: the setup, then the results.
    func jsonLines() throws -> [String] { try [JSONLine.of(setup)] + results.map(JSONLine.of) }
}

/// The first line of the results: where and with what.
struct BlobSetup: Codable, Sendable {
    struct Entry: Codable, Sendable {
        let name: BlobEngine
        let version: String
    }

    /// A peer that was not measured.
    struct Missing: Codable, Sendable {
        let name: BlobEngine
        /// How to get it.
        let advice: String
    }

    var workload = "setup"
    var engines: [Entry] = []
    var missing: [Missing] = []
    var cpu = Meter.processor
    var kernel = Meter.kernel
    let fileSystem: String
    var loadAverageBefore = ServerMeter.loadAverage
    let connections: Int
    let rounds: Int
}

enum BlobWorkload: String, Codable, CaseIterable, Sendable {
    case download, upload

    /// The engine that Magpie is compared with.
    var peer: BlobEngine { self == .download ? .nginx : .seaweedfs }
}

/// What one round of transfers did and used.
struct BlobRound: Sendable {
    let files: Int
    let seconds: Double
    let usage: ServerUsage
}

/// One engine in one workload with files of one size. Single figures are medians of the rounds.
struct BlobResult: Codable, Sendable {
    let workload: BlobWorkload
    let engine: BlobEngine
    let fileBytes: Int
    /// Results that were saved by versions without TLS lack it.
    private let tls: Bool?
    /// Files a second.
    let rate: Double
    /// The rate of each round.
    let rates: [Double]
    /// The processor time of the server's processes, and of the load generator.
    let cpuUsPerFile: Double
    let clientCPUUsPerFile: Double
    /// Flushes of the disk's cache, by the whole machine.
    let flushesPerFile: Double

    var hasTLS: Bool { tls == true }

    /// Whether both are of the same transfers, on whichever engine.
    func isComparable(with other: BlobResult) -> Bool {
        workload == other.workload && fileBytes == other.fileBytes && hasTLS == other.hasTLS
    }

    init(
        _ workload: BlobWorkload, _ engine: BlobEngine, fileBytes: Int, hasTLS: Bool,
        rounds: [BlobRound]
    ) {
        func perFile(_ figure: (ServerUsage) -> Double) -> Double {
            rounds.map { figure($0.usage) / Double($0.files) }.median
        }
        self.workload = workload
        self.engine = engine
        self.fileBytes = fileBytes
        tls = hasTLS
        rates = rounds.map { Double($0.files) / $0.seconds }
        rate = rates.median
        cpuUsPerFile = perFile { $0.cpuSeconds * 1e6 }
        clientCPUUsPerFile = perFile { $0.clientCPUSeconds * 1e6 }
        flushesPerFile = perFile { Double($0.deviceFlushes) }
    }
}
