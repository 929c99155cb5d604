import ACME

/// What `magpie setup` changes in a settings file, and nothing else.
package struct SetupSettings: Equatable {
    /// Where the certificate for clients comes from.
    package enum Mode: Equatable, Sendable {
        /// The server gets it from an authority.
        case acme
        /// The operator has one.
        case certificate
        /// A proxy on the same machine has it.
        case behindProxy
    }

    /// A mode that the operator asks for, with what belongs to it.
    package enum Choice: Equatable, Sendable {
        /// Nil keeps what the file has, or the default.
        case acme(directory: String?, authority: String?, email: String?)
        /// Files with the certificate and its key.
        case certificate(String, key: String)
        /// Plain HTTP on loopback.
        case behindProxy
    }

    private var file: SettingsText
    private let domain: String

    /// The settings of a file, for a server of that name.
    package init(_ text: String, domain: String) throws(ConfigurationError) {
        file = try SettingsText(text)
        self.domain = domain
    }

    /// The file's text.
    package var text: String { file.text }

    /// How the file has it. One without any certificate is behind a proxy if setup made it so:
    /// it names its URL.
    package var mode: Mode {
        if file["tlsCertificate"] != nil { return .certificate }
        return file["domains"] == nil && file["publicUrl"] != nil ? .behindProxy : .acme
    }

    /// The server's data directory.
    package var data: String {
        guard case .text(let path)? = file["data"] else { return Self.usualData }
        return path
    }

    /// Whether the authority was asked in vain. Then the server's next start asks at once, however
    /// long it was to wait: a person has seen to the reason.
    package func asksAuthorityAnew() async -> Bool {
        guard mode == .acme else { return false }
        return await CertificateKeeper.forgetFailures(in: TLSCertificates.folder(in: data))
    }

    /// What the package makes for the service.
    private static let usualData = "/var/lib/magpie"

    /// The ports that the server takes.
    package var ports: [Int] {
        guard mode == .behindProxy else { return [80, 443] }
        guard case .text(let listen)? = file["listen"] else { return [8080] }
        return listen.split(separator: ":").last.flatMap { Int($0) }.map { [$0] } ?? []
    }

    /// Puts the domain into the settings. Without a choice the mode stays what it was.
    package mutating func apply(_ choice: Choice?) throws(ConfigurationError) {
        if file["data"] == nil { try file.set("data", .text(Self.usualData)) }
        if file["registration"] == nil { try file.set("registration", .text("invite")) }
        switch choice {
        case .acme(let directory, let authority, let email):
            try remove("tlsCertificate", "tlsKey")
            if mode == .behindProxy { try remove("publicUrl") }
            for (key, value) in [
                ("acmeDirectory", directory), ("acmeAuthority", authority), ("acmeEmail", email),
            ] {
                if let value { try file.set(key, .text(value)) }
            }
        case .certificate(let certificate, let key):
            try remove("domains")
            try file.set("tlsCertificate", .text(certificate))
            try file.set("tlsKey", .text(key))
            if file["listen"] == nil { try file.set("listen", .text("[::]:443")) }
        case .behindProxy:
            try remove("domains", "tlsCertificate", "tlsKey")
            if file["listen"] == .text("[::]:443") { try remove("listen") }
            if file["publicUrl"] == nil { try file.set("publicUrl", .text("https://\(domain)")) }
        case nil: break
        }
        try nameDomain()
    }

    private mutating func nameDomain() throws(ConfigurationError) {
        let url = SettingsText.Value.text("https://\(domain)")
        if mode == .acme {
            if case .list(let names)? = file["domains"], names.contains(domain) { return }
            try file.set("domains", .list([domain]))
            // Another server's URL would send clients there.
            if file["publicUrl"] != nil { try file.set("publicUrl", url) }
        } else if !hasPathOfDomain {
            try file.set("publicUrl", url)
        }
    }

    /// The operator wrote under which path of the domain a proxy serves the chat.
    private var hasPathOfDomain: Bool {
        guard case .text(let url)? = file["publicUrl"] else { return false }
        return url.hasPrefix("https://\(domain)/")
    }

    private mutating func remove(_ keys: String...) throws(ConfigurationError) {
        for key in keys { try file.set(key, nil) }
    }
}
