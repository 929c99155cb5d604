import NIOSSL
import Synchronization

/// The certificate that the front end shows. It may be replaced at any time: connections that
/// are open keep theirs, new ones get the new one.
package final class ServerCertificate: Sendable {
    private let current = Mutex<(context: NIOSSLContext, own: NIOSSLCertificate?)?>(nil)

    /// Without a certificate yet: TLS handshakes fail until there is one.
    package init() {}

    /// Shows another certificate from now on. Both texts are PEM; the chain begins with the
    /// server's own certificate. Throws when they can't be read or do not belong together.
    package func replace(chain: String, key: String) throws {
        let chain = try NIOSSLCertificate.fromPEMBytes([UInt8](chain.utf8))
        let key = try NIOSSLPrivateKey(bytes: [UInt8](key.utf8), format: .pem)
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
        configuration.minimumTLSVersion = .tlsv12
        // BoringSSL lets clients choose among the suites of TLS 1.2, so there is one for each kind
        // of key: the one that every client of the last ten years has.
        configuration.cipherSuiteValues = [
            .TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, .TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        ]
        configuration.applicationProtocols = ["http/1.1", "stun.turn"]
        let context = try NIOSSLContext(configuration: configuration)
        current.withLock { $0 = (context, chain.first) }
    }

    /// What a new connection uses; nil while there is no certificate.
    var context: NIOSSLContext? { current.withLock { $0?.context } }

    /// The seconds since 1970 between which it holds; nil while there is no certificate.
    package var validity: (from: Int64, until: Int64)? {
        current.withLock { $0?.own }.map { (Int64($0.notValidBefore), Int64($0.notValidAfter)) }
    }
}
