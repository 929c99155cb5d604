import Logging
import Testing

@testable import MagpieServer

@Suite struct ProviderTests {
    private let client = ["oidcIssuer": ["https://login.example.org"], "oidcClientId": ["magpie"]]

    @Test("The client secret is used but never shown")
    func secret() throws {
        let settings = try ServerSettings.Source(
            flags: client, environment: ["MAGPIE_DATA": "/d", "MAGPIE_OIDC_CLIENT_SECRET": "hush"]
        ).read()
        #expect(try settings.configuration().provider.secret == "hush")
        for text in [settings.table, settings.json, settings.commentedFile, "\(settings.given)"] {
            #expect(text.contains("(hidden)") && !text.contains("hush"))
        }
        #expect(settings.commentedFile.contains("#oidcClientSecret:"))
    }

    @Test(
        "Settings that cannot work are refused",
        arguments: [
            (["oidcClientId": []], "needs --oidc-client-id"),
            (["oidcIssuer": []], "needs --oidc-issuer"),
            (["oidcIssuer": ["http://login.example.org"]], "must begin with https://"),
            (["oidcClientSecret": ["a"], "oidcClientSecretFile": ["/b"]], "leave out one"),
            (["oidcRequire": ["groups="]], "NAME=VALUE"), (["oidcCheckSeconds": ["3600"]], "1800"),
        ] as [([String: [String]], String)])
    func refused(flags: [String: [String]], words: String) {
        let error = #expect(throws: ConfigurationError.self) {
            try ServerSettings.Source(flags: client.merging(flags) { $1 }).read()
        }
        #expect(error?.description.contains(words) == true)
    }

    @Test("Plain HTTP stays on this machine, and a provider with TLS cannot name it")
    func plainHTTP() {
        for url in ["http://localhost:1/a", "http://127.0.0.1", "http://[::1]:1"] {
            #expect(ProviderEndpoints.isSafe(url, for: url))
            #expect(!ProviderEndpoints.isSafe(url, for: "https://a.example"))
        }
        for url in ["http://localhost.a.example", "http://localhost@a.example", "https://a/\r\n"] {
            #expect(!ProviderEndpoints.isSafe(url, for: url))
        }
    }

    @Test("The longest state opens with its key for 15 minutes")
    func state() {
        let callback = String(repeating: "x", count: SignInState.callbackBytesMax)
        let hash = String(callback.prefix(43))
        let text = SignInState(challenge: hash, callback: callback, nonce: hash)
            .sealed(key: [1], nowMs: 1_000)
        #expect(SignInState.open(text, key: [1], nowMs: 900_999)?.callback == callback)
        #expect(SignInState.open(text, key: [1], nowMs: 901_000) == nil)
        #expect(SignInState.open(text, key: [2], nowMs: 1_000) == nil)
    }
}
