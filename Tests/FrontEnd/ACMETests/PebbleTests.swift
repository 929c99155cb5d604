import Foundation
import Logging
import NIOCore
import NIOPosix
import Secrets
import Synchronization
import Testing

@testable import ACME

/// The keeper with Let's Encrypt's own test authority, which asks for the proofs over HTTP.
@Suite struct PebbleTests {
    private static let isInstalled = FileManager.default.isExecutableFile(
        atPath: "/usr/bin/pebble")

    /// A port that refuses connections. It stays bound, so that no other test can listen there.
    private static func closedPort() throws -> (descriptor: Int32, port: Int) {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr(
            sa_family: sa_family_t(AF_INET), sa_data: (0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0))
        var size = socklen_t(MemoryLayout<sockaddr>.size)
        let isBound =
            bind(descriptor, &address, size) == 0 && getsockname(descriptor, &address, &size) == 0
        try #require(isBound)
        let port = withUnsafeBytes(of: address) { $0.loadUnaligned(as: sockaddr_in.self).sin_port }
        return (descriptor, Int(UInt16(bigEndian: port)))
    }

    /// What the keeper of two names says first, and the certificate if that is the news. Where the
    /// authority asks for proofs, `site` is closed or answers.
    private static func firstLine(
        siteIsOpen: Bool
    ) async throws -> (line: String, certificate: CertificateFacts?) {
        let folder = NSTemporaryDirectory() + "acme-" + UUID().uuidString
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let keeper = Mutex<CertificateKeeper?>(nil)
        let group = MultiThreadedEventLoopGroup.singleton
        let site = try await Listener.start { _, path, _ in
            let prefix = "/.well-known/acme-challenge/"
            let token = path.hasPrefix(prefix) ? String(path.dropFirst(prefix.count)) : ""
            let text = keeper.withLock { $0 }?.answer(toChallenge: token)
            return TestAuthority.Reply(status: text == nil ? 404 : 200, body: text ?? "")
        }
        let closed = try closedPort()
        defer { close(closed.descriptor) }
        let open = try #require(site.localAddress?.port)
        let pebble = try Pebble(port: siteIsOpen ? open : closed.port)
        defer { pebble.stop() }

        let (lines, continuation) = AsyncStream<String>.makeStream()
        let log = LogLines { continuation.yield($0) }
        let shown = Mutex<CertificateFacts?>(nil)
        let made = CertificateKeeper(
            .init(
                domains: ["chat.example", "müller.example"], directory: pebble.directory,
                email: "a@chat.example", authorityFile: pebble.authorityFile, folder: folder,
                accountSeed: [UInt8](repeating: 1, count: 32)),
            group: group, logger: Logger(label: "acme") { _ in log }
        ) { chain, key in
            shown.withLock { $0 = try? CertificateFacts(chain: chain, key: key) }
        }
        keeper.withLock { $0 = made }
        let running = Task { await made.run() }
        let line = await lines.first { _ in true }
        running.cancel()
        await running.value
        try await site.close()
        return (line ?? "", shown.withLock { $0 })
    }

    @Test(
        "A real authority proves the names and gives a certificate",
        .enabled(if: isInstalled, "Debian's package pebble is not installed"))
    func order() async throws {
        let (line, certificate) = try await Self.firstLine(siteIsOpen: true)
        let facts = try #require(certificate, "\(line)")
        #expect(Set(facts.names) == ["chat.example", "xn--mller-kva.example"])
        #expect(facts.chainCount == 2 && !facts.isSelfIssued)
    }

    @Test(
        "When a real authority can't reach the server, the log says which port must be open",
        .enabled(if: isInstalled, "Debian's package pebble is not installed"))
    func unreachable() async throws {
        let (line, certificate) = try await Self.firstLine(siteIsOpen: false)
        #expect(certificate == nil)
        #expect(line.contains("port 80 of the name must reach this server"), "\(line)")
    }
}

/// The program that `Tests/Outside/pebble` starts.
private final class Pebble {
    let directory: String
    let authorityFile: String
    private let process = Process()
    private let input = Pipe()

    /// Proofs are asked for on that port of this machine.
    init(port: Int) throws {
        let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
            .deletingLastPathComponent().deletingLastPathComponent()
        process.executableURL = tests.appendingPathComponent("Outside/pebble")
        process.arguments = ["\(port)"]
        let output = Pipe()
        process.standardInput = input
        process.standardOutput = output
        try process.run()
        var text = ""
        while text.filter({ $0 == "\n" }).count < 2 {
            let more = output.fileHandleForReading.availableData
            if more.isEmpty { break }
            text += String(decoding: more, as: UTF8.self)
        }
        let words = text.split(whereSeparator: \.isWhitespace).map(String.init)
        try #require(words.count == 4, "Tests/Outside/pebble says \(text)")
        (directory, authorityFile) = (words[1], words[3])
    }

    /// It ends with its input. A signal would not reach it: the threads of tests have them blocked,
    /// and what they start inherits that.
    func stop() { try? input.fileHandleForWriting.close() }
}
