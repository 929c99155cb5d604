/// A setting of the server: what it is called wherever it can be given, and what it takes.
package struct Setting: Sendable {
    /// Its key in a configuration file.
    package let key: String
    /// Its option on the command line, without the dashes; nil: it stands only in a file.
    package let flag: String?
    /// One sentence for people.
    package let help: String
    /// Whether a running server takes it over when its settings are read again.
    package let isReloadable: Bool
    /// What it takes.
    let form: SettingForm
    /// What holds when nobody gives it; nil: nothing.
    let standard: SettingValue?
    /// What it may look like, for those without a default.
    let sample: SettingValue?
    /// Whether two configurations differ in it.
    let differs: @Sendable (ServerConfiguration, ServerConfiguration) -> Bool

    init<Value: Equatable & SendableMetatype>(
        _ key: String, flag: String?, _ form: SettingForm,
        _ property: any KeyPath<ServerConfiguration, Value> & Sendable,
        default standard: SettingValue? = nil, sample: SettingValue? = nil,
        isReloadable: Bool = false, _ help: String
    ) {
        self.key = key
        self.flag = flag
        self.help = help
        self.isReloadable = isReloadable
        self.form = form
        self.standard = standard
        self.sample = sample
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
        standard.map { "\($0)" }.flatMap { $0.isEmpty ? nil : $0 }
    }

    /// What stands for its value in a command's help.
    package var placeholder: String { form.placeholder }

    /// The setting with a key.
    package static func named(_ key: String) -> Setting? { all.first { $0.key == key } }
}
