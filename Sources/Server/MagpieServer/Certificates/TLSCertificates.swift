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
            do {
                _ = try DomainNames.checked(configuration.domains)
            } catch {
                throw ConfigurationError("domains: \(error)")
            }
            return
        }
        files = try WatchedCertificate(
            certificateFile: certificate, keyFile: key,
            lane: seams.scheduler.lane("certificate"), clock: seams.clock, logger: logger,
            show: { [shown] in try shown.replace(chain: $0, key: $1) })
    }

    /// Reads the operator's files again.
    func reload() { files?.reload() }

    /// Gets certificates for the configured names and renews them, until the task is cancelled.
    func keep(accountSeed: [UInt8], on group: any EventLoopGroup) async {
        guard files == nil else { return }
        let keeper = CertificateKeeper(
            CertificateKeeper.Configuration(
                domains: configuration.domains, directory: configuration.acmeDirectory,
                email: configuration.acmeEmail, authorityFile: configuration.acmeAuthority,
                folder: Self.folder(in: configuration.data),
                accountSeed: accountSeed),
            group: group, logger: logger
        ) { [shown, logger] chain, key in
            do {
                try shown.replace(chain: chain, key: key)
            } catch {
                logger.error("a new certificate cannot be used: \(error)")
            }
        }
        self.keeper.withLock { $0 = keeper }
        await keeper.run()
    }

    /// See ``EdgeHost/answer(toChallenge:)``.
    func answer(toChallenge token: String) -> String? {
        keeper.withLock { $0 }?.answer(toChallenge: token)
    }
}
