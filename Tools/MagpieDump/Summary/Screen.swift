import Bytes
import ChatModel

/// Writes a summary: a title, facts in columns, a verdict and the commands to try next.
struct Screen {
    private static let faultsMax: Int = 3

    let report: Report

    func addTitle(_ path: String, _ what: String, _ fields: JSONObject = [:]) {
        report.add(
            "summary", ShownName.cleaned("\(path): \(what)") + "\n",
            ["path": path, "is": what] + fields)
    }

    /// Adds a line with a name, a size, a count with its unit, and a remark.
    func add(
        _ name: String, bytes: UInt64? = nil, _ count: Int? = nil, _ unit: String = "",
        _ remark: String = "", fields: JSONObject = [:]
    ) {
        let shownUnit = count == 1 ? String(unit.dropLast()) : unit
        var line = "  " + Self.left(name, 16) + Self.right(bytes.map(Self.size) ?? "", 11)
        line += Self.right(count?.grouped ?? "", 12) + " " + Self.left(shownUnit, 10) + remark
        while line.hasSuffix(" ") { line.removeLast() }
        let object: JSONObject = [
            "name": String(name.drop { $0 == " " }), "bytes": bytes,
            unit.isEmpty ? "count" : unit: count,
        ]
        report.add("part", line, object + fields)
    }

    /// Ends the summary. Each suggestion is a command of this tool and its purpose.
    func add(_ verdict: Verdict, next: [(command: String, purpose: String)]) {
        let faults = verdict.faults
        var lines = [
            faults.isEmpty
                ? "\nVerdict: no damage in \(verdict.scope)."
                : "\nVerdict: damaged." + (verdict.forecast.map { " \($0)." } ?? "")
        ]
        lines += faults.prefix(Self.faultsMax).map { "  " + ShownName.cleaned($0) }
        if faults.count > Self.faultsMax {
            lines.append("  and \(faults.count - Self.faultsMax) more")
        }
        report.add(
            "verdict", lines.joined(separator: "\n") + (next.isEmpty ? "" : "\n\nTry next:"),
            ["isSound": faults.isEmpty, "scope": verdict.scope, "faults": faults])
        report.count(problems: faults.count)
        let width = next.map(\.command.count).max() ?? 0
        for (command, purpose) in next {
            report.add(
                "next",
                ShownName.cleaned("  magpie-dump \(Self.left(command, width))  # \(purpose)"),
                ["command": "magpie-dump " + command, "purpose": purpose])
        }
    }

    /// A size whose unit is always two characters wide.
    private static func size(_ bytes: UInt64) -> String {
        bytes.sizeInWords.replacing(" B", with: "  B")
    }

    private static func left(_ text: String, _ width: Int) -> String {
        text + String(repeating: " ", count: max(0, width - text.count))
    }

    private static func right(_ text: String, _ width: Int) -> String {
        String(repeating: " ", count: max(0, width - text.count)) + text
    }
}

/// A count with the words that fit it.
func counted(_ count: Int, _ one: String, _ many: String) -> String {
    "\(count.grouped) \(count == 1 ? one : many)"
}
