package import AsyncHTTPClient
import Bytes
package import NIOCore
package import NIOHTTP1
import NIOSSL

extension HTTPClient.Configuration {
    /// Follows no redirect and repeats nothing. `authorityFile` is a PEM file of whom to trust
    /// instead of the system's authorities; reading it blocks.
    package static func bounded(authorityFile: String?) throws -> Self {
        var tls = TLSConfiguration.outbound
        if let authorityFile {
            tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMFile(authorityFile))
        }
        var client = Self(
            tlsConfiguration: tls, redirectConfiguration: .disallow,
            timeout: .init(connect: .seconds(10), read: .seconds(30)))
        client.httpVersion = .http1Only
        client.connectionPool.retryConnectionEstablishment = false
        return client
    }
}

extension HTTPClient {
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
        let request = try Request(
            url: url, method: method, headers: headers, body: body.map { .bytes($0) })
        let task = execute(
            request: request,
            delegate: ResponseAccumulator(request: request, maxBodySize: bytesMax),
            deadline: .now() + time)
        let response = try await withTaskCancellationHandler {
            try await task.get()
        } onCancel: {
            task.cancel()
        }
        let bytes = response.body.map { [UInt8]($0.readableBytesView) } ?? []
        return (Int(response.status.code), response.headers, bytes)
    }
}
