package import AsyncHTTPClient
import NIOCore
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
