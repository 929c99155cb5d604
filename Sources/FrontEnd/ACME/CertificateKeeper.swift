import AsyncHTTPClient
import Foundation
package import Logging
package import NIOCore
import Outbound
import Platform
import Secrets

/// Keeps one certificate for some names current: gets it from an authority (RFC 8555, http-01),
/// renews it, and says when there is a new one. Each certificate has a new key.
///
/// It does not use tls-alpn-01, which needs port 443 and a second certificate during handshakes. It
/// does not ask for hints on renewal (RFC 9773) either, which would be one more resource to poll.
package final class CertificateKeeper: Sendable {
    /// What to get, from whom, and where to keep it.
    package struct Configuration: Sendable {
        /// The names that the certificate is for, see ``DomainNames/checked(_:)``.
        package var domains: [String]
        /// URL of the authority's directory.
        package var directory: String
        /// Where the authority may write to its customer.
        package var email: String?
        /// PEM file of what to trust for the authority's own HTTPS; nil: what the system trusts.
        package var authorityFile: String?
        /// Where the certificate, its key and what is needed to go on are kept; made when missing.
        package var folder: String
        /// At least 32 secret bytes, equal on all nodes of a cluster.
        package var accountSeed: [UInt8]
        /// A certificate that was obtained under another number may have leaked, and is replaced.
        package var generation: UInt64 = 0

        package init(
            domains: [String], directory: String, email: String? = nil,
            authorityFile: String? = nil, folder: String, accountSeed: [UInt8]
        ) {
            self.domains = domains
            self.directory = directory
            self.email = email
            self.authorityFile = authorityFile
            self.folder = folder
            self.accountSeed = accountSeed
        }
    }

    /// The machine's clock may be set while a wait lasts, so none is longer than this.
    private static let waitMax: Int64 = 3_600

    private let configuration: Configuration
    private let group: any EventLoopGroup
    private let logger: Logger
    private let surroundings: Surroundings
    private let onCertificate: @Sendable (_ chain: String, _ key: String) -> Void
    private let account: AccountKey
    private let folder: CertificateFolder

    /// A keeper that does nothing before ``run()``, but answers challenges. `onCertificate` gets
    /// PEM texts: the chain, the server's own certificate first, and its key. The group outlives
    /// the keeper.
    package convenience init(
        _ configuration: Configuration, group: any EventLoopGroup, logger: Logger,
        onCertificate: @escaping @Sendable (_ chain: String, _ key: String) -> Void
    ) {
        self.init(
            configuration, group: group, logger: logger, surroundings: .machine(group),
            onCertificate: onCertificate)
    }

    init(
        _ configuration: Configuration, group: any EventLoopGroup, logger: Logger,
        surroundings: Surroundings,
        onCertificate: @escaping @Sendable (_ chain: String, _ key: String) -> Void
    ) {
        precondition(configuration.accountSeed.count >= 32, "an account's seed has 32 bytes")
        self.configuration = configuration
        self.group = group
        self.logger = logger
        self.surroundings = surroundings
        self.onCertificate = onCertificate
        account = AccountKey(seed: configuration.accountSeed)
        folder = CertificateFolder(path: configuration.folder)
    }

    /// The answer to `GET /.well-known/acme-challenge/TOKEN`, whichever node of the cluster has
    /// ordered the certificate; nil for what is no token.
    package func answer(toChallenge token: String) -> String? {
        account.answer(toChallenge: token)
    }

    /// Forgets how often the authority was asked in vain, so that the next start asks at once: for
    /// when a person has seen to the reason. False when there was no failure.
    package static func forgetFailures(in path: String) async -> Bool {
        let folder = CertificateFolder(path: path)
        guard let kept = await folder.read(.attempts, as: Attempts.self), kept.failures > 0 else {
            return false
        }
        try? LinuxFileSystem().unlink(folder.path(of: .attempts))
        return true
    }

    /// Shows the kept certificate, if there is one, and keeps it current until the task is
    /// cancelled. Returns at once, with a line in the log, when no certificate is given for such
    /// domains.
    package func run() async {
        do {
            let names = try DomainNames.checked(configuration.domains)
            try await keep(names)
        } catch let error as ACMEError {
            logger.error("there will be no certificate: \(error)")
        } catch {
            // Cancelled, or the event loops are gone.
        }
    }

    /// Shows the kept certificate, if there is one, and asks for none.
    package func showKept() async {
        _ = await showKept(for: (try? DomainNames.checked(configuration.domains)) ?? [])
    }

    private func showKept(for names: [String]) async -> (KeptCertificate, CertificateFacts)? {
        guard let kept = await folder.read(.certificate, as: KeptCertificate.self),
            let facts = kept.facts, !Set(names).isDisjoint(with: facts.names)
        else { return nil }
        onCertificate(kept.chain, kept.key)
        return (kept, facts)
    }

    private func keep(_ names: [String]) async throws {
        let jitter = surroundings.random.word()
        var renewal: Int64 = 0
        var attempts = await rememberedAttempts(for: names)
        if let (kept, facts) = await showKept(for: names), Set(names).isSubset(of: facts.names),
            kept.directory == configuration.directory
        {
            if kept.generation ?? 0 == configuration.generation {
                renewal = kept.renewal(facts, jitter: jitter)
            } else if attempts.failures == 0 {
                attempts = Attempts(directory: configuration.directory, names: names)
            }
        }
        while true {
            let now = surroundings.now
            let left = max(renewal - now, attempts.secondsLeft(now: now))
            if left > 0 {
                try await surroundings.wait(min(left, Self.waitMax))
            } else if let (new, facts) = try await renew(names, &attempts) {
                renewal = new.renewal(facts, jitter: jitter)
            }
        }
    }

    private func rememberedAttempts(for names: [String]) async -> Attempts {
        let fresh = Attempts(directory: configuration.directory, names: names)
        guard let kept = await folder.read(.attempts, as: Attempts.self),
            kept.directory == fresh.directory, kept.names == names
        else { return fresh }
        let left = kept.secondsLeft(now: surroundings.now)
        if left > 0, kept.failures > 0 {
            logger.notice(
                """
                \(names.joined(separator: ", ")): the last try to get a certificate failed; the \
                next one is in \(Self.inWords(left)), or at the next start after \
                \(folder.path(of: .attempts)) is deleted
                """)
        }
        return kept
    }

    /// One attempt, which shows and keeps what it gets; nil when it failed.
    private func renew(
        _ names: [String], _ attempts: inout Attempts
    ) async throws -> (KeptCertificate, CertificateFacts)? {
        attempts.begin(now: surroundings.now, jitter: surroundings.random.word())
        do {
            // What can't be remembered isn't tried: each start would ask again.
            try await folder.write(.attempts, attempts)
            let (new, facts) = try await order(names)
            onCertificate(new.chain, new.key)
            attempts.succeed()
            let days = (facts.validUntil - surroundings.now) / 86_400
            logger.notice(
                "new certificate for \(names.joined(separator: ", ")), valid for \(days) days")
            await remember(new, attempts)
            return (new, facts)
        } catch {
            try Task.checkCancellation()
            let told = (error as? ACMEError) ?? ACMEError("\(error)".forPeople)
            attempts.fail(
                now: surroundings.now, jitter: surroundings.random.word(),
                retryAfter: told.retryAfter)
            try? await folder.write(.attempts, attempts)
            let left = attempts.secondsLeft(now: surroundings.now)
            logger.warning(
                """
                no new certificate for \(names.joined(separator: ", ")): \(told). Next try in \
                \(Self.inWords(left))
                """)
            return nil
        }
    }

    private func remember(_ certificate: KeptCertificate, _ attempts: Attempts) async {
        do {
            try await folder.write(.certificate, certificate)
            try await folder.write(.attempts, attempts)
        } catch {
            logger.error(
                "the new certificate is in use, but after a restart another is needed: \(error)")
        }
    }

    /// A certificate that is what was asked for.
    private func order(_ names: [String]) async throws -> (KeptCertificate, CertificateFacts) {
        let client = OutboundClient(try await clientConfiguration(), group: group)
        let (chain, key): (String, String)
        do {
            let authority = try await Authority(
                directory: configuration.directory, email: configuration.email, key: account,
                client: client, now: { [surroundings] in surroundings.now })
            var order = CertificateOrder(for: names, from: authority, surroundings)
            (chain, key) = try await order.run()
        } catch {
            await client.shutdown()
            throw error
        }
        await client.shutdown()
        let new = KeptCertificate(
            directory: configuration.directory, received: surroundings.now, chain: chain, key: key,
            generation: configuration.generation)
        guard let facts = new.facts, Set(names).isSubset(of: facts.names),
            facts.validUntil > surroundings.now
        else {
            throw ACMEError(
                "the authority gave a certificate that is expired, or for something else: check "
                    + "the clock of this machine")
        }
        return (new, facts)
    }

    private func clientConfiguration() async throws -> HTTPClient.Configuration {
        guard let file = configuration.authorityFile else {
            return try .bounded(authorityFile: nil)
        }
        do {
            return try await Blocking.run { try .bounded(authorityFile: file) }
        } catch {
            throw ACMEError("\(file) has no certificates in PEM that could be read: \(error)")
        }
    }

    private static func inWords(_ seconds: Int64) -> String {
        switch seconds {
        case ..<120: "\(seconds) seconds"
        case ..<7_200: "\(seconds / 60) minutes"
        default: "\(seconds / 3_600) hours"
        }
    }
}
