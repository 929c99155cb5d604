import Foundation
import Logging
import Platform
import Secrets
import Testing

@testable import MagpieServer

@Suite struct WatchedCertificateTests {
    private static let now: Int64 = 1_800_000_000

    /// A lane whose jobs run when the test says so.
    private final class HandLane: Lane {
        private let jobs = Recorder<@Sendable () -> Void>()

        func submit(_ job: @escaping @Sendable () -> Void) { jobs.add(job) }

        func submit(after delay: Duration, _ job: @escaping @Sendable () -> Void) { submit(job) }

        func stop() {}

        /// Runs what waits, but not what that submits.
        func turn() {
            for job in jobs.take() { job() }
        }
    }

    private struct LogLines: LogHandler {
        let lines: Recorder<String>
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.trace

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) {
            lines.add("\(event.level): \(event.message)")
        }
    }

    /// Two files, and who watches them.
    private final class Files: Sendable {
        let folder = TemporaryFolder()
        let lane = HandLane()
        let lines = Recorder<String>()
        let shown = Recorder<CertificatePair>()

        var certificate: String { folder.path + "/chain.pem" }
        var key: String { folder.path + "/key.pem" }

        init(_ pair: CertificatePair) throws {
            try write(pair)
        }

        func write(_ pair: CertificatePair) throws {
            try folder.write("chain.pem", pair.certificate)
            try folder.write("key.pem", pair.key)
        }

        func watch() throws -> WatchedCertificate {
            let (lines, shown) = (lines, shown)
            return try WatchedCertificate(
                certificateFile: certificate, keyFile: key, lane: lane,
                clock: StoppedClock(wallMs: UInt64(now) * 1_000),
                logger: Logger(label: "tls") { _ in LogLines(lines: lines) }
            ) { chain, key in
                shown.add(CertificatePair(certificate: chain, key: key))
            }
        }
    }

    private static func pair(at time: Int64 = now) throws -> CertificatePair {
        try ClusterCertificates.makeAuthority(cluster: "lab", now: time)
    }

    @Test("The files are shown at the start, and again once they have changed and stand still")
    func change() throws {
        let (first, second) = (try Self.pair(), try Self.pair())
        let files = try Files(first)
        _ = try files.watch()
        #expect(files.shown.take() == [first])
        files.lane.turn()
        #expect(files.shown.take().isEmpty && files.lines.take().isEmpty)
        try files.write(second)
        files.lane.turn()
        #expect(files.shown.take().isEmpty)
        files.lane.turn()
        #expect(files.shown.take() == [second])
        files.lane.turn()
        #expect(files.shown.take().isEmpty)
        #expect(files.lines.take() == ["notice: the certificate of \(files.certificate) is in use"])
    }

    @Test("Files that are no good leave the former certificate in use, and are told once")
    func broken() throws {
        let (first, second) = (try Self.pair(), try Self.pair())
        let files = try Files(first)
        _ = try files.watch()
        _ = files.shown.take()
        try files.write(CertificatePair(certificate: second.certificate, key: first.key))
        for _ in 0..<5 { files.lane.turn() }
        #expect(files.shown.take().isEmpty)
        let said = files.lines.take()
        #expect(said.count == 1 && said[0].hasSuffix("the former certificate stays in use"))
        try files.write(second)
        for _ in 0..<5 { files.lane.turn() }
        #expect(files.shown.take() == [second])
    }

    @Test("A reload reads at once and says what came of it")
    func reload() throws {
        let (first, second) = (try Self.pair(), try Self.pair())
        let files = try Files(first)
        let watched = try files.watch()
        _ = files.shown.take()
        try files.write(second)
        watched.reload()
        files.lane.turn()
        #expect(files.shown.take() == [second])
        try FileManager.default.removeItem(atPath: files.key)
        watched.reload()
        files.lane.turn()
        #expect(files.shown.take().isEmpty)
        #expect(files.lines.take().last?.contains("\(files.key) does not exist") == true)
    }

    @Test("At the start files that are no good are refused with file and remedy")
    func refused() throws {
        let (one, other) = (try Self.pair(), try Self.pair())
        let encrypted = one.key.replacing("BEGIN PRIVATE", with: "BEGIN ENCRYPTED PRIVATE")
        let cases = [
            (one.certificate, other.key, "key.pem belongs to another certificate"),
            (one.certificate, encrypted, "key.pem is encrypted"),
            (one.certificate, "", "key.pem has no private key"),
            ("", one.key, "chain.pem has no certificate"),
        ]
        for (certificate, key, words) in cases {
            let files = try Files(CertificatePair(certificate: certificate, key: key))
            let error = #expect(throws: ConfigurationError.self) { try files.watch() }
            #expect(error?.description.contains(words) == true, "\(error?.description ?? "")")
            #expect(files.shown.take().isEmpty)
        }
    }

    @Test("One that has expired is shown with an error, but replaces none that is good")
    func expired() throws {
        let old = try Self.pair(at: Self.now - 11 * 365 * 86_400)
        let files = try Files(old)
        let watched = try files.watch()
        #expect(files.shown.take() == [old])
        #expect(
            files.lines.take().last?.contains("chain.pem expired 365 days ago: renew it") == true)
        let new = try Self.pair()
        for pair in [new, old] {
            try files.write(pair)
            watched.reload()
            files.lane.turn()
        }
        #expect(files.shown.take() == [new])
        #expect(files.lines.take().last?.contains("the former certificate stays in use") == true)
    }

    @Test("A certificate without those between it and its authority is shown, with a notice")
    func loneCertificate() throws {
        let authority = try Self.pair()
        let node = try ClusterCertificates.makeNode(
            1, cluster: "lab", authority: authority, now: Self.now)
        let files = try Files(node)
        _ = try files.watch()
        #expect(files.shown.take() == [node])
        let said = files.lines.take()
        #expect(said.count == 1 && said[0].contains("give the full chain"))
    }
}
