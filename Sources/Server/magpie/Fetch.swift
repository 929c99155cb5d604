import AsyncHTTPClient
import Foundation
import NIOCore
import NIOHTTP1
import NIOSSL
import Outbound
import Synchronization

/// Small HTTP calls of the operator's commands.
enum Fetch {
    /// Which servers are believed to be who they say.
    enum Trust: Sendable {
        /// Those with a certificate for the URL's host from an authority that the system trusts.
        case certified
        /// Any. For addresses of this machine, where `/proc` has shown who listens.
        case anybody
    }

    /// What a client is made for.
    private struct Terms: Hashable {
        let trust: Trust
        let addresses: [String: String]
    }

    static let usualSeconds: Int64 = 10

    /// Clients whose last call has succeeded. Each keeps its connection for the next call.
    private static let kept: Mutex<[Terms: HTTPClient]> = Mutex([:])

    /// Throws when nobody answers. Redirects are answers: a token is not
    /// carried elsewhere. `address` is where to connect instead of looking the host up. `take`
    /// gets the body of a good answer as it comes.
    static func ask(
        _ url: URL, method: String = "GET", body: HTTPClientRequest.Body? = nil,
        type: String? = nil,
        token: String? = nil, trust: Trust = .certified, address: String? = nil,
        seconds: Int64 = usualSeconds, take: ((Data) throws -> Void)? = nil
    ) async throws -> (status: Int, body: Data) {
        var addresses: [String: String] = [:]
        if let host = url.host() { addresses[host] = address }
        let terms = Terms(trust: trust, addresses: addresses)
        var request = HTTPClientRequest(url: url.absoluteString)
        request.method = HTTPMethod(rawValue: method)
        if let token { request.headers.add(name: "authorization", value: "Bearer \(token)") }
        // Without a Content-Type the server reads JSON.
        if let type { request.headers.add(name: "content-type", value: type) }
        request.body = body
        let client = kept.withLock { $0.removeValue(forKey: terms) } ?? makeClient(terms)
        do {
            let response = try await client.execute(request, timeout: .seconds(seconds))
            let answer = (status: Int(response.status.code), body: try await read(response, take))
            // A server that refuses may close the connection without having read the request.
            var spare: HTTPClient? = client
            if (200..<300).contains(answer.status) {
                spare = kept.withLock { $0.updateValue(client, forKey: terms) }
            }
            try? await spare?.shutdown()
            return answer
        } catch {
            try? await client.shutdown()
            throw error
        }
    }

    private static func makeClient(_ terms: Terms) -> HTTPClient {
        var security = TLSConfiguration.outbound
        if terms.trust == .anybody { security.certificateVerification = .none }
        var configuration = HTTPClient.Configuration(
            tlsConfiguration: security, redirectConfiguration: .disallow)
        configuration.httpVersion = .http1Only
        configuration.dnsOverride = terms.addresses
        configuration.connectionPool.retryConnectionEstablishment = false
        // A call fails if the other end closes the connection just then, so this end closes first.
        configuration.connectionPool.idleTimeout = .seconds(4)
        return HTTPClient(configuration: configuration)
    }

    private static func read(_ response: HTTPClientResponse, _ take: ((Data) throws -> Void)?)
        async throws -> Data
    {
        if let take, response.status == .ok {
            for try await piece in response.body { try take(Data(piece.readableBytesView)) }
            return Data()
        }
        // Far above the status of the largest cluster.
        return Data(try await response.body.collect(upTo: 64 << 20).readableBytesView)
    }
}
