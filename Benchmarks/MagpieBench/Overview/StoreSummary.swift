import Foundation

/// One store's part of the overview. The choice of rows is fixed, whoever wins them.
struct StoreSummary {
    /// The raw value is the name of the store's benchmark.
    enum Store: String, CaseIterable {
        case messages = "storage"
        case search, presence, blobs

        var title: String { "\(self)".capitalized }

        var note: String {
            switch self {
            case .messages: "Every workload of the storage benchmark, against its best peer."
            case .search:
                "An index of one segment. A latency is the geometric mean of the p50 of all "
                    + "classes of queries; its name gives the order and the filter."
            case .presence:
                "Magpie is called in process and the peer in pipelines, so processor time is "
                    + "compared. The lag is that of expiry when a tenth fall due in one second."
            case .blobs: "Downloads from the page cache, and uploads that are synced."
            }
        }
    }

    let store: Store
    private(set) var rows: [Comparison] = []
    /// Versions, settings, the machine, and peers that were missing.
    private(set) var setting: [String]

    init(_ store: Store, _ saved: SavedResults) throws {
        self.store = store
        setting = try saved.all(SettingLine.self, with: "lines").flatMap(\.lines)
        switch store {
        case .messages: try readMessages(saved)
        case .search: try readSearch(saved)
        case .presence:
            rows = PresenceReport(results: try saved.all(PresenceResult.self, with: "measure"))
                .comparisons([.memory, .refresh, .lookUp, .lagTail])
        case .blobs: try readBlobs(saved)
        }
    }

    private mutating func readMessages(_ saved: SavedResults) throws {
        let results = try saved.all(BenchResult.self, with: "engine")
        for own in results where own.engine == "magpie" {
            let figures = results.filter { $0.workload == own.workload }.map {
                ($0.engine, $0.value)
            }
            add(own.workload, own.unit, isLowerBetter: own.isLowerBetter, figures)
        }
        guard let first = results.first else { return }
        setting += EngineKind.allCases.map { kind in
            results.first { $0.engine == kind.rawValue }
                .map { "\($0.engine): \($0.versions["engine"] ?? ""); \($0.settings)." }
                ?? "Missing: \(kind.rawValue). Tools/bench installs it."
        }
        setting.append("Scale: \(first.scale). Runs: \(first.runs). \(first.cpu).")
    }

    private mutating func readSearch(_ saved: SavedResults) throws {
        let figures = try saved.all(SearchFigure.self, with: "value").filter { $0.state == .one }
        func values(_ name: String) -> [(String, Double)] {
            figures.filter { $0.name == name }.map { ($0.engine.rawValue, $0.value) }
        }
        add("indexing", "messages/s", isLowerBetter: false, values("bulk messages/s"))
        add("size", "B/message", isLowerBetter: true, values("bytes/message"))
        let results = try saved.all(SearchResult.self, with: "netP50Us").filter { $0.state == .one }
        for order in [HitOrder.newest10, .relevance10] {
            for filter in [FilterKind.none, .members500, .sender] {
                let means = Self.means(results.filter { $0.order == order && $0.filter == filter })
                add("\(order.rawValue), \(filter.rawValue)", "us", isLowerBetter: true, means)
            }
        }
    }

    /// Each engine's geometric mean over the classes that all engines have answered.
    private static func means(_ results: [SearchResult]) -> [(String, Double)] {
        let engines = results.map(\.engine).distinct
        let shared = results.filter { one in
            results.count { $0.class == one.class } == engines.count
        }
        return shared.map(\.engine).distinct.map { engine in
            let logs = shared.filter { $0.engine == engine }.map { log(max($0.netP50Us, 0.01)) }
            return (engine.rawValue, exp(logs.reduce(0, +) / Double(logs.count)))
        }
    }

    private mutating func readBlobs(_ saved: SavedResults) throws {
        let results = try saved.all(BlobResult.self, with: "rate")
        for own in results where own.engine == .magpie {
            let same = results.filter(own.isComparable)
            let size = ResultTable.number(Double(own.fileBytes >> 10))
            let name = "\(own.workload), \(size) KB\(own.hasTLS ? ", TLS" : "")"
            add(name, "files/s", isLowerBetter: false, same.map { ($0.engine.rawValue, $0.rate) })
        }
        for setup in try saved.all(BlobSetup.self, with: "engines") {
            setting += setup.engines.map { "\($0.name): \($0.version)." }
            setting += setup.missing.map { "Missing: \($0.name); \($0.advice)." }
            setting.append("At once: \(setup.connections). Runs: \(setup.rounds). \(setup.cpu).")
        }
    }

    private mutating func add(
        _ name: String, _ unit: String, isLowerBetter: Bool, _ values: [(String, Double)]
    ) {
        let figures = values.map { Comparison.Figure(engine: $0, value: $1) }
        guard let own = figures.first(where: { $0.engine == "magpie" }) else { return }
        // A peer has 0 where it did not finish.
        let peers = figures.filter { $0.engine != own.engine && $0.value > 0 }
        rows.append(
            Comparison(name: name, unit: unit, isLowerBetter: isLowerBetter, own: own, peers: peers)
        )
    }
}
