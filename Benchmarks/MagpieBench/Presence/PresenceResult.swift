/// What `magpie-bench presence` measures.
enum PresenceMeasure: String, CaseIterable, Codable {
    case memory, connect, refresh
    case lookUp = "look-up"
    case expiry
    case lagMedian = "lag p50"
    case lagTail = "lag p99.9"
    case toldInTime = "told within 2 s"
    case longestSlice = "longest slice"

    var unit: String {
        switch self {
        case .memory: "B/user"
        case .connect, .refresh, .lookUp, .expiry: "CPU ns"
        case .lagMedian, .lagTail, .longestSlice: "ms"
        case .toldInTime: "%"
        }
    }

    /// How many times better than the peer Magpie aims to be.
    var goal: Double? {
        switch self {
        case .memory: 4 / 3
        case .refresh, .lookUp: 5
        case .lagTail: 1
        default: nil
        }
    }

    /// The most that Magpie aims to need, whatever the peer does.
    var limit: Double? { [.memory: 60, .lagTail: 1_100][self] }
}

/// The median and the spread of one measure of one engine.
struct PresenceResult: Codable {
    let measure: PresenceMeasure
    let engine: String
    let users: Int
    let unit: String
    let value: Double
    let valueMin: Double
    let valueMax: Double
    /// True when the benchmark stopped waiting at `value`, so that the true lag is longer.
    let isLowerBound: Bool
    let runs: Int

    init(_ measure: PresenceMeasure, of engine: String, in run: PresenceRun, _ values: [Double]) {
        let known = values.map { $0.isFinite ? $0 : Double(run.patienceMs) }
        self.measure = measure
        self.engine = engine
        users = run.users
        unit = measure.unit
        value = BenchResult.median(known)
        valueMin = known.min() ?? 0
        valueMax = known.max() ?? 0
        isLowerBound = !values.median.isFinite
        runs = values.count
    }
}
