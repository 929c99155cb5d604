/// The one declaration of a setting: its names, what it takes, its default and the property of
/// ``ServerConfiguration`` that it writes. Options, variables, the keys of a configuration file and
/// the output of `magpie config` all follow from it.
package struct Setting: Sendable {
    /// Its key in a configuration file.
    package let key: String
    /// Its option on the command line, without the dashes; nil if it has none.
    package let flag: String?
    /// One sentence for people.
    package let help: String
    /// Whether a running server takes it over when its settings are read again.
    package let isReloadable: Bool
    /// What it takes.
    let form: SettingForm
    /// The value that holds when no source gives one; nil if there is none.
    let defaultValue: SettingValue?
    /// What the help says instead of ``defaultValue``, if the default depends on other things.
    let shownDefault: String?
    /// An example, for a setting without a default.
    let sample: SettingValue?
    /// The property that the setting writes.
    let property: any PartialKeyPath<ServerConfiguration> & Sendable
    /// Writes a value that ``form`` has checked into a configuration.
    let write: @Sendable (SettingValue, inout ServerConfiguration) -> Void
    /// Whether two configurations differ in this setting.
    let differs: @Sendable (ServerConfiguration, ServerConfiguration) -> Bool

    init<Value: SettingProperty>(
        _ key: String, flag: String?, _ form: SettingForm,
        _ property: any WritableKeyPath<ServerConfiguration, Value> & Sendable,
        default defaultValue: SettingValue? = nil, shownDefault: String? = nil,
        sample: SettingValue? = nil, isReloadable: Bool = false, _ help: String
    ) {
        self.key = key
        self.flag = flag
        self.help = help
        self.isReloadable = isReloadable
        self.form = form
        self.defaultValue = defaultValue
        self.shownDefault = shownDefault
        self.sample = sample
        self.property = property
        write = { value, configuration in
            if let converted = Value(setting: value) {
                configuration[keyPath: property] = converted
            }
        }
        differs = { $0[keyPath: property] != $1[keyPath: property] }
    }

    /// Its environment variable: `MAGPIE_DISK_BUDGET` for `diskBudget`.
    package var variable: String {
        Self.variablePrefix
            + key.map { $0.isUppercase ? "_\($0)" : $0.uppercased() }.joined()
    }

    /// What all variables begin with.
    static let variablePrefix = "MAGPIE_"

    /// Whether it may be given several times.
    package var isList: Bool {
        if case .list = form { true } else { false }
    }

    /// Whether its value stays out of logs and listings.
    var isSecret: Bool {
        if case .secret = form { true } else { false }
    }

    /// What holds when nobody gives it, for people; nil: nothing.
    package var defaultText: String? {
        if let shownDefault { return shownDefault }
        if case .toggle(let isOn)? = defaultValue { return isOn ? "on" : "off" }
        return defaultValue.map { "\($0)" }.flatMap { $0.isEmpty ? nil : $0 }
    }

    /// What stands for its value in a command's help.
    package var placeholder: String { form.placeholder }

    /// The setting with a key.
    package static func named(_ key: String) -> Setting? { all.first { $0.key == key } }

    /// The setting that writes a property.
    static func writing(_ property: PartialKeyPath<ServerConfiguration>) -> Setting {
        guard let setting = all.first(where: { $0.property == property }) else {
            preconditionFailure("a setting writes \(property)")
        }
        return setting
    }
}
