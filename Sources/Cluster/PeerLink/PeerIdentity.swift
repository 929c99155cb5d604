import NIOCore
import NIOSSL
import NIOTLS
import Secrets

/// A node's key, and both roles of mutual TLS with it. Only TLS 1.3 is spoken.
///
/// A peer proves itself in one of two ways: by a certificate of the cluster's authority that names
/// its number, or by a key whose fingerprint the cluster's map lists. Host names are not compared.
/// A listener must know which way to check before it hears a number, so a caller with a key of its
/// own says so in the server name of its handshake.
package struct PeerIdentity: Sendable {
    private static let ownKeyName: String = "own-key.magpie"

    /// The SHA-256 of this node's public key, as X.509 encodes it.
    package let fingerprint: [UInt8]
    /// The certificates of the cluster's authority in DER; none if it has no authority.
    package let authorities: [[UInt8]]
    /// Whether the authority has certified this node's key.
    package let isCertified: Bool
    private let client: NIOSSLContext
    private let server: NIOSSLContext
    /// This context takes any key. It must not share sessions with `server`, where a resumed one
    /// would pass for certified.
    private let serverOfOwnKeys: NIOSSLContext

    /// The identity of a node that the authority has certified.
    package init(_ files: PeerTLS) throws(PeerLinkError) {
        do {
            try self.init(
                chain: NIOSSLCertificate.fromPEMFile(files.certificateFile),
                key: NIOSSLPrivateKey(file: files.keyFile, format: .pem),
                roots: NIOSSLCertificate.fromPEMFile(files.caFile), isCertified: true)
        } catch {
            throw .tls(
                "certificates of \(files.caFile), \(files.certificateFile), \(files.keyFile) "
                    + "can't be used: \(error)")
        }
    }

    /// The identity of a node that has made its own key. `pem` holds the key and its certificate.
    package init(pem: [UInt8], authorities: [[UInt8]]) throws {
        try self.init(
            chain: NIOSSLCertificate.fromPEMBytes(pem),
            key: NIOSSLPrivateKey(bytes: pem, format: .pem),
            roots: authorities.map { try NIOSSLCertificate(bytes: $0, format: .der) },
            isCertified: false)
    }

    private init(
        chain: [NIOSSLCertificate], key: NIOSSLPrivateKey, roots: [NIOSSLCertificate],
        isCertified: Bool
    ) throws {
        guard let own = Self.fingerprint(of: chain.first) else {
            throw NIOSSLError.failedToLoadCertificate
        }
        (fingerprint, self.isCertified) = (own, isCertified)
        authorities = try roots.map { try $0.toDERBytes() }
        var configuration = TLSConfiguration.makeServerConfigurationWithMTLS(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key),
            trustRoots: .certificates(roots))
        Self.harden(&configuration)
        server = try NIOSSLContext(configuration: configuration)
        serverOfOwnKeys = try NIOSSLContext(configuration: configuration)
        configuration = TLSConfiguration.makeClientConfiguration()
        configuration.certificateChain = chain.map { .certificate($0) }
        configuration.privateKey = .privateKey(key)
        configuration.trustRoots = .certificates(roots)
        configuration.certificateVerification = .noHostnameVerification
        Self.harden(&configuration)
        client = try NIOSSLContext(configuration: configuration)
    }

    private static func harden(_ configuration: inout TLSConfiguration) {
        configuration.minimumTLSVersion = .tlsv13
        // What a closing connection waits for its peer's farewell.
        configuration.shutdownTimeout = .milliseconds(250)
    }

    /// Adds the listening side. `onOwnKey` is called if no authority vouches for the caller; its
    /// key must then be compared with the map before anything is believed.
    func addServer(to channel: any Channel, onOwnKey: @escaping () -> Void) throws {
        let pipeline = channel.pipeline.syncOperations
        let chooser = SNIHandler { result in
            channel.eventLoop.makeCompletedFuture {
                let place = try pipeline.handler(type: ByteToMessageHandler<SNIHandler>.self)
                guard result == .hostname(Self.ownKeyName) else {
                    let handler = NIOSSLServerHandler(context: server)
                    return try pipeline.addHandler(handler, position: .after(place))
                }
                onOwnKey()
                try pipeline.addHandler(anyKeyServer(), position: .after(place))
            }
        }
        try pipeline.addHandler(ByteToMessageHandler(chooser))
    }

    /// A listening side that lets every caller prove its key, whichever that is.
    func anyKeyServer() -> NIOSSLServerHandler {
        NIOSSLServerHandler(
            context: serverOfOwnKeys,
            customVerificationCallback: { _, verdict in verdict.succeed(.certificateVerified) })
    }

    /// Adds the calling side. It expects the key with a fingerprint, or else the authority's word.
    func addClient(
        to pipeline: ChannelPipeline.SynchronousOperations, expecting fingerprint: [UInt8]?
    ) throws {
        let name = isCertified ? nil : Self.ownKeyName
        guard let fingerprint else {
            let handler = try NIOSSLClientHandler(context: client, serverHostname: name)
            return try pipeline.addHandler(handler)
        }
        try pipeline.addHandler(
            NIOSSLClientHandler(
                context: client, serverHostname: name,
                customVerificationCallback: { chain, verdict in
                    let isExpected = Self.fingerprint(of: chain.first) == fingerprint
                    verdict.succeed(isExpected ? .certificateVerified : .failed)
                }))
    }

    /// The fingerprint of the key that the peer has proven.
    static func fingerprint(ofPeer pipeline: ChannelPipeline.SynchronousOperations) -> [UInt8]? {
        fingerprint(of: try? pipeline.nioSSL_peerCertificate())
    }

    private static func fingerprint(of certificate: NIOSSLCertificate?) -> [UInt8]? {
        (try? certificate?.extractPublicKey().toSPKIBytes()).map(SHA256.hash)
    }

    /// Whether the peer's certificate carries the name.
    static func peer(
        of pipeline: ChannelPipeline.SynchronousOperations, carries name: String
    ) -> Bool {
        guard let certificate = try? pipeline.nioSSL_peerCertificate() else { return false }
        return certificate._subjectAlternativeNames().contains {
            $0.nameType == .dnsName && $0.contents.elementsEqual(name.utf8)
        }
    }
}
