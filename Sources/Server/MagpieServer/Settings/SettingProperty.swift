import ChatModel
import Gateway
import Logging
import Outbound

/// The type of a property of ``ServerConfiguration`` that a ``Setting`` writes.
protocol SettingProperty: Equatable, Sendable {
    /// Converts a value that the setting's form has checked; nil if it does not suit the type.
    init?(setting value: SettingValue)
}

extension SettingProperty where Self: RawRepresentable<String> {
    init?(setting value: SettingValue) { self.init(rawValue: value.description) }
}

extension Registration.Mode: SettingProperty {}
extension Logger.Level: SettingProperty {}
extension LogFormat: SettingProperty {}

extension String: SettingProperty {
    init?(setting value: SettingValue) {
        guard case .text(let text) = value else { return nil }
        self = text
    }
}

extension Int: SettingProperty {
    init?(setting value: SettingValue) {
        guard case .number(let number) = value else { return nil }
        self = number
    }
}

extension Bool: SettingProperty {
    init?(setting value: SettingValue) {
        guard case .toggle(let isOn) = value else { return nil }
        self = isOn
    }
}

extension Array: SettingProperty where Element: SettingProperty {
    init?(setting value: SettingValue) {
        guard case .list(let items) = value else { return nil }
        self = items.compactMap { Element(setting: $0) }
    }
}

extension Optional: SettingProperty where Wrapped: SettingProperty {
    /// A value that does not suit the wrapped type, such as `off` for an address, becomes `.none`.
    init?(setting value: SettingValue) { self = Wrapped(setting: value) }
}

extension ListenAddress: SettingProperty {
    init?(setting value: SettingValue) { try? self.init(value.description) }
}

extension AddressRange: SettingProperty {
    init?(setting value: SettingValue) { self.init(value.description) }
}

extension HostAndPort: SettingProperty {
    init?(setting value: SettingValue) { self.init(value.description) }
}

extension ProviderSettings.Pair: SettingProperty {
    init?(setting value: SettingValue) { self.init(value.description) }
}

extension ClusterSettings: SettingProperty {
    init?(setting value: SettingValue) { self.init(json: value.description) }
}
