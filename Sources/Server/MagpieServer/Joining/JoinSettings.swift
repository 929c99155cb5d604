import Foundation

/// The settings file of a node that joins: what it had, then the cluster's ``SharedSettings``, and
/// over both the options of the command.
package struct JoinSettings {
    /// The file's name in the data directory, unless the package or `--config` has another.
    package static let file: String = "magpie.yaml"

    private var flags: [String: [String]]
    private var file: SettingsText
    private let path: String
    /// All sources, as they were before the join.
    private let settings: ServerSettings

    /// - Parameters:
    ///   - source: the options and the environment, and the settings file if it exists.
    ///   - text: what the file at `path` has.
    package init(_ source: ServerSettings.Source, path: String, text: String)
        throws(ConfigurationError)
    {
        (flags, self.path, settings) = (source.flags, path, try source.read())
        file = try SettingsText(text)
        let configuration = try settings.configuration()
        flags["data"] = [configuration.data]
        guard configuration.cluster == nil else {
            throw ConfigurationError(
                "the settings have a cluster that was written by hand: delete that key to join")
        }
    }

    /// The data directory.
    package var data: String { settings.resolved.data }

    /// The file's text.
    package var text: String { file.text }

    /// Decides where the node serves clients, and returns the URL. Unless the settings say
    /// otherwise, that is at its peer address with the usual port.
    package mutating func chooseURL(at address: NodeAddress) throws(ConfigurationError) -> String {
        var configuration = settings.resolved
        if configuration.outsideURL == nil, settings.origin(of: .writing(\.listen)) == .defaultValue
        {
            configuration.listen.host = address.listen.host
            flags["listen"] = [configuration.listen.description]
        }
        let sockets = ListeningSocket.all()
        for place in [configuration.listen, configuration.plainListen].compactMap(\.self) {
            let all = ["::", "0.0.0.0"]
            let isTaken = sockets.contains {
                $0.port == place.port
                    && (all.contains(place.host) || (all + [place.host]).contains($0.host))
            }
            guard !isTaken, place.port != address.peer.port else {
                throw ConfigurationError(
                    "\(place) is in use: stop the program that has it, or choose another address "
                        + "for clients with --listen HOST:PORT")
            }
        }
        return try address.url(of: configuration, remedy: "--public-url")
    }

    /// Takes the cluster's settings over. Returns what the operator should know of them.
    package mutating func inherit(_ shared: SharedSettings) throws -> [String] {
        for setting in SharedSettings.keys.compactMap(Setting.named) {
            // The default of `registration` is not the same as choosing its value.
            guard let texts = shared.values[setting.key],
                texts != settings.value(of: setting)?.texts || setting.key == "registration"
            else { continue }
            try set(setting, to: texts)
        }
        var notes: [String] = []
        let backups = Setting.writing(\.backup.address)
        if let off = shared.values[backups.key], settings.origin(of: backups) == .defaultValue {
            try set(backups, to: off)
            notes.append("backups are off, as on the inviting node")
        }
        try set(.writing(\.hasJoined), to: ["true"])
        if let secret = shared.providerSecret, settings.resolved.provider.secret == nil {
            // Other users may be able to read the settings file.
            let keys = NodeKeys(in: data)
            try keys.store(Array(secret.utf8), as: "oidc-secret")
            try set(.writing(\.provider.secretFile), to: [keys.path(of: "oidc-secret")])
        }
        let lacking = shared.leftOut.compactMap(Setting.named)
            .filter { settings.origin(of: $0) == .defaultValue }.map(\.key)
        if lacking.isEmpty { return notes }
        return notes + [
            "the inviting node also sets \(lacking.joined(separator: ", ")). If this node needs "
                + "that too, add it to \(path)"
        ]
    }

    /// Writes the options of the command into the text.
    package mutating func applyOptions() throws(ConfigurationError) {
        for setting in Setting.all {
            guard let given = flags[setting.key], !given.isEmpty else { continue }
            let isChecked = settings.origin(of: setting) != .defaultValue
            try set(setting, to: isChecked ? settings.value(of: setting)?.texts ?? given : given)
        }
    }

    private mutating func set(_ setting: Setting, to texts: [String]) throws(ConfigurationError) {
        guard !setting.isList else { return try file.set(setting.key, .list(texts)) }
        guard var text = texts.last else { return }
        // The server may be started in another directory.
        if case .path = setting.form { text = URL(fileURLWithPath: text).path }
        try file.set(setting.key, .text(text))
    }
}
