package import AsyncHTTPClient
import Bytes
import FoundationEssentials
package import NIOCore
package import NIOHTTP1

/// Makes requests to the services that the operator has named, directly or through the proxy of
/// the environment. Addresses that users choose are not for this client.
package final class OutboundClient: Sendable {
    /// A failure that names the proxy, and never its password.
    private struct ProxyError: Error, CustomStringConvertible {
        let description: String
    }

    private let rule = ProxyRule(variables: ProcessInfo.processInfo.environment)
    private let direct: HTTPClient
    /// AsyncHTTPClient has one proxy for all requests of a client.
    private let proxied: HTTPClient?

    /// The client must be shut down before `group` is.
    package init(_ configuration: HTTPClient.Configuration, group: any EventLoopGroup) {
        direct = HTTPClient(eventLoopGroup: group, configuration: configuration)
        proxied = rule.proxy.map { proxy in
            var configuration = configuration
            configuration.proxy = proxy
            return HTTPClient(eventLoopGroup: group, configuration: configuration)
        }
    }

    /// Fails the requests under way and closes all connections.
    package func shutdown() async {
        try? await direct.shutdown()
        try? await proxied?.shutdown()
    }

    /// Shuts down, and blocks meanwhile.
    package func syncShutdown() {
        try? direct.syncShutdown()
        try? proxied?.syncShutdown()
    }

    /// One request. Throws if the whole answer takes longer than `time` or exceeds `bytesMax`.
    package func ask(
        _ method: HTTPMethod, _ url: String, headers: HTTPHeaders, body: [UInt8]?,
        within time: TimeAmount, bytesMax: Int
    ) async throws -> (status: Int, headers: HTTPHeaders, body: [UInt8]) {
        var headers = headers
        headers.add(name: "User-Agent", value: "Magpie/\(Release.version)")
        // A connection for each request: when a server answers too early on one that is to be used
        // again, and closes it, AsyncHTTPClient 1.37 ends the process.
        headers.add(name: "Connection", value: "close")
        let request = try HTTPClient.Request(
            url: url, method: method, headers: headers, body: body.map { .bytes($0) })
        let isProxied = rule.covers(request)
        guard let client = isProxied ? proxied : direct else {
            throw ProxyError(
                description: "HTTPS_PROXY must be http://HOST:PORT, perhaps with a "
                    + "percent-encoded USER:PASSWORD@ before the host")
        }
        let task = client.execute(
            request: request,
            delegate: ResponseAccumulator(request: request, maxBodySize: bytesMax),
            deadline: .now() + time)
        do {
            let response = try await withTaskCancellationHandler {
                try await task.get()
            } onCancel: {
                task.cancel()
            }
            let bytes = response.body.map { [UInt8]($0.readableBytesView) } ?? []
            return (Int(response.status.code), response.headers, bytes)
        } catch {
            guard isProxied, let proxy = rule.proxy else { throw error }
            throw ProxyError(
                description: "through \(proxy.host):\(proxy.port) of HTTPS_PROXY: "
                    + Self.words(error))
        }
    }

    private static func words(_ error: any Error) -> String {
        switch error as? HTTPClientError {
        case HTTPClientError.proxyAuthenticationRequired?:
            "the proxy wants a valid user name and password"
        case HTTPClientError.invalidProxyResponse?:
            "the proxy refuses this host or cannot reach it; allow it there, or list it in NO_PROXY"
        default: "\(error)"
        }
    }
}
