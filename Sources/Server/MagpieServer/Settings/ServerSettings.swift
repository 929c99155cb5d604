import ChatModel
package import Logging
import NodeCore
import Platform

/// The settings of a server from all sources: options of the command line win over environment
/// variables, these over the configuration file, and that over the defaults.
package struct ServerSettings: Sendable {
    /// Where settings are given. It may be read again: the file may say something else by then.
    package struct Source: Sendable {
        /// Options of the command line, by the key of their setting.
        package var flags: [String: [String]]
        /// The environment; what begins with `MAGPIE_` counts.
        package var environment: [String: String]
        /// The configuration file; nil: the one that `MAGPIE_CONFIG` names, or none.
        package var file: String?
        /// MiB of memory that the process can have.
        var machineMegabytes = Machine.present.megabytes

        /// A source; without arguments it gives the defaults.
        package init(
            flags: [String: [String]] = [:], environment: [String: String] = [:],
            file: String? = nil
        ) {
            self.flags = flags
            self.environment = environment
            self.file = file
        }

        /// Reads all of it, and throws everything that is wrong at once.
        package func read() throws(ConfigurationError) -> ServerSettings {
            let options = SettingsLayer(flags: flags)
            let variable = environment[ServerSettings.fileVariable] ?? ""
            var settings = ServerSettings(
                layers: [
                    options, SettingsLayer(environment: environment),
                    (file ?? (variable.isEmpty ? nil : variable)).map { SettingsLayer(file: $0) }
                        ?? SettingsLayer(),
                ], machineMegabytes: machineMegabytes)
            if file == nil, variable.isEmpty,
                let found = Self.joinedFile(in: settings.resolved.data)
            {
                var named = self
                named.file = found
                return try named.read()
            }
            let mistakes = settings.layers.flatMap(\.mistakes) + settings.conflicts
            guard mistakes.isEmpty else {
                throw ConfigurationError(mistakes, isUsage: !options.mistakes.isEmpty)
            }
            settings.warnings = settings.warnings(machineMegabytes: machineMegabytes)
            return settings
        }

        /// The settings that `magpie join` has left in a data directory. Without them the node
        /// would have other rules and addresses than its cluster expects.
        private static func joinedFile(in data: String) -> String? {
            let paths = [Roster.file, JoinSettings.file].map { "\(data)/\($0)" }
            let hasBoth = paths.allSatisfy { (try? LinuxFileSystem().exists($0)) == true }
            return !data.isEmpty && hasBoth ? paths.last : nil
        }
    }

    /// The variable that names the configuration file.
    static let fileVariable = "MAGPIE_CONFIG"

    /// The sources, by precedence.
    let layers: [SettingsLayer]
    private var defaults = SettingsLayer(defaultsOf: Setting.all)
    /// A sentence for each thing that is passed over, or can't be what was meant.
    package private(set) var warnings: [String] = []

    private init(layers: [SettingsLayer], machineMegabytes: Int) {
        self.layers = layers
        let memory = Setting.writing(\.memoryMegabytes)
        if case .number(let usual)? = memory.defaultValue {
            defaults.setDefault(.number(min(usual, max(64, machineMegabytes / 2))), of: memory)
        }
        // Three defaults follow from other settings, and the later ones from the first.
        if !resolved.domains.isEmpty { defaults.setDefault("[::]:443", of: .writing(\.listen)) }
        let configuration = resolved
        if configuration.speaksTLS, configuration.listen.port == 443 {
            let plain = ListenAddress(host: configuration.listen.host, port: 80)
            defaults.setDefault(.text("\(plain)"), of: .writing(\.plainListen))
        }
        if configuration.isPublic { defaults.setDefault("invite", of: .writing(\.registration)) }
    }

    /// The winning value of every setting. The data directory may still be missing.
    package var resolved: ServerConfiguration {
        var configuration = ServerConfiguration()
        for setting in Setting.all {
            if let value = winningValue(of: setting) { setting.write(value, &configuration) }
        }
        configuration.isOpenOnlyLocally =
            configuration.registration == .open
            && origin(of: .writing(\.registration)) == .defaultValue
        return configuration
    }

    /// What the server is told; throws when nobody named a data directory.
    package func configuration() throws(ConfigurationError) -> ServerConfiguration {
        let configuration = resolved
        guard !configuration.data.isEmpty else {
            throw ConfigurationError(
                ["--data is missing; name the directory that holds what the server keeps"],
                isUsage: true)
        }
        return configuration
    }

    private func winningValue(of setting: Setting) -> SettingValue? {
        layers.lazy.compactMap { $0.values[setting.key] }.first ?? defaults.values[setting.key]
    }

    /// Where a setting was given.
    package func origin(of setting: Setting) -> SettingOrigin {
        layers.lazy.compactMap { $0.origins[setting.key] }.first ?? .defaultValue
    }

    /// What a setting is, for people; nil: nobody gave it, and it has no default.
    func value(of setting: Setting) -> SettingValue? {
        winningValue(of: setting).map { setting.isSecret ? "(hidden)" : $0 }
    }

    /// What was given and is no default, for the log; of a cluster its name.
    package var given: Logger.Metadata {
        var given: Logger.Metadata = [:]
        for setting in Setting.all where origin(of: setting) != .defaultValue {
            guard let value = value(of: setting), value != setting.defaultValue else { continue }
            if case .object(let members) = value, let name = members["name"] {
                given[setting.key] = "\(name)"
            } else {
                given[setting.key] = "\(value)"
            }
        }
        return given
    }
}
