import ChatModel
import Foundation
import Outbound
import Secrets

/// What the provider says about a person. Every value is a list of texts, and members of nested
/// objects have dotted names, as `realm_access.roles`.
struct Claims: Sendable {
    /// By so much the provider's clock may be behind ours.
    private static let skewSeconds = 120.0
    /// The standard claims of which a provider that knows the person sends at least one.
    private static let personal = [
        "name", "given_name", "family_name", "nickname", "preferred_username", "email",
    ]

    private var values: [String: [String]] = [:]

    /// A claim that has exactly one value.
    subscript(name: String) -> String? { values[name].flatMap { $0.count == 1 ? $0[0] : nil } }

    var username: String? { self["preferred_username"] ?? self["email"] }

    /// Whether the claims say who the person is, and not only which subject.
    var describePerson: Bool { Self.personal.contains { values[$0] != nil } }

    /// Whether one of the claims is there, if any is required.
    func meet(_ required: [ProviderSettings.Pair]) -> Bool {
        required.isEmpty || required.contains(where: has)
    }

    private func has(_ claim: ProviderSettings.Pair) -> Bool {
        guard claim.name == "email" else {
            return values[claim.name]?.contains(claim.value) == true
        }
        // Many providers let people type any address.
        guard isEmailVerified, let email = self["email"]?.lowercased() else { return false }
        let wanted = claim.value.lowercased()
        return wanted.hasPrefix("@") ? email.hasSuffix(wanted) : email == wanted
    }

    /// Entra sends `xms_edov` instead of the standard claim, sometimes as "1".
    private var isEmailVerified: Bool {
        ["true", "1"].contains((self["email_verified"] ?? self["xms_edov"])?.lowercased())
    }

    /// Tells the operator why neither these claims nor `more` have a required one. The text names
    /// claims, but not their values.
    func shortfall(of required: [ProviderSettings.Pair], beside more: Claims) -> String {
        let came = Set(values.keys).union(more.values.keys)
        let reasons = Set(required.map(\.name)).sorted().map { name in
            if !came.contains(name) { return "\(name) is missing (check oidcScopes)" }
            guard name == "email", !isEmailVerified, !more.isEmailVerified else {
                return "\(name) has no value that is required"
            }
            return "email is not verified (neither email_verified nor xms_edov is true)"
        }
        let names = came.sorted().joined(separator: ", ").forPeople
        return reasons.joined(separator: ", ") + "; the provider sent the claims \(names)"
    }
}

extension Claims {
    /// Checks an ID token (OpenID Connect Core 1.0, §3.1.3.7), except for its nonce. It must come
    /// straight from the token endpoint: TLS then stands in for the signature.
    init(idToken: String, _ settings: ProviderSettings, nowMs: Milliseconds) throws(ProviderError) {
        let parts = idToken.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let json = Base64URL.decode(String(parts[1])),
            let claims = try? JSONDecoder().decode(Claims.self, from: Data(json))
        else { throw .fault("the ID token cannot be read; let the provider send it unencrypted") }
        guard claims["iss"] == settings.issuer else {
            throw .fault("the ID token is from another issuer; check oidcIssuer")
        }
        // With several audiences, `azp` must say whose token it is.
        guard claims.values["aud"]?.contains(settings.clientID) == true,
            claims["azp"] ?? claims["aud"] == settings.clientID
        else { throw .fault("the ID token is for another client; check oidcClientId") }
        guard let expiry = claims["exp"].flatMap(Double.init),
            Double(nowMs / 1_000) < expiry + Self.skewSeconds
        else { throw .fault("the ID token has expired; check the clocks here and at the provider") }
        self = claims
    }
}

extension Claims: Decodable {
    private enum Value: Decodable {
        case text(String)
        case list([Value?])
        case object([String: Value?])

        init(from decoder: any Decoder) throws {
            let value = try decoder.singleValueContainer()
            let text =
                (try? value.decode(String.self)) ?? (try? value.decode(Bool.self))?.description
                ?? (try? value.decode(Int.self))?.description
                ?? (try? value.decode(Double.self))?.description
            if let text {
                self = .text(text)
            } else if let items = try? value.decode([Value?].self) {
                self = .list(items)
            } else {
                self = .object(try value.decode([String: Value?].self))
            }
        }
    }

    init(from decoder: any Decoder) throws {
        for (name, value) in try [String: Value?](from: decoder) { add(value, as: name) }
    }

    private mutating func add(_ value: Value?, as name: String) {
        switch value {
        case nil, .text(""): break
        case .text(let text): values[name, default: []].append(text)
        case .list(let items): for item in items { add(item, as: name) }
        case .object(let members): for (key, item) in members { add(item, as: "\(name).\(key)") }
        }
    }
}
