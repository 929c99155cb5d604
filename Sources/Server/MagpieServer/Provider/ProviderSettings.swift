import ChatModel
import Secrets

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
    var issuer = ""
    var clientID = ""
    var secret: String?
    var secretFile: String?
    var name = ""
    /// Nil leaves the choice to ``scopes(among:)``.
    var scopes: [String]?
    var parameters: [Pair] = []
    var required: [Pair] = []
    var authorityFile: String?
    var checkSeconds = 0

    var checkMs: Milliseconds { Milliseconds(checkSeconds) * 1_000 }

    /// Stands before each refresh token, so that none is sent to another provider.
    var mark: String {
        Base64URL.encode(Array(SHA256.hash(Array("\(issuer) \(clientID)".utf8)).prefix(6)))
    }

    /// The scopes to ask for. Those of the operator go out as they are, since a provider need not
    /// list all that it supports.
    ///
    /// Otherwise its list decides. Google and GitLab refuse `offline_access`. Dex and Authelia send
    /// `groups` only for the scope of that name, which Keycloak and Entra refuse.
    func scopes(among supported: [String]?) -> [String] {
        let usual = ["profile", "email", "offline_access"]
        let chosen = scopes ?? supported.map { (usual + required.map(\.name)).filter($0.contains) }
        var seen: Set<String> = []
        return (["openid"] + (chosen ?? usual)).filter { seen.insert($0).inserted }
    }
}
