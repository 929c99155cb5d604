import ACME
import Gateway
import Logging
import NIOCore
import NodeCore
import Platform
import Synchronization

/// The certificate that clients see: the operator's files, or one that the server gets by itself.
final class TLSCertificates: Sendable {
    /// Where a data directory has the certificates that the server gets by itself.
    static func folder(in data: String) -> String { data + "/certificates" }

    let shown = ServerCertificate()
    private let configuration: ServerConfiguration
    private let logger: Logger
    private let files: WatchedCertificate?
    private let keeper = Mutex<CertificateKeeper?>(nil)

    /// Nil when clients speak plain HTTP. Throws when the operator's files cannot be used.
    init?(
        _ configuration: ServerConfiguration, _ seams: NodeSeams, _ logger: Logger
    ) throws(ConfigurationError) {
        guard configuration.speaksTLS else { return nil }
        self.configuration = configuration
        self.logger = logger
        guard let certificate = configuration.tlsCertificate, let key = configuration.tlsKey else {
            files = nil
            try Self.check(configuration)
            return
        }
        files = try WatchedCertificate(
            certificateFile: certificate, keyFile: key,
            lane: seams.scheduler.lane("certificate"), clock: seams.clock, logger: logger,
            show: { [shown] in try shown.replace(chain: $0, key: $1) })
    }

    /// Throws what the initializer would, and starts nothing.
    static func check(_ configuration: ServerConfiguration) throws(ConfigurationError) {
        if let certificate = configuration.tlsCertificate, let key = configuration.tlsKey {
            _ = try WatchedCertificate.names(certificateFile: certificate, keyFile: key)
        } else if configuration.speaksTLS {
            do {
                _ = try DomainNames.checked(configuration.domains)
            } catch {
                throw ConfigurationError("domains: \(error)")
            }
        }
    }

    /// Reads the operator's files again.
    func reload() { files?.reload() }

    /// Shows the certificate that the server has got earlier, if any.
    func showKept(accountSeed: [UInt8], on group: any EventLoopGroup) async {
        await makeKeeper(accountSeed, generation: 0, group)?.showKept()
    }

    /// Gets certificates for the configured names and renews them, until the task is cancelled.
    func keep(accountSeed: [UInt8], generation: UInt64 = 0, on group: any EventLoopGroup) async {
        await makeKeeper(accountSeed, generation: generation, group)?.run()
    }

    private func makeKeeper(_ seed: [UInt8], generation: UInt64, _ group: any EventLoopGroup)
        -> CertificateKeeper?
    {
        guard files == nil else { return nil }
        var wish = CertificateKeeper.Configuration(
            domains: configuration.domains, directory: configuration.acmeDirectory,
            email: configuration.acmeEmail, authorityFile: configuration.acmeAuthority,
            folder: Self.folder(in: configuration.data), accountSeed: seed)
        wish.generation = generation
        let keeper = CertificateKeeper(
            wish, group: group, logger: logger
        ) { [shown, logger] chain, key in
            do {
                try shown.replace(chain: chain, key: key)
            } catch {
                logger.error("a new certificate cannot be used: \(error)")
            }
        }
        self.keeper.withLock { $0 = keeper }
        return keeper
    }

    /// See ``EdgeHost/answer(toChallenge:)``.
    func answer(toChallenge token: String) -> String? {
        keeper.withLock { $0 }?.answer(toChallenge: token)
    }
}
