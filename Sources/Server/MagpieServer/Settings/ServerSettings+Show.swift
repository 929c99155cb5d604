import Foundation
import Yams

extension ServerSettings {
    /// Each setting on a line: its value, and where that is from.
    package var table: String {
        let rows = Setting.all.map { setting in
            (setting.key, value(of: setting)?.description.escaped ?? "", source(of: setting))
        }
        let keys = rows.map(\.0.count).max() ?? 0
        // A long value must not push the column away from the others.
        let values = rows.map(\.1.count).filter { $0 <= 50 }.max() ?? 0
        return rows.map { key, value, source in
            let value = value.isEmpty ? "-" : value
            return "\(key.padded(to: keys))  \(value.padded(to: values))  \(source)\n"
        }.joined()
    }

    /// An object with `value` and `source` for each setting, in JSON.
    package var json: String {
        struct Entry: Encodable {
            var value: SettingValue?
            var source: String

            enum CodingKeys: CodingKey { case value, source }

            func encode(to encoder: any Encoder) throws {
                var container = encoder.container(keyedBy: CodingKeys.self)
                // `null` where there is no value, instead of no member.
                try container.encode(value, forKey: .value)
                try container.encode(source, forKey: .source)
            }
        }
        let entries = Setting.all.map {
            ($0.key, Entry(value: value(of: $0), source: source(of: $0)))
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        let bytes = try? encoder.encode(Dictionary(uniqueKeysWithValues: entries))
        return String(decoding: bytes ?? Data(), as: UTF8.self) + "\n"
    }

    /// A configuration file that says the same: what was given as it is, and everything else as
    /// comments with its default or an example. Secrets must be filled in again.
    package var commentedFile: String {
        let encoder = YAMLEncoder()
        encoder.options.width = -1
        encoder.options.sortKeys = true
        var file = """
            # Settings of magpie serve. Options of the command line and MAGPIE_ variables win over \
            this file.
            # Lines that begin with "#" and a key show defaults, or an example where there is none.

            """
        for setting in Setting.all {
            let isGiven = origin(of: setting) != .defaultValue && !setting.isSecret
            let value = value(of: setting)
            let example = value ?? setting.sample
            let yaml = (try? encoder.encode([setting.key: example])) ?? ""
            let lines = yaml.split(separator: "\n").map { isGiven ? "\($0)" : "#\($0)" }
            let remark = "Takes \(setting.form.expectation)\(value == nil ? "; no default" : "")."
            file += "\n# \(setting.help)\n# \(remark)\n\(lines.joined(separator: "\n"))\n"
        }
        return file
    }

    private func source(of setting: Setting) -> String {
        switch origin(of: setting) {
        case .defaultValue: "default"
        case .file(let file, let line, _): "\(file):\(line)"
        case let origin: origin.name(of: setting)
        }
    }
}

extension String {
    fileprivate func padded(to width: Int) -> String {
        self + String(repeating: " ", count: max(0, width - count))
    }
}
