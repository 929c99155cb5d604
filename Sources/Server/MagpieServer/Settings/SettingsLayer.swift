import Encodings
import Yams

/// Where a setting was given.
package enum SettingOrigin: Equatable, Sendable {
    /// Nobody gave it.
    case defaultValue
    /// An option of the command line.
    case flag
    /// An environment variable.
    case variable
    /// A line of a configuration file.
    case file(String, line: Int, column: Int)

    /// What a setting is called there.
    func name(of setting: Setting) -> String {
        switch self {
        case .defaultValue, .file: setting.key
        case .flag: "--" + (setting.flag ?? setting.key)
        case .variable: setting.variable
        }
    }
}

/// The settings that one source gives, checked.
struct SettingsLayer: Sendable {
    private(set) var values: [String: SettingValue] = [:]
    private(set) var origins: [String: SettingOrigin] = [:]
    /// One sentence for each thing that is wrong.
    private(set) var mistakes: [String] = []
    /// One sentence for each thing that is passed over.
    private(set) var warnings: [String] = []

    /// Replaces a default with one that follows from other settings.
    mutating func setDefault(_ value: SettingValue, of setting: Setting) {
        values[setting.key] = value
    }

    private mutating func take(_ node: Node, for setting: Setting, from origin: SettingOrigin) {
        origins[setting.key] = origin
        values[setting.key] = setting.form.value(of: node) { mistake in
            let name = origin.name(of: setting)
            if case .file(let file, let line, let column) = origin {
                let place = mistake.mark.map { "\($0)" } ?? "\(line):\(column)"
                mistakes.append("\(file):\(place): \(name)\(mistake.path) \(mistake.words)")
            } else {
                let path = setting.isList ? "" : mistake.path
                mistakes.append("\(name)\(path) \(mistake.words)")
            }
        }
    }
}

extension SettingsLayer {
    /// The values that hold where no source gives one.
    init(defaultsOf settings: [Setting]) {
        for setting in settings { values[setting.key] = setting.defaultValue }
    }

    /// Options of the command line, by the key of their setting.
    init(flags: [String: [String]]) {
        for setting in Setting.all {
            guard let texts = flags[setting.key], let last = texts.last else { continue }
            take(
                setting.isList ? Node(texts.map { Node($0) }) : Node(last), for: setting,
                from: .flag)
        }
    }

    /// Variables that begin with `MAGPIE_`; empty ones are as if they were not there.
    init(environment: [String: String]) {
        for (name, text) in environment.sorted(by: { $0.key < $1.key })
        where name.hasPrefix(Setting.variablePrefix) && !text.isEmpty {
            if let setting = Setting.all.first(where: { $0.variable == name }) {
                take(variable: text, for: setting)
            } else if !Self.isForOthers(name, text) {
                // It may be another program's that is called alike.
                warnings.append("\(name.escaped) \(Self.objection(to: name))")
            }
        }
    }

    /// A list is its items with commas between them, and an object is YAML or JSON.
    private mutating func take(variable text: String, for setting: Setting) {
        guard case .object = setting.form else {
            let items = text.split(separator: ",").map { Node($0.trimmed) }
            return take(setting.isList ? Node(items) : Node(text), for: setting, from: .variable)
        }
        do throws(ConfigurationError) {
            let members = try SettingsFile.members(in: text, named: setting.variable)
            take(.mapping(members), for: setting, from: .variable)
        } catch {
            mistakes += error.mistakes
        }
    }

    private static func objection(to variable: String) -> String {
        // All begin alike, so that says nothing about what was meant.
        let key = String(variable.dropFirst(Setting.variablePrefix.count))
        let near = Spelling.nearest(to: key, among: Setting.all.map(\.key)).flatMap(Setting.named)
        guard let near else {
            let known = Setting.all.map(\.variable)
            return "is no setting; known are \(known.joined(separator: ", "))"
        }
        return "is no setting; did you mean \(near.variable)?"
    }

    /// Whether a variable is for tests and tools, or describes a service called "magpie", as
    /// Kubernetes and Docker do.
    private static func isForOthers(_ name: String, _ text: String) -> Bool {
        let known = [
            ServerSettings.fileVariable, "MAGPIE_LONG", "MAGPIE_REWRITE", "MAGPIE_AUTOBAHN_PORT",
            "MAGPIE_PROBE_PORT",
        ]
        let isService = ["_SERVICE_HOST", "_SERVICE_PORT", "_TCP_", "_UDP_"].contains {
            name.contains($0)
        }
        return known.contains(name) || isService || text.hasPrefix("tcp://")
            || text.hasPrefix("udp://")
    }

    /// A configuration file.
    init(file: String) {
        do {
            self.init(text: try TextFile.read(file), of: file)
        } catch {
            self.init()
            mistakes = [error.description]
        }
    }

    /// What stands in a configuration file.
    init(text: String, of file: String) {
        let members: Node.Mapping
        do throws(ConfigurationError) {
            members = try SettingsFile.members(in: text, named: file)
        } catch {
            mistakes = error.mistakes
            return
        }
        for (key, node) in members {
            let name = key.scalar?.string ?? ""
            let (line, column) = (key.mark?.line ?? 1, key.mark?.column ?? 1)
            if let setting = Setting.named(name) {
                let origin = SettingOrigin.file(file, line: line, column: column)
                if !node.isNothing { take(node, for: setting, from: origin) }
            } else {
                let hint = Spelling.hint(for: name, among: Setting.all.map(\.key))
                mistakes.append("\(file):\(line):\(column): \(name.escaped) is no setting; \(hint)")
            }
        }
    }
}

extension Substring {
    /// Without white space around it.
    fileprivate var trimmed: String {
        let start = drop(while: \.isWhitespace)
        let end = start.lastIndex { !$0.isWhitespace }.map(start.index(after:)) ?? start.startIndex
        return String(start[..<end])
    }
}
