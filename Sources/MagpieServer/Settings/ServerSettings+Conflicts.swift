import ChatNode
import Configuration

extension ServerSettings {
    /// What was given and works, though it is hardly what somebody wanted.
    func warnings(machineMegabytes: Int) -> [String] {
        var warnings = layers.flatMap(\.warnings)
        if isGiven("memory"), let memory = reader.int(forKey: "memory"), memory > machineMegabytes {
            warnings.append(
                "\(place("memory")) is \(memory), but this process can have \(machineMegabytes) "
                    + "megabytes; give it half of them")
        }
        if reader.string(forKey: "passwordHashing") == "weak" {
            warnings.append(
                "\(place("passwordHashing")) is weak, so whoever gets the data can guess "
                    + "passwords quickly; leave it out unless this is a test")
        }
        return warnings
    }

    /// What was given and does not go together: a sentence for each.
    var conflicts: [String] {
        let isCertified = isGiven("tlsCertificate")
        var conflicts: [String] = []
        if reader.stringArray(forKey: "domains")?.isEmpty == false {
            for key in ["tlsCertificate", "tlsKey"] where isGiven(key) {
                conflicts.append(
                    "\(place(key)) stands beside domains, for which the server gets certificates "
                        + "by itself; leave out one of them")
            }
        } else if isCertified != isGiven("tlsKey") {
            let (given, missing) =
                isCertified ? ("tlsCertificate", "tlsKey") : ("tlsKey", "tlsCertificate")
            conflicts.append("\(place(given)) needs \(name(missing, beside: given)) beside it")
        } else if !isCertified, isGiven("plainListen"),
            reader.string(forKey: "plainListen") != "off"
        {
            conflicts.append(
                "\(place("plainListen")) redirects to https, which this server does not speak; "
                    + "give it domains or a certificate, or leave it out")
        }
        let listen = reader.string(forKey: "listen")
        if isGiven("plainListen"), listen == reader.string(forKey: "plainListen") {
            conflicts.append(
                "\(place("plainListen")) is the address of listen; choose another port")
        }
        if let cluster = reader.string(forKey: "cluster").flatMap(ClusterSettings.init(json:)),
            let objection = cluster.node.objection
        {
            // It begins with the name of the setting.
            conflicts.append(place("cluster") + objection.dropFirst("cluster".count))
        }
        return conflicts + providerConflicts
    }

    private var providerConflicts: [String] {
        var conflicts: [String] = []
        for (given, missing) in [("oidcIssuer", "oidcClientId"), ("oidcClientId", "oidcIssuer")]
        where isGiven(given) && !isGiven(missing) {
            conflicts.append("\(place(given)) needs \(name(missing, beside: given)) beside it")
        }
        if isGiven("oidcClientSecret"), isGiven("oidcClientSecretFile") {
            conflicts.append(
                "\(place("oidcClientSecret")) stands beside a file with the secret; leave out one "
                    + "of them")
        }
        if let issuer = reader.string(forKey: "oidcIssuer"),
            !ProviderEndpoints.isSafe(issuer, for: issuer)
        {
            conflicts.append(
                "\(place("oidcIssuer")) must begin with https://, unless the provider runs on "
                    + "this machine")
        }
        return conflicts
    }

    private func isGiven(_ key: String) -> Bool {
        Setting.named(key).map { origin(of: $0) != .standard } ?? false
    }

    /// The beginning of a sentence about a setting: its name, and the line where it stands.
    private func place(_ key: String) -> String {
        guard let setting = Setting.named(key) else { return key }
        let origin = origin(of: setting)
        guard case .file(let file, let line, let column) = origin else {
            return origin.name(of: setting)
        }
        return "\(file):\(line):\(column): \(key)"
    }

    /// What a setting is called where another one was given.
    private func name(_ key: String, beside other: String) -> String {
        guard let setting = Setting.named(key), let other = Setting.named(other) else { return key }
        return origin(of: other).name(of: setting)
    }
}
