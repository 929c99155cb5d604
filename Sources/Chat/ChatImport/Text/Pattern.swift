import Foundation

/// A regular expression of ICU, which is many times as fast as Swift's `Regex`.
///
/// Patterns bound their repetitions or stop at their own opening sign, so that time stays linear.
struct Pattern: Sendable {
    /// The whole match, then each group; nil for a group that took no part.
    typealias Groups = [String?]

    /// An alternative for patterns, so that they match code and addresses first and leave them be.
    static let verbatim = #"```[\s\S]*?```|`[^`\n]+`|https?://[^\s<>*]+"#

    private let expression: NSRegularExpression

    init(_ source: String) {
        guard let expression = try? NSRegularExpression(pattern: source) else {
            preconditionFailure("not a regular expression: \(source)")
        }
        self.expression = expression
    }

    func first(in text: String) -> Groups? {
        let units = Array(text.utf16)
        return expression.firstMatch(in: text, range: NSRange(0..<units.count))
            .map { Self.groups($0, units) }
    }

    func matches(_ text: String) -> Bool { first(in: text) != nil }

    /// Replaces each match for which `body` returns a text.
    func replace(in text: String, _ body: (Groups) -> String?) -> String {
        let matches = expression.matches(in: text, range: NSRange(0..<text.utf16.count))
        if matches.isEmpty { return text }
        let units = Array(text.utf16)
        var (result, done) = ("", 0)
        for match in matches {
            guard let replacement = body(Self.groups(match, units)) else { continue }
            result += String(decoding: units[done..<match.range.location], as: UTF16.self)
            result += replacement
            done = match.range.upperBound
        }
        return result + String(decoding: units[done...], as: UTF16.self)
    }

    private static func groups(_ match: NSTextCheckingResult, _ units: [UInt16]) -> Groups {
        (0..<match.numberOfRanges).map { index in
            Range(match.range(at: index)).map { String(decoding: units[$0], as: UTF16.self) }
        }
    }
}
