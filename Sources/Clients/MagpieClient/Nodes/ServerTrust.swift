internal import NIOCore
internal import NIOSSL

/// The authorities that may vouch for a server reached by `https` or `wss`.
package struct ServerTrust: Sendable {
    /// Those that the system trusts.
    package static let system = ServerTrust(context: nil)
    /// Made on first use: reading the system's authorities takes a while.
    private static let systemContext = Result { try makeContext(.default) }

    /// Nil: the system's.
    private let context: NIOSSLContext?

    private init(context: NIOSSLContext?) { self.context = context }

    /// Those in a PEM file, and no others. Throws when the file can't be read or names none.
    package init(authorityFile: String) throws {
        context = try Self.makeContext(.file(authorityFile))
    }

    private static func makeContext(_ roots: NIOSSLTrustRoots) throws -> NIOSSLContext {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        configuration.applicationProtocols = ["http/1.1"]
        configuration.trustRoots = roots
        // The defaults refuse a P-521 or Ed25519 key. These are the lists of the target `Outbound`.
        configuration.verifySignatureAlgorithms = [
            .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384,
            .rsaPssRsaeSha384, .rsaPkcs1Sha384, .ecdsaSecp521R1Sha512, .rsaPssRsaeSha512,
            .rsaPkcs1Sha512, .ed25519, .rsaPkcs1Sha1,
        ]
        configuration.curves = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
        return try NIOSSLContext(configuration: configuration)
    }

    /// Lets a fresh channel speak TLS when the address asks for it. The certificate must be for the
    /// address's host.
    func secure(_ channel: any Channel, to address: ServerAddress) throws {
        guard address.isSecure else { return }
        // Only names go into the greeting; without one the certificate is checked for the address.
        let isNumeric = (try? SocketAddress(ipAddress: address.host, port: 0)) != nil
        let handler = try NIOSSLClientHandler(
            context: try context ?? Self.systemContext.get(),
            serverHostname: isNumeric ? nil : address.host)
        try channel.pipeline.syncOperations.addHandler(handler)
    }

    /// A failure of a connection in words.
    static func explain(_ error: any Error) -> String {
        let text = "\(error)"
        let isUntrusted =
            text.contains("CERTIFICATE_VERIFY_FAILED")
            || error as? NIOSSLExtraError == .failedToValidateHostname
        return isUntrusted
            ? "no trusted authority vouches for the server's certificate under this name" : text
    }
}
