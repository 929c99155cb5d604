/// The results of `magpie-bench presence` as tables and goals.
struct PresenceReport {
    let results: [PresenceResult]

    private var own: [PresenceResult] { results.filter { $0.engine == "magpie" } }

    /// Magpie beside the peer, for some measures.
    func comparisons(_ measures: [PresenceMeasure] = PresenceMeasure.allCases) -> [Comparison] {
        own.filter { measures.contains($0.measure) }.map(comparison)
    }

    var goals: [GoalResult] {
        own.flatMap { result in
            let row = comparison(result)
            let limit = result.measure.limit.map {
                GoalResult(
                    workload: row.name, goal: "<= \(ResultTable.number($0)) \(row.unit)",
                    reached: row.own.text, isReached: result.value <= $0)
            }
            let lead = row.goal.map { goal in
                GoalResult(
                    workload: row.name, goal: ">= \(ResultTable.ratio(goal))x the peer",
                    reached: row.ratioText, isReached: row.ratio.map { $0 >= goal })
            }
            return [limit, lead].compactMap(\.self)
        }
    }

    var sections: [ResultTable.Section] {
        let medians = ResultTable.Section(
            title: "Medians", rows: [Comparison.head] + comparisons().map(\.cells),
            notes: ["Above 1, Magpie is better. > marks a lag that outlasted the wait for it."])
        let spreads = own.map { [comparison($0).name, spread($0), spread(peer(of: $0))] }
        let ranges = ResultTable.Section(
            title: "Spread over the runs: least .. most",
            rows: [["measure", "Magpie", "peer"]] + spreads)
        let hasSpread = results.contains { $0.runs > 1 }
        return [medians, ResultTable.goals(goals)] + (hasSpread ? [ranges] : [])
    }

    private func peer(of own: PresenceResult) -> PresenceResult? {
        results.first {
            $0.engine != own.engine && $0.measure == own.measure && $0.users == own.users
        }
    }

    private func comparison(_ own: PresenceResult) -> Comparison {
        let isMillions = own.users % 1_000_000 == 0
        let users = isMillions ? "\(own.users / 1_000_000)M" : ResultTable.number(Double(own.users))
        func figure(_ result: PresenceResult) -> Comparison.Figure {
            .init(engine: result.engine, value: result.value, isLowerBound: result.isLowerBound)
        }
        return Comparison(
            name: "\(own.measure.rawValue), \(users) users", unit: own.unit,
            isLowerBetter: own.measure != .toldInTime, own: figure(own),
            peers: peer(of: own).map { [figure($0)] } ?? [], goal: own.measure.goal)
    }

    private func spread(_ result: PresenceResult?) -> String {
        guard let result else { return ResultTable.noValue }
        let ends = [result.valueMin, result.valueMax].map { ResultTable.figure($0, digits: 1) }
        return ends.joined(separator: " .. ") + (result.isLowerBound ? " or more" : "")
    }
}
