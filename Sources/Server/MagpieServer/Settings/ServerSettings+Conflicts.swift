import ChatNode
import NodeCore

extension ServerSettings {
    private typealias Property = PartialKeyPath<ServerConfiguration>

    /// What works, though it is hardly what somebody wanted.
    func warnings(machineMegabytes: Int) -> [String] {
        let configuration = resolved
        var warnings = layers.flatMap(\.warnings)
        if configuration.memoryMegabytes > machineMegabytes {
            warnings.append(
                "\(place(\.memoryMegabytes)) is \(configuration.memoryMegabytes), but this process "
                    + "can have \(machineMegabytes) MiB; give it half of them")
        }
        if configuration.passwordHashing == "weak" {
            warnings.append(
                "\(place(\.passwordHashing)) is weak, so whoever gets the data can guess "
                    + "passwords quickly; leave it out unless this is a test")
        }
        return warnings
    }

    /// What was given and does not go together: a sentence for each.
    var conflicts: [String] {
        let configuration = resolved
        var conflicts: [String] = []
        if !configuration.domains.isEmpty {
            for file in [\.tlsCertificate, \.tlsKey] as [Property] where isGiven(file) {
                conflicts.append(
                    "\(place(file)) stands beside domains, for which the server gets certificates "
                        + "by itself; leave out one of them")
            }
        } else if let conflict = missingPartner(\.tlsCertificate, \.tlsKey) {
            conflicts.append(conflict)
        } else if !isGiven(\.tlsCertificate), isGiven(\.plainListen),
            configuration.plainListen != nil
        {
            conflicts.append(
                "\(place(\.plainListen)) redirects to https, which this server does not speak; "
                    + "give it domains or a certificate, or leave it out")
        }
        if isGiven(\.plainListen), configuration.listen == configuration.plainListen {
            conflicts.append(
                "\(place(\.plainListen)) is the address of listen; choose another port")
        }
        if let objection = configuration.cluster?.node.objection {
            // The objection begins with the name of the setting.
            conflicts.append(place(\.cluster) + objection.dropFirst("cluster".count))
        }
        return conflicts + self.conflicts(in: configuration.provider)
    }

    private func conflicts(in provider: ProviderSettings) -> [String] {
        var conflicts: [String] = []
        if let conflict = missingPartner(\.provider.issuer, \.provider.clientID) {
            conflicts.append(conflict)
        }
        if isGiven(\.provider.secret), isGiven(\.provider.secretFile) {
            conflicts.append(
                "\(place(\.provider.secret)) stands beside a file with the secret; leave out one "
                    + "of them")
        }
        if !provider.issuer.isEmpty,
            !ProviderEndpoints.isSafe(provider.issuer, for: provider.issuer)
        {
            conflicts.append(
                "\(place(\.provider.issuer)) must begin with https://, unless the provider runs on "
                    + "this machine")
        }
        return conflicts
    }

    /// The conflict when only one of two settings that need each other is given. It calls the
    /// missing one what it is called in the source of the other.
    private func missingPartner(_ first: Property, _ second: Property) -> String? {
        guard isGiven(first) != isGiven(second) else { return nil }
        let (given, missing) = isGiven(first) ? (first, second) : (second, first)
        let name = origin(of: .writing(given)).name(of: .writing(missing))
        return "\(place(given)) needs \(name) beside it"
    }

    private func isGiven(_ property: Property) -> Bool {
        origin(of: .writing(property)) != .defaultValue
    }

    /// The beginning of a sentence about a setting: its name, and the line where it stands.
    private func place(_ property: Property) -> String {
        let setting = Setting.writing(property)
        let origin = origin(of: setting)
        guard case .file(let file, let line, let column) = origin else {
            return origin.name(of: setting)
        }
        return "\(file):\(line):\(column): \(setting.key)"
    }
}
