import ChatModel
import Configuration

/// The settings that begin with `oidc`; ``Setting/all`` says what each means.
struct ProviderSettings: Equatable, Sendable {
    /// NAME=VALUE, neither of them empty.
    struct Pair: Equatable, Sendable {
        let name: String
        let value: String

        init?(_ text: String) {
            let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, !parts.contains("") else { return nil }
            (name, value) = (String(parts[0]), String(parts[1]))
        }
    }

    /// Empty if the server has no provider.
    let issuer: String
    let clientID: String
    var secret: String?
    let secretFile: String?
    let name: String
    let scopes: [String]
    let parameters: [Pair]
    let required: [Pair]
    let authorityFile: String?
    let checkSeconds: Int

    var checkMs: Milliseconds { Milliseconds(checkSeconds) * 1_000 }

    init(_ values: ConfigReader) throws {
        issuer = values.string(forKey: "oidcIssuer") ?? ""
        clientID = values.string(forKey: "oidcClientId") ?? ""
        secret = values.string(forKey: "oidcClientSecret")
        secretFile = values.string(forKey: "oidcClientSecretFile")
        name = try values.requiredString(forKey: "oidcName")
        scopes = try values.requiredStringArray(forKey: "oidcScopes")
        parameters = try values.requiredStringArray(forKey: "oidcParameters").compactMap(Pair.init)
        required = try values.requiredStringArray(forKey: "oidcRequire").compactMap(Pair.init)
        authorityFile = values.string(forKey: "oidcAuthority")
        checkSeconds = try values.requiredInt(forKey: "oidcCheckSeconds")
    }
}
