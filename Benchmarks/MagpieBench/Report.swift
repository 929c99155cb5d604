import Foundation

/// One measured value. What a suite adds here, the renderer shows without being told.
struct Figure: Sendable {
    let metric: String
    /// More is better if it ends in `/s`, `share` or `%`, and otherwise less. A figure without a
    /// unit only describes the run, and is not compared.
    let unit: String
    /// Nil if it was not measured, and infinite for a wait that did not end.
    let value: Double?

    init(_ metric: String, _ unit: String, _ value: Double?) {
        (self.metric, self.unit, self.value) = (metric, unit, value)
    }

    init(_ metric: String, count: Int?) { self.init(metric, "", count.map(Double.init)) }

    /// A figure whose name contains its unit, as "ms to open" does.
    init(named name: String, _ value: Double?) {
        let units = ["us", "ms", "s", "seconds", "CPU-s", "bytes", "kB", "MB", "MiB", "share"]
        let unit = name.split { " ,".contains($0) }.map(String.init).first {
            $0.hasSuffix("/s") || units.contains(String($0.prefix { $0 != "/" }))
        }
        self.init(name, unit == "us" ? "µs" : unit ?? "", value)
    }
}

/// What one run of a suite has found. All suites report in this way, and ``Renderer`` shows it.
final class Report {
    struct Record: Encodable, Equatable, Sendable {
        let suite: String
        let workload: String
        let engine: String
        let round: Int
        let metric: String
        let unit: String
        let value: Double
    }

    /// What a reader must know beside the figures.
    struct Note: Encodable, Equatable, Sendable {
        let note: String
        var engine: String?
        var version: String?
    }

    let suite: String
    private(set) var records: [Record] = []
    private(set) var notes: [Note] = []
    /// The rounds so far, by workload and engine.
    private var rounds: [[String]: Int] = [:]
    private let loadAverageBefore: Double = ServerMeter.loadAverage

    init(_ suite: String) { self.suite = suite }

    /// Adds the next round of a workload on an engine.
    func add(_ workload: String, _ engine: String, _ figures: [Figure]) {
        let round = rounds[[workload, engine], default: 0] + 1
        rounds[[workload, engine]] = round
        for figure in figures {
            guard let value = figure.value, !value.isNaN else { continue }
            records.append(
                Record(
                    suite: suite, workload: workload, engine: engine, round: round,
                    metric: figure.metric, unit: figure.unit, value: value))
        }
    }

    /// Adds a sentence, unless it is there already.
    func note(_ text: String) { append(Note(note: text)) }

    /// Says which version of an engine is measured, and how it is set up.
    func describe(_ engine: String, version: String, settings: String = "") {
        append(Note(note: settings, engine: engine, version: version))
    }

    /// Notes the machine at the end of a run whose data was in `directory`.
    func noteMachine(_ directory: String) {
        note(
            "\(Meter.processor), kernel \(Meter.kernel), \(Meter.fileSystem(directory)), load "
                + "average \(loadAverageBefore) before and \(ServerMeter.loadAverage) after, "
                + "magpie-bench \(Versions.bench).")
    }

    /// An object a line: the notes, and then the records.
    func jsonLines() throws -> String {
        try (notes.map(JSONLine.of) + records.map(JSONLine.of)).map { $0 + "\n" }.joined()
    }

    private func append(_ note: Note) {
        if !notes.contains(note) { notes.append(note) }
    }
}

/// Objects for programs, one a line.
enum JSONLine {
    static func of(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "Infinity", negativeInfinity: "-Infinity", nan: "NaN")
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }
}

extension Int {
    /// With commas between the thousands, for a number that is not negative.
    var grouped: String {
        self < 1_000 ? "\(self)" : (self / 1_000).grouped + String(format: ",%03d", self % 1_000)
    }
}
