/// The results as one table in Markdown, with a row for each engine in each workload.
struct BlobTable {
    let report: BlobReport

    /// All lines.
    var lines: [String] {
        let titles = [
            "", "Engine", "Files/s", "Least to most", "Over peer", "Server µs",
            "Files/processor s", "Over peer", "Client µs", "Flushes",
        ]
        return ResultTable.aligned([titles] + report.results.map(row)) + [""] + notes
    }

    /// A file's size, as `64 KB` or `4 MB`.
    static func size(_ bytes: Int) -> String {
        bytes.isMultiple(of: 1 << 20) ? "\(bytes >> 20) MB" : "\(bytes >> 10) KB"
    }

    private func row(_ result: BlobResult) -> [String] {
        let peer = report.results.first {
            result.engine == .magpie && $0.engine == result.workload.peer
                && $0.isComparable(with: result)
        }
        // A round may be too short for the kernel to count any processor time.
        func quotient(_ dividend: Double?, digits: Int) -> String {
            guard let dividend, dividend > 0, result.cpuUsPerFile > 0 else { return "" }
            return ResultTable.figure(dividend / result.cpuUsPerFile, digits: digits)
        }
        let spread = [result.rates.min(), result.rates.max()].map { ResultTable.number($0 ?? 0) }
        return [
            "\(result.workload) \(Self.size(result.fileBytes))\(result.hasTLS ? ", TLS" : "")",
            result.engine.rawValue,
            ResultTable.number(result.rate), spread.joined(separator: " to "),
            peer.map { ResultTable.figure(result.rate / $0.rate, digits: 2) } ?? "",
            ResultTable.number(result.cpuUsPerFile), quotient(1e6, digits: 0),
            quotient(peer?.cpuUsPerFile, digits: 2), ResultTable.number(result.clientCPUUsPerFile),
            result.workload == .upload ? ResultTable.figure(result.flushesPerFile, digits: 2) : "",
        ]
    }

    private var notes: [String] {
        let setup = report.setup
        return [
            "Medians of \(setup.rounds) interleaved rounds, \(setup.connections) files at once. "
                + "Processor time and disk flushes are for one file.",
            "Files/processor s are the files for one second of the server's processor time.",
            "\(setup.cpu); \(setup.kernel); \(setup.fileSystem); load average before: "
                + ResultTable.figure(setup.loadAverageBefore, digits: 2),
        ] + setup.engines.map { "\($0.name): \($0.version)" }
            + setup.missing.map { "\($0.name) is missing: \($0.advice)" }
    }
}
