import Bytes
import Encodings
import Foundation
import Gateway
import NIOCore
import NIOHTTP1
import Outbound
import Platform
import Secrets

/// The requests that the server sends to the provider.
actor ProviderClient {
    /// The answer of the token endpoint.
    struct Tokens: Decodable {
        private enum CodingKeys: String, CodingKey {
            case access = "access_token"
            case id = "id_token"
            case refresh = "refresh_token"
        }

        let access: String
        let id: String?
        let refresh: String?
    }

    let settings: ProviderSettings
    /// Stands before each stored refresh token, so that none is ever sent to another provider.
    let mark: String
    private let http: OutboundClient
    private let clock: any Clock
    private var discovery: Task<Result<ProviderEndpoints, ProviderError>, Never>?
    private var discoveryEndNs = UInt64.max

    init(_ settings: ProviderSettings, http: OutboundClient, clock: any Clock) {
        self.settings = settings
        self.http = http
        self.clock = clock
        mark = settings.mark
    }

    /// All callers share one request. Its answer holds for an hour, its failure for two seconds.
    private func endpoints() async throws(ProviderError) -> ProviderEndpoints {
        if clock.monotonicNanoseconds() > discoveryEndNs {
            (discovery, discoveryEndNs) = (nil, .max)
        }
        let task = discovery ?? Task { await discover() }
        discovery = task
        return try await task.value.get()
    }

    private func discover() async -> Result<ProviderEndpoints, ProviderError> {
        var seconds: UInt64 = 2
        defer { discoveryEndNs = clock.monotonicNanoseconds() + seconds * 1_000_000_000 }
        let base = settings.issuer + (settings.issuer.hasSuffix("/") ? "" : "/")
        do {
            let found: ProviderEndpoints = try await ask(
                .discovery, base + ".well-known/openid-configuration")
            try found.check(issuer: settings.issuer)
            seconds = 3_600
            return .success(found)
        } catch {
            return .failure(error)
        }
    }

    /// Where a person signs in; `fields` are those of this one attempt.
    func page(with fields: [String: String]) async throws(ProviderError) -> String {
        let endpoints = try await endpoints()
        var fields = fields
        fields["response_type"] = "code"
        fields["client_id"] = settings.clientID
        fields["scope"] = settings.scopes(among: endpoints.scopes).joined(separator: " ")
        fields.merge(settings.parameters.map { ($0.name, $0.value) }) { ours, _ in ours }
        let url = endpoints.authorization
        return url + (url.contains("?") ? "&" : "?") + Self.encoded(fields)
    }

    /// Redeems the code or the refresh token in `form`.
    func tokens(for form: [String: String]) async throws(ProviderError) -> Tokens {
        let endpoints = try await endpoints()
        let request: ErrorAnswer.Request = form["refresh_token"] == nil ? .code : .refresh
        if let secret = settings.secret, endpoints.takesBasic {
            let pair =
                PercentEncoding.encode(settings.clientID) + ":" + PercentEncoding.encode(secret)
            let basic = "Basic " + Data(pair.utf8).base64EncodedString()
            return try await ask(request, endpoints.token, authorization: basic, form: form)
        }
        var form = form
        form["client_id"] = settings.clientID
        form["client_secret"] = settings.secret
        return try await ask(request, endpoints.token, form: form)
    }

    /// The checked claims of the ID token; none if there is no such token.
    func claims(in tokens: Tokens) throws(ProviderError) -> Claims {
        guard let token = tokens.id else { return Claims() }
        return try Claims(idToken: token, settings, nowMs: clock.wallMilliseconds())
    }

    /// Further claims about the person of `known`; none if the provider has no such endpoint.
    func userInfo(_ tokens: Tokens, about known: Claims) async throws(ProviderError) -> Claims {
        guard let url = try await endpoints().userInfo else { return Claims() }
        let claims: Claims = try await ask(.userInfo, url, authorization: "Bearer \(tokens.access)")
        if let subject = known["sub"], claims["sub"] != subject {
            throw .fault("\(url) describes another person than the ID token; check the provider")
        }
        return claims
    }

    private static func encoded(_ fields: [String: String]) -> String {
        fields.map { "\(PercentEncoding.encode($0))=\(PercentEncoding.encode($1))" }
            .sorted().joined(separator: "&")
    }

    private func ask<Value: Decodable>(
        _ request: ErrorAnswer.Request, _ url: String, authorization: String? = nil,
        form: [String: String]? = nil
    ) async throws(ProviderError) -> Value {
        var headers: HTTPHeaders = ["Accept": "application/json"]
        if let authorization { headers.add(name: "Authorization", value: authorization) }
        if form != nil {
            headers.add(name: "Content-Type", value: "application/x-www-form-urlencoded")
        }
        let status: Int
        let body: [UInt8]
        do {
            (status, _, body) = try await http.ask(
                form == nil ? .GET : .POST, url, headers: headers,
                body: form.map { Array(Self.encoded($0).utf8) }, within: .seconds(15),
                bytesMax: 128 << 10)
        } catch {
            throw .fault(
                "asking \(url) failed (\("\(error)".forPeople)); this server must reach the "
                    + "provider and trust its certificate (oidcAuthority)")
        }
        if status == 200, let value = try? JSONDecoder().decode(Value.self, from: Data(body)) {
            return value
        }
        throw ErrorAnswer(status: status, body: body).error(of: request, to: url)
    }
}
