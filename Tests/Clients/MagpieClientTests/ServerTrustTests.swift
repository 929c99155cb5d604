import ChatModel
import Foundation
import MagpieClient
import NIOCore
import NIOPosix
import NIOSSL
import Platform
import Secrets
import Synchronization
import Testing

/// Servers that speak TLS, with certificates of an authority made for the test.
struct ServerTrustTests {
    private let group = MultiThreadedEventLoopGroup.singleton

    /// An authority as a file, and a certificate of its making.
    private final class Authority {
        let file: String
        let certificate: NIOSSLContext

        /// The certificate is for these names and addresses.
        init(names: [String], addresses: [String]) throws {
            let now = Int64(LinuxClock().wallMilliseconds() / 1_000)
            let authority = try ClusterCertificates.makeAuthority(cluster: "test", now: now)
            let server = try ClusterCertificates.makeNode(
                1, cluster: "test", dnsNames: names, addresses: addresses, authority: authority,
                now: now)
            file = NSTemporaryDirectory() + "authority-\(UUID().uuidString).pem"
            try Data(authority.certificate.utf8).write(to: URL(fileURLWithPath: file))
            let chain = try NIOSSLCertificate.fromPEMBytes([UInt8](server.certificate.utf8))
            let key = try NIOSSLPrivateKey(bytes: [UInt8](server.key.utf8), format: .pem)
            certificate = try NIOSSLContext(
                configuration: .makeServerConfiguration(
                    certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key)))
        }

        deinit { try? FileManager.default.removeItem(atPath: file) }
    }

    /// Answers every request with its first line.
    private final class Echo: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer
        private var text = ""

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            text += String(buffer: unwrapInboundIn(data))
            guard text.contains("\r\n\r\n"), let line = text.split(separator: "\r\n").first else {
                return
            }
            let answer = "HTTP/1.1 200 OK\r\nContent-Length: \(line.utf8.count)\r\n\r\n\(line)"
            text = ""
            context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: answer)), promise: nil)
        }
    }

    /// The answer to `GET /x` at `https://HOST:PORT/chat`.
    private func get(
        host: String, _ certificate: NIOSSLContext, _ trust: ServerTrust
    ) async throws -> String {
        let listener = try await ServerBootstrap(group: group)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(NIOSSLServerHandler(context: certificate))
                    try pipeline.addHandler(Echo())
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        let port = try #require(listener.localAddress?.port)
        let address = try #require(ServerAddress("https://\(host):\(port)/chat/"))
        let client = HTTPClient(address, trust: trust, on: group.next())
        let result = await Task { try await client.call(HTTPCall("GET", "/x")) }.result
        try await client.close().get()
        try await listener.close()
        return String(decoding: try result.get().body, as: UTF8.self)
    }

    @Test("calls go over TLS, below the server's path", arguments: ["127.0.0.1", "localhost"])
    func calls(host: String) async throws {
        let authority = try Authority(names: ["localhost"], addresses: ["127.0.0.1"])
        let trust = try ServerTrust(authorityFile: authority.file)
        #expect(try await get(host: host, authority.certificate, trust) == "GET /chat/x HTTP/1.1")
    }

    @Test(
        "a server may have a P-521 or Ed25519 key",
        arguments: [["ec", "-pkeyopt", "ec_paramgen_curve:P-521"], ["ed25519"]])
    func rareKeys(kind: [String]) async throws {
        let file = NSTemporaryDirectory() + "rare-\(UUID().uuidString)"
        let (chain, key) = (file + ".pem", file + ".key")
        defer { for path in [chain, key] { try? FileManager.default.removeItem(atPath: path) } }
        let make = ["req", "-x509", "-nodes", "-subj", "/CN=localhost", "-out", chain, "-keyout"]
        let openssl = URL(fileURLWithPath: "/usr/bin/openssl")
        try Process.run(openssl, arguments: make + [key, "-newkey"] + kind).waitUntilExit()
        var server = TLSConfiguration.makeServerConfiguration(
            certificateChain: try NIOSSLCertificate.fromPEMFile(chain).map { .certificate($0) },
            privateKey: .privateKey(try NIOSSLPrivateKey(file: key, format: .pem)))
        for version in [TLSVersion.tlsv12, .tlsv13] {
            server.maximumTLSVersion = version
            let answer = try await get(
                host: "localhost", try NIOSSLContext(configuration: server),
                try ServerTrust(authorityFile: chain))
            #expect(answer == "GET /chat/x HTTP/1.1")
        }
    }

    @Test("a stranger's certificate is refused in words, and so is one for another name")
    func refusals() async throws {
        let authority = try Authority(names: ["chat.example"], addresses: [])
        let known = try ServerTrust(authorityFile: authority.file)
        for (host, trust) in [("127.0.0.1", ServerTrust.system), ("localhost", known)] {
            let error = try await #require(throws: ServiceError.self, "\(host)") {
                try await get(host: host, authority.certificate, trust)
            }
            #expect(error.code == .unavailable)
            #expect(error.detail.contains("no trusted authority"), "\(error.detail)")
        }
    }

    @Test("live connections go over TLS too")
    func sockets() async throws {
        let authority = try Authority(names: [], addresses: ["127.0.0.1"])
        let server = FakeServer([.answer, .drop])
        let listener = try await server.start(on: group, certificate: authority.certificate)
        let port = try #require(listener.localAddress?.port)
        let connection = ClientConnection(
            addresses: [try #require(ServerAddress("wss://127.0.0.1:\(port)/v1/ws"))],
            trust: try ServerTrust(authorityFile: authority.file), token: "t", on: group.next(),
            random: SystemRandom()
        ) { _ in }
        connection.start()
        for number in 1...3 as ClosedRange<UInt64> {
            #expect(try await connection.submit(ClientCoreTests.send(number)).get().seq == number)
        }
        try await connection.close().get()
        try await listener.close()
    }

    @Test("a file that names no authority is refused")
    func noAuthority() throws {
        #expect(throws: (any Error).self) { try ServerTrust(authorityFile: "/dev/null") }
        #expect(throws: (any Error).self) { try ServerTrust(authorityFile: "/no/such/file") }
    }
}
