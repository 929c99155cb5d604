import Foundation
import NIOCore
import Secrets
import Testing

@testable import Gateway

/// A server that shows a certificate.
@Suite(.timeLimit(.minutes(2)))
struct TLSTests {
    private struct Certificates {
        let authority: CertificatePair
        let now = Int64(FakeHost.wallMs / 1_000) + 86_400 * 365 * 2

        init() throws {
            authority = try ClusterCertificates.makeAuthority(cluster: "test", now: now)
        }

        func issue() throws -> CertificatePair {
            try ClusterCertificates.makeNode(
                1, cluster: "test", dnsNames: ["chat.example"], addresses: [],
                authority: authority, now: now)
        }
    }

    private static func withTLS(
        _ body: (Running, ServerCertificate, Certificates) async throws -> Void
    ) async throws {
        let certificates = try Certificates()
        let shown = ServerCertificate()
        let first = try certificates.issue()
        try shown.replace(chain: first.certificate, key: first.key)
        try await withGateway(configure: { $0.certificate = shown }) { gateway in
            try await body(gateway, shown, certificates)
        }
    }

    @Test("HTTP and WebSockets work over TLS, and addresses say so")
    func overTLS() async throws {
        try await Self.withTLS { gateway, _, certificates in
            let connection = try await TestConnection(
                port: gateway.port, tls: certificates.authority.certificate)
            let me = try await connection.request("GET", "/v1/me", token: "good-ada")
            #expect(me.status == 200)
            #expect(me.text.contains(#""websocketUrl":"wss://test.local/v1/ws""#))
            let page = try await connection.request("GET", "/")
            #expect(page["strict-transport-security"] == "max-age=31536000")
            #expect(try await connection.upgrade().status == 101)
            _ = try await connection.text(containing: "hello")
            connection.close()
        }
    }

    @Test("a new certificate closes no socket, and new connections see it")
    func renewal() async throws {
        try await Self.withTLS { gateway, shown, certificates in
            let old = try await TestConnection(
                port: gateway.port, tls: certificates.authority.certificate)
            #expect(try await old.upgrade().status == 101)
            let other = try Certificates()
            let next = try other.issue()
            try shown.replace(chain: next.certificate, key: next.key)
            let new = try await TestConnection(
                port: gateway.port, tls: other.authority.certificate)
            #expect(try await new.request("GET", "/healthz").status == 200)
            old.say(#"{"id":"a","auth":{"token":"good-ada"}}"#)
            _ = try await old.text(containing: "ready")
            for connection in [old, new] { connection.close() }
        }
    }

    @Test("a certificate with somebody else's key is refused, and the old one stays")
    func wrongKey() async throws {
        try await Self.withTLS { gateway, shown, certificates in
            let one = try certificates.issue()
            let two = try certificates.issue()
            #expect(throws: (any Error).self) {
                try shown.replace(chain: one.certificate, key: two.key)
            }
            let connection = try await TestConnection(
                port: gateway.port, tls: certificates.authority.certificate)
            #expect(try await connection.request("GET", "/healthz").status == 200)
            connection.close()
        }
    }

    @Test(
        "plain requests are sent to https",
        arguments: [
            ("GET", "/x?y=1", "chat.example", 301), ("HEAD", "/", "chat.example:80", 301),
            ("POST", "/v1/accounts", "[::1]:80", 308),
        ])
    func redirect(method: String, path: String, host: String, status: Int) async throws {
        try await Self.withTLS { gateway, _, _ in
            let connection = try await gateway.connect()
            connection.send("\(method) \(path) HTTP/1.1\r\nHost: \(host)\r\n\r\n")
            let answer = try await connection.response(to: method)
            #expect(answer.status == status)
            let name = host.hasSuffix(":80") ? String(host.dropLast(3)) : host
            #expect(answer["location"] == "https://\(name):\(gateway.port)\(path)")
            connection.close()
        }
    }

    @Test("who speaks plainly without a sound host hears a sentence")
    func noHost() async throws {
        try await Self.withTLS { gateway, _, _ in
            for host in ["", "Host: a/b\r\n", "Host: evil\"x\r\n"] {
                let connection = try await gateway.connect()
                connection.send("GET / HTTP/1.1\r\n\(host)\r\n")
                #expect(try await connection.response().status == 400)
                connection.close()
            }
        }
    }

    @Test("a certificate authority gets its answer without TLS")
    func challenge() async throws {
        try await Self.withTLS { gateway, _, _ in
            let answer = try await gateway.request(
                "GET", "/.well-known/acme-challenge/token-1")
            #expect(answer.status == 200)
            #expect(answer.text == "token-1.thumbprint")
        }
    }
}
