/// How an engine's hits compare with the scan's.
struct SearchCheck: Sendable {
    let state: IndexState
    /// Queries whose hits were compared, and those that had others.
    var queries = 0
    var wrong = 0
    /// Of these, by relevance.
    var ranked = 0
    var wrongRanked = 0
    /// Words of the first that were wrong.
    var examples: [String] = []
}

extension Report {
    /// The least that a net time is taken for: below it clocks say nothing.
    private static let leastUs: Double = 0.2

    /// Adds one round of a search driver. Each state of the index is a workload, and so is each
    /// class of queries in a state, with an order and a filter.
    func add(
        _ engine: SearchEngineKind, _ records: [DriverRecord], _ set: QuerySet,
        checks: [SearchCheck]
    ) {
        for record in records {
            if let version = record.version {
                describe(engine.rawValue, version: version, settings: record.settings ?? "")
            }
            if let reason = record.reason { note("Skipped: \(reason).") }
        }
        for state in IndexState.allCases {
            let own = records.filter { $0.state == state }
            var figures = own.compactMap(\.figure)
            for check in checks where check.state == state {
                figures.append(Figure("hits compared", count: check.queries + check.ranked))
                figures.append(Figure("wrong hits", count: check.wrong + check.wrongRanked))
                for example in check.examples { note("Wrong hits of \(engine): \(example).") }
            }
            add(state.rawValue, engine.rawValue, figures)
            for order in HitOrder.allCases { addTimes(engine, state, order, own, set) }
        }
    }

    /// Percentiles are over the queries, of each the least of its passes; beside a writer, they are
    /// over all searches. A peer's are net, without what a call costs that finds nothing.
    private func addTimes(
        _ engine: SearchEngineKind, _ state: IndexState, _ order: HitOrder,
        _ records: [DriverRecord], _ set: QuerySet
    ) {
        let call = records.last {
            $0.kind == .call && ($0.order == .relevance10) == (order == .relevance10)
        }
        var times: [FilterKind: [SearchClass: [Double]]] = [:]
        for record in records where [.time, .load].contains(record.kind) && record.order == order {
            guard let id = record.id, set.queries.indices.contains(id) else { continue }
            let query = set.queries[id]
            times[query.filterKind, default: [:]][query.class, default: []] +=
                record.samples ?? [record.us].compactMap(\.self)
        }
        for filter in FilterKind.allCases {
            for kind in SearchClass.allCases {
                guard let sorted = times[filter]?[kind]?.sorted(), !sorted.isEmpty else { continue }
                // Of a query that has no hits, all is the cost of the call.
                let isNet = engine != .magpie && kind != .noHit
                func time(_ metric: String, _ share: Double) -> Figure {
                    let us = sorted.percentile(share)
                    let net = isNet ? max(us - (call?.us ?? 0), Self.leastUs) : max(us, 0.01)
                    return Figure(metric, "µs", net)
                }
                add(
                    "\(state.rawValue), \(order.rawValue), \(filter.rawValue), \(kind.rawValue)",
                    engine.rawValue,
                    [time("p50", 0.5), time("p99", 0.99)]
                        + (state == .writing ? [time("longest", 1)] : []))
            }
        }
    }
}

extension DriverRecord {
    fileprivate var figure: Figure? {
        switch kind {
        case .figure: Figure(named: name ?? "", value)
        case .component: Figure("bytes of \(name ?? "")", "", value)
        case .call: Figure("µs of a call that finds nothing, \(order?.rawValue ?? "")", "", us)
        default: nil
        }
    }
}
