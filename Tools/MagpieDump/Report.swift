import Bytes
import Platform
import RecordLog
import SearchIndex

/// Where a command's findings go: lines for people, or one JSON object a line. Counts what is
/// corrupt, which decides the exit status.
final class Report {
    static let problemsKept: Int = 100

    private let isJSON: Bool
    private let sink: (String) -> Void
    private let notes: (String) -> Void
    /// Corruption reported so far.
    private(set) var problems = 0
    /// The first of it, in words.
    private(set) var firstProblems: [String] = []
    private var firstProblemsMax = Report.problemsKept

    init(
        isJSON: Bool, notes: @escaping (String) -> Void = { _ in }, sink: @escaping (String) -> Void
    ) {
        self.notes = notes
        self.isJSON = isJSON
        self.sink = sink
    }

    /// A report that nobody reads.
    static var silent: Report { Report(isJSON: false) { _ in } }

    /// Runs a check, and returns a sentence for each fault that it reports or throws.
    static func faults(of file: String, _ check: (Report) throws -> Void) -> [String] {
        let report = Report.silent
        report.firstProblemsMax = .max
        do {
            try report.guarding(file) { try check(report) }
        } catch {
            return report.firstProblems + ["\(error)"]
        }
        return report.firstProblems
    }

    /// A remark for people, which stays out of the output that programs read.
    func note(_ text: String) { notes("note: " + text) }

    /// Counts faults that were told in other words.
    func count(problems count: Int) { problems += count }

    /// Reports any error as corruption, of `file` unless the error names another.
    func add(failure error: any Error, reading file: String, at offset: UInt64 = 0) {
        guard (try? guarding(file) { throw error }) == nil else { return }
        addCorrupt(file: file, offset: offset, expected: "data that makes sense", found: "\(error)")
    }

    /// One finding: in words, or as an object whose `kind` says what it is.
    func add(
        _ kind: String, _ words: @autoclosure () -> String, _ fields: @autoclosure () -> JSONObject
    ) {
        sink(isJSON ? (["kind": kind] + fields()).jsonText : words())
    }

    /// Names the file that the next findings are about.
    func addHeading(file: String) {
        add("file", "\(file):", ["file": file])
    }

    func add(_ corruption: Corruption) {
        problems += 1
        let words = corruption.finding
        // Several checks may come upon the same damage.
        if firstProblems.contains(words) { return }
        if firstProblems.count < firstProblemsMax { firstProblems.append(words) }
        add(
            "corrupt", "corrupt: " + words,
            [
                "file": corruption.file, "offset": corruption.offset,
                "expected": corruption.expected, "found": corruption.found,
            ])
    }

    func addCorrupt(file: String, offset: UInt64 = 0, expected: String, found: String) {
        add(Corruption(file: file, offset: offset, expected: expected, found: found))
    }

    /// Runs `body`; corruption is reported and the walk goes on, everything else is thrown.
    func guarding(_ file: String, _ body: () throws -> Void) throws {
        do {
            try body()
        } catch LogError.rejected(let position, let why) {
            addCorrupt(
                file: file, offset: position.offset, expected: "a record that makes sense",
                found: why)
        } catch SearchError.otherFormat(let file, let version) {
            addCorrupt(
                file: file, expected: "a version of the format that this tool reads",
                found: "version \(version)")
        } catch let error as any StorageError {
            if let corruption = error.corruption { return add(corruption) }
            guard let disk = error.diskError else { throw error }
            try add(disk)
        } catch let error as DiskError {
            try add(error)
        }
    }
}

extension Report {
    /// A file that is not there, or that the disk can't give, is as good as corrupt; other failures
    /// are none of the file's.
    private func add(_ error: DiskError) throws {
        switch error.reason {
        case .notFound: addCorrupt(file: error.path, expected: "a file", found: "none")
        case .inputOutput:
            addCorrupt(file: error.path, expected: "bytes", found: "a read error")
        default: throw error
        }
    }
}

/// A mistake of the caller: exit status 2.
struct UsageMistake: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
