import Foundation
import Testing

@testable import Secrets

/// Keys that sign, requests for certificates, and what certificates say.
@Suite struct ServerCertificatesTests {
    private static let now: Int64 = 1_800_000_000

    @Test("The key of RFC 7515 has the public half that the RFC gives")
    func knownKey() throws {
        let secret = try #require(Base64URL.decode("jpsQnnGQmL-YBIffH1136cspYG6-0iY7X1fCE9-E9LI"))
        let key = try #require(SigningKey(scalar: secret))
        #expect(Base64URL.encode(key.x) == "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU")
        #expect(Base64URL.encode(key.y) == "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0")
        #expect(try key.sign([1, 2, 3]).count == 64)
    }

    @Test("0 and numbers from the curve's order on are no private keys")
    func noKeys() {
        let order: [UInt8] =
            [UInt8](repeating: 0xFF, count: 4) + [0, 0, 0, 0] + [UInt8](repeating: 0xFF, count: 8)
            + [
                0xBC, 0xE6, 0xFA, 0xAD, 0xA7, 0x17, 0x9E, 0x84, 0xF3, 0xB9, 0xCA, 0xC2, 0xFC, 0x63,
                0x25, 0x51,
            ]
        #expect(SigningKey(scalar: order) == nil)
        #expect(SigningKey(scalar: order.dropLast() + [0x50]) != nil)
        #expect(SigningKey(scalar: [UInt8](repeating: 0, count: 32)) == nil)
        #expect(SigningKey(scalar: [1]) == nil)
    }

    @Test("A secret gives the same key each time, and another one for another purpose")
    func derived() {
        let secret = [UInt8](repeating: 3, count: 32)
        let key = SigningKey(secret: secret, purpose: "a")
        #expect(SigningKey(secret: secret, purpose: "a").x == key.x)
        #expect(SigningKey(secret: secret, purpose: "b").x != key.x)
    }

    private static let hasOpenSSL = FileManager.default.isExecutableFile(atPath: "/usr/bin/openssl")

    @Test(
        "A request for a certificate is signed, and names the server",
        .enabled(if: hasOpenSSL, "openssl is not installed"))
    func request() throws {
        let request = try CertificateRequest(names: ["chat.example", "www.chat.example"])
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/openssl")
        process.arguments = ["req", "-inform", "DER", "-verify", "-noout", "-text"]
        let (input, output) = (Pipe(), Pipe())
        process.standardInput = input
        process.standardOutput = output
        process.standardError = output
        try process.run()
        try input.fileHandleForWriting.write(contentsOf: Data(request.der))
        try input.fileHandleForWriting.close()
        let text = String(
            decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        #expect(process.terminationStatus == 0 && text.contains("verify OK"))
        #expect(text.contains("DNS:chat.example, DNS:www.chat.example"))
        #expect(request.key.hasPrefix("-----BEGIN PRIVATE KEY-----"))
    }

    @Test("A request is for DNS names, at least one", arguments: [[], ["a,IP:1.2.3.4"], [""]])
    func badRequests(names: [String]) {
        #expect(throws: CertificateError.self) { try CertificateRequest(names: names) }
    }

    @Test("A certificate says its names, its time, and who is in its chain")
    func facts() throws {
        let authority = try ClusterCertificates.makeAuthority(cluster: "lab", now: Self.now)
        let pair = try ClusterCertificates.makeNode(
            1, cluster: "lab", dnsNames: ["a.example"], addresses: ["10.0.0.1"],
            authority: authority, now: Self.now)
        let facts = try CertificateFacts(
            chain: pair.certificate + authority.certificate, key: pair.key)
        #expect(facts.names == ["node-1.lab.magpie", "a.example"])
        #expect(facts.validFrom == Self.now - ClusterCertificates.skewSeconds)
        #expect(facts.validUntil == Self.now + ClusterCertificates.nodeSeconds)
        #expect(facts.chainCount == 2 && !facts.isSelfIssued)
        let root = try CertificateFacts(chain: authority.certificate, key: authority.key)
        #expect(root.chainCount == 1 && root.isSelfIssued && root.names.isEmpty)
    }

    @Test("What can't be served is refused, each for its reason")
    func refused() throws {
        let one = try ClusterCertificates.makeAuthority(cluster: "lab", now: Self.now)
        let other = try ClusterCertificates.makeAuthority(cluster: "lab", now: Self.now)
        let encrypted = one.key.replacing("BEGIN PRIVATE", with: "BEGIN ENCRYPTED PRIVATE")
        let cases: [(String, String, CertificateError)] = [
            (one.certificate, other.key, .foreignKey), (one.certificate, encrypted, .encryptedKey),
            (one.certificate, "", .noKey), (one.certificate, one.certificate, .noKey),
            ("", one.key, .noCertificate), (one.key, one.key, .noCertificate),
            (String(one.certificate.dropLast(60)), one.key, .noCertificate),
        ]
        for (chain, key, error) in cases {
            #expect(throws: error) { try CertificateFacts(chain: chain, key: key) }
        }
    }
}
