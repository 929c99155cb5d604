import Foundation
import Logging

/// A line of the log. Whatever is in a value, it stays one line, and shows what is there.
struct LogLine {
    /// Since 1970.
    var milliseconds: UInt64
    var level: Logger.Level
    var message: String
    var metadata: Logger.Metadata

    /// `2026-01-31T12:00:00.000Z notice message key=value`, keys in order.
    var text: String {
        let pairs = metadata.sorted { $0.key < $1.key }.map { key, value in
            " \(key.escaped)=\(Self.word("\(value)"))"
        }
        return "\(time) \(level) \(message.escaped)\(pairs.joined())"
    }

    /// An object with `time`, `level` and `message`, then the metadata in order.
    var json: String {
        var members = [("time", time), ("level", "\(level)"), ("message", message)].map {
            "\(Self.quoted($0)):\(Self.quoted($1))"
        }
        let taken = ["time", "level", "message"]
        for (key, value) in metadata.sorted(by: { $0.key < $1.key }) {
            // A second member of the same name would hide the first.
            let key = taken.contains(key) ? key + "_" : key
            members.append("\(Self.quoted(key)):\(Self.json(value))")
        }
        return "{\(members.joined(separator: ","))}"
    }

    private var time: String {
        let seconds = Date(timeIntervalSince1970: Double(milliseconds / 1_000))
        let digits = String(1_000 + milliseconds % 1_000).dropFirst()
        return seconds.formatted(.iso8601).dropLast() + ".\(digits)Z"
    }

    /// A value as it is, or in quotes where it would be taken for several or for none.
    private static func word(_ text: String) -> String {
        let isPlain = !text.isEmpty && !text.contains { $0.isWhitespace || "\"\\=".contains($0) }
        return isPlain && text.escaped == text ? text : quoted(text)
    }

    private static func quoted(_ text: String) -> String {
        let text = text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
        return "\"\(text.escaped)\""
    }

    private static func json(_ value: Logger.MetadataValue) -> String {
        switch value {
        case .string(let text): return quoted(text)
        case .stringConvertible(let value): return quoted("\(value)")
        case .array(let values): return "[\(values.map(json).joined(separator: ","))]"
        case .dictionary(let members):
            let members = members.sorted { $0.key < $1.key }.map { "\(quoted($0)):\(json($1))" }
            return "{\(members.joined(separator: ","))}"
        }
    }
}

extension String {
    /// With escapes, as JSON has them, for all that would change how a terminal or an editor shows
    /// the text around it: line breaks, control characters, and marks that reverse the writing.
    package var escaped: String {
        guard unicodeScalars.contains(where: \.changesItsLine) else { return self }
        var text = ""
        for scalar in unicodeScalars {
            switch scalar {
            case "\n": text += "\\n"
            case "\r": text += "\\r"
            case "\t": text += "\\t"
            case _ where scalar.changesItsLine:
                text += "\\u" + String(0x10000 + scalar.value, radix: 16).dropFirst()
            default: text.unicodeScalars.append(scalar)
            }
        }
        return text
    }
}

extension Unicode.Scalar {
    /// All of them are below U+10000.
    fileprivate var changesItsLine: Bool {
        switch properties.generalCategory {
        case .control, .lineSeparator, .paragraphSeparator: true
        default: properties.isBidiControl
        }
    }
}
