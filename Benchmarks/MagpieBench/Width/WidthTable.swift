import Foundation

/// The rows of `rows.txt`, and those that need no line there.
struct WidthTable {
    static let path: String = "Benchmarks/MagpieBench/Width/rows.txt"

    /// The first makes the data and the variables that the others use.
    private(set) var paragraphs: [[WidthRow]] = []
    /// Why something has no row.
    private(set) var reasons: [String: String] = [:]
    /// A sentence for each route, frame or command that the table does not account for.
    private(set) var gaps: [String] = []

    var titles: [String] { paragraphs.joined().filter { $0.role == .timed }.map(\.title) }

    init(_ text: String, _ surface: WidthSurface) throws(UsageError) {
        for paragraph in text.replacing(/\n +/, with: " ").components(separatedBy: "\n\n") {
            var rows: [WidthRow] = []
            for line in paragraph.split(separator: "\n") where !line.hasPrefix("#") {
                let words = line.split(separator: " ").joined(separator: " ")
                if words.hasPrefix("- "),
                    case (let subjects, let reason?) = WidthRow.cut(
                        String(words.dropFirst(2)), at: ": ")
                {
                    for subject in subjects.components(separatedBy: ", ") {
                        reasons[subject] = reason
                    }
                } else {
                    rows.append(try WidthRow(words))
                }
            }
            if !rows.isEmpty { paragraphs.append(rows) }
        }
        try complete(surface)
        var seen: Set<String> = []
        if let twice = titles.first(where: { !seen.insert($0).inserted }) {
            throw UsageError("rows.txt: two rows are called \"\(twice)\"; name one after a #")
        }
    }

    /// Names the rows, puts rows in the place of each `every`, and notes what is left.
    private mutating func complete(_ surface: WidthSurface) throws(UsageError) {
        let timed = paragraphs.joined().filter { $0.role == .timed }
        let plain = Set(timed.filter(\.title.isEmpty).map { surface.subject(of: $0.action) })
        let known = Set((paragraphs.first ?? []).flatMap(\.keeps).map(\.name))
        let unwritten = surface.all.filter { !plain.contains($0) && reasons[$0] == nil }
        var covered: Set<String?> = []
        for (place, rows) in paragraphs.enumerated() {
            paragraphs[place] = []
            for row in rows {
                var made = [row]
                if case .command(let words, _) = row.action, words[0] == "every" {
                    made = []
                    for subject in unwritten where subject.hasPrefix(words[1] + " ") {
                        guard let step = Self.step(for: subject, knowing: known) else { continue }
                        made.append(try WidthRow(row.text.prefix { $0 != " " } + " " + step))
                    }
                }
                for var row in made {
                    let subject = surface.subject(of: row.action)
                    if row.role == .timed { covered.insert(subject) }
                    if row.title.isEmpty { row.title = subject ?? row.text }
                    paragraphs[place].append(row)
                }
            }
        }
        gaps = surface.all.filter { !covered.contains($0) && reasons[$0] == nil }.map {
            "\($0) has neither a row nor a reason"
        }
    }

    /// The usual way to call something; nil if a parameter has no variable of its name.
    private static func step(for subject: String, knowing variables: Set<String>) -> String? {
        guard subject.hasPrefix("GET ") else { return subject + " $data" }
        let parameter = /\{(\w+)\}/
        guard subject.matches(of: parameter).allSatisfy({ variables.contains(String($0.1)) })
        else { return nil }
        let asker = subject.hasPrefix("GET /v1/") ? "$me " : "$operator "
        return asker + subject.replacing(parameter) { "$" + $0.1 }
    }
}
