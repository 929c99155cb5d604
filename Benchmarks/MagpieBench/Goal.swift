/// What Magpie wants to reach in a row, and whether it did.
struct GoalResult: Codable, Equatable, Sendable {
    let workload: String
    /// In words, with the figure.
    let goal: String
    /// The figure that was reached; nil when something to compare with was not measured.
    let reached: String?
    let isReached: Bool?
}

/// The goals of the storage rows, judged by results of one run of the benchmark.
struct GoalResults {
    let results: [BenchResult]

    /// The rows that come from `db_bench`.
    static let plain: [Workload] = [
        .fillseq, .fillrandom, .overwrite, .readrandom, .readmissing, .readseq, .readreverse,
        .seekrandom,
    ]

    /// How many times better than the best peer a row shall be; nil: there is no goal.
    static func ratio(_ workload: Workload) -> Double? {
        switch workload {
        case .chatAppend8, .chatAppend64, .chatPageCold: 2
        case .chatAppend1: 1.2
        case .chatDedup: 1.5
        case .chatPage, .chatExpiry: 3
        case .readwhilewriting, .chatMixed: 2
        case .restart, .openTables: 1
        case _ where plain.contains(workload): 1.3
        default: nil
        }
    }

    /// All goals, in the order of the table; those over several rows last.
    var all: [GoalResult] {
        Workload.allCases.flatMap { of($0) } + overall
    }

    /// The goals of one row; none when Magpie was not measured at it.
    func of(_ workload: Workload) -> [GoalResult] {
        guard let own = result(workload, .magpie) else { return [] }
        var verdicts: [GoalResult] = []
        func add(_ goal: String, _ ratio: Double?, _ holds: (Double) -> Bool) {
            verdicts.append(
                GoalResult(
                    workload: workload.rawValue, goal: goal,
                    reached: ratio.map { Self.plain($0) + "x" }, isReached: ratio.map(holds)))
        }
        if let goal = Self.ratio(workload) {
            add(">= \(goal)x the best peer", advantage(workload)) { $0 >= goal }
        }
        switch workload {
        case .chatAppend8, .chatAppend64:
            let least = peers(workload).compactMap(\.writeAmplification).min()
            let toPeer = quotient(own.writeAmplification, least)
            add("<= 0.80x of the bytes that the thriftiest peer writes", toPeer) { $0 <= 0.8 }
            let logged = [EngineKind.rocksdb, .rocksdbTuned]
                .compactMap { result(workload, $0)?.loggedAmplification }.min()
            let toLog = quotient(own.writeAmplification, logged)
            add("<= 0.50x of the bytes of RocksDB under a separate synced log", toLog) { $0 <= 0.5 }
        case .chatAppend1:
            let disk = results.first { $0.workload == Workload.bareFdatasync.rawValue }?.value
            add(">= 0.9x of the bare fdatasync loop", quotient(own.value, disk)) { $0 >= 0.9 }
        case .chatExpirySpace:
            let share = own.details["share back unasked"] ?? 0
            verdicts.append(
                GoalResult(
                    workload: workload.rawValue,
                    goal: "space back within one compaction cycle, unasked",
                    reached: "\(Int(share * 100)) % of it", isReached: share >= 1))
        default: break
        }
        return verdicts
    }

    /// Goals that no single row has.
    private var overall: [GoalResult] {
        var verdicts: [GoalResult] = []
        let own = results.filter { $0.engine == EngineKind.magpie.rawValue }
        if let most = own.compactMap({ $0.details["bytes of tables per live byte"] }).max() {
            verdicts.append(
                GoalResult(
                    workload: "all write rows",
                    goal: "<= 1.15 bytes of tables per live byte at the end",
                    reached: "\(Self.plain(most)) at worst", isReached: most <= 1.15))
        }
        let cold = Set([Workload.chatPageCold, .chatMixedCold].map(\.rawValue))
        if let most = own.filter({ !cold.contains($0.workload) }).map(\.peakRssBytes).max() {
            let limit = Double(MemoryBudget.standard.bytes) * 1.15
            verdicts.append(
                GoalResult(
                    workload: "all rows but the cold ones",
                    goal: "<= \(Int(limit) >> 20) MiB resident: the budget and 15 %",
                    reached: "\(most >> 20) MiB at worst", isReached: Double(most) <= limit))
        }
        return verdicts
    }

    // MARK: Comparing

    /// How many times better than the best of its peers Magpie is; nil when one side is missing.
    func advantage(_ workload: Workload) -> Double? {
        advantage(workload, isLowerBetter: workload.measure.isLowerBetter, \.value)
    }

    /// The same of any figure.
    func advantage(
        _ workload: Workload, isLowerBetter: Bool, _ figure: (BenchResult) -> Double
    ) -> Double? {
        guard let own = result(workload, .magpie).map(figure) else { return nil }
        let others = peers(workload).map(figure)
        return isLowerBetter ? quotient(others.min(), own) : quotient(own, others.max())
    }

    private func peers(_ workload: Workload) -> [BenchResult] {
        EngineKind.allCases.filter { $0 != .magpie }.compactMap { result(workload, $0) }
    }

    private func result(_ workload: Workload, _ engine: EngineKind) -> BenchResult? {
        results.first { $0.workload == workload.rawValue && $0.engine == engine.rawValue }
    }

    private func quotient(_ left: Double?, _ right: Double?) -> Double? {
        guard let left, let right, right > 0 else { return nil }
        return left / right
    }

    private static func plain(_ figure: Double) -> String {
        "\((figure * 100).rounded() / 100)"
    }
}
