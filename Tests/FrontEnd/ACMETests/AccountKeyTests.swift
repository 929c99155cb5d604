import Foundation
import Testing

@testable import ACME
@testable import Secrets

@Suite struct AccountKeyTests {
    /// The key of RFC 7515, appendix A.3.
    private static func example() throws -> AccountKey {
        let secret = try #require(Base64URL.decode("jpsQnnGQmL-YBIffH1136cspYG6-0iY7X1fCE9-E9LI"))
        return AccountKey(try #require(SigningKey(scalar: secret)))
    }

    @Test("A thumbprint is the one that RFC 7638 gives")
    func thumbprint() throws {
        // By sha256sum over the canonical text.
        #expect(try Self.example().thumbprint == "oKIywvGUpTVTyxMQ3bwIIeQUudfr_CkLMjCE19ECD-U")
    }

    @Test("A secret gives one key for ever, since the account at the authority hangs on it")
    func seed() {
        let key = AccountKey(seed: [UInt8](repeating: 7, count: 32))
        #expect(key.thumbprint == "0Yldx60Lj_tRIPZjkZOTaWzN2iYefmH5i8BBcdaw5Zs")
        #expect(AccountKey(seed: [UInt8](repeating: 8, count: 32)).thumbprint != key.thumbprint)
    }

    @Test("A signed request says who asks for what, and its signature holds")
    func request() throws {
        let key = try Self.example()
        for account in [nil, "https://ca.example/account/1"] {
            let body = try key.sign(
                Array("{}".utf8), for: "https://ca.example/x", nonce: "n1", account: account)
            let message = try JSONDecoder().decode([String: String].self, from: Data(body))
            #expect(message["payload"] == "e30")
            let protected = try #require(message["protected"])
            let header = try #require(
                JSONSerialization.jsonObject(with: Data(Base64URL.decode(protected) ?? []))
                    as? [String: Any])
            #expect(header["alg"] as? String == "ES256" && header["nonce"] as? String == "n1")
            #expect(header["url"] as? String == "https://ca.example/x")
            #expect(header["kid"] as? String == account)
            let x = "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU"
            let y = "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"
            let jwk = ["crv": "P-256", "kty": "EC", "x": x, "y": y]
            #expect(header["jwk"] as? [String: String] == (account == nil ? jwk : nil))
            let signature = try #require(Base64URL.decode(message["signature"] ?? ""))
            #expect(
                try TestCrypto.isSignature(
                    signature, of: Array("\(protected).e30".utf8),
                    x: Base64URL.decode(x) ?? [], y: Base64URL.decode(y) ?? []))
        }
    }

    @Test("A challenge is answered with token and thumbprint, what is no token with nothing")
    func challenges() throws {
        let key = try Self.example()
        let token = "evaGxfADs6pSRb2LAv9IZf17Dt3juxGJ-PCt92wr-oA"
        #expect(key.answer(toChallenge: token) == token + "." + key.thumbprint)
        let bad = [
            "", "short", token + ".", token + "\n", token + "=", "<script>alert(1)</script>12345",
            "../../../../../etc/passwd", String(repeating: "ä", count: 22),
            String(repeating: "a", count: 129),
        ]
        for text in bad { #expect(key.answer(toChallenge: text) == nil, "\(text)") }
    }
}
