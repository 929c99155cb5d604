import AsyncHTTPClient
import Foundation
import NIOCore
import NIOHTTP1
import NIOSSL
import Outbound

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

    /// Throws when nobody answers. Redirects are answers: a token is not
    /// carried elsewhere. `address` is where to connect instead of looking the host up. `take`
    /// gets the body of a good answer as it comes.
    static func ask(
        _ url: URL, method: String = "GET", body: HTTPClientRequest.Body? = nil,
        type: String? = nil,
        token: String? = nil, trust: Trust = .certified, address: String? = nil,
        seconds: Int64 = usualSeconds, take: ((Data) throws -> Void)? = nil
    ) async throws -> (status: Int, body: Data) {
        var security = TLSConfiguration.outbound
        if trust == .anybody { security.certificateVerification = .none }
        var configuration = HTTPClient.Configuration(
            tlsConfiguration: security, redirectConfiguration: .disallow)
        configuration.httpVersion = .http1Only
        configuration.connectionPool.retryConnectionEstablishment = false
        if let address, let host = url.host() { configuration.dnsOverride = [host: address] }
        var request = HTTPClientRequest(url: url.absoluteString)
        request.method = HTTPMethod(rawValue: method)
        // Each call has a client of its own, which keeps no connection.
        request.headers = ["connection": "close"]
        if let token { request.headers.add(name: "authorization", value: "Bearer \(token)") }
        // Without a Content-Type the server reads JSON.
        if let type { request.headers.add(name: "content-type", value: type) }
        request.body = body
        let call = request
        return try await HTTPClient.withHTTPClient(configuration: configuration) { client in
            let response = try await client.execute(call, timeout: .seconds(seconds))
            let status = Int(response.status.code)
            if let take, status == 200 {
                for try await piece in response.body { try take(Data(piece.readableBytesView)) }
                return (status, Data())
            }
            // Far above the status of the largest cluster.
            return (status, Data(try await response.body.collect(upTo: 64 << 20).readableBytesView))
        }
    }
}
