import Foundation

/// The results as one table in Markdown, with a column for each engine.
struct ChatTable {
    let report: ChatReport

    private var engines: [ChatEngineKind] { report.setup.engines.map(\.name) }

    /// All lines.
    var lines: [String] {
        let rows = [[""] + engines.map(\.rawValue)] + direct + group + idle + faults
        return ResultTable.aligned(rows) + [""] + notes
    }

    private var direct: [[String]] {
        let rates = report.setup.rates
        func rows(_ title: String, _ cell: (DeliveryResult) -> String) -> [[String]] {
            rates.map { rate in
                row("\(title), at \(number(rate))/s", cell) {
                    $0.workload == .direct && $0.rate == rate
                }
            }
        }
        guard let lowest = rates.first else { return [] }
        return rows("One to one: ms, p50 / p99") { latency($0.latency, $0) }
            + rows("Processor ms per 1,000 messages", processor) + rows("Resident MiB", memory)
            + [
                row("Disk flushes per message, at \(number(lowest))/s") { result in
                    let flushes = Double(result.usage.deviceFlushes) / Double(result.messages)
                    return ResultTable.figure(flushes, digits: 1)
                } where: {
                    $0.workload == .direct && $0.rate == lowest
                }
            ]
    }

    private var group: [[String]] {
        guard let first = report.deliveries.first(where: { $0.workload == .group }) else {
            return []
        }
        let name = "Group of \(number(first.people)) at \(number(first.rate))/s"
        let cells: [(String, (DeliveryResult) -> String)] = [
            ("\(name): ms, p50 / p99", { latency($0.latency, $0) }),
            ("Median ms to the last member", { $0.latencyOfLast.map { ms($0.p50Us) } ?? "-" }),
            ("Processor ms per 1,000 deliveries", processor),
            ("The same of the load generator", generator),
            ("Resident MiB with the group", memory),
        ]
        return cells.map { row($0, $1) { $0.workload == .group } }
    }

    private var idle: [[String]] {
        guard let first = report.idle.first else { return [] }
        let name =
            "\(number(first.connections)) idle connections of \(number(first.accounts)) users"
        return [
            ["\(name): KiB each"]
                + report.idle.map { ResultTable.figure($0.bytesPerConnection / 1_024, digits: 1) },
            ["Resident MiB without / with them"]
                + report.idle.map { "\(mib($0.residentBytesBefore)) / \(mib($0.residentBytes))" },
        ]
    }

    private var faults: [[String]] {
        func sums(_ title: String, _ figures: [KeyPath<DeliveryResult, Int>]) -> [String] {
            [title]
                + engines.map { engine in
                    let results = report.deliveries.filter { $0.engine == engine }
                    return figures.map { figure in
                        number(results.reduce(0) { $0 + $1[keyPath: figure] })
                    }.joined(separator: " / ")
                }
        }
        if report.deliveries.isEmpty { return [] }
        return [
            sums("Messages sent / refused", [\.messages, \.refused]),
            sums("Deliveries lost / repeated", [\.lost, \.repeated]),
            sums("Missing / repeated in the archive", [\.missingInArchive, \.repeatedInArchive]),
        ]
    }

    private var notes: [String] {
        let (setup, results) = (report.setup, report.deliveries)
        var lines = [
            "\(setup.cpu), kernel \(setup.kernel), \(setup.fileSystem).",
            "The disk syncs \(ResultTable.number(setup.syncsPerSecond)) times a second.",
        ]
        if let others = results.map(\.usage.processorsOfOthers).max() {
            lines.append(
                "Each rate lasts \(String(format: "%g", setup.seconds)) s. Other processes used at "
                    + "most \(ResultTable.figure(others, digits: 2)) cores meanwhile.")
        }
        if let late = results.filter(\.isSustained).map(\.sendLateness.p99Us).max() {
            lines.append(
                "At sustained rates, messages were sent at most \(ms(late)) ms late (p99).")
        }
        lines += setup.engines.map {
            "\($0.name.rawValue) \($0.version), at delivery: \($0.durability)."
        }
        lines += results.compactMap { result in
            result.error.map { "\(result.engine.rawValue) at \(result.rate)/s: \($0)" }
        }
        return lines.map { "- " + $0 }
    }

    /// A dash stands for a rate that was not tried, because a lower one was too much.
    private func row(
        _ title: String, _ cell: (DeliveryResult) -> String, where fits: (DeliveryResult) -> Bool
    ) -> [String] {
        [title]
            + engines.map { engine in
                report.deliveries.first { $0.engine == engine && fits($0) }.map(cell) ?? "-"
            }
    }

    private func latency(_ summary: LatencySummary?, _ result: DeliveryResult) -> String {
        summary.map { "\(ms($0.p50Us)) / \(ms($0.p99Us))" }
            ?? "not sustained: \(ResultTable.number(result.deliveredRate))/s"
    }

    private func processor(_ result: DeliveryResult) -> String {
        let value = result.cpuMsPerThousandDeliveries
        return ResultTable.figure(value, digits: value < 100 ? 1 : 0)
    }

    private func generator(_ result: DeliveryResult) -> String {
        let seconds = result.usage.clientCPUSeconds / Double(max(1, result.deliveries))
        return ResultTable.figure(seconds * 1e6, digits: 1)
    }

    private func memory(_ result: DeliveryResult) -> String { mib(result.usage.residentBytes) }

    private func mib(_ bytes: UInt64) -> String { ResultTable.number(Double(bytes) / 1_048_576) }

    private func ms(_ microseconds: Double) -> String {
        ResultTable.figure(microseconds / 1_000, digits: 1)
    }

    private func number(_ value: Int) -> String { ResultTable.number(Double(value)) }
}
