import Encodings
import Foundation

/// The settings that say how a server treats its users. A node that joins takes them over, or it
/// might let strangers register where the others ask for an invitation.
package struct SharedSettings: Codable, Equatable, Sendable {
    static let keys: [String] = [
        "origins", "registration", "rateLimits", "rateFactor", "passwordHashing", "deviceDays",
        "presenceTtl", "heartbeat", "jitsiUrl", "encryption", "oidcIssuer", "oidcClientId",
        "oidcName", "oidcScopes", "oidcParameters", "oidcRequire", "oidcCheckSeconds", "push",
        "pushContact", "pushHosts", "botHosts", "acmeDirectory", "acmeEmail", "fileLimit",
        "userQuota", "calls", "callPort",
    ]
    /// These may matter to the new node too, but they name files or places of one machine.
    private static let localKeys: [String] = [
        "trustedProxies", "relayTokenFile", "oidcAuthority", "pushAuthority", "acmeAuthority",
        "backups",
    ]

    /// By key, as options of the command line would give them.
    var values: [String: [String]] = [:]
    var providerSecret: String?
    /// The keys that are set at the inviting node, and are not taken over.
    var leftOut: [String] = []

    /// Those of a server.
    package init(_ settings: ServerSettings) {
        for setting in Setting.all {
            if Self.keys.contains(setting.key) {
                values[setting.key] = settings.value(of: setting)?.texts
            } else if Self.localKeys.contains(setting.key),
                settings.origin(of: setting) != .defaultValue
            {
                leftOut.append(setting.key)
            }
        }
        // This names no place, and whoever has chosen it does not expect backups on the new node.
        if settings.resolved.backup.place(for: "") == nil {
            values["backups"] = ["off"]
            leftOut.removeAll { $0 == "backups" }
        }
        // In the new node's file, this default would count as the choice to let everybody in.
        if settings.resolved.isOpenOnlyLocally { values["registration"] = nil }
        let provider = settings.resolved.provider
        providerSecret =
            provider.secret
            ?? provider.secretFile.flatMap { try? TextFile.read($0) }
    }
}

extension SettingValue {
    /// As options of the command line would give it.
    var texts: [String] {
        if case .list(let items) = self { items.map(\.description) } else { [description] }
    }
}
