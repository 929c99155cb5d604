import Bytes
import ChatModel
import Encodings
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import WireProtocol

/// Sign-in by OpenID Connect.
extension Routes {
    private static let signedIn = "signed in by the provider"

    var providerCalls: [Call] {
        [
            Route(.get, "/v1/oidc/start", start)
                .named(
                    "startProviderSignIn", .anybody, takes: [.text("challenge").required],
                    gives: [.redirect, .notFound]),
            Route(.get, "/v1/oidc/callback", callback)
                .named(
                    "returnFromProvider", .anybody,
                    takes: [.text("state"), .text("code"), .text("iss"), .text("error")],
                    gives: [.redirect, .notFound]),
            Route(.post, "/v1/oidc/sessions", finish)
                .named(
                    "createProviderSession", .anybody, takes: [.body(json: ProviderSession.self)],
                    gives: [.created(.signedIn), .unauthenticated, .forbidden]),
        ]
    }

    private func provider() throws(ServiceError) -> any SignInProvider {
        guard let provider = configuration.provider() else {
            throw ServiceError(.notFound, "this server has no provider: sign in with a password")
        }
        return provider
    }

    @Sendable private func start(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        try await redirect(context) {
            try await $0.start(
                challenge: query(request, "challenge") ?? "",
                callback: baseURL(context) + "/v1/oidc/callback")
        }
    }

    @Sendable private func callback(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        try await redirect(context) { provider in
            try baseURL(context) + "/#oidc=" + provider.code { query(request, $0) }
        }
    }

    @Sendable private func finish(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (provider, caller) = (try provider(), context.caller)
        do {
            let signedIn = try await provider.signIn(body: body(request), network: caller.network)
            audit.note(Self.signedIn, by: signedIn.user.username, from: caller.address)
            return session(request, context, .created, signedIn)
        } catch let error as ServiceError {
            note(error, context)
            throw error
        }
    }

    /// A person follows these answers, so a refusal leads back to the page, which shows it.
    private func redirect(
        _ context: GatewayContext, to target: (any SignInProvider) async throws -> String
    ) async throws -> Response {
        let provider = try provider()
        let location: String
        do {
            location = try await target(provider)
        } catch let error as ServiceError {
            note(error, context)
            location = baseURL(context) + "/#oidc-error=" + PercentEncoding.encode(error.detail)
        }
        return Response(status: .found, headers: [.location: location, .cacheControl: "no-store"])
    }

    private func note(_ refusal: ServiceError, _ context: GatewayContext) {
        audit.note(
            Self.signedIn, from: context.caller.address, ["reason": "\(refusal.detail)"],
            refusal: refusal)
    }
}
