package import ChatModel

/// The three steps of signing in by OpenID Connect. Each may run on another node.
package enum ProviderCalls {
    /// Answers with the URL of the provider's page.
    package static let startProviderSignIn = Endpoint<String, String>(
        .get, "/v1/oidc/start", .anybody, id: "startProviderSignIn",
        takes: challenge, gives: redirect, or: [.notFound])

    /// Answers with the URL of our page.
    package static let returnFromProvider = Endpoint<ProviderReturn, String>(
        .get, "/v1/oidc/callback", .anybody, id: "returnFromProvider",
        takes: RequestCodec.fields(of: ProviderReturn()).with(\.state, InQuery.text("state"))
            .with(\.code, InQuery.text("code")).with(\.issuer, InQuery.text("iss"))
            .with(\.error, InQuery.text("error")),
        gives: redirect, or: [.notFound])

    /// Takes the JSON of a ``ProviderSession``.
    package static let createProviderSession = Endpoint<[UInt8], SignedIn>(
        .post, "/v1/oidc/sessions", .anybody, id: "createProviderSession",
        takes: RequestCodec(input: .body(["application/json": .record(ProviderSession.self)])) {
            $1
        },
        gives: .created(SignInCalls.signedIn), or: [.unauthenticated, .forbidden]
    ).auditedByOutcome { _, outcome in auditLine(outcome) }

    /// The line for a sign-in, or for a refusal in any of its steps.
    package static func auditLine(_ outcome: Result<SignedIn, ServiceError>) -> AuditLine {
        let what = "signed in by the provider"
        return switch outcome {
        case .success(let session): AuditLine(what, user: session.user.username)
        case .failure(let error): AuditLine(what, ["reason": error.detail])
        }
    }

    /// A missing one is refused by a redirect, as a wrong one is.
    private static var challenge: RequestCodec<String> {
        var challenge = InQuery.text("challenge", default: "")
        challenge.input = challenge.input.required
        return challenge
    }

    private static let redirect = ResponseCodec<String>(
        outputs: [API.Output(status: 302).with("Location")],
        encode: { url, _ in
            HTTPAnswer(status: 302, headers: ["Location": url, "Cache-Control": "no-store"])
        })
}

/// The parameters with which a browser comes back from the provider.
package struct ProviderReturn: Sendable {
    package var state: String?
    package var code: String?
    package var issuer: String?
    package var error: String?
}

/// What the page posts to end a sign-in.
package struct ProviderSession: Decodable, API.Record {
    /// What the callback has handed to the page.
    package var code = ""
    /// The secret whose hash was the challenge.
    package var verifier = ""
    /// The name of the new device.
    package var device: String?

    package init() {}
}
