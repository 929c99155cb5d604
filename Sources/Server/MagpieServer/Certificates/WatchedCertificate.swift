package import Logging
package import Platform
import Secrets
import Synchronization

/// A certificate and its key that somebody else keeps in files. They are read at the start, and
/// again when they have changed; files that are no good leave the former certificate in use.
package final class WatchedCertificate: Sendable {
    /// What was found in the files, or why nothing was.
    private typealias Reading = Result<CertificatePair, ConfigurationError>

    private struct State {
        /// What was found last.
        var seen: Reading
        /// What was last shown, or refused.
        var judged: Reading
    }

    private static let fileBytesMax = 1 << 20
    /// A change is taken when it was seen twice, since two files are not replaced at once.
    private static let interval = Duration.seconds(20)

    private let certificateFile: String
    private let keyFile: String
    private let lane: any Lane
    private let clock: any Clock
    private let logger: Logger
    private let show: @Sendable (_ chain: String, _ key: String) throws -> Void
    private let state: Mutex<State>

    /// Reads both PEM files, hands them to `show`, and looks at them three times a minute until the
    /// lane stops. It blocks. Throws when they can't be used: a line that names the file and the
    /// remedy. One that has expired is shown for want of a better one.
    package init(
        certificateFile: String, keyFile: String, lane: any Lane, clock: any Clock,
        logger: Logger, show: @escaping @Sendable (_ chain: String, _ key: String) throws -> Void
    ) throws(ConfigurationError) {
        self.certificateFile = certificateFile
        self.keyFile = keyFile
        self.lane = lane
        self.clock = clock
        self.logger = logger
        self.show = show
        let reading = Self.read(certificateFile, keyFile)
        state = Mutex(State(seen: reading, judged: reading))
        try use(reading, isFirst: true)
        lookLater()
    }

    /// The names that a certificate is for; throws when the two files can't be used together.
    package static func names(
        certificateFile: String, keyFile: String
    ) throws(ConfigurationError) -> [String] {
        try facts(read(certificateFile, keyFile).get(), certificateFile, keyFile).names
    }

    private static func facts(
        _ pair: CertificatePair, _ certificateFile: String, _ keyFile: String
    ) throws(ConfigurationError) -> CertificateFacts {
        do {
            return try CertificateFacts(chain: pair.certificate, key: pair.key)
        } catch {
            throw ConfigurationError(refusal(error, certificateFile, keyFile))
        }
    }

    /// Reads the files again, on the lane, and says in the log what came of it.
    package func reload() {
        lane.submit { self.look(isAsked: true) }
    }

    private func lookLater() {
        lane.submit(after: Self.interval) {
            self.look(isAsked: false)
            self.lookLater()
        }
    }

    private func look(isAsked: Bool) {
        let reading = Self.read(certificateFile, keyFile)
        let isDue = state.withLock { state in
            let isNews = state.seen == reading && state.judged != reading
            state.seen = reading
            if isAsked || isNews { state.judged = reading }
            return isAsked || isNews
        }
        guard isDue else { return }
        do {
            try use(reading)
            logger.notice("the certificate of \(certificateFile) is in use")
        } catch {
            logger.error("\(error); the former certificate stays in use")
        }
    }

    private static func read(_ certificateFile: String, _ keyFile: String) -> Reading {
        Result { () throws(ConfigurationError) in
            try CertificatePair(certificate: text(of: certificateFile), key: text(of: keyFile))
        }
    }

    private static func text(of path: String) throws(ConfigurationError) -> String {
        do {
            let file = try LinuxFileSystem().open(path, .read)
            defer { file.close() }
            return String(decoding: try file.read(fileBytesMax, at: 0), as: UTF8.self)
        } catch {
            switch error.reason {
            case .notFound: throw ConfigurationError("\(path) does not exist: correct the path")
            case .denied:
                throw ConfigurationError(
                    "\(path) can't be read: the user that runs Magpie needs the right to")
            default: throw ConfigurationError("\(path) can't be read: \(error)")
            }
        }
    }

    private func use(_ reading: Reading, isFirst: Bool = false) throws(ConfigurationError) {
        let pair = try reading.get()
        try check(pair, isFirst: isFirst)
        do {
            try show(pair.certificate, pair.key)
        } catch {
            throw ConfigurationError(
                "the certificate of \(certificateFile) with the key of \(keyFile) can't be "
                    + "used for TLS: \(error)")
        }
    }

    private func check(_ pair: CertificatePair, isFirst: Bool) throws(ConfigurationError) {
        let facts = try Self.facts(pair, certificateFile, keyFile)
        let now = Int64(clamping: clock.wallMilliseconds() / 1_000)
        if facts.validUntil <= now {
            let days = (now - facts.validUntil) / 86_400
            let line = "the certificate of \(certificateFile) expired \(days) days ago: renew it"
            guard isFirst else { throw ConfigurationError(line) }
            logger.error("\(line)")
        }
        if facts.chainCount == 1, !facts.isSelfIssued {
            logger.notice(
                """
                \(certificateFile) has the server's own certificate alone, and some clients need \
                those between it and its authority: give the full chain (fullchain.pem)
                """)
        }
    }

    private static func refusal(
        _ error: CertificateError, _ certificateFile: String, _ keyFile: String
    ) -> String {
        switch error {
        case .encryptedKey:
            "\(keyFile) is encrypted: write it without a password, by openssl pkey -in OLD -out NEW"
        case .noKey:
            "\(keyFile) has no private key in PEM: expected BEGIN PRIVATE KEY"
        case .foreignKey:
            "the key of \(keyFile) belongs to another certificate than the first one of "
                + "\(certificateFile): give the two that were made together, and the server's own "
                + "certificate first"
        default:
            "\(certificateFile) has no certificate in PEM: expected BEGIN CERTIFICATE"
        }
    }
}
