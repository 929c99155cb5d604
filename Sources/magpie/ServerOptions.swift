import ArgumentParser
import Foundation
import MagpieServer

/// The options of `magpie serve`. Each property has the name of its setting's key; what values may
/// be is checked with those of the other sources.
struct ServerOptions: ParsableArguments {
    @Option(help: "Read settings from a file, YAML or JSON; magpie config has more about it.")
    var config: String?

    @Option("data") var data: String?
    @Option("listen") var listen: String?
    @Option("publicUrl") var publicUrl: String?
    @Option("origins") var origins: [String]
    @Option("trustedProxies") var trustedProxies: [String]
    @Option("registration") var registration: String?
    @Option("rateLimits") var rateLimits: String?
    @Option("rateFactor") var rateFactor: String?
    @Option("passwordHashing") var passwordHashing: String?
    @Option("deviceDays") var deviceDays: String?
    @Option("presenceTtl") var presenceTtl: String?
    @Option("jitsiUrl") var jitsiUrl: String?
    @Option("oidcIssuer") var oidcIssuer: String?
    @Option("oidcClientId") var oidcClientId: String?
    @Option("oidcClientSecret") var oidcClientSecret: String?
    @Option("oidcClientSecretFile") var oidcClientSecretFile: String?
    @Option("oidcName") var oidcName: String?
    @Option("oidcScopes") var oidcScopes: [String]
    @Option("oidcParameters") var oidcParameters: [String]
    @Option("oidcRequire") var oidcRequire: [String]
    @Option("oidcAuthority") var oidcAuthority: String?
    @Option("oidcCheckSeconds") var oidcCheckSeconds: String?
    @Option("push") var push: String?
    @Option("pushContact") var pushContact: String?
    @Option("pushHosts") var pushHosts: [String]
    @Option("pushAuthority") var pushAuthority: String?
    @Option("tlsCertificate") var tlsCertificate: String?
    @Option("tlsKey") var tlsKey: String?
    @Option("domains") var domains: [String]
    @Option("acmeDirectory") var acmeDirectory: String?
    @Option("acmeEmail") var acmeEmail: String?
    @Option("acmeAuthority") var acmeAuthority: String?
    @Option("plainListen") var plainListen: String?
    @Option("memory") var memory: String?
    @Option("diskBudget") var diskBudget: String?
    @Option("scrub") var scrub: String?
    @Option("shards") var shards: String?
    @Option("fileLimit") var fileLimit: String?
    @Option("userQuota") var userQuota: String?
    @Option("mediaRate") var mediaRate: String?
    @Option("backups") var backups: String?
    @Option("backupHour") var backupHour: String?
    @Option("backupsKept") var backupsKept: String?
    @Option("backupRate") var backupRate: String?
    @Option("backupPassphraseFile") var backupPassphraseFile: String?
    @Option("backupCredentialsFile") var backupCredentialsFile: String?
    @Option("logLevel") var logLevel: String?
    @Option("logFormat") var logFormat: String?

    /// Where the settings of this process are given.
    var source: ServerSettings.Source {
        var flags: [String: [String]] = [:]
        for property in Mirror(reflecting: self).children {
            // The stored property behind a wrapped `data` is called `_data`.
            let key = String(property.label?.dropFirst() ?? "")
            switch property.value {
            case let option as Option<String?>: flags[key] = option.wrappedValue.map { [$0] }
            case let option as Option<[String]>: flags[key] = option.wrappedValue
            default: preconditionFailure("an option is a text or a list of them")
            }
        }
        flags["config"] = nil
        return ServerSettings.Source(
            flags: flags.filter { !$0.value.isEmpty },
            environment: ProcessInfo.processInfo.environment, file: config)
    }
}

extension Option {
    /// The option of a setting.
    fileprivate init(_ key: String) where Value == String? {
        let setting = Self.setting(key)
        self.init(
            name: .customLong(setting.flag ?? key),
            help: Self.help(setting))
    }

    /// The option of a setting that is a list: it may be repeated.
    fileprivate init(_ key: String) where Value == [String] {
        let setting = Self.setting(key)
        self.init(
            wrappedValue: [], name: .customLong(setting.flag ?? key),
            help: Self.help(setting, remark: " May be repeated."))
    }

    private static func help(_ setting: Setting, remark: String = "") -> ArgumentHelp {
        let standard = setting.defaultText.map { " (default: \($0))" } ?? ""
        return ArgumentHelp(
            setting.help + remark + standard, valueName: setting.placeholder)
    }

    private static func setting(_ key: String) -> Setting {
        guard let setting = Setting.named(key) else {
            preconditionFailure("\(key) is the key of a setting")
        }
        return setting
    }
}
