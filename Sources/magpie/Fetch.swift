import AsyncHTTPClient
import Foundation
import NIOCore
import NIOSSL

/// Small HTTP calls of the operator's commands.
enum Fetch {
    /// Which servers are believed to be who they say.
    enum Trust: Sendable {
        /// Those with a certificate for the URL's host from an authority that the system trusts.
        case certified
        /// Any. For addresses of this machine, where `/proc` has shown who listens.
        case anybody
    }

    static let usualSeconds: Int64 = 10

    /// Throws when nobody answers. `body` is JSON. Redirects are answers: a token is not
    /// carried elsewhere. `address` is where to connect instead of looking the host up.
    static func ask(
        _ url: URL, method: String = "GET", body: Data? = nil, token: String? = nil,
        trust: Trust = .certified, address: String? = nil, seconds: Int64 = usualSeconds
    ) async throws -> (status: Int, body: Data) {
        var security = TLSConfiguration.makeClientConfiguration()
        if trust == .anybody { security.certificateVerification = .none }
        var configuration = HTTPClient.Configuration(
            tlsConfiguration: security, redirectConfiguration: .disallow)
        configuration.httpVersion = .http1Only
        configuration.connectionPool.retryConnectionEstablishment = false
        if let address, let host = url.host() { configuration.dnsOverride = [host: address] }
        var request = HTTPClientRequest(url: url.absoluteString)
        request.method = named(method) ?? request.method
        request.headers = fields(token: token)
        // Without a Content-Type the server reads JSON.
        request.body = body.map { .bytes(ByteBuffer(bytes: $0)) }
        let call = request
        return try await HTTPClient.withHTTPClient(configuration: configuration) { client in
            let response = try await client.execute(call, timeout: .seconds(seconds))
            // Far above the status of the largest cluster.
            let body = try await response.body.collect(upTo: 64 << 20)
            let status = "\(response.status)".prefix { $0.isNumber }
            return (status: Int(status) ?? 0, body: Data(body.readableBytesView))
        }
    }

    // The client's methods, headers and statuses are types of NIOHTTP1, which this target does not
    // import. All can be made of text, or read as text.
    private static func named<Method: RawRepresentable<String>>(_ name: String) -> Method? {
        Method(rawValue: name)
    }

    /// Each call has a client of its own, which keeps no connection.
    private static func fields<Headers: ExpressibleByDictionaryLiteral>(
        token: String?
    ) -> Headers where Headers.Key == String, Headers.Value == String {
        guard let token else { return ["connection": "close"] }
        return ["connection": "close", "authorization": "Bearer \(token)"]
    }
}
