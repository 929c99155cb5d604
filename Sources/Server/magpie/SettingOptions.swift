import ArgumentParser
import Foundation
import MagpieServer

/// The settings that a command takes.
protocol SettingScope: Sendable {
    static var settings: [Setting] { get }
    /// Whether `--config` and environment variables count too.
    static var hasOtherSources: Bool { get }
}

/// The options of `magpie serve`.
typealias ServerOptions = SettingOptions<Serve>

/// `--config`, and an option for each setting that has a flag. Their values are checked later,
/// together with those of the other sources.
///
/// ArgumentParser finds options in a type's mirror and hands their values to its decoder. This type
/// implements both from ``Setting/all``, so it needs no property for each setting.
struct SettingOptions<Scope: SettingScope>: ParsableArguments, CustomReflectable {
    private struct Key: CodingKey {
        static var file: Key { Key(stringValue: "config") }

        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private var file: String?
    /// The values that were given, by the key of their setting.
    private var flags: [String: [String]] = [:]

    init() {}

    init(from decoder: any Decoder) throws {
        let options = try decoder.container(keyedBy: Key.self)
        if Scope.hasOtherSources {
            file = try options.decode(Option<String?>.self, forKey: .file).wrappedValue
        }
        for setting in Scope.settings where setting.flag != nil {
            let key = Key(stringValue: setting.key)
            if setting.isList {
                flags[setting.key] = try options.decode(Option<[String]>.self, forKey: key)
                    .wrappedValue
            } else if let text = try options.decode(Option<String?>.self, forKey: key).wrappedValue
            {
                flags[setting.key] = [text]
            }
        }
    }

    var customMirror: Mirror {
        let file = Option<String?>(
            help: "Read settings from a file, YAML or JSON; see magpie config.")
        var options: [Mirror.Child] = Scope.hasOtherSources ? [(Key.file.stringValue, file)] : []
        for setting in Scope.settings {
            if let flag = setting.flag { options.append((setting.key, Self.option(flag, setting))) }
        }
        return Mirror(self, children: options)
    }

    /// Where the settings of this process are given.
    var source: ServerSettings.Source {
        ServerSettings.Source(
            flags: flags,
            environment: Scope.hasOtherSources ? ProcessInfo.processInfo.environment : [:],
            file: file)
    }

    private static func option(_ flag: String, _ setting: Setting) -> Any {
        let repetition = setting.isList ? " May be repeated." : ""
        let defaultText = setting.defaultText.map { " (default: \($0))" } ?? ""
        let help = ArgumentHelp(
            setting.help + repetition + defaultText, valueName: setting.placeholder)
        return setting.isList
            ? Option<[String]>(wrappedValue: [], name: .customLong(flag), help: help)
            : Option<String?>(name: .customLong(flag), help: help)
    }
}
