import Configuration
package import Logging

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
        /// Megabytes of memory that the process can have.
        var machineMegabytes = MachineMemory.megabytes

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
            var settings = ServerSettings(layers: [
                options, SettingsLayer(environment: environment),
                (file ?? (variable.isEmpty ? nil : variable)).map { SettingsLayer(file: $0) }
                    ?? SettingsLayer(standards: [:]),
            ])
            let mistakes = settings.layers.flatMap(\.mistakes) + settings.conflicts
            guard mistakes.isEmpty else {
                throw ConfigurationError(mistakes, isUsage: !options.mistakes.isEmpty)
            }
            settings.warnings = settings.warnings(machineMegabytes: machineMegabytes)
            return settings
        }
    }

    /// The variable that names the configuration file.
    static let fileVariable = "MAGPIE_CONFIG"

    /// By precedence; the last has the defaults.
    let layers: [SettingsLayer]
    /// Finds the value that wins.
    let reader: ConfigReader
    /// A sentence for each thing that is passed over, or can't be what was meant.
    package private(set) var warnings: [String] = []

    private init(layers given: [SettingsLayer]) {
        let reader = ConfigReader(providers: given.map(\.provider))
        layers = given + [SettingsLayer(standards: Self.standards(beside: reader))]
        self.reader = ConfigReader(providers: layers.map(\.provider))
    }

    /// The defaults; some follow from what was given.
    private static func standards(beside given: ConfigReader) -> [String: SettingValue] {
        var standards: [String: SettingValue] = [:]
        for setting in Setting.all { standards[setting.key] = setting.standard }
        let hasDomains = given.stringArray(forKey: "domains")?.isEmpty == false
        if hasDomains { standards["listen"] = "[::]:443" }
        let listen = given.string(forKey: "listen") ?? standards["listen"]?.description ?? ""
        if hasDomains || given.string(forKey: "tlsCertificate") != nil,
            let address = try? ListenAddress(listen), address.port == 443
        {
            standards["plainListen"] = .text("\(ListenAddress(host: address.host, port: 80))")
        }
        return standards
    }

    /// Where a setting was given.
    package func origin(of setting: Setting) -> SettingOrigin {
        layers.lazy.compactMap { $0.origins[setting.key] }.first ?? .standard
    }

    /// What a setting is, for people; nil: nobody gave it, and it has no default.
    func value(of setting: Setting) -> SettingValue? {
        layers.lazy.compactMap { $0.values[setting.key] }.first
            .map { setting.isSecret ? "(hidden)" : $0 }
    }

    /// What was given and is no default, for the log; of a cluster its name.
    package var given: Logger.Metadata {
        var given: Logger.Metadata = [:]
        for setting in Setting.all where origin(of: setting) != .standard {
            guard let value = value(of: setting), value != setting.standard else { continue }
            if case .object(let members) = value, let name = members["name"] {
                given[setting.key] = "\(name)"
            } else {
                given[setting.key] = "\(value)"
            }
        }
        return given
    }
}
