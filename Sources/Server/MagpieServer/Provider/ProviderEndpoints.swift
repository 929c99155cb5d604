import Foundation
import Outbound

/// What a provider says about itself (OpenID Connect Discovery 1.0, §3).
struct ProviderEndpoints: Decodable, Sendable {
    private enum CodingKeys: String, CodingKey {
        case issuer
        case authorization = "authorization_endpoint"
        case token = "token_endpoint"
        case userInfo = "userinfo_endpoint"
        case scopes = "scopes_supported"
        case methods = "token_endpoint_auth_methods_supported"
    }

    private let issuer: String
    let authorization: String
    let token: String
    let userInfo: String?
    let scopes: [String]?
    private let methods: [String]?

    /// Whether the client secret goes in a header, the standard's default, or in the form.
    var takesBasic: Bool { methods?.contains("client_secret_basic") ?? true }

    /// Only TLS proves who made an ID token, so plain HTTP must not leave the machine.
    static func isSafe(_ url: String, for issuer: String) -> Bool {
        guard url.utf8.allSatisfy({ (0x21...0x7E).contains($0) }),
            let host = URL(string: url)?.host
        else { return false }
        if url.hasPrefix("https://") { return true }
        return url.hasPrefix("http://") && issuer.hasPrefix("http://")
            && ["localhost", "127.0.0.1", "::1"].contains(host)
    }

    func check(issuer expected: String) throws(ProviderError) {
        guard issuer == expected else {
            throw .fault(
                "the provider calls itself \(issuer.forPeople); set oidcIssuer to exactly that")
        }
        for case let url? in [authorization, token, userInfo] where !Self.isSafe(url, for: issuer) {
            throw .fault("the provider names \(url.forPeople); let it name https:// URLs")
        }
    }
}
