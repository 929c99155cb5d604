import Foundation

/// The results of a search run as tables.
struct SearchTable {
    let results: SearchResults
    /// What was measured where, a line each.
    let setting: [String]

    /// The text form: overviews, goals, and queries without a filter class by class.
    var lines: [String] { sections(of: [.none]).flatMap(\.lines) + setting }

    /// The overviews, then the classes of queries with these filters.
    func sections(of filters: [FilterKind]) -> [ResultTable.Section] {
        let goals = ResultTable.goals(results.goals)
        let components = table("Bytes of the parts of the index", results.components, notes: [])
        let latencies = results.groups.filter { filters.contains($0.filter) }.map(latency)
        return ([goals, overview, spread, figures, components, checks] + latencies)
            .filter { $0.rows.count > 1 }
    }

    /// Ratios of groups of classes.
    private var overview: ResultTable.Section {
        var rows = [["state, order, filter", "classes"]]
        rows[0] += results.peers.map { "\($0.rawValue) / magpie" } + ["classes lost to the best"]
        for group in results.groups {
            let own = results.cells(of: group)
            let means = results.peers.map { peer in
                results.mean(group, to: peer).map { ResultTable.ratio($0) } ?? missing(peer)
            }
            let lost = own.count { (results.ratioToBest($0, \.netP50Us) ?? .infinity) < 1 }
            rows.append([group.words, "\(own.count)"] + means + ["\(lost)"])
        }
        return .init(
            title: "Times of the peers over Magpie's: geometric means of the classes' net p50",
            rows: rows, notes: ["Above 1 Magpie is faster. Net: see the tables of the classes."])
    }

    private var spread: ResultTable.Section {
        let rows = results.groups.map { group in
            [group.words]
                + results.peers.map { peer in
                    results.spreads.first {
                        $0.peer == peer && $0.state == group.state && $0.order == group.order
                            && $0.filter == group.filter
                    }.map { String(format: "%.2f .. %.2f .. %.2f", $0.least, $0.median, $0.most) }
                        ?? missing(peer)
                }
        }
        let head = ["state, order, filter"] + results.peers.map { "\($0.rawValue) / magpie" }
        return .init(
            title: "The same over \(results.spreads.map(\.runs).max() ?? 0) runs: "
                + "least .. median .. most",
            rows: results.spreads.isEmpty ? [head] : [head] + rows)
    }

    /// What stands where an engine has no figure.
    private func missing(_ engine: SearchEngineKind) -> String {
        results.stopped.contains(engine) ? "stopped" : ResultTable.noValue
    }

    private var figures: ResultTable.Section {
        table(
            "Figures of the index", results.figures,
            notes: [
                "Memory: what the process grew by while it built the index, at most. One thread.",
                "Writing: documents come at a fixed rate while one thread searches; findable",
                "counts from when a document was due.",
            ])
    }

    private func table(
        _ title: String, _ figures: [SearchFigure], notes: [String]
    ) -> ResultTable.Section {
        var rows = [["state, figure"] + results.engines.map(\.rawValue)]
        for state in IndexState.allCases {
            for name in figures.filter({ $0.state == state }).map(\.name).distinct {
                let cells = results.engines.map { engine in
                    figures.first {
                        $0.engine == engine && $0.name == name && $0.state == state
                    }.map { ResultTable.figure($0.value, digits: 2) } ?? missing(engine)
                }
                rows.append(["\(state.rawValue), \(name)"] + cells)
            }
        }
        return .init(title: title, rows: rows, notes: notes)
    }

    private var checks: ResultTable.Section {
        let rows = results.checks.map { check in
            [
                "\(check.engine.rawValue), \(check.state.rawValue)", "\(check.queries)",
                "\(check.wrong)", "\(check.ranked)", "\(check.wrongRanked)",
                check.examples.joined(separator: "; "),
            ]
        }
        return .init(
            title: "Hits against a brute-force scan",
            rows: [["engine, state", "queries", "differ", "ranked", "differ", "examples"]] + rows,
            notes: [
                "Compared: how many hits and which are the newest 1,000, of Magpie's 10,000; of an",
                "engine that was stopped, those that it gave.",
                "Ranked: the scores of the ten best against BM25 reckoned from the texts.",
            ])
    }

    private func latency(_ group: SearchResults.Group) -> ResultTable.Section {
        let own = results.cells(of: group)
        var rows = [["class"] + results.engines.map(\.rawValue)]
        rows[0] += ["tantivy / magpie p50", "p99", "best / magpie p50", "goal"]
        for cell in own {
            let cells = results.engines.map { engine -> String in
                guard let result = results.result(cell, engine) else { return missing(engine) }
                return Self.us(result.p50Us) + " / " + Self.us(result.p99Us)
            }
            let middle = results.ratio(cell, to: .tantivy, \.netP50Us)
            let high = results.ratio(cell, to: .tantivy, \.netP99Us)
            let verdict = results.lead(cell).map {
                String(format: "%.0f ", group.goal) + ($0 >= group.goal ? "reached" : "missed")
            }
            let best = results.ratioToBest(cell, \.netP50Us)
            let ratios = [middle, high, best].map { ResultTable.ratio($0) }
            rows.append([cell.class.rawValue] + cells + ratios + [verdict ?? ResultTable.noValue])
        }
        let calls = results.engines.compactMap { engine in
            own.first.flatMap { results.result($0, engine) }.map {
                "\(engine.rawValue) \(Self.us($0.callUs))"
            }
        }
        return .init(
            title: "us p50 / p99: \(group.words)",
            rows: rows,
            notes: [
                "Ratios are net: without a peer's call that finds nothing "
                    + "(\(calls.joined(separator: ", ")) us), but for no-hit; Magpie's own is not "
                    + "subtracted."
            ])
    }

    private static func us(_ value: Double) -> String { ResultTable.figure(value, digits: 1) }
}
